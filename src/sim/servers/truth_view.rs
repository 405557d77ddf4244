//! A borrowed view of the server state that the invariant checker reads at every observation.

use super::{
    Member, Release, Servers,
    log::Log,
    node::{Phase, Writer},
};

/// The Raft members and their replication progress.
pub(in crate::sim) struct TruthView<'a> {
    servers: &'a Servers,
    log: Option<&'a Log>,
    /// The commit index of the authoritative Raft log.
    pub(in crate::sim) committed: u64,
    /// Whether a 2.7 server has made its irreversible storage change, so that no 2.6 server can
    /// become active.
    pub(in crate::sim) door_is_shut: bool,
}

/// The parts of a server's state that the invariant checker reads.
#[expect(clippy::struct_excessive_bools, reason = "facts, each by itself")]
pub(in crate::sim) struct Process {
    /// Whether the server is running and unsealed, and neither frozen nor shutting down.
    pub(in crate::sim) serving: bool,
    /// Whether the server is the leader, or a leader has reached it since it started.
    pub(in crate::sim) reached: bool,
    /// Whether the server is the leader, or is in contact with it.
    pub(in crate::sim) in_touch: bool,
    /// Whether the server is running and active.
    pub(in crate::sim) active: bool,
    /// Whether the server is running but unable to become active.
    pub(in crate::sim) cannot_lead: bool,
    /// Whether the server is running but frozen, or blocked in a step-down.
    pub(in crate::sim) hangs: bool,
    /// The index of the last committed entry that the server has applied.
    pub(in crate::sim) applied: u64,
    /// The server's OpenBao version.
    pub(in crate::sim) release: Release,
}

impl TruthView<'_> {
    /// The members according to the authoritative Raft log.
    pub(in crate::sim) fn members(&self) -> &[Member] {
        let list = self.log.and_then(|log| log.configuration());
        list.map_or(&[], |list| &list.members)
    }

    /// The last process of a pod.
    pub(in crate::sim) fn process(&self, pod: &str) -> Option<Process> {
        let mut nodes = self.servers.nodes.iter();
        let place = nodes.rposition(|node| node.pod == pod)?;
        let node = &self.servers.nodes[place];
        let runs = node.runs();
        Some(Process {
            serving: runs && node.phase == Phase::Unsealed && !node.ending && !node.paused,
            reached: node.reachable || node.leads(),
            in_touch: node.contact || node.leads(),
            active: node.active.is_some() && runs,
            cannot_lead: runs && (node.unfit || node.forwarding_only),
            hangs: runs && (node.paused || node.writer == Writer::Waiting),
            applied: self.servers.volume(place).committed,
            release: node.release,
        })
    }
}

impl Servers {
    /// Returns the invariant checker's view of the servers at the current virtual time.
    pub(in crate::sim) fn truth_view(&mut self) -> TruthView<'_> {
        self.settle(self.now);
        let volume = self.newest().map(|place| &self.volumes[place]);
        let log = volume.map(|volume| &volume.log);
        TruthView {
            servers: self,
            log,
            committed: volume.map_or(0, |volume| volume.committed),
            door_is_shut: log.is_some_and(|log| log.is_past_point_of_no_return(u64::MAX)),
        }
    }
}
