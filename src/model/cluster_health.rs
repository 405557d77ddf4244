//! Whether a cluster serves requests, and how many more failures it can tolerate.

use std::{collections::BTreeMap, fmt};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{names::PodName, server::raft};

/// The reason shown in [`ClusterHealth::away`] for a server that is missing from the leader's Raft
/// configuration.
pub(crate) const REMOVED: &str = "removed from Raft";

/// The leader, the quorum and the state of each voter. Shown at the end of error messages and by
/// `baoctl status`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ClusterHealth {
    /// The pod of the leader that a majority of the servers confirms, or null if there is none.
    pub leader: Option<PodName>,
    /// The name and server version of every pod that can be a voter, which excludes read replicas.
    /// The version is null if the server reported none.
    pub versions: Vec<(PodName, Option<String>)>,
    /// A short reason for each server that is unavailable, cut off from the cluster or unable to
    /// become leader, by pod name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub away: BTreeMap<PodName, String>,
    /// The servers that respond but are not voters, excluding read replicas.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_vote: Vec<PodName>,
    /// The IDs of Raft voters that have no matching pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub strangers: Vec<String>,
    /// The number of voters that respond, are unsealed and are not known to be cut off from the
    /// leader.
    pub serving: usize,
    /// The number of voters in the Raft configuration, or the replica count if the configuration is
    /// unknown.
    pub voters: usize,
    /// The number of voters required for quorum.
    pub quorum: usize,
    /// The pods of the sealed voters.
    pub sealed: Vec<PodName>,
    /// Voters whose server is not initialized and has no data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub empty: Vec<PodName>,
    /// Why the cluster cannot be observed now. If this is present, the other fields show the last
    /// known state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unseen: Option<String>,
    /// When the cluster was last observed, if it cannot be observed now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_seen: Option<Timestamp>,
}

impl ClusterHealth {
    /// Returns true if any of these holds:
    ///
    /// - The cluster has no leader or no quorum.
    /// - A voter is sealed or empty.
    /// - Several voters are down, and one more failure would lose quorum.
    ///
    /// Returns false if the cluster cannot be observed, because it is then not known to be down.
    #[must_use]
    pub fn at_risk(&self) -> bool {
        self.risk().is_some()
    }

    fn has_no_spare(&self) -> bool {
        raft::failure_tolerance(self.voters, self.serving) == Some(0)
    }

    /// Returns true if the cluster is known to have no leader or no quorum.
    #[must_use]
    pub fn is_down(&self) -> bool {
        self.unseen.is_none() && (self.serving < self.quorum || self.leader.is_none())
    }

    /// A short description of the most serious risk, if there is one.
    #[must_use]
    pub fn risk(&self) -> Option<&'static str> {
        let missing = self.voters.saturating_sub(self.serving);
        if self.unseen.is_some() {
            None
        } else if self.serving < self.quorum {
            Some("too few voters are up to elect a leader, so the cluster cannot serve requests")
        } else if self.leader.is_none() {
            Some("there is no leader, so the cluster cannot serve requests")
        } else if self.has_no_spare() && missing > 1 {
            Some("the cluster loses quorum if one more voter fails")
        } else if !self.empty.is_empty() {
            Some("an empty server cannot vote until it gets its data back or rejoins")
        } else if self.sealed.is_empty() {
            None
        } else {
            Some("a sealed server cannot vote until it is unsealed")
        }
    }
}

impl ClusterHealth {
    /// Formats the health as lines: one for the leader and quorum, one for each group of pods in
    /// the same state, and one for voters that have no pod.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(why) = &self.unseen {
            let seen = self.last_seen.map(|at| at.strftime("%H:%M:%SZ"));
            let seen = seen.map_or_else(String::new, |at| format!("; last observed at {at}:"));
            lines.push(format!("the cluster cannot be observed ({why}){seen}"));
            if self.last_seen.is_none() {
                return lines;
            }
        }
        let leader = match &self.leader {
            Some(leader) => format!("leader {leader}"),
            None => "no leader".to_owned(),
        };
        let spare = if self.has_no_spare() && self.voters > 1 {
            ", failure tolerance 0"
        } else {
            ""
        };
        lines.push(format!(
            "{leader}, {} of {} voters up (quorum {}{spare})",
            self.serving, self.voters, self.quorum
        ));
        let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
        for (pod, version) in &self.versions {
            let how = self.how(pod, version.as_deref());
            match groups.iter_mut().find(|(known, _)| *known == how) {
                Some((_, pods)) => pods.push(pod.as_str()),
                None => groups.push((how, vec![pod.as_str()])),
            }
        }
        let groups = groups.into_iter();
        lines.extend(groups.map(|(how, pods)| format!("{}: {how}", pods.join(", "))));
        if !self.strangers.is_empty() {
            let ids = self.strangers.join(", ");
            lines.push(format!("{ids}: Raft voter with no matching pod"));
        }
        lines
    }

    fn how(&self, pod: &PodName, version: Option<&str>) -> String {
        let away = self.away.get(pod).map(String::as_str);
        // Recordings from release 001a41e give no reason for a missing version, so supply one.
        let away = away.or(version.is_none().then_some("not responding"));
        let known: Vec<&str> = version.into_iter().chain(away).collect();
        let mut how = known.join(", ");
        if self.without_vote.contains(pod) && away != Some(REMOVED) {
            how.push_str(", non-voter");
        }
        how
    }
}

impl fmt::Display for ClusterHealth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.lines().join("; "))
    }
}
