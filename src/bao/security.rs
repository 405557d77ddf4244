//! TLS settings for connections to the servers: trusted CAs, server name and client certificate.

use std::{cell::RefCell, sync::Arc};

use rustls::{ClientConfig, crypto::aws_lc_rs, sign::CertifiedKey, version};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};

use crate::{
    bao::{pod_names::PodNameVerifier, trust::Trust},
    ports::PortError,
};

/// How connections to a cluster's listeners are secured.
pub enum Security {
    /// No TLS. Anyone who can capture the traffic can read it.
    Plain,
    /// TLS, always verified.
    Tls {
        /// The CAs that server certificates are verified against.
        trust: Trust,
        /// One name to request (SNI) and verify for all servers, instead of each pod's own name.
        /// Listeners with an ACME certificate refuse any other name (openbao-helm#160).
        server_name: Option<String>,
        /// The client certificate, for listeners that request one.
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

/// A client certificate with its key. Does not implement `Debug`, to keep the key out of logs.
pub struct Identity {
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

/// Why a client certificate cannot be used. The error never includes key material.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoIdentity {
    /// The certificate is not valid PEM.
    #[error("cannot parse the certificate")]
    Certificate,
    /// The key is not valid PEM, or its format is not supported.
    #[error("cannot parse the key: expected an unencrypted PEM key")]
    Key,
    /// The TLS library cannot sign with the key.
    #[error("the key must be ML-DSA, P-256, P-384, P-521, Ed25519 or RSA with 2048 to 8192 bits")]
    Algorithm,
}

impl Identity {
    /// Parses a PEM certificate chain and its PEM private key.
    ///
    /// # Errors
    ///
    /// Fails if either cannot be parsed, or if the key's algorithm is not supported.
    pub fn from_pem(certificate: &[u8], key: &[u8]) -> Result<Self, NoIdentity> {
        let chain = CertificateDer::pem_slice_iter(certificate)
            .collect::<Result<Vec<_>, _>>()
            .map_err(|_| NoIdentity::Certificate)?;
        if chain.is_empty() {
            return Err(NoIdentity::Certificate);
        }
        let key = PrivateKeyDer::from_pem_slice(key).map_err(|_| NoIdentity::Key)?;
        aws_lc_rs::sign::any_supported_type(&key).map_err(|_| NoIdentity::Algorithm)?;
        Ok(Self { chain, key })
    }

    /// Converts the identity for rustls. Returns `None` if the key does not match the certificate.
    pub(crate) fn into_certified_key(self) -> Option<Arc<CertifiedKey>> {
        let key = CertifiedKey::from_der(self.chain, self.key, &aws_lc_rs::default_provider());
        key.ok().map(Arc::new)
    }
}

/// The TLS client configuration, and the server name that all pods share, if any.
pub(super) struct Connector {
    config: RefCell<Arc<ClientConfig>>,
    verifier: RefCell<PodNameVerifier>,
    pub(super) server_name: Option<String>,
}

impl Connector {
    pub(super) fn config(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.config.borrow())
    }

    /// The name for which `certificate` passes the name check of a connection to `name`.
    pub(super) fn verified_name(
        &self,
        certificate: &CertificateDer<'_>,
        name: &str,
    ) -> Option<String> {
        let certificate = rustls::server::ParsedCertificate::try_from(certificate).ok()?;
        let name = rustls_pki_types::ServerName::try_from(name).ok()?;
        self.verifier
            .borrow()
            .verified_name(&certificate, &name)
            .ok()
    }

    /// Adds the certificates in `trust` to the trusted CAs, and returns true if any of them is new.
    /// The previous CAs stay trusted, because servers change their certificates one at a time.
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
    /// Builds the TLS connector. Returns `None` without TLS.
    pub(super) fn connector(self) -> Result<Option<Connector>, PortError> {
        let Self::Tls {
            trust,
            server_name,
            identity,
        } = self
        else {
            return Ok(None);
        };
        let unusable = |error: rustls::Error| PortError::other(error.to_string());
        let mut provider = aws_lc_rs::default_provider();
        // A listener can allow only a key exchange that rustls does not offer by default.
        provider.kx_groups = aws_lc_rs::ALL_KX_GROUPS.to_vec();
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
