//! What caused a halt, if its `HaltReason` names only the symptom.

use serde::{Deserialize, Serialize};

use crate::model::advice::next_step::NextStep;

/// The cause of a halt, if it is more specific than the reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum HaltCause {
    /// A new server cannot load an auth method or secrets engine.
    Mount,
    /// A server cannot download or start a plugin.
    Plugin,
    /// A server cannot use its seal.
    Seal,
    /// The leader rejects the request with which baoctl commits a Raft entry.
    OwnRequest,
    /// The Job of `--step-down-via job` failed or did not finish.
    StepDownJob,
    /// A volume claim would be deleted with the pod that is to be replaced.
    Claim,
    /// Kubernetes could not create or schedule the replacement of a pod, so that pod was not stopped.
    Replacement,
    /// A container of a new pod has stopped, or the new server fails one of its probes.
    Unstable,
    /// The configuration, the pods or the leader changed after the checks, so these must run again.
    OutdatedChecks,
}

impl HaltCause {
    /// What to fix outside baoctl, unless that depends on the halt.
    pub(crate) fn remedy(self) -> Option<NextStep> {
        let text = match self {
            Self::Plugin => {
                "Check the plugin stanzas, the files in plugin_directory, and the pod's access to \
                 the plugin registry"
            }
            Self::Seal => {
                "Check the seal's settings, and the pods' network access and permissions to its \
                 service. Restart no unsealed server until the seal works"
            }
            Self::Mount
            | Self::OwnRequest
            | Self::StepDownJob
            | Self::Claim
            | Self::Replacement
            | Self::Unstable
            | Self::OutdatedChecks => return None,
        };
        Some(NextStep::note(text))
    }
}
