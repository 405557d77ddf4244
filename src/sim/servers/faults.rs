//! Faults in the servers: frozen processes, network partitions, slow disks and failures to unseal.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{
    Event, Servers,
    log::Entry,
    node::{Phase, Role, StepDowns},
    release::Release,
};
use crate::sim::sim_time::SimTime;

/// The server faults that are currently in effect.
#[derive(Debug, Clone, Default)]
pub(super) struct Faults {
    cut: BTreeSet<(String, String)>,
    slow: BTreeMap<String, Duration>,
    sealed: BTreeSet<String>,
    /// The releases whose servers fail their post-unseal setup.
    unfit: BTreeSet<Release>,
    refused: u32,
    terminated: BTreeSet<usize>,
    /// The events of frozen processes, deferred until they resume.
    postponed: Vec<(usize, Event)>,
    held: BTreeMap<String, usize>,
}

impl Faults {
    pub(super) fn is_cut(&self, one: &str, other: &str) -> bool {
        !self.cut.is_empty() && self.cut.contains(&ordered(one, other))
    }

    pub(super) fn is_slow(&self, pod: &str) -> bool {
        !self.slow.is_empty() && self.slow.contains_key(pod)
    }

    pub(super) fn slowness(&self, pod: &str) -> Option<Duration> {
        self.slow.get(pod).copied()
    }

    pub(super) fn stays_sealed(&self, pod: &str) -> bool {
        self.sealed.contains(pod)
    }

    pub(super) fn fails_setup(&self, release: Release) -> bool {
        self.unfit.contains(&release)
    }

    /// Consumes one planned leadership transfer failure, and returns whether there was one.
    pub(super) const fn refuses_transfer(&mut self) -> bool {
        let refuses = self.refused > 0;
        self.refused = self.refused.saturating_sub(1);
        refuses
    }

    pub(super) fn postpone(&mut self, node: usize, event: Event) {
        self.postponed.push((node, event));
    }

    pub(super) fn terminate_when_resumed(&mut self, node: usize) {
        self.terminated.insert(node);
    }
}

fn ordered(one: &str, other: &str) -> (String, String) {
    let (first, second) = if one < other {
        (one, other)
    } else {
        (other, one)
    };
    (first.to_owned(), second.to_owned())
}

impl Servers {
    /// Advances to `now`, applies `act`, and re-evaluates the servers' state.
    fn at(&mut self, now: SimTime, act: impl FnOnce(&mut Self)) {
        self.advance(now);
        self.settle(now);
        act(self);
        self.disturbed(now);
    }

