//! Tracks whether the pre-promotion hook's Job had already failed when this process started.

use crate::model::{
    blue_green::hook::{HookJob, HookState},
    fact::Fact,
};

/// The state of the hook's Job when this process first observed it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HookSeen {
    /// Whether this process has observed the Job, or its absence.
    looked: bool,
    /// The UID of the Job, if it had already failed at the first observation.
    failed_before: Option<String>,
}

impl HookSeen {
    /// Records the first successful observation, and ignores later ones.
    pub fn observe(&mut self, hook: &Fact<Option<HookJob>>) {
        let Fact::Known(job) = hook else {
            return;
        };
        if !std::mem::replace(&mut self.looked, true)
            && let Some(job) = job
            && matches!(job.state, HookState::Failed { .. })
        {
            self.failed_before = Some(job.uid.clone());
        }
    }

    /// Whether the Job failed before this process started. If so, running the command again is a
    /// request to retry the hook.
    #[must_use]
    pub fn is_from_before(&self, job: &HookJob) -> bool {
        self.failed_before.as_ref() == Some(&job.uid)
    }
}
