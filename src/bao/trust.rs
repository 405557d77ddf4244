//! The CAs that server certificates are verified against.

use futures::future::LocalBoxFuture;
use rustls::{
    CertificateError, Error, RootCertStore, client::verify_server_cert_signed_by_trust_anchor,
    crypto::WebPkiSupportedAlgorithms, server::ParsedCertificate,
};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime, pem::PemObject};

use crate::input::normalize_pem;
use crate::model::server::validity::Validity;

/// The certificates that a cluster's servers are verified against. The system's roots are not added
/// automatically.
#[derive(Debug, Clone)]
pub struct Trust {
    pub(super) roots: RootCertStore,
    /// The certificates in the CA bundle. If a server presents one of these as its own certificate,
    /// chain verification is skipped, but the expiry time and the name are still checked.
    pub(super) certificates: Vec<CertificateDer<'static>>,
    /// The names that are accepted in addition to a pod's own.
    pub(super) other_names: Vec<ServerName<'static>>,
}

/// Reads the CA again from the source that provided it at the start.
pub(crate) struct CaReader {
    /// The CA's source for messages, such as `--ca-cert`.
    pub(crate) source: String,
    /// Reads the CA. It is rate limited, and returns its previous result if called again too soon.
    pub(crate) read: Box<dyn Fn() -> LocalBoxFuture<'static, Result<Trust, String>>>,
}

/// Why a CA bundle cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoTrust {
    /// It is not PEM, or a certificate in it is broken.
    #[error("cannot parse the CA bundle: {0}")]
    Unreadable(String),
    /// It has no certificate.
    #[error("the CA bundle contains no certificate")]
    Empty,
}

impl Trust {
    /// Reads a bundle of PEM certificates.
    ///
    /// # Errors
    ///
    /// Fails if the bundle has no certificate, or one that cannot be parsed.
    pub fn from_pem(bundle: &[u8]) -> Result<Self, NoTrust> {
        let mut trust = Self::nobody();
        for certificate in CertificateDer::pem_slice_iter(&normalize_pem(bundle)) {
            let certificate =
                certificate.map_err(|error| NoTrust::Unreadable(error.to_string()))?;
            trust.certificates.push(certificate.clone());
            trust
                .roots
                .add(certificate)
                .map_err(|error| NoTrust::Unreadable(error.to_string()))?;
        }
        if trust.roots.is_empty() {
            return Err(NoTrust::Empty);
        }
        Ok(trust)
    }

    /// An empty trust store, for when the CA bundle is missing and no server will be contacted.
    #[must_use]
    pub fn nobody() -> Self {
        Self {
            roots: RootCertStore::empty(),
            certificates: Vec::new(),
            other_names: Vec::new(),
        }
    }

    /// The CAs of the operating system, which `bao` trusts by default.
    pub(crate) fn of_system() -> Self {
        let mut trust = Self::nobody();
        let certificates = rustls_native_certs::load_native_certs().certs;
        trust.roots.add_parsable_certificates(certificates);
        trust
    }

    /// Verifies everything about a server's certificate except its names.
    pub(super) fn verify_chain<'a>(
        &self,
        end_entity: &'a CertificateDer<'a>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
        algorithms: WebPkiSupportedAlgorithms,
    ) -> Result<ParsedCertificate<'a>, Error> {
        let certificate = ParsedCertificate::try_from(end_entity)?;
        // Like Go's TLS library, accept a server certificate that is itself in the CA bundle. Chain
        // verification would reject one from `openssl req -x509`, because that command marks a
        // self-signed certificate as a CA.
        if self.certificates.contains(end_entity) {
            let seconds =
                Validity::of(end_entity).and_then(|it| u64::try_from(it.until.as_second()).ok());
            if seconds.is_none_or(|end| end < now.as_secs()) {
                return Err(CertificateError::Expired.into());
            }
        } else {
            verify_server_cert_signed_by_trust_anchor(
                &certificate,
                &self.roots,
                intermediates,
                now,
                algorithms.all,
            )?;
        }
        Ok(certificate)
    }

    /// Also trusts the certificates of `other`. Returns whether any of them is new.
    pub(super) fn extend(&mut self, other: Self) -> bool {
        let before = self.certificates.len();
        for certificate in other.certificates {
            if !self.certificates.contains(&certificate)
                && self.roots.add(certificate.clone()).is_ok()
            {
                self.certificates.push(certificate);
            }
        }
        self.certificates.len() > before
    }

    /// Also accepts server certificates for this name. An invalid name is ignored.
    pub(crate) fn accept_name(&mut self, name: &str) {
        self.other_names
            .extend(ServerName::try_from(name.to_owned()));
    }
}