    /// Freezes a server process, as SIGSTOP does.
    pub fn pause(&mut self, uid: &str, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.of_uid(uid) {
                servers.nodes[node].paused = true;
            }
        });
    }

    /// Resumes a frozen server process, as SIGCONT does.
    pub fn resume(&mut self, uid: &str, now: SimTime) {
        self.at(now, |servers| {
            let Some(node) = servers.of_uid(uid) else {
                return;
            };
            let one = &mut servers.nodes[node];
            if !std::mem::take(&mut one.paused) {
                return;
            }
            let lost = one.phase == Phase::Unsealed && !one.contact && one.role != Role::Leader;
            if lost {
                servers.expect_leader(node, now);
            }
            let postponed = std::mem::take(&mut servers.faults.postponed);
            for (process, event) in postponed {
                if process == node {
                    servers.schedule(now, event);
                } else {
                    servers.faults.postpone(process, event);
                }
            }
            // Reconnect, because another server may have become active while this one was frozen.
            servers.look_for_active(node, now);
            if servers.faults.terminated.remove(&node) {
                servers.end(node, now);
            }
        });
    }

    /// Partitions the network between two pods.
    pub fn cut(&mut self, one: &str, other: &str, now: SimTime) {
        self.at(now, |servers| {
            servers.faults.cut.insert(ordered(one, other));
        });
    }

    /// Ends the network partition between two pods.
    pub fn mend(&mut self, one: &str, other: &str, now: SimTime) {
        self.at(now, |servers| {
            servers.faults.cut.remove(&ordered(one, other));
        });
    }

    /// Delivers Raft entries to a pod only at the interval `every`. `None` restores normal
    /// replication.
    pub fn slow(&mut self, pod: &str, every: Option<Duration>, now: SimTime) {
        self.at(now, |servers| {
            let before = match every {
                Some(every) => servers.faults.slow.insert(pod.to_owned(), every),
                None => servers.faults.slow.remove(pod),
            };
            let mut volumes = servers.volumes.iter();
            let volume = volumes.position(|volume| volume.pod == pod);
            if let (None, Some(every), Some(volume)) = (before, every, volume) {
                servers.schedule(now + every, Event::Batch(volume));
            }
        });
    }

    /// Makes post-unseal setup fail on every server of this image's release that unseals from now
    /// on.
    pub fn fail_setups(&mut self, image: &str, now: SimTime) {
        self.at(now, |servers| {
            servers.faults.unfit.extend(Release::of_image(image));
        });
    }

    /// Makes the next transfers of leadership fail.
    pub fn refuse_transfers(&mut self, count: u32, now: SimTime) {
        self.at(now, |servers| servers.faults.refused = count);
    }

    /// Makes a running server accept step-downs and never carry one out.
    pub fn ignore_step_downs(&mut self, uid: &str, now: SimTime) {
        self.at(now, |servers| {
            let nodes = servers.nodes.iter_mut();
            for node in nodes.filter(|node| node.uid == uid && node.runs()) {
                node.step_downs = StepDowns::LeftQueued { full: false };
            }
        });
    }

    /// Sets whether a pod's server stays sealed at startup. Clearing the fault unseals a running
    /// server.
    pub fn keep_sealed(&mut self, pod: &str, sealed: bool, now: SimTime) {
        self.at(now, |servers| {
            if sealed {
                servers.faults.sealed.insert(pod.to_owned());
            } else if servers.faults.sealed.remove(pod)
                && let Some(node) = servers.running(pod)
                && servers.volume(node).initialized
            {
                servers.within(now, (10, 50), Event::Unseal(node));
            }
        });
    }

    /// Erases a pod's volume, unless its server is running.
    pub fn wipe(&mut self, pod: &str, now: SimTime) {
        self.at(now, |servers| {
            if servers.running(pod).is_none() {
                for volume in &mut servers.volumes {
                    if volume.pod == pod {
                        *volume = super::volume::Volume::empty(pod);
                    }
                }
            }
        });
    }

    /// Starts a stalled snapshot download by another client, which holds the server's state lock
    /// (`docs/facts/openbao.md` O10).
    pub fn hold_download(&mut self, pod: &str, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.running(pod)
                && servers.faults.held.insert(pod.to_owned(), node).is_none()
            {
                servers.nodes[node].readers += 1;
            }
        });
    }

    /// Ends the stalled download that `hold_download` started.
    pub fn release_download(&mut self, pod: &str, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.faults.held.remove(pod)
                && servers.nodes[node].readers > 0
            {
                servers.read_unlock(node, now);
            }
        });
    }

    /// The pod of the active server, if it is accepting writes.
    #[must_use]
    pub fn active_pod(&self) -> Option<&str> {
        self.serving().map(|node| self.nodes[node].pod.as_str())
    }

    /// Another client revokes all tokens.
    pub fn revoke_tokens(&mut self, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.serving() {
                servers.revoke_all(node, now);
            }
        });
    }

    /// Another client adds a voter that has no server and never responds.
    pub fn add_voter(&mut self, id: &str, now: SimTime) {
        self.at(now, |servers| {
            let Some(node) = servers.serving() else {
                return;
            };
            if let Some(list) = servers.volume(node).log.configuration() {
                let list = list.with(id, true);
                servers.commit(node, Entry::Configuration(list), now);
            }
        });
    }

    /// Another client makes a server a permanent non-voter, unless it already is one.
    pub fn take_vote(&mut self, id: &str, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.serving() {
                let _ = servers.demote(node, id, now);
            }
        });
    }

    /// Another client promotes a non-voter.
    pub(in crate::sim) fn give_vote(&mut self, id: &str, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.serving() {
                let _ = servers.promote(node, id, now);
            }
        });
    }

    /// Another client removes a Raft member.
    pub(crate) fn remove_member(&mut self, id: &str, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.serving() {
                let _ = servers.remove_peer(node, id, now);
            }
        });
    }

    /// Another client makes the active server step down.
    pub fn step_down(&mut self, now: SimTime) {
        self.at(now, |servers| {
            if let Some(node) = servers.serving() {
                servers.take_up_step_down(node, now);
            }
        });
    }
}
