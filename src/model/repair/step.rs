//! The steps of a repair. The record stores them, so their names and fields must not change.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::OldClaim;
use crate::model::names::PodName;

/// One step. A step that was interrupted is done again, so each must be repeatable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    tag = "step",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub(crate) enum Step {
    /// Hides the operator's `initialize` stanzas, so that an empty server does not create a new
    /// cluster.
    HideSelfInit,
    ShowSelfInit,
    /// Saves a snapshot from the leader. The repair stops if that fails.
    Save,
    /// Saves a snapshot from this server, if it can send one.
    TrySave {
        pod: PodName,
    },
    SetAside {
        pod: PodName,
    },
    /// Sets aside the files that a server created during the repair, and blocks it again.
    Discard {
        pod: PodName,
    },
    /// Deletes these pods together, and waits until they are gone.
    Replace {
        pods: Vec<PodName>,
    },
    RemovePeer {
        pod: PodName,
    },
    Unblock {
        pod: PodName,
    },
    Join {
        pod: PodName,
        is_voter: bool,
    },
    Upload,
    /// Waits until every server has the snapshot.
    Replicate {
        /// The leader's applied Raft index after the restore, which every server must reach. `None`
        /// until it has been read.
        index: Option<u64>,
        previous_cluster_id: String,
    },
    /// Replaces every pod, one at a time, the leader last.
    RollingRestart,
    /// Initializes an empty server, and restores the snapshot with its temporary root token.
    Bootstrap {
        pod: PodName,
    },
    Unseal {
        pod: PodName,
    },
    Recover {
        pod: PodName,
        address: String,
    },
    /// Restarts the server's container, so that it reads `peers.json`.
    Lead {
        pod: PodName,
        restart: Restart,
    },
    Verify,
    PutBack {
        pod: PodName,
    },
    /// Deletes each of these pods if its container is not running, which ends the restart backoff.
    Revive {
        pods: Vec<PodName>,
    },
    Withdraw {
        pod: PodName,
    },
    /// Restarts the server's container, so that it drops what it cached before a restore.
    Reload {
        pod: PodName,
        restart: Restart,
    },
    /// Blocks a server that is the only one to have applied a snapshot.
    Compare,
    /// Deletes these claims and the pod, so that the StatefulSet creates new ones.
    Renew {
        pod: PodName,
        claims: Vec<OldClaim>,
    },
    /// Takes the place of `RemovePeer` if baoctl may not change the members. The server then rejoins
    /// as a voter with an empty log, so no write may depend on its old copy.
    CatchUp {
        pod: PodName,
    },
    /// Creates the pods that the StatefulSet withholds, and waits for their servers.
    Start {
        pods: Vec<PodName>,
    },
    Migrate {
        pod: PodName,
        stage: Stage,
    },
}

/// The steps that only a migration, or its cancellation, has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Stage {
    Search,
    Block,
    Lock,
    Copy,
    Start,
    CheckSource,
    CheckServer,
    Unlock,
    Select,
    Serve,
    Clean,
    Return,
}

impl Step {
    pub(crate) fn replace(pod: &PodName) -> Self {
        Self::Replace {
            pods: vec![pod.clone()],
        }
    }

    pub(crate) fn is_stage(&self, wanted: Stage) -> bool {
        matches!(self, Self::Migrate { stage, .. } if *stage == wanted)
    }

    pub(crate) fn renews(&self, server: &PodName) -> bool {
        matches!(self, Self::Renew { pod, .. } if pod == server)
    }

    /// The servers whose kubelet must run a helper, or stop the pod, for this step.
    pub(crate) fn needs_nodes_of(&self) -> impl Iterator<Item = &PodName> {
        let deleted = match self {
            Self::Replace { pods } => &pods[..],
            _ => &[],
        };
        deleted.iter().chain(self.changes_files_of())
    }

    /// The server whose files this step changes.
    pub(crate) const fn changes_files_of(&self) -> Option<&PodName> {
        match self {
            Self::SetAside { pod }
            | Self::Discard { pod }
            | Self::Unblock { pod }
            | Self::Recover { pod, .. }
            | Self::PutBack { pod }
            | Self::Migrate {
                pod,
                stage:
                    Stage::Block
                    | Stage::Lock
                    | Stage::Copy
                    | Stage::CheckSource
                    | Stage::Unlock
                    | Stage::Select
                    | Stage::Clean,
            }
            | Self::Withdraw { pod } => Some(pod),
            _ => None,
        }
    }
}

