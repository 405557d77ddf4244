//! Checks for operator features that can conflict with a run: a restore, management of the cluster
//! by a claim resource, and reconciliation of OpenBao policies.

use crate::{
    decide::{operator::restore_lock, preflight::Preflight},
    model::{
        check::{CheckId, finding::Finding},
        cluster::Cluster,
        operator::OperatorCluster,
    },
};

pub(crate) fn restore(_: &Preflight<'_>, cluster: &Cluster, operator: &OperatorCluster) -> Finding {
    const ID: CheckId = CheckId::ClusterRestore;
    if let Some(hold) = &operator.ownership_marks.restore_hold {
        let message = format!("the cluster is locked by a restore: {hold}");
        return Finding::fail(ID, message).steps(restore_lock::release_steps(cluster));
    }
    match &operator.ownership_marks.restore_origin {
        Some(origin) => Finding::fail(
            ID,
            format!(
                "the cluster was created by a restore ({origin}), so only the operator can change \
                 its spec"
            ),
        )
        .remedy(
            "Upgrade the cluster through the operator, because only the operator can set its \
             version",
        ),
        None => Finding::pass(ID, "not locked by a restore"),
    }
}

pub(crate) fn claim(_: &Preflight<'_>, _: &Cluster, operator: &OperatorCluster) -> Finding {
    const ID: CheckId = CheckId::ClusterClaim;
    if operator.ownership_marks.claimed {
        Finding::fail(
            ID,
            "the cluster is managed by a claim (openbao.org/ownership-mode=ClaimManaged), which \
             would revert spec.version",
        )
        .remedy("Change the version on the claim")
    } else {
        Finding::pass(ID, "not managed by a claim")
    }
}

/// Warns if one of the operator's OpenBao policies is out of sync. That keeps the operator from
/// starting an upgrade, but not baoctl, whose permissions are in a separate policy.
pub(crate) fn policies(_: &Preflight<'_>, _: &Cluster, operator: &OperatorCluster) -> Finding {
    const ID: CheckId = CheckId::ClusterPolicies;
    const CONDITION: &str = "PolicyReconciliationReady";
    if !operator.ownership_marks.reconciles_policies {
        return Finding::skipped(ID, "the operator does not reconcile its policies");
    }
    let condition = operator.status.condition(CONDITION);
    match condition.filter(|condition| condition.status != "True") {
        Some(condition) => Finding::warn(
            ID,
            format!(
                "{CONDITION} is {}: {} {}",
                condition.status, condition.reason, condition.message
            ),
        )
        .remedy(
            "The operator reverts changes to its own policies. Create a separate policy and role \
             for baoctl",
        ),
        None => Finding::pass(ID, "the operator's policies are reconciled"),
    }
}
