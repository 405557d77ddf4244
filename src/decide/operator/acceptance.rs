//! Whether the operator has accepted what a run has left. It shows that by applying the spec again, without
//! an error.

use std::time::Duration;

use super::reconciliation::{find_unpaused, has_applied, has_seen, stopping_error};
use crate::model::{
    observation::Observation,
    operator::{profile::Protocol, status::ControllerError},
};

/// A running operator responds within a second (`docs/facts/operator.md` P19).
pub(crate) const SILENCE: Duration = Duration::from_secs(10);
/// The operator's longest delay between two attempts (P23), and time for one of them.
pub(crate) const PATIENCE: Duration = Duration::from_secs(70);

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Acceptance<'a> {
    /// The operator has accepted the result, or is paused.
    Settled,
    Pending,
    /// No operator runs.
    Silent,
    /// The operator runs, and has not applied the spec. It may report no error.
    Withheld(Option<&'a ControllerError>),
    /// The cluster could not be read.
    Unknown,
}

/// Requires an operator that records what it applies. `generation` is the first that was read after the
/// run, and `waited` is the time since the run.
pub(crate) fn judge(observed: &Observation, generation: i64, waited: Duration) -> Acceptance<'_> {
    let after = |limit, outcome| {
        if waited < limit {
            Acceptance::Pending
        } else {
            outcome
        }
    };
    let (Some(_), Some(voters)) = (observed.cluster.known(), observed.voters.known()) else {
        return after(PATIENCE, Acceptance::Unknown);
    };
    let Some(cluster) = find_unpaused(observed) else {
        return Acceptance::Settled;
    };
    // A StatefulSet that baoctl has created has no record until the operator applies the spec to it.
    let has_voters = has_applied(voters, generation) == Some(true);
    let error = stopping_error(observed);
    if error.is_none() {
        let mut sets = observed.workloads();
        // Before it applies these changes, the operator works on Raft or on the read replicas' pods, or
        // finishes an earlier rollout.
        let is_changing = voters.replicas != cluster.spec.replicas
            || (voters.partition().is_some()
                || cluster
                    .operator()
                    .is_some_and(|it| it.profile.protocol == Protocol::OnDelete))
                && !voters.has_deferred_template()
                && voters.outdated().next().is_some()
            || cluster.operator_upgrade().is_some()
            || !has_voters && sets.any(|it| has_applied(it, generation) == Some(true));
        if has_voters || is_changing {
            return Acceptance::Settled;
        }
    }
    if has_voters || has_seen(cluster, generation) {
        after(PATIENCE, Acceptance::Withheld(error))
    } else {
        after(SILENCE, Acceptance::Silent)
    }
}
