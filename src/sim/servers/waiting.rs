//! Blocked requests, and responses in flight.

use http::{Request, Response};
use hyper::body::Bytes;

use super::{Event, Reply, Servers, answer::Outcome, refusal};
use crate::sim::sim_time::SimTime;

/// A blocked request.
pub(super) struct Waiting {
    ticket: u64,
    node: usize,
    what: For,
}

/// What a blocked request is waiting for.
enum For {
    /// The request waits for a frozen server or for its state lock.
    Node(Request<Bytes>),
    /// The request waits for a Raft entry to be committed.
    Entry {
        on: usize,
        term: u64,
        index: u64,
        answer: Response<Bytes>,
        ms: (u64, u64),
    },
}

/// A reply that is scheduled to be sent.
pub(super) struct Leaving {
    ticket: u64,
    node: Option<usize>,
    reply: Reply,
}

impl Servers {
    /// Delivers a request to the server in the pod with this name and UID.
    pub fn ask(
        &mut self,
        pod: &str,
        uid: &str,
        request: Request<Bytes>,
        ticket: u64,
        now: SimTime,
    ) {
        self.advance(now);
        self.settle(now);
        let node = self.of_uid(uid).filter(|node| {
            let node = &self.nodes[*node];
            node.pod == pod && node.listens()
        });
        match node {
            Some(node) => {
                let what = For::Node(request);
                self.attempt(Waiting { ticket, node, what }, now);
                self.disturbed(now);
            }
            None => self.leave(now, ticket, None, Reply::Broken),
        }
    }

    /// Returns the replies sent since the last call, each with its request ID and send time.
    pub fn answers(&mut self) -> Vec<(u64, SimTime, Reply)> {
        let mut answers = Vec::new();
        while let Some(entry) = self.leaving.first_entry()
            && entry.key().0 <= self.now
        {
            let ((at, _), leaving) = entry.remove_entry();
            answers.push((leaving.ticket, at, leaving.reply));
        }
        answers
    }

    /// Cancels a request. A cancelled snapshot download releases the state lock.
    pub fn abandon(&mut self, ticket: u64, now: SimTime) {
        self.advance(now);
        self.settle(now);
        self.waiting.retain(|waiting| waiting.ticket != ticket);
        self.leaving.retain(|_, leaving| leaving.ticket != ticket);
        self.downloaded(ticket, now);
        self.disturbed(now);
    }

    /// Starts a snapshot download, which holds the state lock until the given time.
    pub(super) fn download(&mut self, ticket: u64, node: usize, until: SimTime) {
        self.nodes[node].readers += 1;
        self.downloads.insert(ticket, node);
        self.schedule(until, Event::Downloaded(ticket));
    }

    /// Finishes a snapshot download and releases its hold on the state lock.
    pub(super) fn downloaded(&mut self, ticket: u64, at: SimTime) {
        if let Some(node) = self.downloads.remove(&ticket)
            && self.nodes[node].readers > 0
        {
            self.read_unlock(node, at);
        }
    }

    fn leave(&mut self, at: SimTime, ticket: u64, node: Option<usize>, reply: Reply) {
        self.sequence += 1;
        let leaving = Leaving {
            ticket,
            node,
            reply,
        };
        self.leaving.insert((at, self.sequence), leaving);
    }

    fn attempt(&mut self, waiting: Waiting, at: SimTime) {
        let Waiting { ticket, node, what } = waiting;
        if self.nodes[node].paused {
            self.waiting.push(Waiting { ticket, node, what });
            return;
        }
        let outcome = match &what {
            For::Node(request) => self.answer(node, request, ticket, at),
            For::Entry {
                on,
                term,
                index,
                answer,
                ms,
            } => self.awaited(*on, *term, *index, answer, *ms),
        };
        match outcome {
            Outcome::Answer(answer, ms) => {
                let leaves = at + self.span(ms);
                self.leave(leaves, ticket, Some(node), Reply::Whole(answer));
            }
            Outcome::Wait => self.waiting.push(Waiting { ticket, node, what }),
            Outcome::Commit {
                on,
                term,
                index,
                answer,
                ms,
            } => {
                let what = For::Entry {
                    on,
                    term,
                    index,
                    answer,
                    ms,
                };
                let waiting = Waiting { ticket, node, what };
                if self.volume(on).committed >= index {
                    self.attempt(waiting, at);
                } else {
                    self.waiting.push(waiting);
                }
            }
        }
    }

    fn awaited(
        &self,
        on: usize,
        term: u64,
        index: u64,
        answer: &Response<Bytes>,
        ms: (u64, u64),
    ) -> Outcome {
        let volume = self.volume(on);
        if volume.committed >= index && volume.log.has(term, index) {
            return Outcome::Answer(answer.clone(), ms);
        }
        if self.nodes[on].paused || (self.nodes[on].leads() && volume.term == term) {
            return Outcome::Wait;
        }
        Outcome::quick(self.refuse(on, 500, &refusal::multierror(refusal::LOST)))
    }

    /// Retries all blocked requests.
    pub(super) fn retry(&mut self, at: SimTime) {
        if !self.waiting.is_empty() {
            for waiting in std::mem::take(&mut self.waiting) {
                self.attempt(waiting, at);
            }
        }
    }

    /// Closes a server's connections, which fails its pending requests.
    pub(super) fn break_off(&mut self, node: usize, at: SimTime) {
        let (broken, rest) = std::mem::take(&mut self.waiting)
            .into_iter()
            .partition(|waiting| waiting.node == node);
        self.waiting = rest;
        let broken: Vec<Waiting> = broken;
        let mut tickets: Vec<u64> = broken.iter().map(|waiting| waiting.ticket).collect();
        self.leaving.retain(|(leaves, _), leaving| {
            let cut = *leaves > at && leaving.node == Some(node);
            if cut {
                tickets.push(leaving.ticket);
            }
            !cut
        });
        for ticket in tickets {
            self.leave(at, ticket, None, Reply::Broken);
        }
        self.downloads.retain(|_, from| *from != node);
    }
}
