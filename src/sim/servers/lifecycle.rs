//! Server startup, from the start of the process until the leader contacts it.

use std::time::Duration;

use super::{
    Event, Servers,
    log::Entry,
    node::{Node, Phase},
    release::Release,
    volume::Volume,
};
use crate::sim::{
    processes::{Launch, Probed, Process, Processes},
    sim_time::SimTime,
};

/// The time from process start to listening, on an idle machine (`docs/facts/openbao.md` O30).
const LISTENS_MS: (u64, u64) = (130, 350);
/// The time from listening to being unsealed.
const UNSEALS_MS: (u64, u64) = (10, 50);
/// The time from unsealing until the leader reaches the new pod. Until then, the leader keeps
/// dialing the old pod's address (measured on a real Kubernetes cluster).
const REACHED_MS: (u64, u64) = (100, 6000);
/// The time from listening until an empty server joins. Of 68 real servers, half joined within 0.15
/// s of starting, and the slowest after 1.2 s.
const JOINS_MS: (u64, u64) = (20, 300);
/// One in this many joins fails at first, and is retried after the `retry_join` interval of 2 s
/// (O29).
const JOINS_LATE: u64 = 16;
const JOINS_LATE_MS: (u64, u64) = (2000, 2300);
/// How often a joining server without a key retries unsealing, counted from its start. Nine in ten
/// of 68 real servers unsealed after 5.00 to 5.10 s.
const OPENS_EVERY: Duration = Duration::from_secs(5);
/// The first election timeout after startup, which is three times the normal one. After a full
/// outage, a real cluster had a leader 9.5-18.9 s after its second voter started (O30).
const FIRST_TIMER_MS: (u64, u64) = (8900, 18_500);

impl Processes for Servers {
    fn start(&mut self, launch: &Launch<'_>, now: SimTime) {
        let Launch {
            pod, uid, image, ..
        } = *launch;
        self.advance(now);
        self.settle(now);
        let known = self.volumes.iter().position(|volume| volume.pod == pod);
        let volume = known.unwrap_or_else(|| {
            self.volumes.push(Volume::empty(pod));
            self.volumes.len() - 1
        });
        let release = Release::of_image(image);
        let mut node = Node::new(pod, uid, release.unwrap_or(Release::two(0, 0)), volume);
        node.settings = launch.settings;
        node.started = now;
        node.say(now, "INFO", &format!("starting {image}"));
        self.nodes.push(node);
        let place = self.nodes.len() - 1;
        #[cfg(test)]
        if self.recovery.is_enabled {
            self.open_files(place, now);
        }
        if release.is_none() {
            // An image without a version tag is treated as not being OpenBao, so its entry point
            // fails.
            self.exit(place, 1, now);
        } else {
            self.within(now, LISTENS_MS, Event::Listen(place));
        }
        self.disturbed(now);
    }

    fn wipe(&mut self, pod: &str, now: SimTime) {
        self.advance(now);
        self.settle(now);
        if self.running(pod).is_none()
            && let Some(volume) = self.volumes.iter_mut().find(|volume| volume.pod == pod)
        {
            *volume = Volume::empty(pod);
            self.disturbed(now);
        }
    }

    fn terminate(&mut self, uid: &str, now: SimTime) {
        self.advance(now);
        self.settle(now);
        if let Some(node) = self.of_uid(uid) {
            self.end(node, now);
            self.disturbed(now);
        }
    }

    fn kill(&mut self, uid: &str, now: SimTime) {
        self.advance(now);
        self.settle(now);
        if let Some(node) = self.of_uid(uid) {
            self.exit(node, 137, now);
            self.disturbed(now);
        }
    }

    fn process(&self, uid: &str) -> Option<Process> {
        let node = &self.nodes[self.of_uid(uid)?];
        Some(match node.phase {
            Phase::Exited(code) => Process::Exited { code },
            _ => Process::Running(self.probed(node)),
        })
    }

    fn log(&self, uid: &str) -> Vec<String> {
        let node = self.of_uid(uid).map(|node| &self.nodes[node]);
        node.map_or_else(Vec::new, |node| node.lines.clone())
    }
}

impl Servers {
    fn probed(&self, node: &Node) -> Probed {
        // A server can become Ready while it restores a snapshot.
        #[cfg(test)]
        if self.recovery.is_enabled && node.listens() && node.takes_part() {
            return Probed::Ready;
        }
        if !node.listens() {
            Probed::NotReady
        } else if node.paused || self.health_hangs(node) {
            Probed::Silence
        } else if node.phase == Phase::Unsealed {
            Probed::Ready
        } else {
            Probed::NotReady
        }
    }

