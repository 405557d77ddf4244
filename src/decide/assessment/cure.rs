//! Finds the servers that do not serve, and whose replacement would differ. The upgrade replaces those
//! first, without a leader or a login.

use super::{pending_change, servers::Context};
use crate::{
    decide::facts::{cure, server_log, storage_advice, storage_type},
    model::{
        assessment::{Assessment, Problem, ProblemId},
        command::Command,
        log_cause::LogCause,
        names::PodName,
        next_step::NextStep,
        pending_change::{Doubt, Pending, PendingChange},
        server_config::{SHAMIR, Server},
        workload::{Pod, Workload},
    },
};

/// With these problems, a person must decide before any pod is deleted.
const NEED_A_PERSON: [ProblemId; 4] = [
    ProblemId::ClaimDeleting,
    ProblemId::SealMigrationFailed,
    ProblemId::SeveralClusters,
    ProblemId::UnusedClaims,
];

/// With these problems, the checks refuse the replacement.
const BAD_TEMPLATE: [ProblemId; 4] = [
    ProblemId::PendingDowngrade,
    ProblemId::SealChange,
    ProblemId::StorageChange,
    ProblemId::TemplateCannotStart,
];

impl Context<'_> {
    /// Whether another template or configuration can end the problem of a server that is down.
    fn is_curable(self, pod: &Pod, problem: &Problem) -> bool {
        let name = &pod.pod.name;
        match problem.id {
            ProblemId::SealKeyMissing | ProblemId::UnsealFailing => true,
            ProblemId::SealMigration => self.returns_to_shamir(name),
            // It does not only wait for its keys if its liveness probe keeps stopping it.
            ProblemId::Sealed => self.last_kill(name).is_some(),
            // A run ends the outage of a version that is too old.
            ProblemId::CannotLead => self.newer_leader().is_none(),
            // The new server could initialize a cluster of its own.
            ProblemId::Empty => {
                let mut details = self.evidence.details().iter();
                details.any(|it| it.pod == *name && !it.next.initializes_itself)
            }
            ProblemId::StartFailing | ProblemId::VolumeUnavailable => {
                // A server that was Ready after its last start is only starting again, unless it keeps being stopped.
                let mut exits = self
                    .evidence
                    .pods
                    .get(name)
                    .into_iter()
                    .flat_map(|it| &it.exits);
                self.keeps_being_stopped(name)
                    || !exits
                        .any(|it| it.is_server && pod.ready_since.is_some_and(|at| at > it.started))
            }
            _ => false,
        }
    }

    /// Whether a sealed server waits for a migration from Shamir, whose stanza the next pod no longer has.
    fn returns_to_shamir(self, name: &PodName) -> bool {
        let has_one_seal = |it: &Server| {
            it.running
                .iter()
                .chain([&it.next])
                .all(|it| it.disabled_seals.is_empty())
        };
        self.evidence.seal_migrations.get(name) == Some(&true)
            && self
                .observed
                .pod(name)
                .is_some_and(|it| !cure::may_have_served(it, self.observed))
            && self
                .evidence
                .servers()
                .iter()
                .any(|it| it.pod == *name && it.next_seal() == Some(SHAMIR) && has_one_seal(it))
    }

    /// The checks take a pod's settings for those of its data. This drops the ones that its server has
    /// rejected for not fitting that data, so that their revert is no change.
    pub(crate) fn drop_disproved(self, server: &mut Server) {
        let is_down = self
            .observed
            .pod(&server.pod)
            .is_some_and(|it| !cure::may_have_served(it, self.observed));
        let (Some(running), next, true) = (&mut server.running, &server.next, is_down) else {
            return;
        };
        let log = self.log(&server.pod);
        if server_log::failure(log).is_some_and(|it| it.cause == LogCause::MissingDirectory) {
            running.path.clone_from(&next.path);
            running.mounts.clone_from(&next.mounts);
        }
        let rejection = next
            .seal
            .as_ref()
            .map(|it| format!("cannot seal migrate from \"{it}\""));
        if rejection.is_some_and(|text| log.iter().any(|it| it.contains(&text)))
            || self.returns_to_shamir(&server.pod)
        {
            running.seal.clone_from(&next.seal);
            server.reported = None;
        }
    }

    /// Whether a server that cannot unseal may get a restored key. Only a new container reads its variable again.
    fn may_get_other_key(self, problem: &Problem) -> bool {
        let mut details = self.evidence.details().iter();
        matches!(
            problem.id,
            ProblemId::SealKeyMissing | ProblemId::UnsealFailing
        ) && details.any(|it| it.next.has_variable_key())
    }

    fn would_differ(self, pod: &Pod, problem: &Problem, set: &Workload) -> bool {
        let pending = &self.evidence.pending;
        let differs = match pending.of_pod(&pod.pod.name) {
            Some((difference, change)) => {
                matches!(
                    change,
                    PendingChange::Settings(_) | PendingChange::Unknown(Doubt::Overwritten(_))
                ) || difference.changed_key.is_some()
                    || self.may_get_other_key(problem)
            }
            None => {
                matches!(pending, Pending::NotRead) && !pending_change::has_same_image(pod, set)
            }
        };
        // A partition can withhold the template. Without one, Kubernetes would continue with the other
        // outdated pods, unchecked.
        let is_left_to_kubernetes = set.partition().is_some_and(|lowest| {
            pod.ordinal < lowest && set.withholds_template()
                || set
                    .outdated()
                    .any(|it| it.ordinal >= lowest && !cure::is_down(it, self.observed))
        });
        differs && !is_left_to_kubernetes
    }
}

