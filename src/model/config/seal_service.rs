//! The external service of a seal, such as a cloud KMS, an HSM or a transit engine.

use std::time::Duration;

use crate::model::{config::server_config::SHAMIR, names::PodName};

pub(crate) fn is_external(seal: &str) -> bool {
    ![SHAMIR, "static", "aead"].contains(&seal)
}

/// The result of making the leader encrypt a value with its seal (`docs/facts/openbao.md` O46).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SealTest {
    Passed,
    /// The leader responded with this error.
    Failed(String),
    /// The leader did not respond in time. The request can stay in progress, and block a step-down.
    Hung,
    /// The request did not reach the seal, for this reason.
    Inconclusive(String),
}

impl SealTest {
    /// Describes the failure, if the test has shown one.
    pub(crate) fn failure(&self, seal: &str, leader: &PodName) -> Option<String> {
        let why = match self {
            Self::Failed(why) => why,
            Self::Hung => {
                "its service does not respond. That request can stay in progress until the server \
                 restarts, so expect its next step-down to hang"
            }
            Self::Passed | Self::Inconclusive(_) => return None,
        };
        Some(format!(
            "{leader} cannot encrypt with its {seal} seal: {why}"
        ))
    }
}

/// How long a use of the seal counts as evidence that it works.
pub(crate) const EVIDENCE_LASTS: Duration = Duration::from_secs(60);
