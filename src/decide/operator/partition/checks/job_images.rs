//! The images of the Jobs that a run creates. The operator can verify those of its own Jobs
//! (`docs/facts/operator.md` P63), and baoctl cannot.

use crate::{
    decide::preflight::Preflight,
    model::{
        check::{CheckId, finding::Finding},
        cluster::Cluster,
        operator::{OperatorCluster, spec::ImageFailurePolicy},
        run::intent::StepDownVia,
    },
};

const ID: CheckId = CheckId::ImageJobs;

/// A Job that the run has yet to create.
struct Job<'a> {
    what: &'static str,
    /// The field of the spec that names the image.
    field: &'static str,
    /// `None` for the operator's default image.
    image: Option<&'a str>,
}

impl Job<'_> {
    fn describe(&self) -> String {
        let image = self.image.unwrap_or("the operator's default image");
        format!("{} ({image})", self.what)
    }
}

fn list_jobs<'a>(preflight: &Preflight<'_>, cluster: &'a Cluster) -> Vec<Job<'a>> {
    let run = preflight.run;
    let is_hook_due = run.abandoned.is_none()
        && run
            .blue_green
            .as_ref()
            .is_some_and(|it| it.hook_passed_at.is_none());
    let hook = cluster.pre_promotion_hook();
    let hook = hook.filter(|_| is_hook_due).map(|hook| Job {
        what: "the pre-promotion hook",
        field: "spec.upgrade.blueGreen.verification.prePromotionHook.image",
        image: Some(&hook.image),
    });
    let step_down = (preflight.intent.step_down == StepDownVia::Job).then_some(Job {
        what: "the step-down Job",
        field: "spec.upgrade.image",
        image: cluster
            .operator()
            .and_then(|it| it.spec.executor_image.as_deref()),
    });
    hook.into_iter().chain(step_down).collect()
}

/// Has its own ID, because a user who has verified the server's image waives `image.verification`.
pub(crate) fn check(
    preflight: &Preflight<'_>,
    cluster: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    let Some(policy) = operator.spec.job_image_policy else {
        return Finding::pass(ID, "the cluster does not verify the images of Jobs");
    };
    let jobs: Vec<String> = list_jobs(preflight, cluster)
        .iter()
        .map(Job::describe)
        .collect();
    if jobs.is_empty() {
        return Finding::pass(ID, "the run creates no Job");
    }
    let what = format!(
        "baoctl would run {} without checking a signature",
        jobs.join(" and ")
    );
    let verify = "Verify each image with `cosign verify` and the key or identity of \
                  spec.operatorImageVerification";
    match policy {
        ImageFailurePolicy::Warn => {
            let message =
                format!("{what}, which spec.operatorImageVerification.failurePolicy: Warn allows");
            Finding::warn(ID, message).remedy(verify)
        }
        ImageFailurePolicy::Block => {
            let message = format!("the cluster requires verified images for Jobs, but {what}");
            let direct = match preflight.intent.step_down {
                StepDownVia::Job => ". To step down without a Job, pass --step-down-via direct",
                StepDownVia::Direct => "",
            };
            Finding::fail(ID, message).remedy(format!(
                "{verify}, and put its digest in the spec. Then pass --ignore-check {ID}{direct}"
            ))
        }
    }
}

/// Fails if a Job's image must be verified and has no digest. The user's own verification then says
/// nothing about the image that runs, and the Hardened profile denies the Job during the run.
pub(crate) fn check_digests(preflight: &Preflight<'_>, cluster: &Cluster) -> Option<Finding> {
    if cluster.operator()?.spec.job_image_policy != Some(ImageFailurePolicy::Block) {
        return None;
    }
    let mut jobs = list_jobs(preflight, cluster).into_iter();
    let job = jobs.find(|it| !it.image.is_some_and(|it| it.contains("@sha256:")))?;
    let message = format!("the image of {} has no digest", job.describe());
    let finding = Finding::fail(CheckId::ImagePinned, message);
    Some(finding.remedy(format!("Set {} to REPOSITORY@sha256:DIGEST", job.field)))
}
