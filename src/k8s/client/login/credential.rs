//! A token or client certificate, in the form in which it is sent.

use std::sync::Arc;

use http::HeaderValue;
use jiff::Timestamp;
use rustls::{InconsistentKeys, crypto::aws_lc_rs, sign::CertifiedKey};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _};

use crate::input::trim_token;

/// An `Authorization` header, a client certificate, or both. Not `Debug`, so that it cannot be
/// logged.
#[derive(Clone, Default)]
pub(in crate::k8s::client) struct Credential {
    pub(super) authorization: Option<HeaderValue>,
    pub(super) identity: Option<Arc<CertifiedKey>>,
    /// When to renew the credential. If `None`, it is used until the server rejects it.
    pub(super) expires: Option<Timestamp>,
}

impl Credential {
    pub(super) fn has_identity_of(&self, other: &Self) -> bool {
        self.identity.as_ref().map(|it| &it.cert) == other.identity.as_ref().map(|it| &it.cert)
    }
}

pub(super) fn bearer(token: &str) -> Result<HeaderValue, String> {
    let mut header = HeaderValue::try_from(format!("Bearer {}", trim_token(token)))
        .map_err(|_| "the token contains characters that are not valid in an HTTP header")?;
    header.set_sensitive(true);
    Ok(header)
}

/// Parses a client certificate and its key, which must be present together or not at all.
pub(super) fn identity(
    certificate: Option<&[u8]>,
    key: Option<&[u8]>,
) -> Result<Option<Arc<CertifiedKey>>, String> {
    let (certificate, key) = match (certificate, key) {
        (None, None) => return Ok(None),
        (Some(certificate), Some(key)) => (certificate, key),
        (Some(_), None) => return Err("the client certificate has no key".to_owned()),
        (None, Some(_)) => return Err("the client key has no certificate".to_owned()),
    };
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificate).collect();
    let chain = chain.ok().filter(|chain| !chain.is_empty());
    let chain = chain.ok_or("the client certificate is not valid PEM")?;
    let key = PrivateKeyDer::from_pem_slice(key)
        .map_err(|_| "the client key is not an unencrypted PEM key")?;
    let signer = aws_lc_rs::sign::any_supported_type(&key).map_err(|_| {
        "the client key has a type or size that baoctl does not support; use a token, or a \
         certificate with a P-256, P-384, P-521, Ed25519 or RSA (2048 to 8192 bits) key"
    })?;
    let identity = CertifiedKey::new(chain, signer);
    // Reject only a definite mismatch. Any other error means that rustls cannot parse the
    // certificate, as with X.509 v1. That is harmless, because only the server needs to parse it.
    if identity.keys_match() == Err(InconsistentKeys::KeyMismatch.into()) {
        return Err("the client certificate does not match its key".to_owned());
    }
    Ok(Some(Arc::new(identity)))
}
