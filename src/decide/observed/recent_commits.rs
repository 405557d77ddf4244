//! Checks that a server is still following the leader.
//!
//! A server that had caught up may have been cut off since, and would keep reporting its old index.
//! Only a recently committed entry shows that it still receives entries. baoctl checks this before
//! it removes a pod, so that the remaining voters can still commit.

use std::time::Duration;

/// The number of observations for which an entry counts as recent.
const OBSERVATIONS: usize = 3;

/// An entry younger than this is recent, however many observations were made since. Observations
/// can be milliseconds apart, so `OBSERVATIONS` of them may pass without any new commit.
const YOUNG: Duration = Duration::from_secs(1);

/// An entry older than this is never recent. Observations are normally at most a second apart, so
/// such a gap means that the process was suspended or could not observe the cluster.
const LONGEST: Duration = Duration::from_secs(8);

/// The entries that were committed during the last few observations.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Commits {
    /// The times of the last few observations.
    pub looks: Vec<Duration>,
    /// The leader's last observed committed index, and when it was observed.
    pub last: Option<(u64, Duration)>,
    /// The commits that still count as recent.
    pub young: Vec<Commit>,
}

/// An index that was committed between two observations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Commit {
    /// The committed Raft index.
    pub index: u64,
    /// The time of the last observation at which it was not yet committed.
    pub after: Duration,
}

impl Commits {
    /// Records an observation, with the leader's committed index if it is known.
    pub(crate) fn look(&mut self, committed: Option<u64>, now: Duration) {
        if let Some(index) = committed {
            if let Some((_, after)) = self.last.filter(|(before, _)| *before < index) {
                self.young.push(Commit { index, after });
            }
            self.last = Some((index, now));
        }
        self.looks.push(now);
        let surplus = self.looks.len().saturating_sub(OBSERVATIONS);
        self.looks.drain(..surplus);
        let first = self.looks.first().copied().unwrap_or(now);
        self.young.retain(|commit| {
            let age = now.saturating_sub(commit.after);
            age <= YOUNG || (commit.after >= first && age <= LONGEST)
        });
    }

    /// Whether a server with this applied index has applied a recently committed entry.
    #[must_use]
    pub fn are_followed(&self, applied: u64, now: Duration) -> bool {
        self.young
            .iter()
            .any(|commit| commit.index <= applied && now.saturating_sub(commit.after) <= LONGEST)
    }

    /// The index of the next entry to be committed, which a server can apply to show that it
    /// follows the leader.
    #[must_use]
    pub fn next(&self) -> u64 {
        self.last.map_or(0, |(index, _)| index + 1)
    }
}
