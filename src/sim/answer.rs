//! The future for the response to a simulated request.

use std::{
    future::Future,
    pin::Pin,
    task::{Context, Poll},
};

use super::{network::Reply, world::Shared};

/// A future that resolves to the reply. Dropping it abandons the request but does not undo it.
pub(super) struct Answer {
    world: Shared,
    /// `None` if the baoctl process has died, in which case the future never resolves.
    ticket: Option<u64>,
}

impl Answer {
    pub(super) fn to(world: Shared, ticket: Option<u64>) -> Self {
        Self { world, ticket }
    }
}

impl Future for Answer {
    type Output = Reply;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Reply> {
        let Some(ticket) = self.ticket else {
            return Poll::Pending;
        };
        let reply = self.world.lock().poll_reply(ticket, cx.waker());
        if reply.is_ready() {
            self.ticket = None;
        }
        reply
    }
}

impl Drop for Answer {
    fn drop(&mut self) {
        if let Some(ticket) = self.ticket {
            self.world.lock().forget(ticket);
        }
    }
}
