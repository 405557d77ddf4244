//! How to release a cluster that one of the operator's restores has locked.

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    cluster::Cluster,
};

const COLUMNS: &str = "custom-columns=NAME:.metadata.name,CLUSTER:.spec.cluster,PHASE:.status.\
                       phase,UID:.metadata.uid";

/// A restore that ends as `Unknown` keeps the lock, and cannot be deleted until an administrator
/// acknowledges it (`docs/facts/operator.md` P22).
pub(crate) fn release_steps(cluster: &Cluster) -> [NextStep; 2] {
    let resource = format!(
        "openbaorestores.{}",
        cluster.api_group().unwrap_or_default()
    );
    let kubectl = |verb| Command::kubectl(&cluster.reference.namespace, verb).arg(&resource);
    [
        NextStep::run(
            "Wait for the restore to finish. To see its phase",
            kubectl("get").flag("-o", COLUMNS),
        ),
        NextStep::run(
            "In the phase Unknown, it keeps the lock. To abandon it, which cannot be undone",
            kubectl("annotate").words("NAME openbao.org/restore-acknowledge=UID/Abandon"),
        ),
    ]
}
