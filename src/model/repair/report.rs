//! What a repair reports while it runs, and in its result.

use serde::Serialize;

use super::Step;
use crate::model::{advice::next_step::NextStep, names::PodName, run::record::SnapshotRecord};

/// The progress of a repair.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Event {
    /// A step has begun. Steps count from 1.
    Step {
        number: usize,
        of: usize,
        step: Step,
    },
    Waiting {
        why: String,
        advice: Vec<NextStep>,
    },
    /// A snapshot is being uploaded or downloaded. `total` is known only for an upload.
    Transfer {
        bytes: u64,
        total: Option<u64>,
    },
    Warning(String),
}

/// The plan and the progress of a repair or restore.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Report {
    /// What each server reported before the repair.
    pub(crate) servers: Vec<ServerRow>,
    /// The steps, in order.
    pub(crate) steps: Vec<StepRow>,
    /// Where the old Raft files are kept.
    pub(crate) set_aside: Vec<SetAside>,
    /// The volumes with the old data of the servers that received new ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) retained: Vec<Retained>,
    /// The snapshot of the data before the repair, or null if none was saved.
    pub(crate) backup: Option<SnapshotRecord>,
    /// The snapshots that were saved before an upload with an unknown outcome was repeated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) later_backups: Vec<SnapshotRecord>,
    /// What a dry run could not check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unchecked: Vec<String>,
    /// The storage that a migration creates.
    #[serde(skip)]
    pub(crate) destination: Option<crate::model::config::store::Store>,
}

/// The state that one server reported before the repair.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct ServerRow {
    /// The name of the server's pod.
    pub(crate) pod: PodName,
    /// `leader`, `healthy`, or the id of the server's problem.
    pub(crate) condition: &'static str,
    /// The cluster ID that the server reports, or null if it reports none, as a sealed or empty
    /// server does.
    pub(crate) cluster_id: Option<String>,
    /// The last Raft index that the server has applied, or null if the server reports none.
    pub(crate) index: Option<u64>,
}

/// One step of a repair.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct StepRow {
    /// What the step does.
    pub(crate) description: String,
    /// Whether the step is complete.
    pub(crate) done: bool,
}

/// The location of one server's old Raft files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct SetAside {
    /// The server's pod.
    pub(crate) pod: PodName,
    /// The PersistentVolumeClaim that holds the files.
    pub(crate) claim: String,
    /// The directory that holds the files, as a path in the server's container.
    pub(crate) path: String,
}

/// A volume whose claim was deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Retained {
    /// The pod that used the volume.
    pub(crate) pod: PodName,
    /// The name of the former claim, which the new claim also has.
    pub(crate) claim: String,
    /// The name of the PersistentVolume.
    pub(crate) volume: String,
}
