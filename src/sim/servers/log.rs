//! A compact Raft log. It stores ranges of entries with the same term, and separately the few
//! entries whose content matters.
//!
//! Two entries with the same index and term are identical, so the ranges are enough to compare two
//! logs.

use super::{configuration::Configuration, release::Release, tokens::Token};
use crate::sim::sim_time::SimTime;

/// Consecutive entries of one term.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Segment {
    /// The Raft term of the entries.
    pub term: u64,
    /// The Raft index of the first entry.
    pub first: u64,
    /// The Raft index of the last entry.
    pub last: u64,
}

/// A Raft entry whose content the simulation tracks.
#[derive(Debug, Clone)]
pub(super) enum Entry {
    /// A membership change. It takes effect when appended, without waiting for the commit.
    Configuration(Configuration),
    /// The storage record that names the active server's pod, or `None` if the record was deleted.
    Leader(Option<String>),
    /// The irreversible change: 2.7 rewrites the `response-wrapping` policy, which older servers
    /// then fail to load.
    Door,
    /// The first activation of a release.
    Installed(Release),
    /// An id put on, or taken off, the list of permanent non-voters.
    NonVoter { id: String, listed: bool },
    /// A newly issued token.
    Token(Token),
    /// A token renewal.
    Renewed { id: String, expires: SimTime },
    /// One of the entries written for a response-wrapping token.
    Wrapped,
    /// A token revocation.
    Revoked { id: String },
    /// The cluster's data after a change.
    #[cfg(test)]
    Data(std::sync::Arc<super::recovery::Data>),
}

/// One server's Raft log.
#[derive(Debug, Clone, Default)]
pub(super) struct Log {
    segments: Vec<Segment>,
    entries: Vec<(u64, Entry)>,
    /// The position of the latest configuration in `entries`, cached because it is read often.
    listed: Option<usize>,
}

impl Log {
    /// Creates a log of `last` entries, all in `term`.
    pub(super) fn of(term: u64, last: u64) -> Self {
        let first = 1;
        Self {
            segments: vec![Segment { term, first, last }],
            ..Self::default()
        }
    }

    /// The term and index of the last entry, in the order in which elections compare them.
    pub(super) fn end(&self) -> (u64, u64) {
        self.segments
            .last()
            .map_or((0, 0), |run| (run.term, run.last))
    }

    /// The index of the last entry.
    pub(super) fn last(&self) -> u64 {
        self.end().1
    }

    /// The log's ranges of entries, one per term.
    pub(super) fn segments(&self) -> &[Segment] {
        &self.segments
    }

    /// Whether the log has an entry with this term and index.
    pub(super) fn has(&self, term: u64, index: u64) -> bool {
        self.term_at(index) == Some(term)
    }

