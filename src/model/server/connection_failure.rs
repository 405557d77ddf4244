//! The known causes of a failed connection to an OpenBao server.

use crate::model::explanation::{Cause, Explanation};
use std::{borrow::Cow, fmt};

/// A known cause of a failed connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectionFailure {
    /// The connection was refused by the pod itself, not by the API server or the kubelet.
    PortClosed,
    /// The certificate failed verification, and baoctl could not reread the CA. The CA that baoctl
    /// loaded earlier may be outdated.
    CaUnreadable,
    InvalidCertificate,
    ExpiredCertificate,
    UnsupportedAlgorithm,
    /// The server has no key exchange, signature algorithm or cipher suite in common with baoctl.
    HandshakeRefused,
    NoTls,
    TlsRequired,
    ClientCertificateRequired,
}

impl ConnectionFailure {
    pub(crate) fn because(self, text: impl Into<Cow<'static, str>>) -> Explanation {
        Cause::Connection(self).because(text)
    }

    /// Returns true if the failure persists until the server's configuration or baoctl's flags
    /// change.
    pub(crate) const fn is_permanent(self) -> bool {
        !matches!(self, Self::PortClosed | Self::CaUnreadable)
    }

    pub(crate) const fn is_about_certificate(self) -> bool {
        !matches!(self, Self::PortClosed | Self::NoTls | Self::TlsRequired)
    }

    const fn text(self) -> &'static str {
        match self {
            Self::PortClosed => "connection refused on the pod's port",
            Self::CaUnreadable => "baoctl could not read the CA again",
            Self::InvalidCertificate => "the server's certificate failed verification",
            Self::ExpiredCertificate => "the server's certificate has expired",
            Self::UnsupportedAlgorithm => {
                "baoctl supports ML-DSA, P-256, P-384, P-521, Ed25519 and RSA keys"
            }
            Self::HandshakeRefused => "the server refused the TLS handshake",
            Self::TlsRequired => "the server requires TLS, but baoctl expected plain HTTP",
            Self::NoTls => "the server does not use TLS",
            Self::ClientCertificateRequired => {
                "the server requires a client certificate that it trusts"
            }
        }
    }
}

impl fmt::Display for ConnectionFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

impl From<ConnectionFailure> for Explanation {
    fn from(failure: ConnectionFailure) -> Self {
        failure.because(failure.text())
    }
}
