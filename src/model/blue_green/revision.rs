//! Blue/green revisions: the hash that distinguishes blue's objects from green's, and the object
//! names that are derived from it (`docs/facts/operator.md` P31).

use std::fmt;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::model::names::{PodName, is_name};

/// The identifier of the blue or green side of a cluster, used in object names and labels.
///
/// After a switch from rolling upgrades, blue is "unrevisioned": it has no revision in its names or
/// labels. The operator then selects blue's pods by their `controller-revision-hash` label, and
/// this identifier is `@` followed by that label's value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct Revision(String);

impl Revision {
    /// The label that holds the revision. It is on a StatefulSet's selector and pods, on the volume
    /// claims, and in the public Service's selector.
    pub const LABEL: &'static str = "openbao.org/revision";

    /// The label that selects blue's pods if blue is unrevisioned.
    pub(crate) const CONTROLLER_LABEL: &'static str = "controller-revision-hash";

    /// The number of hexadecimal digits of the digest that are kept.
    const DIGITS: usize = 16;

    /// The maximum length of a revision: what remains of a DNS label after the cluster's name, two
    /// hyphens and an ordinal.
    const LONGEST: usize = 58;

    /// Computes the revision in the same way as the operator. `image` is `spec.image` verbatim, or
    /// empty if that is unset.
    ///
    /// The same inputs always give the same revision. A second attempt at an upgrade therefore gets
    /// the same claim names, and finds any volumes that the first attempt left
    /// (`docs/facts/openbao.md` O26).
    #[must_use]
    pub fn of(version: &str, image: &str, replicas: u32) -> Self {
        let text = format!("version={version}\nimage={image}\nreplicas={replicas}\n");
        let mut digest = hex_digest(&text);
        digest.truncate(Self::DIGITS);
        Self(digest)
    }

    /// Parses a stored revision. Returns `None` if the text cannot be part of an object name. The
    /// text need not be a hash, because the operator accepts whatever value it finds in the pods'
    /// revision label.
    #[must_use]
    pub fn named(text: &str) -> Option<Self> {
        let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let fits = !text.is_empty()
            && text.len() <= Self::LONGEST
            && text.chars().all(inner)
            && !text.starts_with('-')
            && !text.ends_with('-');
        fits.then(|| Self(text.to_owned()))
    }

    /// Creates the value for a blue that has no revision suffix, from its pods' controller
    /// revision. Returns `None` if that is not a valid label value.
    pub(crate) fn unrevisioned(controller_revision: &str) -> Option<Self> {
        let is_valid = is_name(controller_revision) && controller_revision.len() <= 63;
        is_valid.then(|| Self(format!("@{controller_revision}")))
    }

    /// Returns the pods' controller revision, if this is a blue that has no revision suffix.
    pub(crate) fn controller_revision(&self) -> Option<&str> {
        self.0.strip_prefix('@')
    }

    /// Returns the label and value that select this revision's pods from all pods of the cluster.
    pub(crate) fn selector(&self) -> (&'static str, &str) {
        self.controller_revision()
            .map_or((Self::LABEL, &self.0), |it| (Self::CONTROLLER_LABEL, it))
    }

    /// Returns the suffix that the revision adds to object names, which is empty for a blue that
    /// was created without a revision.
    fn suffix(&self) -> String {
        self.controller_revision()
            .map_or_else(|| format!("-{}", self.0), |_| String::new())
    }

    /// The revision as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The name of its StatefulSet in a cluster.
    #[must_use]
    pub fn statefulset(&self, cluster: &str) -> String {
        format!("{cluster}{}", self.suffix())
    }

    /// The name of its ConfigMap in a cluster.
    #[must_use]
    pub fn config_map(&self, cluster: &str) -> String {
        format!("{cluster}-config{}", self.suffix())
    }

    /// The name of its pod at an ordinal.
    #[must_use]
    pub fn pod(&self, cluster: &str, ordinal: u32) -> PodName {
        PodName::of(&self.statefulset(cluster), ordinal)
    }

    /// The names of its pods, whether they exist or not.
    #[must_use]
    pub fn pods(&self, cluster: &str, replicas: u32) -> Vec<PodName> {
        (0..replicas)
            .map(|ordinal| self.pod(cluster, ordinal))
            .collect()
    }

    /// The name of its volume (`PersistentVolumeClaim`) at an ordinal.
    #[must_use]
    pub fn volume(&self, cluster: &str, ordinal: u32) -> String {
        format!("data-{}", self.pod(cluster, ordinal))
    }

