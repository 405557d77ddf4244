//! Rolling upgrades of one or two voters, which lose quorum whenever a pod restarts.

use crate::model::{
    check::waiver::Waiver,
    observation::Observation,
    run::{action::ReleaseBy, record::RunRecord},
};

/// Whether the run restarts the pods of a cluster with one or two voters, so that each restart
/// causes an outage.
pub(crate) fn is_unavoidable(run: &RunRecord) -> bool {
    run.kind().replaces_pods() && run.target.replicas <= 2
}

/// Whether each restart causes an outage, and the user accepted that with `--allow-downtime`.
pub(crate) fn is_accepted(run: &RunRecord) -> bool {
    is_unavoidable(run) && run.waives(&Waiver::AllowDowntime)
}

/// Whether the run has to delete pods instead of evicting them, which requires `--allow-downtime`.
/// The Helm chart's PodDisruptionBudget for one or two replicas never allows an eviction
/// (`docs/facts/chart.md` H8).
pub(crate) fn needs_deletion(run: &RunRecord, observed: &Observation) -> bool {
    let never = observed.budget.as_ref().is_some_and(|it| it.never_allows);
    never && is_unavoidable(run) && run.kind().has_user_template()
}

/// Whether baoctl evicts a voter's pod or deletes it.
pub(crate) fn removal(run: &RunRecord, observed: &Observation) -> ReleaseBy {
    if is_accepted(run) && needs_deletion(run, observed) {
        ReleaseBy::Deletion
    } else {
        ReleaseBy::Eviction
    }
}
