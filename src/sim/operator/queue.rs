//! A controller's work queue, which schedules its next reconciliation.

use std::time::Duration;

use crate::sim::sim_time::SimTime;

/// The first retry delay after a rejected write. A real operator waited 0.3, 1, 2, 4 s and so on,
/// up to a minute (`docs/facts/operator.md` P23).
const FIRST: Duration = Duration::from_millis(300);
const MOST: Duration = Duration::from_secs(60);

/// A controller's work queue for a single OpenBaoCluster.
#[derive(Debug, Default)]
pub(super) struct Queue {
    due: Option<SimTime>,
    failures: u32,
}

impl Queue {
    /// When the next reconciliation is due.
    pub(super) const fn due(&self) -> Option<SimTime> {
        self.due
    }

    /// Schedules a reconciliation, unless an earlier one is already scheduled.
    pub(super) fn wake(&mut self, at: SimTime) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Returns whether a reconciliation is due, and if so dequeues it.
    pub(super) fn take(&mut self, now: SimTime) -> bool {
        let due = self.due.is_some_and(|at| at <= now);
        if due {
            self.due = None;
        }
        due
    }

    /// Resets the backoff after a successful reconciliation.
    pub(super) const fn done(&mut self) {
        self.failures = 0;
    }

    /// Schedules a retry with exponential backoff after a failed reconciliation.
    pub(super) fn failed(&mut self, now: SimTime) {
        let wait = match self.failures {
            0 => FIRST,
            tries => Duration::from_secs(1 << (tries - 1).min(6)),
        };
        self.failures += 1;
        self.wake(now + wait.min(MOST));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_retry_backoff_grows_to_one_minute_and_resets_on_success() {
        let mut queue = Queue::default();
        let mut waits = Vec::new();
        for _ in 0..9 {
            queue.failed(SimTime::START);
            let due = queue.due().expect("planned");
            waits.push(due.since(SimTime::START).as_millis());
            assert!(queue.take(due));
        }
        assert_eq!(
            waits,
            [300, 1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000]
        );
        queue.done();
        queue.failed(SimTime::START);
        assert_eq!(queue.due(), Some(SimTime::START + FIRST));
    }
}
