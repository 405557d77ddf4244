//! Selects the problems and the next steps that only one platform has.

use crate::{
    decide::{
        diagnosis::login_advice,
        operator,
        operator::{
            on_delete,
            partition::{blue_green, safe_to_unpause},
            pinned_target, take_over,
        },
        run_choice::{Beginning, Refusal, declared, declared::Stage},
        stuck_upgrade,
        stuck_upgrade::Recovery,
    },
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, Problem},
        cluster::Cluster,
        kubernetes::workload::Workload,
        names::{ClusterRef, PodName},
        observation::Observation,
        operator::profile::Protocol,
        platform::Platform,
        run::{record::RunRecord, run_kind::RunKind},
        server::login_failure::LoginFailure,
    },
};

/// The problems of the cluster's manager.
pub(crate) fn find_problems(observed: &Observation) -> Vec<Problem> {
    match observed.cluster.known().map(Cluster::platform) {
        None | Some(Platform::Chart) => Vec::new(),
        Some(Platform::Operator(profile)) => match profile.protocol {
            Protocol::Partition(_) => operator::problems::problems(observed),
            Protocol::OnDelete => {
                let mut all = operator::problems::problems(observed);
                all.extend(on_delete::ignored::find_problem(observed));
                all
            }
        },
    }
}

/// Refuses a repair while the cluster's manager would not allow it.
pub(crate) fn admit_repair(cluster: &Cluster) -> Result<(), Refusal> {
    match cluster.platform() {
        Platform::Chart => Ok(()),
        Platform::Operator(profile) => match profile.protocol {
            Protocol::Partition(_) | Protocol::OnDelete => operator::repair::admit(cluster),
        },
    }
}

/// What `status` reports about the unfinished upgrade. It is empty if none is unfinished or declared.
pub(crate) fn diagnose_upgrade(
    cluster: &Cluster,
    observed: &Observation,
    assessment: &Assessment,
) -> Recovery {
    let beginning = stuck_upgrade::begin_without_user(cluster, observed);
    match cluster.platform() {
        Platform::Chart => observed.recorded_run().map_or_default(|run| Recovery {
            problems: stuck_upgrade::failing_pods(assessment).collect(),
            next: list_commands(run, &beginning),
        }),
        Platform::Operator(profile) => match profile.protocol {
            Protocol::Partition(_) | Protocol::OnDelete => {
                operator::stuck_upgrade::diagnose(&beginning, assessment)
            }
        },
    }
}

/// The commands that finish or undo a run, the recommended one first.
pub(crate) fn list_commands(run: &RunRecord, beginning: &Beginning<'_>) -> Vec<NextStep> {
    match run.kind() {
        RunKind::Chart(_) => stuck_upgrade::continue_evictions(run, beginning),
        RunKind::Partition(_) | RunKind::OnDelete(_) => {
            operator::stuck_upgrade::commands(run, beginning)
        }
    }
}

/// The upgrade that the cluster's manager has started, as the run that would take it over.
pub(crate) fn find_managers_upgrade(beginning: &Beginning<'_>) -> Option<RunRecord> {
    let stage = declared::stage(beginning.cluster, beginning.observed);
    match beginning.cluster.platform() {
        Platform::Operator(profile) if stage == Some(Stage::Started) => match profile.protocol {
            Protocol::Partition(_) | Protocol::OnDelete => take_over::record(beginning).ok(),
        },
        Platform::Chart | Platform::Operator(_) => None,
    }
}

/// The step that sets a changed spec back to the run's target. A run that follows the pod template adopts the
/// new target instead.
pub(crate) fn restore_target(run: &RunRecord, cluster: &Cluster) -> Option<NextStep> {
    match run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) | RunKind::OnDelete(_) => {
            pinned_target::asks_for_another(run, cluster).then(|| {
                let purpose = format!(
                    "To set the spec back to the run's target, {}",
                    run.target.version
                );
                NextStep::run(purpose, pinned_target::patch_to_target(run, cluster))
            })
        }
    }
}

/// The steps that keep the volumes of a StatefulSet that the run removes.
pub(crate) fn keep_volumes(
    run: &RunRecord,
    observed: &Observation,
    cluster: &ClusterRef,
) -> Vec<NextStep> {
    match run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => Vec::new(),
        RunKind::Partition(_) => blue_green::disown_commands(run, observed, cluster),
    }
}

/// The voters that would be replaced if the operator were unpaused during the run.
pub(crate) fn list_replaced_by_unpausing(
    run: &RunRecord,
    cluster: &Cluster,
    voters: &Workload,
) -> Vec<PodName> {
    match run.kind() {
        kind @ RunKind::Partition(_) if kind.uses_partition() => {
            safe_to_unpause::list_exposed_pods(cluster, voters)
        }
        RunKind::OnDelete(_) => voters.outdated().map(|it| it.pod.name.clone()).collect(),
        RunKind::Chart(_) | RunKind::Partition(_) => Vec::new(),
    }
}

/// The steps that fix a failed login.
pub(crate) fn repair_login(failure: &LoginFailure, cluster: Option<&Cluster>) -> Vec<NextStep> {
    let own = cluster.and_then(|it| match it.platform() {
        Platform::Chart => None,
        Platform::Operator(_) => operator::login::create_role(failure, it),
    });
    own.map_or_else(|| login_advice::steps(failure), Vec::from)
}
