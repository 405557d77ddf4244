//! The errors that the repair engine reports, such as timeouts and failed requests, and the refusal
//! to start while another repair is unfinished.

use super::View;
use crate::{
    decide::{run_choice::Refusal, safety::pod_deletion::ClaimAtRisk},
    model::{
        advice::next_step::NextStep,
        names::{ClusterRef, PodName},
        repair::{Goal, Repair, Request, Volume},
    },
};

impl Refusal {
    /// Adds another reason, and those of its next steps that are new.
    pub(super) fn and(self, other: Self) -> Self {
        let reason = (other.message != self.message)
            .then(|| NextStep::note(format!("Also, {}", other.message)));
        let steps: Vec<NextStep> = reason
            .into_iter()
            .chain(other.next_steps)
            .filter(|it| !self.next_steps.contains(it))
            .collect();
        self.steps(steps)
    }

    /// Omits the steps that are not safe to follow now.
    pub(super) fn permitted(mut self, view: &View) -> Self {
        let steps = view.whole.permitted(&std::mem::take(&mut self.next_steps));
        self.steps(steps)
    }

    pub(crate) fn unfinished(repair: &Repair, cluster: &ClusterRef) -> Self {
        let why = format!(
            "the {} that {} started is unfinished",
            repair.goal.noun(),
            repair.user
        );
        Self::new(why).steps(super::to_continue(repair, cluster))
    }

    /// Refuses a request that does not continue the unfinished `repair`.
    pub(super) fn occupied(repair: &Repair, request: &Request, cluster: &ClusterRef) -> Self {
        let refusal = Self::unfinished(repair, cluster);
        match (&repair.goal, &request.goal) {
            // The command that continues the restore could name the file that was just refused.
            (Goal::Restore { sha256: begun, .. }, Goal::Restore { sha256, .. })
                if begun != sha256 =>
            {
                let why = refusal.message;
                Self::new(format!(
                    "{why}, and has another snapshot, whose SHA-256 is {begun}"
                ))
                .run(
                    "To restore this file instead, first cancel that restore",
                    Goal::Cancel.command(cluster, ""),
                )
                .hint("To finish that restore, repeat this command with its snapshot")
            }
            _ => refusal,
        }
    }

    pub(crate) fn claim_at_risk(risk: &ClaimAtRisk, view: &View) -> Self {
        let cluster = view.observed.cluster.known();
        let remedy = cluster.map(|it| ClaimAtRisk::remedy(&it.reference));
        Self::new(risk.message()).steps(remedy.into_iter().flatten())
    }

    pub(crate) fn timed_out(why: &str, advice: Vec<NextStep>) -> Self {
        Self::new(format!("--step-timeout expired while waiting: {why}")).steps(advice)
    }

    pub(crate) fn outdated_plan(changed: &str) -> Self {
        Self::new(format!("{changed} changed after the plan was shown"))
            .hint("Run this command again")
    }

    pub(crate) fn cannot_signal(pod: &PodName, error: &str) -> Self {
        Self::new(format!(
            "baoctl cannot restart the server in {pod} through pods/exec: {error}"
        ))
        .hint("This needs permission on pods/exec, and an image with a shell and pidof")
    }

    pub(crate) fn upload_failed(error: &str) -> Self {
        let refusal = Self::new(format!("the upload of the snapshot failed: {error}"));
        if error.contains("could not verify hash file") {
            refusal.hint(
                "The snapshot has another seal key. If you have that key, configure it or have \
                 its unseal keys ready, and pass --different-seal-key. Without it, the cluster \
                 would stay sealed",
            )
        } else {
            refusal.hint(
                "Repeat the command. If it fails again, check your connection, the server's \
                 temporary space, and the listener's http_read_timeout, which is 30 s by default",
            )
        }
    }

    pub(crate) fn copy_failed(error: &str) -> Self {
        Self::new(error).hint(
            "The old data is unchanged. If the volume is full, expand it. If the helper ran out \
             of memory, raise server.resources.limits.memory in the Helm values",
        )
    }

    pub(crate) fn cannot_copy(error: &str) -> Self {
        Self::new(format!(
            "the helper pod that copies the data cannot run: {error}"
        ))
        .hint(
            "It runs beside the server, with the same resource limits, so a ResourceQuota must \
             allow both. It has the image of the pod template, even with --helper-image, and \
             needs a shell",
        )
    }

    /// The refusal for a volume that a helper pod cannot inspect.
    pub(crate) fn unreachable_volume(volume: &Volume, error: &str) -> Self {
        Self::new(format!("cannot inspect claim {}: {error}", volume.claim)).hint(
            "If the helper pod was still starting, raise --step-timeout. If the servers' image \
             has no shell, pass one that has with --helper-image",
        )
    }
}
