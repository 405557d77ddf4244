//! Accepts a server certificate for any of a pod's own DNS names.

use rustls::{
    CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor, verify_server_name,
    },
    crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature},
    server::ParsedCertificate,
};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};

/// Verifies the chain as usual. For `POD.SERVICE.NAMESPACE.svc`, it also accepts the other
/// names that cluster DNS resolves to the same pod.
#[derive(Debug)]
pub(super) struct PodNameVerifier {
    pub(super) roots: RootCertStore,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for PodNameVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let certificate = ParsedCertificate::try_from(end_entity)?;
        let all = self.algorithms.all;
        verify_server_cert_signed_by_trust_anchor(
            &certificate,
            &self.roots,
            intermediates,
            now,
            all,
        )?;
        match verify_server_name(&certificate, name) {
            Err(error) if !has_other_name(&certificate, &name.to_str(), &error) => Err(error),
            _ => Ok(ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn has_other_name(certificate: &ParsedCertificate<'_>, name: &str, mismatch: &Error) -> bool {
    let labels: Vec<&str> = name.split('.').collect();
    let [pod, service, namespace, "svc"] = labels[..] else {
        return false;
    };
    let others = [
        format!("{name}.cluster.local"),
        format!("{pod}.{service}.{namespace}"),
        format!("{pod}.{service}"),
    ];
    let mut others = others.into_iter().flat_map(ServerName::try_from);
    if others.any(|other| verify_server_name(certificate, &other).is_ok()) {
        return true;
    }
    // rustls never matches a wildcard before a single label, but `bao` does, and chart
    // installations commonly use `*.SERVICE`. The error lists the certificate's names.
    let Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) =
        mismatch
    else {
        return false;
    };
    presented.contains(&format!("DnsName(\"*.{service}\")"))
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
    use rustls::crypto::ring;

    use super::*;

    fn authority() -> CertifiedIssuer<'static, KeyPair> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key")).expect("a CA")
    }

    #[test]
    fn only_the_pods_own_names_from_a_trusted_authority_are_accepted() {
        let (trusted, other) = (authority(), authority());
        let mut roots = RootCertStore::empty();
        roots.add(trusted.der().clone()).expect("a root");
        let verifier = PodNameVerifier {
            roots,
            algorithms: ring::default_provider().signature_verification_algorithms,
        };
        let accepts = |name: &str, issuer: &CertifiedIssuer<'static, KeyPair>| {
            let params = CertificateParams::new([name.to_owned()]).expect("a name");
            let key = KeyPair::generate().expect("a key");
            let certificate = params.signed_by(&key, issuer).expect("a certificate");
            let pod = ServerName::try_from("bao-0.bao-internal.vault.svc").expect("a name");
            let now = UnixTime::now();
            verifier
                .verify_server_cert(certificate.der(), &[], &pod, &[], now)
                .is_ok()
        };
        for name in [
            "*.bao-internal",
            "bao-0.bao-internal",
            "*.bao-internal.vault",
            "*.bao-internal.vault.svc",
            "*.bao-internal.vault.svc.cluster.local",
        ] {
            assert!(accepts(name, &trusted), "{name}");
            assert!(!accepts(name, &other), "{name}");
        }
        for name in [
            "bao-1.bao-internal",
            "*.other-internal",
            "*.bao-internal.other.svc",
            "*.bao-internal.vault.svc.example.com",
            "bao.vault.svc",
        ] {
            assert!(!accepts(name, &trusted), "{name}");
        }
    }
}