    /// The term of an entry.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        let runs = self.segments.iter().rev();
        runs.clone()
            .find(|run| run.first <= index)
            .filter(|run| index <= run.last)
            .map(|run| run.term)
    }

    /// Appends `count` entries without content, and returns the last index.
    pub(super) fn append(&mut self, term: u64, count: u64) -> u64 {
        let end = self.last();
        match self.segments.last_mut() {
            Some(run) if run.term == term => run.last += count,
            _ => self.segments.push(Segment {
                term,
                first: end + 1,
                last: end + count,
            }),
        }
        end + count
    }

    /// Appends an entry with content, and returns its index.
    pub(super) fn put(&mut self, term: u64, entry: Entry) -> u64 {
        let index = self.append(term, 1);
        self.entries.push((index, entry));
        self.find_list();
        index
    }

    /// Sets the content of an existing entry.
    pub(super) fn set(&mut self, index: u64, entry: Entry) {
        self.entries.push((index, entry));
        self.entries.sort_by_key(|(index, _)| *index);
        self.find_list();
    }

    fn find_list(&mut self) {
        let is_list = |(_, entry): &(u64, Entry)| matches!(entry, Entry::Configuration(_));
        self.listed = self.entries.iter().rposition(is_list);
    }

    /// The index up to which two logs are the same.
    pub(super) fn shared(&self, other: &Self) -> u64 {
        let mut shared = 0;
        for (own, others) in self.segments.iter().zip(&other.segments) {
            if (own.term, own.first) != (others.term, others.first) {
                break;
            }
            shared = own.last.min(others.last);
            if own.last != others.last {
                break;
            }
        }
        shared
    }

    /// Makes this log match the leader's, discarding any conflicting entries.
    pub(super) fn follow(&mut self, leader: &Self) {
        if self.end() == leader.end() {
            return;
        }
        let shared = self.shared(leader);
        let before = self.entries.len();
        while self.entries.last().is_some_and(|(at, _)| *at > shared) {
            self.entries.pop();
        }
        self.segments.clone_from(&leader.segments);
        let from = leader.entries.partition_point(|(at, _)| *at <= shared);
        self.entries.extend_from_slice(&leader.entries[from..]);
        if before != self.entries.len() || from != leader.entries.len() {
            self.find_list();
        }
    }

    /// The entries with content up to the given index, newest first.
    pub(super) fn newest(&self, up_to: u64) -> impl Iterator<Item = &(u64, Entry)> {
        let end = self.entries.partition_point(|(at, _)| *at <= up_to);
        self.entries[..end].iter().rev()
    }

    /// The latest Raft configuration, which a server uses even before it is committed.
    pub(super) fn configuration(&self) -> Option<&Configuration> {
        match &self.entries.get(self.listed?)?.1 {
            Entry::Configuration(list) => Some(list),
            _ => None,
        }
    }

    /// The Raft configuration in effect at `index`, and the index of its entry.
    pub(super) fn configuration_up_to(&self, index: u64) -> Option<(u64, &Configuration)> {
        self.newest(index).find_map(|(at, entry)| match entry {
            Entry::Configuration(list) => Some((*at, list)),
            _ => None,
        })
    }

    /// The pod whose leader record is stored as of an index.
    pub(super) fn leader(&self, up_to: u64) -> Option<&str> {
        let mut newest = self.newest(up_to);
        newest
            .find_map(|(_, entry)| match entry {
                Entry::Leader(pod) => Some(pod.as_deref()),
                _ => None,
            })
            .flatten()
    }

    /// Whether the log contains 2.7's irreversible storage change at or before `up_to`.
    pub(super) fn is_past_point_of_no_return(&self, up_to: u64) -> bool {
        self.newest(up_to)
            .any(|(_, entry)| matches!(entry, Entry::Door))
    }

    /// Whether this release has been active as of an index.
    pub(super) fn is_installed(&self, release: Release, up_to: u64) -> bool {
        self.installed(up_to).any(|it| it == release)
    }

    pub(super) fn installed(&self, up_to: u64) -> impl Iterator<Item = Release> {
        self.newest(up_to).filter_map(|(_, entry)| match entry {
            Entry::Installed(release) => Some(*release),
            _ => None,
        })
    }

    /// Whether an id is on the list of permanent non-voters.
    pub(super) fn is_permanent_non_voter(&self, of: &str, up_to: u64) -> bool {
        let mut newest = self.newest(up_to);
        newest
            .find_map(|(_, entry)| match entry {
                Entry::NonVoter { id, listed } if id == of => Some(*listed),
                _ => None,
            })
            .unwrap_or(false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_discards_entries_that_conflict_with_the_leaders_log() {
        let mut leader = Log::of(1, 10);
        let mut follower = leader.clone();
        follower.put(1, Entry::Door);
        follower.append(1, 4);
        leader.append(2, 2);
        assert_eq!(leader.shared(&follower), 10);
        follower.follow(&leader);
        assert_eq!(follower.segments(), leader.segments());
        assert!(!follower.is_past_point_of_no_return(u64::MAX));
        assert!(follower.has(2, 12) && !follower.has(1, 12));
    }

    #[test]
    fn reading_the_leader_record_at_an_index_ignores_later_entries() {
        let mut log = Log::of(1, 3);
        log.put(1, Entry::Leader(Some("a".to_owned())));
        log.put(1, Entry::Leader(None));
        assert_eq!(log.leader(4), Some("a"));
        assert_eq!(log.leader(5), None);
    }
}
