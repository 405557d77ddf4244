//! The period in which a certificate is valid.
//!
//! The TLS library verifies certificates, and only these two times are needed. x509-cert rejects a date before
//! 1970, which Go writes if a program sets no `NotBefore`, so this module steps over the DER elements itself.

use jiff::{SignedDuration, Timestamp, civil::DateTime, tz::TimeZone};

const INTEGER: u8 = 0x02;
const UTC_TIME: u8 = 0x17;
const GENERALIZED_TIME: u8 = 0x18;
const SEQUENCE: u8 = 0x30;
const EXPLICIT_VERSION: u8 = 0xa0;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Validity {
    pub(crate) from: Timestamp,
    /// The year 9999 means "never expires" (RFC 5280, 4.1.2.5) and becomes the maximum timestamp.
    pub(crate) until: Timestamp,
}

impl Validity {
    /// Reads a certificate in the DER encoding.
    pub(crate) fn of(certificate: &[u8]) -> Option<Self> {
        let (certificate, _) = expect(SEQUENCE, certificate)?;
        let (mut fields, _) = expect(SEQUENCE, certificate)?;
        if let Some((_, rest)) = expect(EXPLICIT_VERSION, fields) {
            fields = rest;
        }
        let (_serial, fields) = expect(INTEGER, fields)?;
        let (_algorithm, fields) = expect(SEQUENCE, fields)?;
        let (_issuer, fields) = expect(SEQUENCE, fields)?;
        let (validity, _) = expect(SEQUENCE, fields)?;

        let (tag, not_before, rest) = element(validity)?;
        let from = time(tag, not_before)?;
        let (tag, not_after, _) = element(rest)?;
        Some(Self {
            from,
            until: time(tag, not_after)?,
        })
    }

    /// Issuers renew well before this margin. By default, cert-manager does so with a third left.
    pub(crate) fn is_near_end(self, now: Timestamp) -> bool {
        const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);
        self.until.duration_since(now) < WEEK.min(self.until.duration_since(self.from) / 10)
    }
}

/// If the first element has this tag, returns its content and the remaining input.
fn expect(tag: u8, input: &[u8]) -> Option<(&[u8], &[u8])> {
    element(input)
        .filter(|(found, ..)| *found == tag)
        .map(|(_, content, rest)| (content, rest))
}

/// Tag and content of the first element, and what follows it.
fn element(input: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&tag, input) = input.split_first()?;
    let (&first, mut input) = input.split_first()?;
    let mut length = usize::from(first);
    if first >= 0x80 {
        let octets = usize::from(first & 0x7f);
        if octets == 0 || octets > 4 {
            return None;
        }
        let (long, rest) = input.split_at_checked(octets)?;
        length = long
            .iter()
            .fold(0, |length, octet| (length << 8) | usize::from(*octet));
        input = rest;
    }
    let (content, rest) = input.split_at_checked(length)?;
    Some((tag, content, rest))
}

/// Parses a time in either form that RFC 5280 allows: `UTCTime` or `GeneralizedTime`, ending in
/// `Z`.
fn time(tag: u8, text: &[u8]) -> Option<Timestamp> {
    let digits = text.strip_suffix(b"Z")?;
    if !digits.iter().all(u8::is_ascii_digit) {
        return None;
    }
    let (year, rest) = match (tag, digits.len()) {
        (UTC_TIME, 12) => {
            let year = number(&digits[..2]);
            (year + if year < 50 { 2000 } else { 1900 }, &digits[2..])
        }
        (GENERALIZED_TIME, 14) => (number(&digits[..4]), &digits[4..]),
        _ => return None,
    };
    if year == 9999 {
        return Some(Timestamp::MAX);
    }
    let part = |at: usize| i8::try_from(number(&rest[at..at + 2])).ok();
    let moment = DateTime::new(year, part(0)?, part(2)?, part(4)?, part(6)?, part(8)?, 0).ok()?;
    TimeZone::UTC.to_timestamp(moment).ok()
}

/// The value of at most four digits.
fn number(digits: &[u8]) -> i16 {
    digits
        .iter()
        .fold(0, |value, digit| value * 10 + i16::from(digit - b'0'))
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
    fn utc_time_and_generalized_time_are_parsed() {
        assert_eq!(
            time(UTC_TIME, b"491231235959Z"),
            Some(at("2049-12-31T23:59:59Z"))
        );
        assert!(time(GENERALIZED_TIME, b"00010101000000Z").is_some());
        assert_eq!(
            time(UTC_TIME, b"500101000000Z"),
            Some(at("1950-01-01T00:00:00Z"))
        );
        assert_eq!(
            time(GENERALIZED_TIME, b"20500101000000Z"),
            Some(at("2050-01-01T00:00:00Z"))
        );
        assert_eq!(
            time(GENERALIZED_TIME, b"99991231235959Z"),
            Some(Timestamp::MAX)
        );
    }

    #[test]
    fn malformed_times_are_rejected() {
        for text in [
            &b"2050010100000Z"[..],
            b"20500101000000",
            b"20501301000000Z",
            b"Z",
            b"",
        ] {
            assert_eq!(time(GENERALIZED_TIME, text), None);
        }
        assert_eq!(time(UTC_TIME, b"20500101000000Z"), None);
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
            time(UTC_TIME, &any);
            time(GENERALIZED_TIME, &any);
            Ok(())
        })
        .expect("no panic");
    }
}
