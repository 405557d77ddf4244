//! Finds the servers that do not serve, and whose replacement would differ. The upgrade replaces those
//! first, without a leader or a login.

use super::{pending_change, servers::Context};
use crate::{
    decide::facts::{
        cure, data_version, image_version, pod_failure, server_log, storage_advice, storage_type,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId},
        config::{
            pending_change::{Doubt, Pending, PendingChange},
            server_config::{SHAMIR, Server},
            setting::SealSecret,
        },
        kubernetes::{
            chart_hold::ALL_PODS,
            workload::{Pod, Workload},
        },
        log_cause::LogCause,
        names::PodName,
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
        if !cure::is_down(pod, self.observed) {
            return problem.id == ProblemId::Sealed && self.has_withdrawn_version(pod);
        }
        match problem.id {
            ProblemId::SealKeyMissing | ProblemId::UnsealFailing => true,
            ProblemId::Unavailable => cure::has_never_responded(pod, self.observed),
            ProblemId::SealMigration => self.returns_to_shamir(name),
            // It does not only wait for its keys if its liveness probe keeps stopping it. Without keys, a
            // person may have sealed it, and a new pod would unseal itself.
            ProblemId::Sealed => {
                cure::awaits_keys(pod, self.observed)
                    && (self.last_kill(name).is_some() || self.has_withdrawn_version(pod))
            }
            // A run ends the outage of a version that is too old.
            ProblemId::CannotLead => self.newer_leader().is_none(),
            // The new server could initialize a cluster of its own.
            ProblemId::Empty => {
                let mut servers = self.evidence.servers().iter();
                servers.any(|it| it.pod == *name && !it.next.initializes_itself)
            }
            ProblemId::StartFailing | ProblemId::VolumeUnavailable => {
                // A server that was Ready after its last start is only starting again, unless it keeps being stopped.
                let mut exits = self.observed.pod(name).into_iter().flat_map(|it| &it.exits);
                self.keeps_being_stopped(name)
                    || !exits
                        .any(|it| it.is_server && pod.ready_since.is_some_and(|at| at > it.started))
            }
            _ => false,
        }
    }

    /// Whether unsealing would give the data a version that the template no longer has.
    fn has_withdrawn_version(self, pod: &Pod) -> bool {
        let own = image_version::of_pod(pod, self.observed);
        let is_ahead = match data_version::known(self.observed, self.evidence) {
            None => !pod_failure::was_ready(pod),
            data => data < own,
        };
        is_ahead && image_version::of_template(self.observed).is_some_and(|it| Some(it) < own)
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

    /// Whether a server that cannot unseal may get a restored key. Only a new pod reads a hidden key again.
    fn may_get_other_key(self, problem: &Problem) -> bool {
        let mut servers = self.evidence.servers().iter();
        matches!(
            problem.id,
            ProblemId::SealKeyMissing | ProblemId::UnsealFailing
        ) && servers.any(|it| it.next.seal_secret() == SealSecret::HiddenKey)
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
        // A proposal has no revision yet, so it may return to the one that the partition keeps.
        let may_return = set.update_revision.is_empty() && pod.revision != set.current_revision;
        // A partition can withhold the template. Without one, Kubernetes would continue with the other
        // outdated pods, unchecked. So would it after the run has ended baoctl's hold.
        let is_left_to_kubernetes = set.partition().is_some_and(|lowest| {
            pod.ordinal < lowest && set.withholds_template() && !may_return
                || set
                    .outdated()
                    .filter(|it| it.ordinal >= lowest || lowest == ALL_PODS)
                    .any(|it| it.pod != pod.pod && !cure::is_down(it, self.observed))
        });
        differs && !is_left_to_kubernetes
    }
}

/// Sets `to_cure`, and gives the problem of each such server the command that replaces it.
pub(super) fn add_steps(assessment: &mut Assessment, context: Context<'_>) {
    let Context { observed, evidence } = context;
    let has_any = |ids: &[ProblemId]| ids.iter().any(|it| assessment.problem(*it).is_some());
    let (Some(cluster), Some(set)) = (observed.with_user_template(), observed.voters.known())
    else {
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
    let pods = cure::suspects(observed).filter(|pod| {
        let problem = assessment.condition_of(&pod.pod.name);
        problem.is_some_and(|it| context.is_curable(pod, it) && context.would_differ(pod, it, set))
    });
    let pods: Vec<_> = pods.map(|it| it.pod.name.clone()).collect();
    for problem in &mut assessment.problems {
        let is_theirs = !problem.pods.is_empty() && problem.pods.iter().all(|it| pods.contains(it));
        if is_theirs && !is_refused {
            let why = if context.may_get_other_key(problem) {
                "Only a new pod reads its key again, so first correct that Secret"
            } else {
                "Its template, configuration or key has changed since"
            };
            // The keys are for the new pod.
            let is_sealed = problem.id == ProblemId::Sealed;
            problem
                .next_steps
                .retain(|it| !it.may_stop_pods() && !is_sealed);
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

/// Says so if entering the keys of a server makes an upgrade irreversible that no run has checked.
pub(super) fn warn_before_unsealing(assessment: &mut Assessment, context: Context<'_>) {
    let Context { observed, evidence } = context;
    if !data_version::needs_volume(observed) {
        return;
    }
    let effect = match data_version::known(observed, evidence) {
        Some(_) => "makes",
        None => "can make",
    };
    for problem in (assessment.problems.iter_mut()).filter(|it| it.id == ProblemId::Sealed) {
        let pod = problem.pods.first().and_then(|it| observed.pod(it));
        if let Some(pod) = pod.filter(|it| cure::awaits_keys(it, observed))
            && let Some(from) = data_version::left_behind_by(pod, observed, evidence)
            && let Some(to) = image_version::of_pod(pod, observed)
        {
            problem.message = format!(
                "{}; unsealing it {effect} the irreversible upgrade from {from} to {to}, without \
                 a snapshot",
                problem.message
            );
            let revert = format!(
                "To stay on {from}, enter no key yet. Revert the image, and run the upgrade"
            );
            problem.next_steps.insert(0, NextStep::note(revert));
        }
    }
}
