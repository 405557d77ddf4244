//! Accepts baoctl's requests into the simulation, and tracks the responses that it waits for.

use std::{
    task::{Poll, Waker},
    time::Duration,
};

use http::Request;
use hyper::body::Bytes;

use super::{
    crash::{Crash, SendOutcome},
    fault_end::FaultEnd,
    kubernetes::{Caller, Watching},
    link::Way,
    network::{Message, Reply},
    oracle::Ending,
    sim_time::SimTime,
    world::{Death, World},
    write_effect,
};

/// The write count above which baoctl is assumed to be looping and undoing its own changes. It
/// allows for Lease renewals throughout the longest rehearsal, plus the work of a hundred
/// processes.
const MOST_WRITES: u64 = 20_000;

/// How long a starting API server takes to load its RBAC rules. This is 0.1 s with few rules
/// (`docs/facts/kubernetes.md` K31), and longer with more.
const WITHOUT_RULES: Duration = Duration::from_secs(1);

/// The result of reading from a watch.
pub(super) enum WatchRead {
    /// The new events, one per line. Empty if there are none yet.
    Lines(Vec<Bytes>),
    /// The watch has expired, and this is its final event.
    Gone(Bytes),
    /// The connection broke.
    Broken,
}

impl World {
    /// Sends a request to the API server and returns its ID, or `None` if the process crashed
    /// before sending.
    pub(super) fn ask_api(&mut self, request: Request<Bytes>, caller: Caller) -> Option<u64> {
        let is_write = write_effect::is_write(&request);
        let outcome = self.send(is_write)?;
        let ticket = self.network.ticket();
        let arrives = self.now + self.latency();
        let way = self.link.way_to_api(is_write, self.now);
        let message = match way {
            Way::Lost => return Some(ticket),
            Way::Closed => Message::Back {
                ticket,
                reply: Reply::Broken("connection refused".to_owned()),
            },
            Way::Open | Way::ReplyLost => Message::ToApi {
                ticket,
                request,
                caller,
                last: outcome == SendOutcome::SentLast,
                silent: way == Way::ReplyLost,
            },
        };
        self.network.send(arrives, message);
        Some(ticket)
    }

    /// Sends a request to the server in the pod with this UID. Returns the request ID, or `None` if
    /// the process crashed before sending.
    pub(super) fn ask_node(
        &mut self,
        pod: &str,
        uid: &str,
        request: Request<Bytes>,
    ) -> Option<u64> {
        let writes =
            write_effect::is_step_down(&request) || write_effect::membership(&request).is_some();
        let outcome = self.send(writes)?;
        let ticket = self.network.ticket();
        let arrives = self.link.leaves(uid, self.now) + self.latency();
        let message = match self.link.way_to_node(self.now) {
            Way::Lost => return Some(ticket),
            Way::Open => Message::ToNode {
                ticket,
                pod: pod.to_owned(),
                uid: uid.to_owned(),
                request,
                last: outcome == SendOutcome::SentLast,
            },
            _ => Message::Back {
                ticket,
                reply: Reply::Broken("lost connection to pod".to_owned()),
            },
        };
        self.network.send(arrives, message);
        Some(ticket)
    }

    fn send(&mut self, is_write: bool) -> Option<SendOutcome> {
        if is_write {
            let number = self.crash.writes() + 1;
            let now = self.now;
            self.schedule.write(number, now);
            // Inject the faults planned for this write before sending it.
            while let Some(fault) = self.schedule.take(now) {
                self.strike(&fault);
            }
        }
        let outcome = self.crash.sending(is_write);
        if outcome == SendOutcome::Unsent {
            self.woken.extend(self.process_waker.take());
            return None;
        }
        Some(outcome)
    }

    /// Polls for the reply to a request.
    pub(super) fn poll_reply(&mut self, ticket: u64, waker: &Waker) -> Poll<Reply> {
        self.network.poll(ticket, waker)
    }

    /// Abandons a request whose caller has stopped waiting.
    pub(super) fn forget(&mut self, ticket: u64) {
        if self.network.forget(ticket) {
            self.servers.abandon(ticket, self.now);
        }
    }

