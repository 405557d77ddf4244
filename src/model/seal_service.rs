//! The external service of a seal, such as a cloud KMS, an HSM or a transit engine.

use super::{names::PodName, server_config::SHAMIR};

pub(crate) fn is_external(seal: &str) -> bool {
    ![SHAMIR, "static", "aead"].contains(&seal)
}

/// The result of making the leader encrypt a value with its seal (`docs/facts/openbao.md` O46).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SealTest {
    Passed,
    /// The leader responded with this error, or not in time.
    Failed(String),
    /// The request did not reach the seal, for this reason.
    Inconclusive(String),
}

pub(crate) fn failure(seal: &str, leader: &PodName, why: &str) -> String {
    format!("{leader} cannot encrypt with its {seal} seal: {why}")
}
