//! The operator's work that a new run waits for. A pause does not interrupt a reconciliation, so one that is
//! under way could write the old template after baoctl's (`docs/facts/operator.md` P19).

use std::time::Duration;

use crate::{
    decide::{
        facts::pod_failure,
        operator::{
            acceptance::SILENCE,
            reconciliation::{find_unpaused, has_applied, has_seen, last_error},
        },
        run_choice::{declared, declared::Stage},
    },
    model::{
        fact::Fact,
        kubernetes::workload::Workload,
        observation::Observation,
        operation_lock::OperationLock,
        operator::{profile::Protocol, status::ControllerError},
    },
};

/// Long enough for one pod of the operator to stop and become Ready (P10).
const STEP: Duration = Duration::from_secs(90);

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct OperatorWork {
    /// Completes "waiting for the operator to".
    pub(crate) description: &'static str,
    /// Changes whenever the work makes progress.
    progress: usize,
    /// How long to wait for that. The checks then report what remains.
    pub(crate) patience: Duration,
}

/// Returns `None` if an upgrade is unfinished, because only `resume` or a take-over continues that.
pub(crate) fn under_way(observed: &Observation) -> Option<OperatorWork> {
    let cluster = observed.cluster.known()?;
    let stage = declared::stage(cluster, observed);
    if !cluster.is_reconciled() || cluster.run != Fact::Known(None) || stage == Some(Stage::Started)
    {
        return None;
    }
    let is_unpaused = find_unpaused(observed).is_some();
    let runs = has_seen(cluster, cluster.generation);
    let work = |description, progress| OperatorWork {
        description,
        progress,
        patience: if runs { STEP } else { SILENCE },
    };
    let is_restarting = match cluster.operator()?.profile.protocol {
        Protocol::Partition(_) => observed.workloads().any(|it| rolls_out(it, is_unpaused)),
        Protocol::OnDelete => observed
            .workloads()
            .any(|it| rolls_out(it, is_unpaused) || is_unpaused && deletes_pods(it)),
    };
    if is_restarting {
        let left = observed.workloads().flat_map(Workload::outdated).count();
        return Some(work("finish its restart of the pods", left));
    }
    if !is_unpaused {
        return None;
    }
    if (cluster.lock()).is_some_and(OperationLock::is_for_backup) {
        return Some(work("finish a backup", 0));
    }
    let is_behind = has_applied(observed.voters.known()?, cluster.generation) == Some(false);
    // The operator retries after an error without a reason, such as a conflict between its own writes.
    let error = last_error(cluster);
    let may_succeed = error.is_none_or(|it| it.reason == ControllerError::UNNAMED);
    (is_behind && stage.is_none() && may_succeed).then(|| work("apply the spec", 0))
}

/// Kubernetes finishes the pods above the partition, and only an unpaused operator lowers that.
fn rolls_out(set: &Workload, is_unpaused: bool) -> bool {
    let ready = set.pods.iter().filter(|it| it.ready && !it.terminating);
    let is_starting = ready.count() < set.replicas as usize;
    let has_outdated = set.outdated().next().is_some();
    set.partition().is_some()
        && !set.has_deferred_template()
        && (has_outdated || set.current_revision != set.update_revision)
        && (is_starting || set.is_rolling() || is_unpaused && has_outdated)
        && set.pods.iter().all(|it| pod_failure::class(it).is_none())
}

/// Whether the operator itself has pods left to replace, and none of them fails.
fn deletes_pods(set: &Workload) -> bool {
    set.outdated().next().is_some() && set.pods.iter().all(|it| pod_failure::class(it).is_none())
}
