//! The clock, and blocking work of unknown duration.

use std::{io, time::Duration};

use jiff::Timestamp;

/// Provides the time and timers. The engine and the adapters use it instead of the system clock, so
/// that a simulation can run in virtual time.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Clock {
    /// Returns the wall-clock time, for timestamps in output and Kubernetes objects.
    fn wall(&self) -> Timestamp;

    /// Returns the monotonic time since an arbitrary start. Use it to measure all durations.
    fn monotonic(&self) -> Duration;

    /// Waits for `duration`.
    async fn sleep(&self, duration: Duration);

    /// Runs blocking work, such as disk I/O, on another thread, so that it does not stall the Lease
    /// renewal and other tasks. With a simulated clock, the work takes no time.
    async fn beside<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        let done = tokio::task::spawn_blocking(work).await;
        done.map_err(io::Error::other)
    }
}
