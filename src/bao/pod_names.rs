//! Accepts a server certificate for any of a pod's own DNS names.

use rustls::{
    CertificateError, DigitallySignedStruct, Error, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_name,
    },
    crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature},
    server::ParsedCertificate,
};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};

use super::trust::Trust;

/// Verifies the certificate chain as usual, but relaxes the name check. If the requested name is
/// `POD.SERVICE.NAMESPACE.svc`, the certificate may instead have another name that cluster DNS
/// resolves to the same pod.
#[derive(Debug, Clone)]
pub(super) struct PodNameVerifier {
    pub(super) trust: Trust,
    /// Accept only the requested name.
    pub(super) is_exact: bool,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

impl PodNameVerifier {
    /// Returns the name for which the certificate is accepted: `name`, or one that may replace it.
    pub(super) fn verified_name(
        &self,
        certificate: &ParsedCertificate<'_>,
        name: &ServerName<'_>,
    ) -> Result<String, Error> {
        let mismatch = match verify_server_name(certificate, name) {
            Ok(()) => return Ok(name.to_str().into_owned()),
            Err(error) if self.is_exact => return Err(error),
            Err(error) => error,
        };
        let mut trusted = self.trust.other_names.iter();
        let trusted = trusted.find(|it| verify_server_name(certificate, it).is_ok());
        other_name(certificate, &name.to_str(), &mismatch)
            .or_else(|| trusted.map(|it| it.to_str().into_owned()))
            .ok_or(mismatch)
    }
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
        let certificate =
            self.trust
                .verify_chain(end_entity, intermediates, now, self.algorithms)?;
        self.verified_name(&certificate, name)
            .map(|_| ServerCertVerified::assertion())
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

fn other_name(certificate: &ParsedCertificate<'_>, name: &str, mismatch: &Error) -> Option<String> {
    let labels: Vec<&str> = name.split('.').collect();
    let [pod, service, namespace, "svc"] = labels[..] else {
        return None;
    };
    let short = format!("{pod}.{service}");
    let others = [
        format!("{name}.cluster.local"),
        format!("{short}.{namespace}"),
        short.clone(),
    ];
    let is_valid = |other: &String| {
        ServerName::try_from(other.as_str())
            .is_ok_and(|it| verify_server_name(certificate, &it).is_ok())
    };
    if let Some(other) = others.into_iter().find(is_valid) {
        return Some(other);
    }
    // Also accept `*.SERVICE`, which Helm chart installations commonly use. The `bao` CLI accepts a
    // wildcard that is followed by only one label, but rustls does not. So look for that name in
    // rustls's error, which lists the certificate's names.
    let Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) =
        mismatch
    else {
        return None;
    };
    let wildcard = format!("DnsName(\"*.{service}\")");
    presented.contains(&wildcard).then_some(short)
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
    use rustls::crypto::aws_lc_rs;

    use super::*;

    fn authority() -> CertifiedIssuer<'static, KeyPair> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key")).expect("a CA")
    }

    fn verifier(bundle: &str) -> PodNameVerifier {
        PodNameVerifier {
            trust: Trust::from_pem(bundle.as_bytes()).expect("a bundle"),
            is_exact: false,
            algorithms: aws_lc_rs::default_provider().signature_verification_algorithms,
        }
    }

    fn verify(verifier: &PodNameVerifier, certificate: &CertificateDer<'_>) -> Result<(), Error> {
        let pod = ServerName::try_from("bao-0.bao-internal.vault.svc").expect("a name");
        let result = verifier.verify_server_cert(certificate, &[], &pod, &[], UnixTime::now());
        result.map(drop)
    }

    #[test]
    fn a_self_signed_certificate_must_be_in_the_bundle_valid_and_for_the_pod() {
        let self_signed = |name: &str, year| {
            let mut params = CertificateParams::new([name.to_owned()]).expect("a name");
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            params.not_after = rcgen::date_time_ymd(year, 1, 1);
            params
                .self_signed(&KeyPair::generate().expect("a key"))
                .expect("a certificate")
        };
        let good = self_signed("*.bao-internal", 2099);
        assert_eq!(verify(&verifier(&good.pem()), good.der()), Ok(()));
        assert!(
            verify(
                &verifier(&good.pem()),
                self_signed("*.bao-internal", 2099).der()
            )
            .is_err()
        );
        for wrong in [
            self_signed("*.bao-internal", 2020),
            self_signed("other", 2099),
        ] {
            assert!(verify(&verifier(&wrong.pem()), wrong.der()).is_err());
        }
    }

    #[test]
    fn the_verified_name_is_one_that_the_certificate_has() {
        let issuer = authority();
        let mut verifier = verifier(&issuer.pem());
        verifier.trust.accept_name("bao.example.com");
        let pod = ServerName::try_from("bao-0.bao-internal.vault.svc").expect("a name");
        for name in [
            "*.bao-internal",
            "*.bao-internal.vault",
            "*.bao-internal.vault.svc",
            "*.bao-internal.vault.svc.cluster.local",
            "bao.example.com",
        ] {
            let params = CertificateParams::new([name.to_owned()]).expect("a name");
            let key = KeyPair::generate().expect("a key");
            let certificate = params.signed_by(&key, &issuer).expect("a certificate");
            let parsed = ParsedCertificate::try_from(certificate.der()).expect("DER");
            let found = verifier.verified_name(&parsed, &pod);
            assert_eq!(found, Ok(name.replace('*', "bao-0")));
        }
    }

    #[test]
    fn an_extra_trusted_name_is_accepted_unless_an_exact_name_is_required() {
        let issuer = authority();
        let signed = |name: &str| {
            let params = CertificateParams::new([name.to_owned()]).expect("a name");
            params
                .signed_by(&KeyPair::generate().expect("a key"), &issuer)
                .expect("a certificate")
        };
        let mut verifier = verifier(&issuer.pem());
        assert!(verify(&verifier, signed("bao.example.com").der()).is_err());
        verifier.trust.accept_name("bao.example.com");
        for name in ["bao.example.com", "*.bao-internal"] {
            verifier.is_exact = false;
            assert_eq!(verify(&verifier, signed(name).der()), Ok(()), "{name}");
            verifier.is_exact = true;
            assert!(verify(&verifier, signed(name).der()).is_err(), "{name}");
        }
    }

    #[test]
    fn only_the_pods_own_names_from_a_trusted_authority_are_accepted() {
        let trusted = authority();
        let other = authority();
        let verifier = verifier(&trusted.pem());
        let accepts = |name: &str, issuer: &CertifiedIssuer<'static, KeyPair>| {
            let params = CertificateParams::new([name.to_owned()]).expect("a name");
            let key = KeyPair::generate().expect("a key");
            let certificate = params.signed_by(&key, issuer).expect("a certificate");
            verify(&verifier, certificate.der()).is_ok()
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
