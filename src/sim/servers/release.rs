//! The release of a server, read from its image's tag.

use std::fmt;

/// An OpenBao version number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Release {
    /// The major version, normally 2.
    pub major: u16,
    /// The minor version. The simulator models 4 to 7.
    pub minor: u16,
    /// The patch version.
    pub patch: u16,
}

impl Release {
    /// A release of major version 2.
    #[must_use]
    pub const fn two(minor: u16, patch: u16) -> Self {
        Self {
            major: 2,
            minor,
            patch,
        }
    }

    /// Parses the release from an image such as `repository:2.6.2`, ignoring any suffix or digest.
    /// Returns `None` if the tag is not a version.
    #[must_use]
    pub fn of_image(image: &str) -> Option<Self> {
        let name = image.split_once('@').map_or(image, |(name, _)| name);
        let tag = name.rsplit('/').next()?.split_once(':')?.1;
        Self::parse(tag)
    }

    /// Parses a version such as `2.6.2`, `v2.6.2` or `2.6.2+hsm`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.strip_prefix('v').unwrap_or(text);
        let core = text.split(['-', '+']).next()?;
        let mut parts = core.split('.').map(str::parse);
        let mut part = || parts.next()?.ok();
        let release = Self {
            major: part()?,
            minor: part()?,
            patch: part()?,
        };
        parts.next().is_none().then_some(release)
    }

    /// Whether this release is `2.<minor>` or later.
    pub(super) const fn from(self, minor: u16) -> bool {
        self.major > 2 || (self.major == 2 && self.minor >= minor)
    }

    /// Whether this release's first activation irreversibly rewrites a policy, so that no 2.6
    /// server can become active again (`docs/facts/openbao.md` O1).
    pub(super) const fn is_irreversible(self) -> bool {
        self.from(7)
    }

    /// The build date that `sys/seal-status` reports for this release.
    pub(super) const fn built(self) -> &'static str {
        match (self.minor, self.patch) {
            (6, _) => "2026-08-18T15:48:19Z",
            (7, _) => "2026-10-26T20:32:27Z",
            _ => "2026-03-02T10:00:00Z",
        }
    }
}

/// Whether the upgrade is irreversible: once a `to` server has been active, no `from` server can
/// be.
pub(in crate::sim) fn is_one_way(from: &str, to: &str) -> bool {
    let shuts = |text| Release::parse(text).is_some_and(Release::is_irreversible);
    shuts(to) && !shuts(from)
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_release_is_parsed_from_an_image_only_if_its_tag_is_a_version() {
        let of = |image| Release::of_image(image).map(|release| release.to_string());
        let found = Some("2.6.2".to_owned());
        assert_eq!(of("docker.io/openbao/openbao:2.6.2"), found);
        assert_eq!(of("localhost:5000/openbao:2.6.2-hsm"), found);
        assert_eq!(of("r/openbao:v2.6.2@sha256:00"), found);
        assert_eq!(of("localhost:5000/openbao"), None);
        assert_eq!(of("r/openbao:latest"), None);
    }
}