    /// Whether this is the name of a voter's volume, with any computed revision or with none.
    pub(crate) fn is_voter_volume(cluster: &str, volume: &str) -> bool {
        let Some(rest) = volume.strip_prefix(&format!("data-{cluster}-")) else {
            return false;
        };
        let is_hash =
            |it: &str| it.len() == Self::DIGITS && it.bytes().all(|it| it.is_ascii_hexdigit());
        let ordinal = rest
            .split_once('-')
            .filter(|(it, _)| is_hash(it))
            .map_or(rest, |(_, it)| it);
        ordinal.parse::<u32>().is_ok()
    }

    /// The ordinal in the name of one of its volumes; `None` for any other
    /// name.
    #[must_use]
    pub fn volume_ordinal(&self, cluster: &str, volume: &str) -> Option<u32> {
        let prefix = format!("data-{}-", self.statefulset(cluster));
        let ordinal = volume.strip_prefix(&prefix)?.parse().ok()?;
        // Reject an ordinal such as `01`, which parses as a number but which the StatefulSet
        // controller never uses.
        (self.volume(cluster, ordinal) == volume).then_some(ordinal)
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            self.controller_revision()
                .map_or(&self.0, |_| "unrevisioned"),
        )
    }
}

/// The SHA-256 of a text in lower-case hexadecimal digits.
pub(crate) fn hex_digest(text: &str) -> String {
    Sha256::digest(text.as_bytes())
        .iter()
        .flat_map(|byte| [byte >> 4, byte & 0xf])
        .filter_map(|digit| char::from_digit(digit.into(), 16))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_revision_hash_matches_the_hash_of_the_operator() {
        for (version, image, hash) in [
            ("1.0.0", "openbao:1.0.0", "9a193fe604dd8ef0"),
            ("2.4.3", "openbao/openbao:2.4.3", "e8983038c519c718"),
            ("2.4.4", "openbao/openbao:2.4.4", "269c4f7ba494030d"),
            ("2.4.4", "", "a099bb4176083674"),
        ] {
            assert_eq!(Revision::of(version, image, 3).as_str(), hash, "{version}");
        }
    }

    #[test]
    fn version_image_and_replica_count_each_change_the_revision() {
        let base = Revision::of("2.4.4", "i", 3);
        for other in [
            Revision::of("2.4.5", "i", 3),
            Revision::of("2.4.4", "j", 3),
            Revision::of("2.4.4", "i", 5),
        ] {
            assert_ne!(base, other);
        }
    }

    #[test]
    fn object_names_match_those_recorded_from_a_real_cluster() {
        let blue = Revision::of("2.6.2", "docker.io/openbao/openbao:2.6.2", 3);
        assert_eq!(blue.statefulset("prod"), "prod-bfbe65e4bec01d40");
        assert_eq!(blue.config_map("prod"), "prod-config-bfbe65e4bec01d40");
        assert_eq!(blue.pod("prod", 2).as_str(), "prod-bfbe65e4bec01d40-2");
        let volume = "data-prod-bfbe65e4bec01d40-2";
        assert_eq!(blue.volume("prod", 2), volume);
        assert_eq!(blue.volume_ordinal("prod", volume), Some(2));
        for other in [
            "data-prod-bfbe65e4bec01d40-02",
            "data-prod-bfbe65e4bec01d40-2-0",
            "data-prod-25b560d2a1bef429-2",
            "prod-bfbe65e4bec01d40-2",
        ] {
            assert_eq!(blue.volume_ordinal("prod", other), None, "{other}");
        }
    }

    #[test]
    fn a_revision_that_is_not_valid_in_an_object_name_is_rejected() {
        assert!(Revision::named("bfbe65e4bec01d40").is_some());
        for text in ["", "A", "a/../b", "a?b", "a\n", "-a", "a-", "a.b"] {
            assert_eq!(Revision::named(text), None, "{text:?}");
        }
        assert_eq!(Revision::named(&"a".repeat(64)), None);
    }

    #[test]
    fn an_unrevisioned_blue_has_the_names_of_a_rolling_cluster() {
        let blue = Revision::unrevisioned("prod-6d89f76c4b").expect("a revision");
        assert_eq!(
            (blue.statefulset("prod"), blue.config_map("prod")),
            ("prod".into(), "prod-config".into())
        );
        assert_eq!(
            blue.selector(),
            (Revision::CONTROLLER_LABEL, "prod-6d89f76c4b")
        );
        assert_eq!(blue.volume_ordinal("prod", "data-prod-1"), Some(1));
        for other in ["data-prod-read-1", "data-prod-1234-1"] {
            assert_eq!(blue.volume_ordinal("prod", other), None);
        }
        assert_eq!(Revision::unrevisioned("a\",b"), None);
    }
}
