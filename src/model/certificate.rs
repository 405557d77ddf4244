//! The expiry and name coverage of a server's TLS certificate.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::names::PodName;

/// The certificate that a server presents.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerCertificate {
    /// When the certificate expires.
    pub expires: Timestamp,
    /// The checked pods whose names the certificate does not cover. Their servers would fail TLS
    /// verification with it.
    pub not_for: Vec<PodName>,
}
