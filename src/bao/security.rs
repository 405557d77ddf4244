//! How a node's listener is spoken to: with TLS, and as whom, or without.

use std::{cell::RefCell, sync::Arc};

use rustls::{ClientConfig, crypto::ring, sign::CertifiedKey, version};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};

use crate::{
    bao::{pod_names::PodNameVerifier, trust::Trust},
    ports::PortError,
};

/// How the listeners of a cluster are spoken to.
pub enum Security {
    /// They have no TLS: whoever can read the traffic reads all of it.
    Plain,
    /// TLS, always verified.
    Tls {
        /// Whom the servers are verified against.
        trust: Trust,
        /// The one name all of them are asked for and verified by, in place of
        /// each pod's own. Listeners that get their certificate by ACME refuse
        /// any other (openbao-helm#160).
        server_name: Option<String>,
        /// What is presented to listeners that ask for a certificate.
        identity: Option<Identity>,
    },
}

impl From<Trust> for Security {
    fn from(trust: Trust) -> Self {
        Self::Tls {
            trust,
            server_name: None,
            identity: None,
        }
    }
}

/// A client certificate with its key. Not `Debug`.
pub struct Identity {
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

/// A client certificate that cannot be used. Says nothing of the key's content.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoIdentity {
    /// The certificate is no PEM.
    #[error("cannot parse the certificate")]
    Certificate,
    /// The key is no PEM, or of no kind that is known.
    #[error("cannot parse the key: expected an unencrypted PEM key")]
    Key,
    /// The TLS library cannot sign with the key.
    #[error(
        "the key must be P-256, P-384, Ed25519 or RSA with 2048 to 4096 bits; P-521 is not supported"
    )]
    Algorithm,
}

impl Identity {
    /// Reads both from PEM.
    ///
    /// # Errors
    ///
    /// Which of the two cannot be read.
    pub fn from_pem(certificate: &[u8], key: &[u8]) -> Result<Self, NoIdentity> {
        let chain = CertificateDer::pem_slice_iter(certificate)
            .collect::<Result<Vec<_>, _>>()
            .map_err(|_| NoIdentity::Certificate)?;
        if chain.is_empty() {
            return Err(NoIdentity::Certificate);
        }
        let key = PrivateKeyDer::from_pem_slice(key).map_err(|_| NoIdentity::Key)?;
        ring::sign::any_supported_type(&key).map_err(|_| NoIdentity::Algorithm)?;
        Ok(Self { chain, key })
    }

    /// `None` if the key does not match the certificate.
    pub(crate) fn into_certified_key(self) -> Option<Arc<CertifiedKey>> {
        let key = CertifiedKey::from_der(self.chain, self.key, &ring::default_provider());
        key.ok().map(Arc::new)
    }
}

/// What makes a stream a TLS one, and the name that is asked for.
pub(super) struct Connector {
    config: RefCell<Arc<ClientConfig>>,
    verifier: RefCell<PodNameVerifier>,
    pub(super) server_name: Option<String>,
}

impl Connector {
    pub(super) fn config(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.config.borrow())
    }

    /// Replaces the configuration if `trust` has a new certificate, and returns whether it did.
    /// The previous CAs stay, because servers change their certificates one at a time.
    pub(super) fn add_trust(&self, trust: Trust) -> bool {
        let mut verifier = self.verifier.borrow_mut();
        let is_new = verifier.trust.extend(trust);
        if is_new {
            let mut config = ClientConfig::clone(&self.config());
            config
                .dangerous()
                .set_certificate_verifier(Arc::new(verifier.clone()));
            self.config.replace(Arc::new(config));
        }
        is_new
    }
}

impl Security {
    /// The connector; none where there is no TLS.
    pub(super) fn connector(self) -> Result<Option<Connector>, PortError> {
        let Self::Tls {
            trust,
            server_name,
            identity,
        } = self
        else {
            return Ok(None);
        };
        let unusable = |error: rustls::Error| PortError::Other(error.to_string());
        let provider = ring::default_provider();
        let algorithms = provider.signature_verification_algorithms;
        let config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_protocol_versions(&[&version::TLS13, &version::TLS12])
            .map_err(unusable)?;
        let verifier = PodNameVerifier {
            trust,
            is_exact: server_name.is_some(),
            algorithms,
        };
        let config = config
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier.clone()));
        let mut config = match identity {
            None => config.with_no_client_auth(),
            Some(Identity { chain, key }) => {
                config.with_client_auth_cert(chain, key).map_err(|_| {
                    PortError::Invalid("the client certificate does not match its key".to_owned())
                })?
            }
        };
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Some(Connector {
            config: RefCell::new(Arc::new(config)),
            verifier: RefCell::new(verifier),
            server_name,
        }))
    }
}
