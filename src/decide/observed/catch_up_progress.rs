//! Tracks the progress of a server that is catching up with the leader.

use std::time::Duration;

/// One pod's lag behind the leader, in Raft entries, since it was first observed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CatchUp {
    began: Duration,
    first: u64,
    least: u64,
    closer_at: Duration,
}

/// The lag must shrink by at least 1/`STEPS` of its initial value to count as progress. Progress
/// restarts the timeout, so smaller gains could keep the run waiting indefinitely.
const STEPS: u64 = 60;

impl CatchUp {
    /// Starts tracking with the first observed lag.
    #[must_use]
    pub const fn begin(lag: u64, now: Duration) -> Self {
        Self {
            began: now,
            first: lag,
            least: lag,
            closer_at: now,
        }
    }

    /// Records the lag from another observation.
    pub fn observe(&mut self, lag: u64, now: Duration) {
        let step = (self.first / STEPS).max(1);
        if lag.saturating_add(step) <= self.least {
            self.least = lag;
            self.closer_at = now;
        }
    }

    /// When the server last made progress.
    #[must_use]
    pub const fn closer_at(&self) -> Duration {
        self.closer_at
    }

    /// Estimates the remaining time at the rate so far. Returns `None` until there is enough
    /// progress to measure.
    #[must_use]
    pub fn left(&self) -> Option<Duration> {
        let gained = self.first - self.least;
        let took = self.closer_at.saturating_sub(self.began);
        if gained == 0 || took < Duration::from_secs(5) {
            return None;
        }
        let millis = took.as_millis() * u128::from(self.least) / u128::from(gained);
        u64::try_from(millis).ok().map(Duration::from_millis)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn s(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn a_shrinking_lag_counts_as_progress_and_gives_a_time_estimate() {
        let mut node = CatchUp::begin(1000, s(0));
        assert_eq!(node.left(), None);
        node.observe(900, s(10));
        assert_eq!((node.closer_at(), node.left()), (s(10), Some(s(90))));
        node.observe(500, s(20));
        assert_eq!((node.closer_at(), node.left()), (s(20), Some(s(20))));
    }

    #[test]
    fn a_constant_growing_or_barely_shrinking_lag_is_not_progress() {
        let mut node = CatchUp::begin(6000, s(0));
        node.observe(6000, s(10));
        node.observe(7000, s(20));
        node.observe(5999, s(30));
        assert_eq!(node.closer_at(), s(0));
        node.observe(5900, s(40));
        assert_eq!(node.closer_at(), s(40));
    }

    #[test]
    fn a_single_entry_counts_as_progress_if_the_lag_is_small() {
        let mut node = CatchUp::begin(3, s(0));
        node.observe(2, s(10));
        assert_eq!(node.closer_at(), s(10));
    }
}
