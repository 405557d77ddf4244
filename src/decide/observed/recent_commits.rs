//! Checks that a server is still following the leader.
//!
//! A server that had caught up may have been cut off since, and would keep reporting its old index.
//! Only a recently committed entry shows that it still receives entries. baoctl checks this before
//! it removes a pod, so that the remaining voters can still commit.

use std::{ops::RangeInclusive, time::Duration};

/// The number of observations for which an entry counts as recent.
const OBSERVATIONS: usize = 3;

/// An entry younger than this is recent, however many observations were made since. Observations
/// can be milliseconds apart, so `OBSERVATIONS` of them may pass without any new commit.
const YOUNG: Duration = Duration::from_secs(1);

/// An entry older than this is not recent. Observations are normally at most a second apart, so
/// such a gap means that the process was suspended or could not observe the cluster.
const LONGEST: Duration = Duration::from_secs(8);

/// Observations that are usually this far apart show a slow connection.
const SLOW: RangeInclusive<Duration> = Duration::from_secs(2)..=Duration::from_secs(20);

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
        let longest = self.longest();
        self.young.retain(|commit| {
            let age = now.saturating_sub(commit.after);
            age <= YOUNG || (commit.after >= first && age <= longest)
        });
    }

    /// On a slow connection, one observation can outlast `LONGEST`. The shorter of two gaps counts, so
    /// a suspension does not extend the limit.
    fn longest(&self) -> Duration {
        let [first, second, third] = self.looks[..] else {
            return LONGEST;
        };
        let usual = second
            .saturating_sub(first)
            .min(third.saturating_sub(second));
        if SLOW.contains(&usual) {
            LONGEST + usual * 3
        } else {
            LONGEST
        }
    }

    /// Whether a server with this applied index has applied a recently committed entry.
    #[must_use]
    pub fn are_followed(&self, applied: u64, now: Duration) -> bool {
        self.young.iter().any(|commit| {
            commit.index <= applied && now.saturating_sub(commit.after) <= self.longest()
        })
    }

    /// The index of the next entry to be committed, which a server can apply to show that it
    /// follows the leader.
    #[must_use]
    pub fn next(&self) -> u64 {
        self.last.map_or(0, |(index, _)| index + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_stays_recent_on_a_slow_connection_but_not_across_a_suspension() {
        for (times, expected) in [
            ([0, 4, 16], true),
            ([0, 1, 13], false),
            ([0, 4, 60], false),
            ([0, 60, 120], false),
        ] {
            let mut commits = Commits::default();
            let times = times.map(Duration::from_secs);
            for (index, now) in (1..).zip(times) {
                commits.look(Some(index), now);
            }
            assert_eq!(commits.are_followed(3, times[2]), expected, "{times:?}");
        }
    }
}