/// Sets `to_cure`, and gives the problem of each such server the command that replaces it.
pub(super) fn add_steps(assessment: &mut Assessment, context: Context<'_>) {
    let Context { observed, evidence } = context;
    let has_any = |ids: &[ProblemId]| ids.iter().any(|it| assessment.problem(*it).is_some());
    let (Some(cluster), Some(set)) = (observed.user_managed(), observed.voters.known()) else {
        return;
    };
    let migrates_seal = assessment.problems.iter().any(|it| {
        it.id == ProblemId::SealMigration
            && (it.pods.is_empty() || !it.pods.iter().all(|it| context.returns_to_shamir(it)))
    });
    if has_any(&NEED_A_PERSON) || migrates_seal {
        return;
    }
    // Without Raft, the checks print the restart instead.
    let (action, subcommand) = match (
        storage_type::in_use(observed, evidence.servers()),
        evidence.servers(),
    ) {
        (None, _) => ("replace the pod", "upgrade rolling"),
        (Some(_), [server])
            if storage_advice::plain_restart(server, observed).is_some()
                && !assessment.problems.iter().any(Problem::is_locked) =>
        {
            ("check that, and print the restart", "preflight")
        }
        _ => return,
    };
    let is_refused = has_any(&BAD_TEMPLATE);
    let pods = cure::candidates(observed).filter(|pod| {
        let problem = assessment.condition_of(&pod.pod.name);
        problem.is_some_and(|it| context.is_curable(pod, it) && context.would_differ(pod, it, set))
    });
    let pods: Vec<_> = pods.map(|it| it.pod.name.clone()).collect();
    for problem in &mut assessment.problems {
        let is_theirs = !problem.pods.is_empty() && problem.pods.iter().all(|it| pods.contains(it));
        if is_theirs && !is_refused {
            let why = if context.may_get_other_key(problem) {
                "Its key comes from a variable, so first correct that Secret"
            } else {
                "Its template, configuration or key has changed since"
            };
            problem.next_steps.retain(|it| !it.may_stop_pods());
            problem.next_steps.insert(
                0,
                NextStep::run(
                    format!("{why}. To {action}"),
                    Command::baoctl(subcommand, &cluster.reference),
                ),
            );
        }
    }
    assessment.to_cure = pods;
}
