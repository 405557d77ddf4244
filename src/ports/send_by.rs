//! The time by which a request that deletes a pod must leave.

use std::{cell::Cell, rc::Rc, time::Duration};

use super::{Clock, PortError};

/// The engine sets the time, and the adapter checks it between its last read and its write. A write
/// that has left cannot be recalled, so its answer is always awaited.
#[derive(Debug, Clone, Default)]
pub(crate) struct SendBy(Rc<Cell<Option<Duration>>>);

/// Removes the limit when it is dropped, which includes a cancelled action.
pub(crate) struct Limited<'a>(&'a SendBy);

impl SendBy {
    pub(crate) fn limit(&self, latest: Duration) -> Limited<'_> {
        self.0.set(Some(latest));
        Limited(self)
    }

    pub(crate) fn check(&self, clock: &impl Clock) -> Result<(), PortError> {
        if self
            .0
            .get()
            .is_some_and(|latest| clock.monotonic() > latest)
        {
            let why = "the observation is too old, so baoctl observes the cluster again";
            return Err(PortError::other(why.to_owned()));
        }
        Ok(())
    }
}

impl Drop for Limited<'_> {
    fn drop(&mut self) {
        self.0.0.set(None);
    }
}
