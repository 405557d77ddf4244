//! An OpenBao release number.

use std::{cmp::Ordering, fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::model::text::sanitize::sanitized;

/// The maximum length of a version, including suffixes. It is the maximum length of an image tag
/// (OCI distribution specification).
const LONGEST: usize = 128;

/// Suffixes that mark a pre-release of OpenBao, as in `2.6.0-beta20260622`.
const PRE_RELEASES: [&str; 3] = ["alpha", "beta", "rc"];
/// Suffixes that mark a pre-release in some image tags and an image variant in others.
const AMBIGUOUS: [&str; 5] = ["dev", "nightly", "pre", "preview", "snapshot"];

/// An OpenBao version.
///
/// Build metadata (`+hsm`) is kept for display but ignored in comparisons, as semver specifies.
/// This matters because an HSM build reports `2.6.2+hsm` in `sys/health` but `2.6.2` to autopilot
/// (`docs/facts/openbao.md` O5). A vendor's suffix, as in `2.7.2-ubi`, is ignored too: it names an
/// image variant, and the server does not report it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(try_from = "String", into = "String")]
pub struct Version(semver::Version);

impl Version {
    /// A release without pre-release or metadata.
    #[must_use]
    pub const fn new(major: u64, minor: u64, patch: u64) -> Self {
        Self(semver::Version::new(major, minor, patch))
    }

    /// Returns the major and minor numbers, which identify the release line.
    #[must_use]
    pub const fn line(&self) -> (u64, u64) {
        (self.0.major, self.0.minor)
    }

    /// The major number.
    #[must_use]
    pub const fn major(&self) -> u64 {
        self.0.major
    }

    /// Splits what follows the patch number into a pre-release and a vendor's suffix.
    fn suffixes(&self) -> (&str, &str) {
        let all = self.0.pre.as_str();
        let (first, rest) = all.split_once('-').unwrap_or((all, ""));
        if PRE_RELEASES
            .iter()
            .chain(&AMBIGUOUS)
            .any(|known| *known == word(first))
        {
            (first, rest)
        } else {
            ("", all)
        }
    }

    fn with_suffix(&self, suffix: &str) -> Self {
        Self(semver::Version {
            pre: suffix.parse().unwrap_or_default(),
            ..self.0.clone()
        })
    }

    /// Returns the version without any suffix or build metadata.
    pub(crate) const fn release(&self) -> Self {
        Self::new(self.0.major, self.0.minor, self.0.patch)
    }

    /// The vendor's suffix, such as `ubi`.
    pub(crate) fn vendor_suffix(&self) -> Option<&str> {
        Some(self.suffixes().1).filter(|suffix| !suffix.is_empty())
    }

    /// Returns the version without its vendor suffix, which is how the server reports it.
    pub(crate) fn without_vendor_suffix(&self) -> Self {
        self.with_suffix(self.suffixes().0)
    }

    /// Returns this version with the vendor suffix of `other`, unless it already has a vendor
    /// suffix.
    pub(crate) fn in_variant_of(&self, other: &Self) -> Self {
        match (self.suffixes(), other.vendor_suffix()) {
            (("", ""), Some(variant)) => self.with_suffix(variant),
            ((pre, ""), Some(variant)) => self.with_suffix(&format!("{pre}-{variant}")),
            _ => self.clone(),
        }
    }

    /// Returns the suffix if it could mean either a pre-release or an image variant, as `dev` can.
    pub(crate) fn ambiguous_suffix(&self) -> Option<&str> {
        Some(word(self.suffixes().0)).filter(|word| AMBIGUOUS.contains(word))
    }
}

/// The letters at the start of a suffix.
fn word(suffix: &str) -> &str {
    suffix
        .split(|c: char| !c.is_ascii_alphabetic())
        .next()
        .unwrap_or_default()
}

impl PartialEq for Version {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Version {}

impl PartialOrd for Version {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Version {
    fn cmp(&self, other: &Self) -> Ordering {
        if self.0.pre.is_empty() && other.0.pre.is_empty() {
            return self.0.cmp_precedence(&other.0);
        }
        let [own, other] = [self, other].map(Self::without_vendor_suffix);
        own.0.cmp_precedence(&other.0)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A version that could not be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a version of the form MAJOR.MINOR.PATCH{reason}")]
pub struct VersionError {
    text: String,
    reason: String,
}

impl FromStr for Version {
    type Err = VersionError;

    /// Accepts a leading `v`, which is common in image tags and user input.
    fn from_str(text: &str) -> Result<Self, VersionError> {
        let refused = |reason: String| VersionError {
            text: sanitized(text, LONGEST),
            reason,
        };
        // Versions are never truncated for display, so limit the length here.
        if text.len() > LONGEST {
            return Err(refused(format!(": longer than {LONGEST} characters")));
        }
        semver::Version::parse(text.strip_prefix('v').unwrap_or(text))
            .map(Self)
            // Omit the parser's message, which describes its internals and would not help the user.
            .map_err(|_| refused(String::new()))
    }
}

impl TryFrom<String> for Version {
    type Error = VersionError;

    fn try_from(text: String) -> Result<Self, VersionError> {
        text.parse()
    }
}

impl From<Version> for String {
    fn from(version: Version) -> Self {
        version.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn v(text: &str) -> Version {
        text.parse().expect("a version")
    }

    #[test]
    fn build_metadata_never_makes_two_releases_differ() {
        assert_eq!(v("2.6.2+hsm"), v("2.6.2"));
        assert_eq!(v("2.6.2+hsm").to_string(), "2.6.2+hsm");
    }

    #[test]
    fn pre_releases_compare_numerically_and_come_before_the_release() {
        assert!(v("2.7.0-rc9") < v("2.7.0"));
        assert!(v("2.7.0-rc.9") < v("2.7.0-rc.10"));
        assert_eq!(v("v2.7.2"), v("2.7.2"));
    }

    #[test]
    fn a_vendor_suffix_is_kept_for_display_and_ignored_in_comparisons() {
        assert_eq!(v("2.7.2-ubi"), v("2.7.2"));
        assert_eq!(v("2.7.2-ubi").to_string(), "2.7.2-ubi");
        assert_eq!(v("2.7.0-rc1-ubi"), v("2.7.0-rc1"));
        assert!(v("2.7.0-rc1-ubi") < v("2.7.0-acme-1.0.0"));
        assert_eq!(
            v("2.7.0-rc1").in_variant_of(&v("2.6.2-ubi")).to_string(),
            "2.7.0-rc1-ubi"
        );
    }

    #[test]
    fn an_invalid_version_is_quoted_in_the_error() {
        let error = "2.7".parse::<Version>().expect_err("no patch number");
        assert!(error.to_string().contains("\"2.7\""), "{error}");
    }

    #[test]
    fn a_version_longer_than_an_image_tag_is_rejected() {
        let long = format!("2.7.2-{}", "x".repeat(4 << 20));
        let error = long.parse::<Version>().expect_err("no tag");
        assert!(error.to_string().len() < 300, "{error}");
        assert!(long[..128].parse::<Version>().is_ok());
    }
}
