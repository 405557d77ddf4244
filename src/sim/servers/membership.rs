//! Requests that change the Raft membership.

use super::{Servers, log::Entry, node::Role};
use crate::sim::sim_time::SimTime;

/// The result of a membership change request.
pub(super) enum Change {
    /// The server responds with 204 once the entry with this term and index is committed.
    Stored(u64, u64),
    /// The server responds with 204 and changes nothing.
    Nothing,
    /// The server responds with 500 and this error message.
    Refused(String),
    /// The server never responds.
    Hangs,
}

impl Servers {
    /// Logs the Raft members in the format of 2.6.2 and 2.7.2. Every server does this at startup,
    /// and the leader after each membership change.
    pub(super) fn say_members(&mut self, node: usize, what: &str, at: SimTime) {
        let Some(list) = self.volume(node).log.configuration() else {
            return;
        };
        let members = list.members.iter().map(|member| {
            let suffrage = if member.voter { "Voter" } else { "Nonvoter" };
            let id = &member.id;
            let address = self.shape.raft(&member.id);
            format!("{{Suffrage:{suffrage} ID:{id} Address:{address}}}")
        });
        let members: Vec<String> = members.collect();
        let line = format!("storage.raft: {what} servers=\"[{}]\"", members.join(" "));
        self.nodes[node].say(at, "INFO", &line);
    }

    /// Handles `promote` by removing `id` from the permanent non-voters. A later autopilot round
    /// makes it a voter (`docs/facts/openbao.md` O23).
    pub(super) fn promote(&mut self, node: usize, id: &str, at: SimTime) -> Change {
        let volume = self.volume(node);
        let known = volume
            .log
            .configuration()
            .is_some_and(|list| list.voter(id).is_some());
        if !known && self.nodes[node].release.from(7) {
            return Change::Refused(format!("server {id} not found in raft configuration"));
        }
        if !volume.log.is_permanent_non_voter(id, u64::MAX) {
            return Change::Refused("server is not a non-voter".to_owned());
        }
        let id = id.to_owned();
        let listed = false;
        let (term, index) = self.commit(node, Entry::NonVoter { id, listed }, at);
        Change::Stored(term, index)
    }

    /// Handles `demote` by adding `id` to the permanent non-voters, even if it is the leader. From
    /// 2.7, an unknown ID is rejected.
    pub(super) fn demote(&mut self, node: usize, id: &str, at: SimTime) -> Change {
        let volume = self.volume(node);
        let known = volume
            .log
            .configuration()
            .is_some_and(|list| list.voter(id).is_some());
        if !known && self.nodes[node].release.from(7) {
            return Change::Refused(format!("server {id} not found in raft configuration"));
        }
        if volume.log.is_permanent_non_voter(id, u64::MAX) {
            return Change::Refused("server is already a non-voter".to_owned());
        }
        let id = id.to_owned();
        let listed = true;
        let (term, index) = self.commit(node, Entry::NonVoter { id, listed }, at);
        Change::Stored(term, index)
    }

    /// Handles `remove-peer`. The leader can remove itself, and then deadlocks (O11). A removed ID
    /// stays on the list of permanent non-voters.
    pub(super) fn remove_peer(&mut self, node: usize, id: &str, at: SimTime) -> Change {
        let Some(list) = self.volume(node).log.configuration().cloned() else {
            return Change::Nothing;
        };
        if list.voter(id).is_none() {
            return Change::Nothing;
        }
        let rest = list.without(id);
        if rest.voters().next().is_none() {
            let text = "need at least one voter in configuration";
            return Change::Refused(format!("{text}: {{[]}}"));
        }
        let (term, index) = self.commit(node, Entry::Configuration(rest), at);
        if id != self.nodes[node].pod {
            return Change::Stored(term, index);
        }
        let leader = &mut self.nodes[node];
        leader.wedged = true;
        leader.role = Role::Follower;
        leader.active = None;
        leader.say(at, "INFO", "storage.raft: removed ourself, shutting down");
        Change::Hangs
    }
}
