//! Checks that a server has caught up with the leader. A "reading" is one observation of the
//! server's applied Raft index. The server counts as caught up after two readings show that it is
//! applying the leader's entries.

use std::time::Duration;

use crate::decide::facts::limits::READING_INTERVAL;

/// The catch-up readings of one pod.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reading {
    /// The index that the server must have applied for the next reading to count.
    pub mark: Option<u64>,
    /// The number of readings that counted, at most 2.
    pub count: u8,
    /// When the last reading counted.
    pub last: Duration,
}

impl Reading {
    /// Records a reading of the server's applied index. The reading counts if the index has reached
    /// `mark`, and `READING_INTERVAL` has passed since the last reading that counted.
    ///
    /// `mark` comes from the leader's committed index at an *earlier* reading, not the current one.
    /// A follower learns the commit index only with the next append, so under load it may always
    /// trail the current index by one (`docs/facts/openbao.md` O19).
    ///
    /// The first reading counts only if the server has applied an entry that was committed after
    /// the server first responded. Merely having the leader's index does not show that replication
    /// works. After a restart, the leader may dial the old pod's address for 10 s, while the new
    /// server is Ready and responds but receives no entries. On a real cluster, removing another
    /// voter in that window stopped writes for up to 4.5 s.
    pub(crate) fn note(&mut self, applied: u64, committed: Option<u64>, now: Duration) {
        let Some(mark) = self.mark else {
            self.mark = committed.map(|index| index + 1);
            return;
        };
        let since = now.saturating_sub(self.last);
        if applied >= mark {
            if self.count == 0 || since >= READING_INTERVAL {
                self.count = (self.count + 1).min(2);
                self.last = now;
                self.mark = committed.or(self.mark);
            }
        } else if since > READING_INTERVAL * 5 {
            // The server has stayed behind for five intervals, so its earlier readings no longer
            // count.
            self.count = 0;
        }
    }
}