    /// Decides at random whether self-initialization finishes before the server joins a cluster, as
    /// it did on three of four real servers (O25).
    fn wins_against_joining(&mut self) -> bool {
        self.rng.below(4) > 0
    }

    /// Starts the server's listener. The server then unseals, joins a cluster or initializes one.
    pub(super) fn listen(&mut self, node: usize, at: SimTime) {
        if self.nodes[node].phase != Phase::Starting || self.nodes[node].ending {
            return;
        }
        self.nodes[node].phase = Phase::Sealed;
        self.nodes[node].say(at, "INFO", "core: listening");
        #[cfg(test)]
        if self.recovery.is_enabled && !self.volume(node).initialized {
            return self.retry_join(node, at);
        }
        if self.volume(node).initialized {
            if !self.faults.stays_sealed(&self.nodes[node].pod) {
                // With a Shamir seal, wait for the key holders to enter their shares.
                let given = self.shape.keys_after.map_or(at, |after| at + after);
                self.within(given, UNSEALS_MS, Event::Unseal(node));
            }
        } else if self.nodes[node].settings.founds && self.wins_against_joining() {
            self.found_another(node);
            self.within(at, UNSEALS_MS, Event::Unseal(node));
        } else if self.volumes.iter().any(|volume| volume.initialized) {
            let late = self.rng.below(JOINS_LATE) == 0;
            let after = if late { JOINS_LATE_MS } else { JOINS_MS };
            self.within(at, after, Event::Join(node));
        } else {
            self.found(node);
            self.within(at, UNSEALS_MS, Event::Unseal(node));
        }
    }

    /// Unseals the server and starts Raft.
    pub(super) fn unseal(&mut self, node: usize, at: SimTime) {
        if self.nodes[node].phase != Phase::Sealed || self.nodes[node].ending {
            return;
        }
        #[cfg(test)]
        if self.recovery.is_enabled && !self.load(node, at) {
            return;
        }
        let volume = self.volume(node);
        let shut = volume.log.is_past_point_of_no_return(volume.committed);
        let barred = shut && !self.nodes[node].release.is_irreversible();
        let process = &mut self.nodes[node];
        process.phase = Phase::Unsealed;
        process.say(at, "INFO", "core: vault is unsealed");
        self.say_members(node, "initial configuration: index=1", at);
        let process = &mut self.nodes[node];
        if barred {
            process.forwarding_only = true;
            process.say(
                at,
                "ERROR",
                "core: read-only post-unseal setup failed: error=\"failed to load response \
                 wrapping policy: check-and-set parameter did not match the current version\"",
            );
        } else if self.faults.fails_setup(process.release) {
            process.unfit = true;
            process.forwarding_only = true;
            process.say(
                at,
                "ERROR",
                "core: read-only post-unseal setup failed: error=\"failed to setup audit table\"",
            );
        } else if !process.forwarding_only {
            process.say(at, "INFO", "core: post-unseal setup starting");
        }
        // A sole voter elects itself sooner, because it has no peers to wait for.
        let alone = self.volume(node).log.configuration();
        let first = match alone.map(|list| list.voters().count()) {
            Some(1) => (2000, 4000),
            _ => FIRST_TIMER_MS,
        };
        self.nodes[node].timer += 1;
        let timer = self.nodes[node].timer;
        self.within(at, first, Event::Election(node, timer));
        self.within(at, REACHED_MS, Event::Reach(node));
        self.look_for_active(node, at);
    }

    /// Joins an empty server to the cluster through the active server.
    pub(super) fn join(&mut self, node: usize, at: SimTime) {
        if self.nodes[node].phase != Phase::Sealed || self.nodes[node].ending {
            return;
        }
        let pod = self.nodes[node].pod.clone();
        let active = self.serving();
        let Some(active) = active.filter(|active| self.linked_pods(*active, node)) else {
            self.within(at, (2000, 2100), Event::Join(node));
            return;
        };
        let list = self.volume(active).log.configuration().cloned();
        let list = list.unwrap_or_default();
        let listed =
            self.shape.joins_without_vote(&pod) || self.nodes[node].settings.joins_without_vote;
        if listed {
            let id = pod.clone();
            self.commit(active, Entry::NonVoter { id, listed }, at);
        }
        let voter = list.voter(&pod).unwrap_or(false);
        self.commit(active, Entry::Configuration(list.with(&pod, voter)), at);
        self.volume_mut(node).initialized = true;
        // The leader reaches the server immediately, because the join supplied its current address.
        self.nodes[node].reachable = true;
        if !self.faults.stays_sealed(&pod) {
            let mut opens = self.nodes[node].started + OPENS_EVERY;
            while opens <= at {
                opens += OPENS_EVERY;
            }
            self.within(opens, (5, 100), Event::Unseal(node));
        }
    }
}
