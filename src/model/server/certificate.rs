//! The expiry and name coverage of a server's TLS certificate.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::names::PodName;

/// The certificate that a server presents.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerCertificate {
    /// When the certificate expires.
    pub expires: Timestamp,
    /// The pods, among those checked, whose names the certificate does not cover. A server in such
    /// a pod would fail TLS verification.
    pub not_for: Vec<PodName>,
}
