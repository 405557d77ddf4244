//! The actual state of the servers, for checking a run.

use super::{
    Acknowledged, Configuration, Release, Role, Segment, Servers,
    node::{Node, Phase},
};
use crate::sim::sim_time::SimTime;

/// The actual state of one server process.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "facts, each by itself")]
pub struct NodeTruth {
    /// The name of the server's pod.
    pub pod: String,
    /// The UID of the server's pod.
    pub uid: String,
    /// The server's OpenBao version.
    pub release: Release,
    /// Whether the process is still running.
    pub running: bool,
    /// Whether the process has received SIGTERM, even if its shutdown hangs.
    pub ending: bool,
    /// Whether the process is frozen by SIGSTOP.
    pub paused: bool,
    /// Whether the server is sealed.
    pub sealed: bool,
    /// The server's Raft role.
    pub role: Role,
    /// The server's Raft term.
    pub term: u64,
    /// The index of the last entry in the server's Raft log.
    pub last_index: u64,
    /// The index of the last committed entry that the server has applied.
    pub applied: u64,
    /// Whether the server considers itself active.
    pub active: bool,
    /// When the server became active.
    pub active_since: Option<SimTime>,
    /// Whether the server is the leader, or is in contact with it.
    pub in_touch: bool,
    /// Whether the server is the leader, or a leader has reached it since it started.
    pub reached: bool,
    /// Whether the server deadlocked because it was removed from Raft while it was leader.
    pub wedged: bool,
    /// Whether the server can only forward requests, like a 2.6 server restarted after an
    /// irreversible upgrade.
    pub forwarding_only: bool,
    /// Whether an injected setup failure prevents the server from becoming active.
    pub unfit: bool,
    /// Whether the server belongs to a separately initialized cluster.
    pub foreign: bool,
    /// The Raft configuration according to this server's log.
    pub members: Configuration,
}

/// The actual state of the whole OpenBao cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Truth {
    /// All running server processes, and the most recent process of every pod.
    pub nodes: Vec<NodeTruth>,
    /// The pod that is active and has a majority.
    pub active: Option<String>,
    /// The authoritative Raft log: that of the leader with the highest term or, without a leader,
    /// the most up-to-date one.
    pub log: Vec<Segment>,
    /// The commit index of the authoritative Raft log.
    pub committed: u64,
    /// The members according to the authoritative Raft log.
    pub members: Configuration,
    /// Whether a 2.7 server has made its irreversible storage change, so that no 2.6 server can
    /// become active.
    pub door_is_shut: bool,
    /// Writes acknowledged to the client.
    pub acknowledged: u64,
    /// The number of acknowledged writes that are missing from `log`.
    pub lost: u64,
    /// The number of acknowledged writes that are not on the volumes of a quorum of voters.
    pub not_on_a_majority: u64,
    /// When the client's last write was acknowledged.
    pub last_acknowledged: SimTime,
    /// The longest time without an acknowledged write, including an ongoing gap.
    pub longest_gap: std::time::Duration,
}

impl Servers {
    /// The cluster's actual state at the current virtual time.
    pub fn truth(&mut self) -> Truth {
        self.settle(self.now);
        self.as_settled()
    }

    /// Like `truth`, without first computing pending client writes and replication.
    pub(super) fn as_settled(&self) -> Truth {
        let shown = (0..self.nodes.len()).filter(|place| {
            let later = &self.nodes[place + 1..];
            let pod = &self.nodes[*place].pod;
            self.nodes[*place].runs() || !later.iter().any(|other| other.pod == *pod)
        });
        let nodes = shown.map(|place| self.node_truth(place)).collect();
        let newest = self.newest();
        let volume = newest.map(|place| &self.volumes[place]);
        let log = volume.map_or_default(|volume| volume.log.clone());
        let members = log.configuration().cloned().unwrap_or_default();
        let serving = self.serving().filter(|node| self.has_quorum(*node));
        let held: Vec<u64> = members
            .voters()
            .map(|pod| self.held_by(pod, &log))
            .collect();
        let committed = volume.map_or(0, |volume| volume.committed);
        let mut all = 0;
        let mut lost = 0;
        let mut thin = 0;
        for run in &self.traffic.acknowledged {
            let count = run.last - run.first + 1;
            let kept = if log.has(run.term, run.first) {
                let segments = log.segments().iter();
                let end = segments
                    .filter(|one| one.term == run.term)
                    .map(|one| one.last)
                    .max();
                end.unwrap_or(0).min(run.last).saturating_sub(run.first) + 1
            } else {
                0
            };
            let mut held: Vec<u64> = held.clone();
            held.sort_unstable_by(|one, other| other.cmp(one));
            let safe = held.get(members.quorum() - 1).copied().unwrap_or(0);
            let wide = (safe.min(run.last) + 1).saturating_sub(run.first).min(kept);
            all += count;
            lost += count - kept;
            thin += count - wide;
        }
        Truth {
            nodes,
            active: serving.map(|node| self.nodes[node].pod.clone()),
            log: log.segments().to_vec(),
            committed,
            door_is_shut: log.is_past_point_of_no_return(u64::MAX),
            members,
            acknowledged: all,
            lost,
            not_on_a_majority: thin,
            last_acknowledged: self.traffic.last_acknowledged,
            longest_gap: self.traffic.longest_gap_by(self.now),
        }
    }

    /// The ranges of writes acknowledged to the client.
    pub fn acknowledged(&mut self) -> &[Acknowledged] {
        self.settle(self.now);
        &self.traffic.acknowledged
    }

    /// The volume with the authoritative log: that of the leader with the highest term or, without
    /// a leader, the most up-to-date one.
    pub(super) fn newest(&self) -> Option<usize> {
        let own = |node: &usize| self.volume(*node).cluster.is_none();
        let nodes = (0..self.nodes.len()).filter(own);
        let leaders = nodes.filter(|node| self.nodes[*node].leads());
        let leader = leaders.max_by_key(|node| self.volume(*node).term);
        leader.map(|node| self.nodes[node].volume).or_else(|| {
            let volumes = 0..self.volumes.len();
            volumes
                .filter(|place| self.volumes[*place].cluster.is_none())
                .max_by_key(|place| self.volumes[*place].log.end())
        })
    }

    fn held_by(&self, pod: &str, log: &super::log::Log) -> u64 {
        let mut volumes = self.volumes.iter();
        let volume = volumes.find(|volume| volume.pod == pod);
        volume.map_or(0, |volume| volume.log.shared(log))
    }

    fn node_truth(&self, place: usize) -> NodeTruth {
        let volume = self.volume(place);
        let Node {
            pod, uid, release, ..
        } = &self.nodes[place];
        let node = &self.nodes[place];
        NodeTruth {
            pod: pod.clone(),
            uid: uid.clone(),
            release: *release,
            running: node.runs(),
            ending: node.ending,
            paused: node.paused,
            sealed: node.phase != Phase::Unsealed,
            role: node.role,
            term: volume.term,
            last_index: volume.log.last(),
            applied: volume.committed,
            active: node.active.is_some(),
            active_since: node.active.as_ref().map(|active| active.since),
            in_touch: node.contact || node.leads(),
            reached: node.reachable || node.leads(),
            wedged: node.wedged,
            forwarding_only: node.forwarding_only,
            unfit: node.unfit,
            foreign: volume.cluster.is_some(),
            members: volume.log.configuration().cloned().unwrap_or_default(),
        }
    }
}
