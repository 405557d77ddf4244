//! The problems of a server's storage, and the assessment of servers that do not use Raft.

use crate::{
    decide::facts::{absent_servers, leadership, storage_advice, storage_type},
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, Problem, ProblemId},
        config::{server_config::Server, store::StoreKind},
        inventory::Inventory,
        log_cause::LogCause,
        names::PodName,
        observation::Observation,
    },
};

pub(super) fn pending_change(observed: &Observation, servers: &[Server]) -> Option<Problem> {
    let changes = || {
        servers
            .iter()
            .filter_map(|it| Some((it.pod.clone(), storage_type::pending_change(it, observed)?)))
    };
    let problem = Problem {
        pods: changes().map(|it| it.0).collect(),
        ..Problem::new(ProblemId::StorageChange, changes().next()?.1)
    };
    let is_local = storage_type::in_use(observed, servers)
        .and_then(StoreKind::named)
        .is_some();
    let migrate = if is_local {
        storage_advice::migrate(observed)
    } else {
        None
    };
    Some(
        problem
            .steps([NextStep::note(
                "Restart no pod. To keep the current storage, revert that change in the Helm \
                 values",
            )])
            .steps(migrate.map(|it| NextStep::run("To move the data to Raft instead", it))),
    )
}

/// One active server is enough without Raft, because the servers do not vote.
pub(super) fn without_quorum(assessment: &mut Assessment, observed: &Observation) {
    let health = &mut assessment.health;
    health.quorum = 1;
    health.leader = leadership::sole_claimant(observed).map(|it| it.pod.name.clone());
    if health.is_down() && health.serving > 0 {
        let step =
            NextStep::note("Read the servers' logs, and check their connection to the storage");
        assessment.problems.push(
            Problem::new(ProblemId::NoLeader, "no server is active, so requests fail")
                .steps([step]),
        );
    }
}

/// Suggests a migration for a single server whose data can be in another directory of its volume.
/// `storage` is `None` for Raft.
pub(super) fn add_migration(
    assessment: &mut Assessment,
    observed: &Observation,
    storage: Option<&str>,
    inventory: &Inventory,
) {
    // Only a Raft cluster leaves the claims of other servers behind.
    let is_scaled_down = (observed.voters.known())
        .is_some_and(|set| !absent_servers::with_volumes(set, inventory).is_empty());
    let migrate = if storage.is_none_or(|it| StoreKind::named(it).is_some()) {
        storage_advice::migrate(observed).filter(|_| !is_scaled_down)
    } else {
        None
    };
    let is_initialized = |pod: &PodName| {
        let health = observed.node(pod).and_then(|it| it.health.known());
        health.is_some_and(|it| it.initialized)
    };
    let mut first = None;
    for problem in &mut assessment.problems {
        if problem.is_locked() {
            let description = "The Helm values name storage that a migration has replaced, and \
                               that lacks later writes. Do not remove its lock. To find the \
                               current data, and print the commands that start the server on it";
            first = migrate.clone().map(|it| NextStep::run(description, it));
            problem.next_steps.splice(0..0, first.clone());
            continue;
        }
        if matches!(storage, Some("file" | "pebbledb"))
            && problem.cause() == Some(LogCause::UnknownStorage)
        {
            let revert = "Revert the change of the chart or its values. The data is intact";
            problem.next_steps.insert(0, NextStep::note(revert));
        }
        let description = match problem.id {
            ProblemId::StartFailing
                if storage == Some("file") && problem.cause() == Some(LogCause::UnknownStorage) =>
            {
                "OpenBao 2.7 cannot start with file storage, but leaves the data intact. To move \
                 it to Raft"
            }
            // Before 2.7, a server exits if its Raft directory does not exist.
            ProblemId::StartFailing if problem.cause() != Some(LogCause::MissingDirectory) => {
                continue;
            }
            // Only a restore into Raft storage leaves a temporary cluster.
            ProblemId::Empty if problem.pods.iter().any(is_initialized) => continue,
            ProblemId::StartFailing | ProblemId::Empty | ProblemId::Blocked => {
                "If the server used file or pebbledb storage, that data can be intact on its \
                 volume. To find it, and move it to Raft"
            }
            _ => continue,
        };
        first = migrate.clone().map(|it| NextStep::run(description, it));
        problem.next_steps.extend(first.clone());
        if first.is_some() && problem.cause() == Some(LogCause::MissingDirectory) {
            problem.next_steps.push(NextStep::note(
                "If the volume is new, create that directory with server.extraInitContainers",
            ));
        }
    }
    // Looking for the data comes before any step that treats it as lost.
    if let Some(problem) = assessment
        .problems
        .iter_mut()
        .find(|it| it.id == ProblemId::NoLeader)
    {
        problem.next_steps.splice(0..0, first);
    }
}
