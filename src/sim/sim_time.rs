//! A moment of virtual time.

use std::{
    fmt,
    ops::{Add, AddAssign},
    time::Duration,
};

use jiff::Timestamp;

/// The start time of every simulation, in seconds since 1970. It is fixed so that the same seed
/// gives identical output.
const EPOCH_S: i64 = 1_795_000_000;

/// Microseconds since the simulation started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct SimTime(u64);

impl SimTime {
    /// The start of the simulation.
    pub const START: Self = Self(0);

    /// Microseconds since the simulation started.
    #[must_use]
    pub const fn micros(self) -> u64 {
        self.0
    }

    /// The time since the simulation started.
    #[must_use]
    pub const fn elapsed(self) -> Duration {
        Duration::from_micros(self.0)
    }

    /// The time since `earlier`, or zero if `earlier` is after `self`.
    #[must_use]
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_micros(self.0.saturating_sub(earlier.0))
    }

    /// The wall-clock time in whole seconds since 1970.
    #[must_use]
    pub const fn unix_second(self) -> i64 {
        EPOCH_S + self.elapsed().as_secs().cast_signed()
    }

    /// The wall-clock time, to the microsecond.
    #[must_use]
    pub fn wall(self) -> Timestamp {
        let epoch = Timestamp::from_second(EPOCH_S).unwrap_or(Timestamp::UNIX_EPOCH);
        epoch.checked_add(self.elapsed()).unwrap_or(Timestamp::MAX)
    }
}

impl Add<Duration> for SimTime {
    type Output = Self;

    fn add(self, span: Duration) -> Self {
        let micros = u64::try_from(span.as_micros()).unwrap_or(u64::MAX);
        Self(self.0.saturating_add(micros))
    }
}

impl AddAssign<Duration> for SimTime {
    fn add_assign(&mut self, span: Duration) {
        *self = *self + span;
    }
}

impl fmt::Display for SimTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:03} s", self.0 / 1_000_000, self.0 / 1000 % 1000)
    }
}
