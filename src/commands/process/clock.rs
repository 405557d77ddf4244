//! The system clock, used outside simulations.

use std::time::Duration;

use jiff::Timestamp;
use rustix::time::{ClockId, clock_gettime};

use crate::ports::Clock;

/// The process's clock. All copies of a clock share the same start time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SystemClock {
    start: Duration,
}

impl SystemClock {
    /// Creates a clock whose monotonic time starts at zero.
    #[must_use]
    pub(crate) fn start() -> Self {
        Self { start: running() }
    }
}

impl Clock for SystemClock {
    fn wall(&self) -> Timestamp {
        Timestamp::now()
    }

    fn monotonic(&self) -> Duration {
        running().saturating_sub(self.start)
    }

    async fn sleep(&self, duration: Duration) {
        tokio::time::sleep(duration).await;
    }
}

/// A clock that counts suspended time, because a Lease also ages while a laptop sleeps.
#[cfg(any(target_os = "linux", target_os = "android"))]
const CLOCK: ClockId = ClockId::Boottime;
/// On macOS, this clock counts suspended time, and that of `std::time::Instant` does not.
#[cfg(not(any(target_os = "linux", target_os = "android")))]
const CLOCK: ClockId = ClockId::Monotonic;

/// Time since boot.
fn running() -> Duration {
    let now = clock_gettime(CLOCK);
    Duration::new(
        u64::try_from(now.tv_sec).unwrap_or_default(),
        u32::try_from(now.tv_nsec).unwrap_or_default(),
    )
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    /// `/proc/uptime` counts suspended time (proc(5)).
    #[test]
    fn the_clock_matches_the_system_uptime_which_includes_suspended_time() {
        let text = std::fs::read_to_string("/proc/uptime").expect("a running system");
        let uptime: f64 = text
            .split_whitespace()
            .next()
            .and_then(|seconds| seconds.parse().ok())
            .expect("seconds");
        assert!((running().as_secs_f64() - uptime).abs() < 5.0, "{text}");
    }
}
