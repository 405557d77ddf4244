//! The states of an OpenBaoCluster in which no repair may start.

use super::{migration, restore_lock};
use crate::{decide::run_choice::Refusal, model::cluster::Cluster};

pub(crate) fn admit(cluster: &Cluster) -> Result<(), Refusal> {
    let name = &cluster.reference;
    let origin = (cluster.operator()).and_then(|it| it.ownership_marks.restore_origin.as_ref());
    if let Some((why, steps)) = migration::obstacle(cluster) {
        Err(Refusal::new(why).steps(steps))
    } else if cluster.is_deleting() {
        Err(Refusal::new(format!("{name} is being deleted")))
    } else if cluster.lock().is_some_and(|lock| !lock.may_be_taken_over()) {
        Err(Refusal::new("the operator is restoring a snapshot")
            .steps(restore_lock::release_steps(cluster)))
    } else if let Some(origin) = origin {
        Err(Refusal::new(format!(
            "{name} was created by a restore ({origin}), so admission denies pausing its operator"
        ))
        .hint("Restore a snapshot into a new cluster"))
    } else {
        Ok(())
    }
}