    /// Reads a watch's new events. The watch is broken if the API server has restarted since
    /// `epoch`.
    pub(super) fn read_watch(
        &mut self,
        watching: &mut Watching,
        epoch: u64,
        waker: &Waker,
    ) -> WatchRead {
        if epoch != self.link.epoch {
            return WatchRead::Broken;
        }
        let mut lines = Vec::new();
        // Deliver no events until the watch delay for the latest change has passed.
        if self.kubernetes.revision() == self.told {
            match self.kubernetes.watch_events(watching) {
                Ok(read) => lines = read,
                Err(gone) => return WatchRead::Gone(gone),
            }
        }
        if lines.is_empty() && !self.watchers.iter().any(|known| known.will_wake(waker)) {
            self.watchers.push(waker.clone());
        }
        WatchRead::Lines(lines)
    }

    /// The number of API server outages so far.
    pub(super) const fn epoch(&self) -> u64 {
        self.link.epoch
    }

    /// Sets a timer, and returns the key for cancelling it.
    pub(super) fn alarm(&mut self, at: SimTime, waker: Waker) -> (SimTime, u64) {
        self.next_alarm += 1;
        let key = (at, self.next_alarm);
        self.alarms.insert(key, waker);
        key
    }

    /// Cancels a timer.
    pub(super) fn silence(&mut self, key: (SimTime, u64)) {
        self.alarms.remove(&key);
    }

    /// Polls whether the process was killed or has hung, and registers `waker` otherwise.
    pub(super) fn poll_death(&mut self, waker: &Waker) -> Poll<Death> {
        if self.crash.struck() {
            return Poll::Ready(Death::Killed);
        }
        if self.still || self.crash.writes() > MOST_WRITES {
            return Poll::Ready(Death::Standstill);
        }
        self.process_waker
            .get_or_insert_with(|| waker.clone())
            .clone_from(waker);
        Poll::Pending
    }

    /// Drops all stored wakers, which would otherwise keep the runtime alive.
    pub(super) fn forget_everybody(&mut self) {
        self.network.forget_all();
        self.alarms.clear();
        self.watchers.clear();
        self.woken.clear();
        self.process_waker = None;
        self.strikes.listener = None;
    }

    /// Resets per-process state before baoctl is restarted.
    pub fn revive(&mut self) {
        self.crash.revive();
        self.oracle.begun_again();
        self.link.begun_again();
    }

    /// Reports to the invariant checker that the last baoctl process has exited or hung.
    pub fn ended(&mut self, ending: Ending, killed: bool) {
        let now = self.now;
        self.oracle.ended(ending, killed, now);
        let valid = self
            .servers
            .tokens(now)
            .iter()
            .filter(|(_, valid)| *valid && self.servers.allows_revocation())
            .count();
        self.oracle.tokens_left(valid, killed, now);
    }

    /// Schedules the faults that a baoctl event triggers. `event` returns the event's name and pod.
    pub fn hear(&mut self, event: impl FnOnce() -> Option<(String, Option<String>)>) {
        if self.schedule.listens()
            && let Some((name, pod)) = event()
        {
            let now = self.now;
            self.schedule.event(&name, pod.as_deref(), now);
        }
    }

    /// The crash state, which includes the number of writes sent.
    #[must_use]
    pub const fn crash(&self) -> &Crash {
        &self.crash
    }

    pub(super) const fn suspend(&mut self, until: SimTime) {
        self.link.suspended_until = until;
    }

    pub(super) const fn delay_watches(&mut self, until: SimTime) {
        self.watches_go_on_at = Some(until);
    }

    /// Takes the API server down until the given time, and disconnects all watches.
    pub(super) fn cut_api(&mut self, until: SimTime) {
        self.link.api_down_until = until;
        self.link.forbidden_until = until + WITHOUT_RULES;
        self.kubernetes.be_away(until);
        self.link.epoch += 1;
        self.woken.append(&mut self.watchers);
    }

    pub(super) fn end_fault_at(&mut self, at: SimTime, end: FaultEnd) {
        self.next_alarm += 1;
        self.fault_ends.insert((at, self.next_alarm), end);
    }
}
