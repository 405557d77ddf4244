//! The sending end of the event stream.

use std::cell::Cell;

use jiff::Timestamp;
use tokio::sync::mpsc;

use crate::event::{Event, EventKind};

/// Numbers and sends events. If the receiver closes, the run does not fail; it stops as soon as
/// stopping is safe.
#[derive(Debug)]
pub struct Events {
    sender: mpsc::Sender<Event>,
    seq: Cell<u64>,
}

impl Events {
    /// Creates an event channel that can buffer a burst of events.
    #[must_use]
    pub fn channel() -> (Self, mpsc::Receiver<Event>) {
        let (sender, receiver) = mpsc::channel(256);
        (
            Self {
                sender,
                seq: Cell::new(0),
            },
            receiver,
        )
    }

    /// Sends an event. Waits if the channel is full, because dropping the event would leave a gap
    /// in the recorded events.
    pub async fn emit(&self, at: Timestamp, event: EventKind) {
        self.seq.set(self.seq.get() + 1);
        let seq = self.seq.get();
        if self.sender.send(Event { seq, at, event }).await.is_err() {
            tracing::debug!(seq, "the event receiver has closed");
        }
    }

    /// Sends an event, or drops it if the channel is full. Use it for progress updates, where only
    /// the latest matters.
    pub fn offer(&self, at: Timestamp, event: EventKind) {
        if let Ok(room) = self.sender.try_reserve() {
            self.seq.set(self.seq.get() + 1);
            room.send(Event {
                seq: self.seq.get(),
                at,
                event,
            });
        }
    }

    /// Sends a display-only event, or drops it if the channel is full. It gets no sequence number,
    /// so that the recorded events have no gaps.
    pub fn show(&self, at: Timestamp, event: EventKind) {
        if let Ok(room) = self.sender.try_reserve() {
            room.send(Event { seq: 0, at, event });
        }
    }

    /// Resolves once the receiver has closed.
    pub async fn closed(&self) {
        self.sender.closed().await;
    }

    /// Whether the receiver has closed.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.sender.is_closed()
    }
}