/// Whether a server's container must restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Restart {
    Undecided,
    /// A restart is needed. The value is the container's restart count beforehand. Once the count
    /// changes, the restart has happened.
    After(u32),
    /// No restart is needed: the server is sealed, and reads its files when it is unsealed.
    NotNeeded,
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::HideSelfInit => f.write_str("Hide the operator's initialize stanzas"),
            Self::ShowSelfInit => f.write_str("Put the operator's initialize stanzas back"),
            Self::Save => f.write_str("Save a snapshot of the current data"),
            Self::TrySave { pod } => write!(f, "Save a snapshot from {pod}, if it can send one"),
            Self::SetAside { pod } => {
                write!(f, "Set the data of {pod} aside, and block its server")
            }
            Self::Discard { pod } => {
                write!(f, "Set the new files of {pod} aside, and block its server")
            }
            Self::Replace { pods } => {
                let names: Vec<&str> = pods.iter().map(PodName::as_str).collect();
                let noun = if pods.len() == 1 { "pod" } else { "pods" };
                write!(f, "Delete {noun} {}", names.join(", "))
            }
            Self::RemovePeer { pod } => write!(f, "Remove {pod} from Raft"),
            Self::Unblock { pod } => write!(f, "Start {pod} without data"),
            Self::Join { pod, is_voter } => {
                let role = if *is_voter { "voter" } else { "non-voter" };
                write!(f, "Join {pod} as a {role}")
            }
            Self::Upload => f.write_str("Restore the snapshot on the leader"),
            Self::Replicate { .. } => f.write_str("Wait until every server has the snapshot"),
            Self::RollingRestart => f.write_str("Restart every server, the leader last"),
            Self::Bootstrap { pod } => write!(f, "Initialize {pod}, and restore the snapshot"),
            Self::Unseal { pod } => write!(f, "Wait until {pod} is unsealed"),
            Self::Recover { pod, .. } => write!(f, "Copy the data of {pod}, and write peers.json"),
            Self::Lead { pod, .. } => write!(f, "Restart the server of {pod} as the only voter"),
            Self::Verify => f.write_str("Check every server"),
            Self::PutBack { pod } => write!(f, "Put the data of {pod} back"),
            Self::Revive { .. } => f.write_str("Start the servers that are not running"),
            Self::Reload { pod, .. } => write!(f, "Restart the server of {pod}"),
            Self::Start { pods } => {
                let names: Vec<&str> = pods.iter().map(PodName::as_str).collect();
                write!(f, "Create {} on the existing claims", names.join(", "))
            }
            Self::Renew { pod, .. } => write!(
                f,
                "Retain the volumes of {pod}, and replace its claims and its pod"
            ),
            Self::CatchUp { pod } => {
                write!(f, "Wait until every server except {pod} has all writes")
            }
            Self::Migrate { pod, stage } => match stage {
                Stage::Block => write!(f, "Keep {pod} from starting on an empty Raft directory"),
                Stage::Search => write!(f, "Search the volume of {pod}, and change nothing"),
                Stage::Lock => f.write_str("Lock the old storage, so that no server starts on it"),
                Stage::Unlock => f.write_str("Unlock the old storage"),
                Stage::Select => {
                    f.write_str("Lock all other storage on the volume, and unlock this one")
                }
                Stage::Copy => f.write_str("Copy the data to Raft storage"),
                Stage::Start => write!(f, "Start {pod} on Raft storage"),
                Stage::Serve => write!(f, "Wait until {pod} serves that storage"),
                Stage::CheckServer => write!(f, "Check the cluster ID and the mounts of {pod}"),
                Stage::CheckSource => write!(
                    f,
                    "Wait until {pod} is unsealed, and check that the old files are unchanged"
                ),
                Stage::Clean => f.write_str("Remove the temporary files"),
                Stage::Return => write!(f, "Start {pod} on its old storage, unless it is running"),
            },
            Self::Compare => f.write_str("Check that the servers have the same data"),
            Self::Withdraw { pod } => write!(f, "Remove an unread peers.json from {pod}"),
        }
    }
}
