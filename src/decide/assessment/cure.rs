//! Finds the servers that do not serve, and whose replacement would differ. The upgrade replaces those
//! first, without a leader or a login.

use super::{pending_change, servers::Context};
use crate::{
    decide::facts::{cure, storage_advice, storage_type},
    model::{
        assessment::{Assessment, Problem, ProblemId},
        command::Command,
        next_step::NextStep,
        pending_change::{Pending, PendingChange},
        workload::{Pod, Workload},
    },
};

/// With these problems, a person must decide before any pod is deleted.
const NEED_A_PERSON: [ProblemId; 5] = [
    ProblemId::ClaimDeleting,
    ProblemId::SealMigration,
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
            // The new server could initialize a cluster of its own.
            ProblemId::Empty => {
                let mut details = self.evidence.details().iter();
                details.any(|it| it.pod == *name && !it.next.initializes_itself)
            }
            ProblemId::StartFailing | ProblemId::VolumeUnavailable => {
                // A server that was Ready after its last start is only starting again.
                let mut exits = self
                    .evidence
                    .pods
                    .get(name)
                    .into_iter()
                    .flat_map(|it| &it.exits);
                !exits.any(|it| it.is_server && pod.ready_since.is_some_and(|at| at > it.started))
            }
            _ => false,
        }
    }

    fn would_differ(self, pod: &Pod, set: &Workload) -> bool {
        let pending = &self.evidence.pending;
        let differs = match pending.of_pod(&pod.pod.name) {
            Some((difference, change)) => {
                matches!(change, PendingChange::Settings(_)) || difference.changed_key.is_some()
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
    if has_any(&NEED_A_PERSON) {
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
        problem.is_some_and(|it| context.is_curable(pod, it)) && context.would_differ(pod, set)
    });
    let pods: Vec<_> = pods.map(|it| it.pod.name.clone()).collect();
    for problem in &mut assessment.problems {
        let is_theirs = !problem.pods.is_empty() && problem.pods.iter().all(|it| pods.contains(it));
        if is_theirs && !is_refused {
            problem.next_steps.retain(|it| !it.may_stop_pods());
            problem.next_steps.insert(
                0,
                NextStep::run(
                    format!("Its template, configuration or key has changed since. To {action}"),
                    Command::baoctl(subcommand, &cluster.reference),
                ),
            );
        }
    }
    assessment.to_cure = pods;
}
