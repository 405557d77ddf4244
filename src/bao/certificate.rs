//! Inspects a server's certificate.

use rustls::{client::verify_server_name, server::ParsedCertificate};
use rustls_pki_types::{CertificateDer, ServerName};

use super::tls::ServerNames;
use crate::model::{
    names::PodName,
    server::{certificate::ServerCertificate, validity::Validity},
};

/// Returns the certificate's expiry time and the pods that it is not valid for, or `None` if it
/// cannot be parsed.
pub(super) fn read(
    certificate: &CertificateDer<'_>,
    pods: &[PodName],
    names: &ServerNames,
) -> Option<ServerCertificate> {
    let parsed = ParsedCertificate::try_from(certificate).ok()?;
    let is_for = |pod: &PodName| {
        let name = ServerName::try_from(names.of(pod));
        name.is_ok_and(|name| verify_server_name(&parsed, &name).is_ok())
    };
    Some(ServerCertificate {
        expires: Validity::of(certificate)?.until,
        not_for: pods.iter().filter(|pod| !is_for(pod)).cloned().collect(),
    })
}
