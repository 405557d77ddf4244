//! The scheduled work of the controllers and the kubelet.

use std::collections::BTreeMap;

use super::object::Key;
use crate::sim::sim_time::SimTime;

/// A scheduled task of a controller or the kubelet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Task {
    Set(Key),
    Budget(Key),
    /// Runs the next lifecycle step of the pod with this UID.
    Pod(String),
    Job(Key),
    Claim(Key),
    /// Syncs the EndpointSlice of this Service.
    Slice(Key),
    /// Writes the status of the pod with this UID, after an API server outage delayed it.
    Report(String),
    /// The kubelet checks for exited processes.
    Relist,
}

/// The tasks, ordered by due time and then by insertion.
#[derive(Debug, Default)]
pub(super) struct Timers {
    tasks: BTreeMap<(SimTime, u64), Task>,
    added: u64,
}

impl Timers {
    pub(super) fn add(&mut self, at: SimTime, task: Task) {
        self.added += 1;
        self.tasks.insert((at, self.added), task);
    }

    pub(super) fn next(&self) -> Option<SimTime> {
        self.tasks.first_key_value().map(|((at, _), _)| *at)
    }

    /// Removes and returns the next task that is due.
    pub(super) fn take(&mut self, now: SimTime) -> Option<(SimTime, Task)> {
        let entry = self.tasks.first_entry()?;
        let at = entry.key().0;
        (at <= now).then(|| (at, entry.remove()))
    }
}
