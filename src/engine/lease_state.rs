//! Tracks the age of this process's Lease, and decides whether writes are allowed.

use std::time::Duration;

use crate::{
    model::run::halt::{Halt, HaltReason},
    ports::Lease,
};

/// How long the Lease stays valid without a renewal.
pub(super) const DURATION: Duration = Duration::from_secs(15);

/// The longest time that a request is assumed to be in transit to its server.
const MAX_TRANSIT_TIME: Duration = Duration::from_secs(3);

/// How long after the Lease expires an action in progress is abandoned.
const LONG_OVER: Duration = Duration::from_secs(5);

/// The most that one failed renewal adds to `failing`. It is capped because the machine may have
/// been suspended between two attempts.
const ONE_FAILURE: Duration = Duration::from_secs(15);

/// The Lease as of its last successful write, and the renewal failures since.
#[derive(Debug)]
pub(super) struct LeaseState {
    pub(super) lease: Lease,
    /// When that write was sent.
    renewed: Duration,
    /// The new holder, or another reason why the Lease was lost.
    pub(super) lost: Option<String>,
    /// Why the last renewal failed; empty when it did not.
    pub(super) why: String,
    /// How long renewals have been failing.
    failing: Duration,
    /// When the last renewal was attempted.
    tried: Duration,
}

/// Why a write must not be sent.
#[derive(Debug)]
pub(super) enum Fence {
    /// The last renewal is too old, but a later one may still succeed.
    Stale {
        /// How long renewals have been failing, not counting time that the machine was suspended.
        failing: Duration,
        /// The last renewal error; empty if there was none.
        why: String,
    },
    /// The Lease is lost: it has another holder or none, or it was deleted.
    Lost(Halt),
}

impl LeaseState {
    /// The state after a successful write that was sent at `sent`.
    pub(super) const fn taken(lease: Lease, sent: Duration) -> Self {
        Self {
            lease,
            renewed: sent,
            lost: None,
            why: String::new(),
            failing: Duration::ZERO,
            tried: sent,
        }
    }

    /// Records the failure of a renewal that was sent at `sent`.
    pub(super) fn failed(&mut self, sent: Duration) {
        self.failing += sent.saturating_sub(self.tried).min(ONE_FAILURE);
        self.tried = sent;
    }

    /// Why no action may begin now; `None` if one may. An action can be slow, so more than half of
    /// the Lease's duration must remain.
    pub(super) fn fenced(&self, now: Duration) -> Option<Fence> {
        if let Some(other) = &self.lost {
            return Some(Fence::Lost(Halt::new(
                HaltReason::LeaseLost,
                format!("this run lost the Lease: {other}"),
            )));
        }
        (self.age(now) >= DURATION / 2).then(|| Fence::Stale {
            failing: self.failing,
            why: self.why.clone(),
        })
    }

    /// Returns true if another run may hold the Lease by the time that a request sent now arrives.
    ///
    /// This check interrupts an action in progress, so it is more lenient than `fenced`. On a slow
    /// connection, 11 s can pass between sending one renewal and completing the next, and that must
    /// not cause an interruption.
    pub(super) fn may_be_anothers(&self, now: Duration) -> bool {
        self.lost.is_some() || self.age(now) >= DURATION.saturating_sub(MAX_TRANSIT_TIME)
    }

    /// Whether the Lease expired at least `LONG_OVER` ago, because the machine was suspended or the
    /// API server is unavailable. The observation behind an action in progress is then stale.
    pub(super) fn is_long_over(&self, now: Duration) -> bool {
        self.age(now) >= DURATION.saturating_add(LONG_OVER)
    }

    const fn age(&self, now: Duration) -> Duration {
        now.saturating_sub(self.renewed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::names::ResourceVersion;

    fn taken() -> LeaseState {
        let lease = Lease {
            holder: Some("baoctl/alice/1".to_owned()),
            renewed_at: None,
            duration: DURATION,
            annotations: std::collections::BTreeMap::new(),
            resource_version: ResourceVersion("1".to_owned()),
        };
        LeaseState::taken(lease, Duration::from_secs(100))
    }

    #[test]
    fn an_action_starts_only_in_the_first_half_of_the_lease_and_stops_before_it_expires() {
        for (second, begins, goes_on, is_old) in [
            (107, true, true, false),
            (108, false, true, false),
            (111, false, true, false),
            (112, false, false, false),
            (119, false, false, false),
            (3700, false, false, true),
        ] {
            let now = Duration::from_secs(second);
            assert_eq!(taken().fenced(now).is_none(), begins, "{second}");
            assert_eq!(!taken().may_be_anothers(now), goes_on, "{second}");
            assert_eq!(taken().is_long_over(now), is_old, "{second}");
        }
        let mut lost = taken();
        lost.lost = Some("baoctl/bob/2".to_owned());
        let now = Duration::from_secs(100);
        assert!(matches!(lost.fenced(now), Some(Fence::Lost(_))));
        assert!(lost.may_be_anothers(now));
    }

    /// The time that a laptop is suspended must not count as an outage of the API server.
    #[test]
    fn a_long_gap_between_renewal_attempts_counts_as_one_failure() {
        let mut state = taken();
        state.failed(Duration::from_secs(3700));
        state.failed(Duration::from_secs(3701));
        let Some(Fence::Stale { failing, .. }) = state.fenced(Duration::from_secs(3701)) else {
            panic!("it is not renewed")
        };
        assert_eq!(failing, Duration::from_secs(16));
    }
}
