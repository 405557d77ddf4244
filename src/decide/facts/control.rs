//! Which run controls a cluster: its record, its lock and the pause of the operator.

use crate::model::{
    cluster::Cluster,
    fact::Fact,
    run::{
        halt::{Halt, HaltReason},
        record::RunRecord,
    },
};

/// What `spec.paused` was before baoctl set it.
pub(crate) fn paused_before(cluster: &Cluster) -> Option<bool> {
    match &cluster.run {
        Fact::Known(Some(stored)) => stored.paused_before,
        _ => cluster.paused_without_request(),
    }
}

/// Returns the stored record, or a halt if it is unreadable or belongs to another run.
pub(crate) fn stored_run<'a>(
    run: &RunRecord,
    cluster: &'a Cluster,
) -> Result<Option<&'a RunRecord>, Halt> {
    match &cluster.run {
        Fact::Known(Some(other)) if other.id != run.id => Err(Halt::new(
            HaltReason::LockLost,
            format!(
                "run {} by {} has taken over the cluster",
                other.id, other.user
            ),
        )),
        Fact::Known(stored) => Ok(stored.as_ref()),
        Fact::Unknown(why) => Err(Halt::new(
            HaltReason::RecordLost,
            format!("cannot read the run record: {why}"),
        )),
    }
}

/// The halt for a run whose record was removed after it was written.
pub(crate) fn record_removed() -> Halt {
    Halt::new(
        HaltReason::RecordLost,
        format!(
            "another user or controller removed the annotation {}",
            RunRecord::ANNOTATION
        ),
    )
}

/// Whether the run's record, lock and operator pause are all in place, and no stop was requested. A
/// process that resumes the run then need not write them again.
#[must_use]
pub fn is_under_way(run: &RunRecord, cluster: &Cluster) -> bool {
    cluster.pause_requested.is_none() && is_driven_by(run, cluster)
}

/// Whether the run's record, lock and operator pause are in place, even if a stop was requested.
#[must_use]
pub fn is_driven_by(run: &RunRecord, cluster: &Cluster) -> bool {
    !run.is_unpaused(cluster) && is_held_by(run, cluster)
}

/// Whether the record and the lock belong to the run, even if the operator is unpaused.
#[must_use]
pub fn is_held_by(run: &RunRecord, cluster: &Cluster) -> bool {
    (!run.kind().holds_lock() || is_locked_by(run, cluster))
        && matches!(&cluster.run, Fact::Known(Some(stored)) if stored == run)
}

/// Whether the run holds the lock but has not yet written its record. Stopping here would leave the
/// cluster locked, with no run for `resume` to continue.
#[must_use]
pub fn is_only_locked(run: &RunRecord, cluster: &Cluster) -> bool {
    is_locked_by(run, cluster) && cluster.run == Fact::Known(None)
}

fn is_locked_by(run: &RunRecord, cluster: &Cluster) -> bool {
    let lock = cluster.lock();
    lock.is_some_and(|lock| lock.holder == run.holder())
}
