//! The messages in flight between baoctl and the simulated cluster.

use std::{
    collections::BTreeMap,
    task::{Poll, Waker},
};

use http::{Request, Response};
use hyper::body::Bytes;

use super::{
    kubernetes::{Caller, Watching},
    sim_time::SimTime,
};

/// A request or reply in flight.
pub(super) enum Message {
    /// A request to the API server.
    ToApi {
        /// The request ID, which matches the reply to the request.
        ticket: u64,
        /// The HTTP request.
        request: Request<Bytes>,
        /// The sender's Kubernetes identity.
        caller: Caller,
        /// Whether the sender crashes before the reply arrives.
        last: bool,
        /// Whether the reply is dropped.
        silent: bool,
    },
    /// A request to the OpenBao server in the pod with a specific UID.
    ToNode {
        /// The request ID, which matches the reply to the request.
        ticket: u64,
        /// The pod's name.
        pod: String,
        /// The pod's UID.
        uid: String,
        /// The HTTP request.
        request: Request<Bytes>,
        /// Whether the sender crashes before the reply arrives.
        last: bool,
    },
    /// A reply to baoctl.
    Back {
        /// The ID of the original request.
        ticket: u64,
        /// The response to a request, or its connection error.
        reply: Reply,
    },
}

/// The response to a request, or its connection error.
pub(super) enum Reply {
    /// A complete HTTP response.
    Whole(Response<Bytes>),
    /// A streaming watch response.
    Watch(Watching),
    /// The connection broke or could not be opened, for the given reason.
    Broken(String),
    /// The pod has been replaced, and has a different UID.
    Replaced,
}

/// The messages in flight, and the requests that await a reply.
#[derive(Default)]
pub(super) struct Network {
    /// Messages, like replies, are boxed because the map moves its values on insertion and removal.
    arriving: BTreeMap<(SimTime, u64), Box<Message>>,
    waiting: BTreeMap<u64, Slot>,
    next: u64,
}

#[derive(Default)]
struct Slot {
    reply: Option<Box<Reply>>,
    waker: Option<Waker>,
}

impl Network {
    /// Allocates a request ID and a slot for the reply.
    pub(super) fn ticket(&mut self) -> u64 {
        self.next += 1;
        self.waiting.insert(self.next, Slot::default());
        self.next
    }

    /// Queues a message for delivery at `arrives`. Messages with the same arrival time keep their
    /// order.
    pub(super) fn send(&mut self, arrives: SimTime, message: Message) {
        self.next += 1;
        self.arriving
            .insert((arrives, self.next), Box::new(message));
    }

    /// When the next message arrives.
    #[must_use]
    pub(super) fn due(&self) -> Option<SimTime> {
        self.arriving.first_key_value().map(|((at, _), _)| *at)
    }

    /// Removes and returns the next message that is due by `now`.
    pub(super) fn arrived(&mut self, now: SimTime) -> Option<Message> {
        if self.due()? > now {
            return None;
        }
        self.arriving.pop_first().map(|(_, message)| *message)
    }

    /// Stores a reply, and returns the waker of the task that awaits it.
    pub(super) fn deliver(&mut self, ticket: u64, reply: Reply) -> Option<Waker> {
        // Discard the reply if the caller has stopped waiting.
        let slot = self.waiting.get_mut(&ticket)?;
        slot.reply = Some(Box::new(reply));
        slot.waker.take()
    }

    /// Polls for the reply to a request.
    pub(super) fn poll(&mut self, ticket: u64, waker: &Waker) -> Poll<Reply> {
        let Some(slot) = self.waiting.get_mut(&ticket) else {
            return Poll::Ready(Reply::Broken("nobody waits for it".to_owned()));
        };
        if let Some(reply) = slot.reply.take() {
            self.waiting.remove(&ticket);
            return Poll::Ready(*reply);
        }
        slot.waker
            .get_or_insert_with(|| waker.clone())
            .clone_from(waker);
        Poll::Pending
    }

    /// Abandons all pending requests.
    pub(super) fn forget_all(&mut self) {
        self.waiting.clear();
    }

    /// Abandons a request. Returns true if it was still pending.
    pub(super) fn forget(&mut self, ticket: u64) -> bool {
        self.waiting.remove(&ticket).is_some()
    }
}
