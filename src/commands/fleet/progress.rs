//! Shows the events of a fleet upgrade on a separate thread. A blocked terminal must not keep the
//! upgrades from renewing their Leases.

use std::{
    io,
    sync::mpsc::{Sender, channel},
    thread::{self, JoinHandle},
};

use jiff::Timestamp;

use super::clusters::EventSink;
use crate::{
    event::fleet::{FleetEvent, FleetEventKind},
    model::fleet::ClusterId,
    ui::fleet::FleetView,
};

/// Sends events to the output thread.
pub(super) struct Progress(pub(super) Sender<FleetEvent>);

impl Progress {
    /// Starts the output thread, which returns the view when the last sender is dropped.
    pub(super) fn show(mut view: FleetView) -> io::Result<(Self, JoinHandle<FleetView>)> {
        let (sender, events) = channel::<FleetEvent>();
        let thread = thread::Builder::new().name("fleet-output".to_owned());
        let thread = thread.spawn(move || {
            for event in events {
                // The user confirmed the whole fleet, so the upgrade continues even if output
                // fails.
                if let Err(error) = view.event(&event) {
                    tracing::debug!(%error, "cannot show an event");
                }
            }
            view
        })?;
        Ok((Self(sender), thread))
    }

    pub(super) fn send(&self, at: Timestamp, kind: FleetEventKind) {
        // Ignore the error: sending fails only if the output thread has panicked.
        let _ = self.0.send(FleetEvent { at, kind });
    }

    /// Returns a callback that forwards the events of one cluster's upgrade to the output thread.
    pub(super) fn of_cluster(&self, cluster: ClusterId) -> EventSink {
        let progress = Self(self.0.clone());
        Box::new(move |at, event| {
            let cluster = cluster.clone();
            let event = Box::new(event.clone());
            progress.send(at, FleetEventKind::ClusterEvent { cluster, event });
        })
    }
}
