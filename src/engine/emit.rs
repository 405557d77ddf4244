//! The sending end of the event stream.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use jiff::Timestamp;
use tokio::sync::mpsc;

use crate::event::{Event, EventKind};

/// Numbers and sends events. If the receiver closes, the run does not fail; it stops as soon as
/// stopping is safe.
#[derive(Debug)]
pub(crate) struct Events {
    sender: mpsc::Sender<Event>,
    seq: Arc<AtomicU64>,
}

impl Events {
    /// Creates an event channel that can buffer a burst of events.
    #[must_use]
    pub(crate) fn channel() -> (Self, mpsc::Receiver<Event>) {
        let (sender, receiver) = mpsc::channel(256);
        (
            Self {
                sender,
                seq: Arc::default(),
            },
            receiver,
        )
    }

    /// Another sender for the same sequence of events.
    pub(crate) fn shared(&self) -> Self {
        Self {
            sender: self.sender.clone(),
            seq: Arc::clone(&self.seq),
        }
    }

    /// Sends an event. Waits if the channel is full, because dropping the event would leave a gap
    /// in the recorded events.
    pub(crate) async fn emit(&self, at: Timestamp, event: EventKind) {
        let seq = self.seq.fetch_add(1, Ordering::Relaxed) + 1;
        if self.sender.send(Event { seq, at, event }).await.is_err() {
            tracing::debug!(seq, "the event receiver has closed");
        }
    }

    /// Sends an event, or drops it if the channel is full. Use it for progress updates, where only
    /// the latest matters.
    pub(crate) fn offer(&self, at: Timestamp, event: EventKind) {
        if let Ok(room) = self.sender.try_reserve() {
            self.seq
                .store(self.seq.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
            room.send(Event {
                seq: self.seq.load(Ordering::Relaxed),
                at,
                event,
            });
        }
    }

    /// Sends a display-only event, or drops it if the channel is full. It gets no sequence number,
    /// so that the recorded events have no gaps.
    pub(crate) fn show(&self, at: Timestamp, event: EventKind) {
        if let Ok(room) = self.sender.try_reserve() {
            room.send(Event { seq: 0, at, event });
        }
    }

    /// Resolves once the receiver has closed.
    pub(crate) async fn closed(&self) {
        self.sender.closed().await;
    }

    /// Whether the receiver has closed.
    #[must_use]
    pub(crate) fn is_closed(&self) -> bool {
        self.sender.is_closed()
    }
}
