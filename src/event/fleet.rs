//! The events of a fleet upgrade.

use jiff::Timestamp;
use serde::Serialize;

use super::EventKind;
use crate::model::fleet::{ClusterId, MemberReport};

/// The version of the stream's schema, on its first line.
pub(crate) const SCHEMA: &str = "baoctl.openbao.org/fleet-events/v1";

/// One event of a fleet upgrade.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct FleetEvent {
    /// The time of the event.
    pub(crate) at: Timestamp,
    /// What happened.
    #[serde(flatten)]
    pub(crate) kind: FleetEventKind,
}

/// The type of a fleet event, and its details.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    tag = "type",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub(crate) enum FleetEventKind {
    /// The first cluster of a wave is about to start.
    WaveStarted { wave: String, clusters: usize },
    /// In a fleet upgrade that runs as Kubernetes Jobs, this Job waits for the previous wave's Job.
    AwaitingWave { wave: String },
    /// baoctl waits for the soak time of a finished wave, and then checks the wave's health. If a
    /// soak restarts, this event is sent again.
    Soaking { wave: String, seconds: u64 },
    /// A cluster was disrupted during the soak of its wave, so its soak starts again.
    SoakRestarted { cluster: ClusterId, cause: String },
    /// A Kubernetes Job resumes an unfinished upgrade without waiting for the previous wave's soak
    /// again. This applies only to an upgrade that the same user started after the Job was created.
    ResumingWithoutGate { cluster: ClusterId },
    /// The upgrade of a cluster starts.
    ClusterStarted { cluster: ClusterId },
    /// An event of one cluster's upgrade.
    ClusterEvent {
        cluster: ClusterId,
        event: Box<EventKind>,
    },
    /// The upgrade of a cluster has ended.
    ClusterFinished { result: Box<MemberReport> },
}
