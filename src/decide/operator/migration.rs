//! Keeps baoctl from changing an OpenBaoCluster that is being migrated to another API group. A
//! change to the object in the old group stops the migration, and the new operator does not see it
//! (`docs/facts/operator.md` P44).

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    check::CheckId,
    cluster::Cluster,
    operator::profile::Migration,
    platform::Platform,
};

/// The ID of the preflight check for an unfinished migration.
pub(crate) const CHECK: CheckId = CheckId::ClusterMigration;

/// Why the cluster must not be changed, and what to do. Returns `None` if no migration is
/// suspected.
pub(crate) fn obstacle(cluster: &Cluster) -> Option<(String, Vec<NextStep>)> {
    let Platform::Operator(profile) = cluster.platform() else {
        return None;
    };
    let reference = &cluster.reference;
    Some(match profile.migration? {
        Migration::UnderWay => (
            format!(
                "the OpenBaoCluster {reference} exists in two API groups, so its migration is not \
                 finished"
            ),
            vec![NextStep::note(
                "Finish the migration with the operator's `api-migration commit`, or undo it with \
                 `api-migration rollback`. Then repeat this command",
            )],
        ),
        Migration::NotRuledOut(other) => (
            format!(
                "{reference} may be migrating between API groups: you cannot read OpenBaoClusters \
                 in {other}"
            ),
            vec![
                NextStep::run(
                    "To print a Role that can read both groups",
                    Command::baoctl("rbac", reference),
                ),
                NextStep::note(format!(
                    "If no migration is under way, pass --api-group {}",
                    profile.group
                )),
            ],
        ),
    })
}
