//! The period in which a certificate is valid.

use std::time::UNIX_EPOCH;

use jiff::{SignedDuration, Timestamp};
use x509_cert::{
    certificate::{CertificateInner, Raw},
    der::Decode as _,
    time::Time,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Validity {
    pub(crate) from: Timestamp,
    /// The end of the year 9999 means "never expires" (RFC 5280, 4.1.2.5), and becomes the maximum timestamp.
    pub(crate) until: Timestamp,
}

impl Validity {
    /// Reads a certificate in the DER encoding.
    pub(crate) fn of(certificate: &[u8]) -> Option<Self> {
        // The raw profile accepts what TLS libraries accept, such as a serial number that is too long.
        let certificate = CertificateInner::<Raw>::from_der(certificate).ok()?;
        let validity = certificate.tbs_certificate().validity();
        let timestamp = |time: Time| {
            Timestamp::try_from(UNIX_EPOCH + time.to_unix_duration()).unwrap_or(Timestamp::MAX)
        };
        Some(Self {
            from: timestamp(validity.not_before),
            until: timestamp(validity.not_after),
        })
    }

    /// Issuers renew well before this margin. By default, cert-manager does so with a third left.
    pub(crate) fn is_near_end(self, now: Timestamp) -> bool {
        const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);
        self.until.duration_since(now) < WEEK.min(self.until.duration_since(self.from) / 10)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Timestamp {
        text.parse().expect("a time")
    }

    fn not_after(certificate: &[u8]) -> Option<Timestamp> {
        Some(Validity::of(certificate)?.until)
    }

    #[test]
    fn the_margin_depends_on_the_lifetime() {
        const DAY: i64 = 24 * 60;
        for (lifetime, left, expected) in [
            (60, 20, false),
            (60, 5, true),
            (DAY, 240, false),
            (30 * DAY, 2 * DAY, true),
            (90 * DAY, 6 * DAY, true),
            (365 * DAY, 15 * DAY, false),
        ] {
            let until = at("2030-01-01T00:00:00Z");
            let [from, now] = [lifetime, left].map(|it| until - SignedDuration::from_mins(it));
            assert_eq!(
                Validity { from, until }.is_near_end(now),
                expected,
                "{left} of {lifetime} minutes"
            );
        }
    }

    #[test]
    fn a_malformed_certificate_has_no_expiry_time() {
        for bytes in [
            &b""[..],
            &[0x30],
            &[0x30, 0x80],
            &[0x30, 0x85, 0, 0, 0, 0, 1],
            &[0x30, 2, 0x30, 1],
        ] {
            assert_eq!(not_after(bytes), None);
        }
    }

    #[test]
    fn the_expiry_time_is_read_from_generated_certificates() {
        for (year, expected) in [
            (2031, "2031-04-05T00:00:00Z"),
            (2061, "2061-04-05T00:00:00Z"),
        ] {
            let mut params =
                rcgen::CertificateParams::new(vec!["node".to_owned()]).expect("a name");
            params.not_after = rcgen::date_time_ymd(year, 4, 5);
            let key = rcgen::KeyPair::generate().expect("a key");
            let certificate = params.self_signed(&key).expect("a certificate");
            assert_eq!(not_after(certificate.der()), Some(at(expected)));
        }
    }

    #[test]
    fn corrupt_or_truncated_input_never_panics() {
        use proptest::{
            collection::vec,
            prelude::any,
            test_runner::{Config, TestRunner},
        };
        let params = rcgen::CertificateParams::new(vec!["node".to_owned()]).expect("a name");
        let key = rcgen::KeyPair::generate().expect("a key");
        let known = params.self_signed(&key).expect("a certificate");
        let cases = std::env::var("BAOCTL_CASES")
            .ok()
            .and_then(|cases| cases.parse().ok())
            .unwrap_or(256);
        let mut config = Config::with_cases(cases);
        config.failure_persistence = None;
        let changes = vec((any::<u16>(), any::<u8>()), 0..4);
        let strategy = (changes, any::<u16>(), vec(any::<u8>(), 0..40));
        TestRunner::new_with_rng(
            config,
            proptest::test_runner::TestRng::deterministic_rng(
                proptest::test_runner::RngAlgorithm::ChaCha,
            ),
        )
        .run(&strategy, |(changes, cut, any)| {
            let mut bytes = known.der().to_vec();
            for (at, with) in changes {
                let at = usize::from(at) % bytes.len().min(200);
                bytes[at] = with;
            }
            not_after(&bytes);
            bytes.truncate(usize::from(cut) % bytes.len());
            not_after(&bytes);
            not_after(&any);
            Ok(())
        })
        .expect("no panic");
    }
}
