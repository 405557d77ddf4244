//! Rolling upgrades of one or two voters, which lose quorum whenever a pod restarts.

use crate::model::{
    action::ReleaseBy, observation::Observation, record::RunRecord, waiver::Waiver,
};

/// Whether replacing a pod stops the cluster.
pub(crate) fn is_unavoidable(run: &RunRecord) -> bool {
    run.kind().replaces_pods() && run.target.replicas <= 2
}

/// Whether replacing a pod stops the cluster, and the user accepted that.
pub(crate) fn is_accepted(run: &RunRecord) -> bool {
    is_unavoidable(run) && run.waivers.contains(&Waiver::AllowDowntime)
}

/// Whether `--allow-downtime` makes the run delete pods. The Helm chart's budget for one or
/// two replicas never allows an eviction (`docs/facts/chart.md` H8).
pub(crate) fn needs_deletion(run: &RunRecord, observed: &Observation) -> bool {
    let never = observed.budget.as_ref().is_some_and(|it| it.never_allows);
    never && is_unavoidable(run) && !run.kind().uses_partition()
}

/// Whether baoctl evicts a voter's pod or deletes it.
pub(crate) fn removal(run: &RunRecord, observed: &Observation) -> ReleaseBy {
    if is_accepted(run) && needs_deletion(run, observed) {
        ReleaseBy::Deletion
    } else {
        ReleaseBy::Eviction
    }
}
