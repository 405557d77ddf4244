//! Crash points: kills the simulated baoctl process at its k-th write.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// When baoctl crashes, relative to a write request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Side {
    /// Before the write is sent.
    #[default]
    Before,
    /// After the write is applied, but before its response arrives.
    NoReply,
    /// After the response arrives, but before the next request is sent.
    After,
}

impl Side {
    /// All three crash timings.
    pub const ALL: [Self; 3] = [Self::Before, Self::NoReply, Self::After];
}

/// The point at which baoctl is planned to crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CrashPoint {
    /// The number of the write, starting at 1. Dry runs and access or identity reviews are not
    /// counted.
    pub write: u64,
    /// When the crash occurs, relative to that write.
    pub side: Side,
}

/// Counts baoctl's writes and decides when the process crashes.
#[derive(Debug, Clone, Default)]
pub struct Crash {
    planned: Option<CrashPoint>,
    writes: u64,
    /// Whether the process dies at its next request.
    armed: bool,
    struck: bool,
    /// The delay before the process is restarted, if longer than the default.
    away: Option<Duration>,
}

/// How a planned crash affects an outgoing request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SendOutcome {
    /// The request is sent normally.
    Sent,
    /// The request is sent, but the process dies before the response arrives.
    SentLast,
    /// The process dies before it sends the request.
    Unsent,
}

impl Crash {
    /// Plans a crash.
    #[must_use]
    pub fn at(point: CrashPoint) -> Self {
        Self {
            planned: Some(point),
            ..Self::default()
        }
    }

    /// Writes sent so far.
    #[must_use]
    pub const fn writes(&self) -> u64 {
        self.writes
    }

    /// Whether the process has crashed.
    #[must_use]
    pub const fn struck(&self) -> bool {
        self.struck
    }

    /// Whether a planned crash has yet to occur.
    #[must_use]
    pub const fn is_pending(&self) -> bool {
        !self.struck
            && match self.planned {
                Some(point) => self.armed || point.write > self.writes,
                None => self.armed,
            }
    }

    /// Kills the process now.
    pub const fn strike(&mut self) {
        self.struck = true;
    }

    /// The process dies at its next request.
    pub const fn strike_next(&mut self) {
        self.armed = true;
    }

    #[cfg(test)]
    pub(crate) const fn strike_at(&mut self, point: CrashPoint) {
        self.planned = Some(point);
    }

    /// The process dies at its next write.
    pub const fn strike_at_next_write(&mut self, side: Side) {
        self.planned = Some(CrashPoint {
            write: self.writes + 1,
            side,
        });
    }

    /// Sets the delay before the crashed process is restarted.
    pub const fn stays_away(&mut self, away: Option<Duration>) {
        self.away = away;
    }

    /// The delay before the crashed process is restarted, if one was set.
    #[must_use]
    pub const fn away(&self) -> Option<Duration> {
        self.away
    }

    /// Clears the crash for a restarted process. The write count is not reset.
    pub const fn revive(&mut self) {
        self.struck = false;
        self.armed = false;
        self.away = None;
    }

    /// Counts an outgoing request, and decides whether the process crashes at it.
    pub fn sending(&mut self, is_write: bool) -> SendOutcome {
        if self.struck || self.armed {
            self.struck = true;
            return SendOutcome::Unsent;
        }
        if !is_write {
            return SendOutcome::Sent;
        }
        self.writes += 1;
        match self.planned {
            Some(point) if point.write == self.writes => match point.side {
                Side::Before => {
                    self.struck = true;
                    SendOutcome::Unsent
                }
                Side::NoReply => SendOutcome::SentLast,
                Side::After => {
                    self.armed = true;
                    SendOutcome::Sent
                }
            },
            _ => SendOutcome::Sent,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crash_planned_after_a_write_kills_the_process_at_its_next_request() {
        let mut crash = Crash::at(CrashPoint {
            write: 2,
            side: Side::After,
        });
        assert_eq!(crash.sending(true), SendOutcome::Sent);
        assert_eq!(crash.sending(false), SendOutcome::Sent);
        assert_eq!(crash.sending(true), SendOutcome::Sent);
        assert!(!crash.struck());
        assert_eq!(crash.sending(false), SendOutcome::Unsent);
        assert!(crash.struck());
    }
}
