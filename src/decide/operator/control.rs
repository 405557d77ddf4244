//! The steps with which a run of any protocol pauses the operator, and keeps it paused.

use crate::{
    decide::{Decision, facts::control::paused_before, observed::history::Unpaused},
    model::{
        cluster::Cluster,
        fact::Fact,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
};

pub(crate) fn halt_if_gone(run: &RunRecord, cluster: &Cluster) -> Option<Decision> {
    (cluster.is_deleting() || cluster.uid != run.target.cluster_uid).then(|| {
        let why =
            "the OpenBaoCluster is being deleted, or was replaced by another with the same name";
        Decision::Halt(Halt::new(HaltReason::ClusterGone, why))
    })
}

/// Stores the record and pauses the operator, unless both are in place.
pub(crate) fn begin(run: &RunRecord, cluster: &Cluster) -> Option<Decision> {
    let is_stored = matches!(&cluster.run, Fact::Known(Some(stored)) if stored == run);
    (!cluster.is_paused() || cluster.pause_requested.is_some() || !is_stored).then(|| {
        let record = Box::new(RunRecord {
            paused_before: paused_before(cluster),
            ..run.clone()
        });
        Decision::Act(Action::Begin { record })
    })
}

/// Pauses an operator that another user or controller has unpaused, and then halts, so that the user decides who
/// continues. `holds` completes the message.
pub(crate) fn pause_and_halt(
    run: &RunRecord,
    is_paused: bool,
    unpaused: &Unpaused,
    holds: &str,
) -> Decision {
    if !is_paused {
        return Decision::Act(Action::Begin {
            record: Box::new(run.clone()),
        });
    }
    let who = unpaused
        .by
        .as_deref()
        .unwrap_or("another user or controller");
    Decision::Halt(Halt::new(
        HaltReason::Unpaused,
        format!("{who} unpaused the operator during the run; baoctl paused it again{holds}"),
    ))
}
