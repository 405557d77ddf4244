//! Queries on the built-in version data, kept for callers of earlier releases. They return
//! `'static` values, so each list is computed once.

use std::sync::LazyLock;

use crate::model::{
    version::Version,
    version_data::{Feature, VersionData},
};

const OLDEST: Version = Version::new(0, 0, 0);
const NEWEST: Version = Version::new(u64::MAX, 0, 0);

/// Returns the reason if an upgrade between these versions must never be attempted.
#[must_use]
pub fn known_bad(from: &Version, to: &Version) -> Option<&'static str> {
    VersionData::built_in().bad_pair(from, to)
}

/// The seal types that are built into `from` but not into `to`.
#[must_use]
pub fn removed_seals(from: &Version, to: &Version) -> &'static [&'static str] {
    static ALL: LazyLock<Vec<&str>> = LazyLock::new(|| removed(Feature::Seal, &OLDEST, &NEWEST));
    part_of(&ALL, &removed(Feature::Seal, from, to))
}

/// The storage types that `from` supports but `to` does not.
#[must_use]
pub fn removed_storage(from: &Version, to: &Version) -> &'static [&'static str] {
    static ALL: LazyLock<Vec<&str>> = LazyLock::new(|| removed(Feature::Storage, &OLDEST, &NEWEST));
    part_of(&ALL, &removed(Feature::Storage, from, to))
}

/// The auth methods and secrets engines that are built into `from` but not into `to`.
#[must_use]
pub fn removed_plugins(from: &Version, to: &Version) -> &'static [&'static str] {
    static NAMES: LazyLock<Vec<String>> =
        LazyLock::new(|| VersionData::built_in().removed_plugins(&OLDEST, &NEWEST));
    static ALL: LazyLock<Vec<&str>> = LazyLock::new(|| NAMES.iter().map(String::as_str).collect());
    part_of(&ALL, &VersionData::built_in().removed_plugins(from, to))
}

/// A notice that a version lacks security fixes, if it does.
#[must_use]
pub fn vulnerable(to: &Version) -> Option<&'static str> {
    static NOTICE: LazyLock<String> = LazyLock::new(|| {
        let data = VersionData::built_in();
        format!("the version lacks security fixes that a later release has ({data})")
    });
    let advisories = VersionData::built_in().advisories(to);
    (!advisories.is_empty()).then(|| NOTICE.as_str())
}

fn removed(kind: Feature, from: &Version, to: &Version) -> Vec<&'static str> {
    VersionData::built_in().removed(kind, from, to)
}

/// Finds `names` as a contiguous slice of `all`, which gives it a `'static` lifetime. A test checks
/// that such a slice exists for every upgrade.
fn part_of(all: &'static [&'static str], names: &[impl AsRef<str>]) -> &'static [&'static str] {
    let Some(first) = names.first() else {
        return &[];
    };
    let start = all.iter().position(|name| *name == first.as_ref());
    start
        .and_then(|start| all.get(start..start + names.len()))
        .unwrap_or(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn v(text: &str) -> Version {
        text.parse().expect("a version")
    }

    #[test]
    fn upgrading_from_2_5_to_2_6_is_known_bad_before_2_6_3() {
        assert!(known_bad(&v("2.5.4"), &v("2.6.2")).is_some());
        assert!(known_bad(&v("2.5.4"), &v("2.6.3")).is_none());
        assert!(known_bad(&v("2.6.1"), &v("2.6.2")).is_none());
    }

    #[test]
    fn built_in_kms_seals_and_file_storage_are_removed_in_2_7() {
        assert!(removed_seals(&v("2.6.2"), &v("2.7.0")).contains(&"awskms"));
        assert!(removed_seals(&v("2.6.1"), &v("2.6.2")).is_empty());
        assert!(removed_storage(&v("2.6.1"), &v("2.7.0")).contains(&"file"));
    }

    #[test]
    fn built_in_plugins_are_reported_as_removed_only_when_upgrading_across_2_7() {
        assert!(!removed_plugins(&v("2.6.2"), &v("2.7.2")).is_empty());
        assert!(removed_plugins(&v("2.7.0"), &v("2.7.2")).is_empty());
        assert!(removed_plugins(&v("2.6.1"), &v("2.6.2")).is_empty());
    }

    #[test]
    fn a_version_is_vulnerable_until_it_has_every_fix() {
        for version in ["2.6.2", "2.6.3", "2.7.2"] {
            assert!(vulnerable(&v(version)).is_some_and(|it| it.contains("as of 20")));
        }
        assert!(vulnerable(&v("2.6.6")).is_none());
        assert!(vulnerable(&v("2.7.3")).is_none());
    }

    #[test]
    fn a_removal_applies_only_to_an_upgrade_that_passes_it() {
        assert!(removed_storage(&v("2.7.0"), &v("2.7.2")).is_empty());
        assert!(removed_storage(&v("2.5.5"), &v("2.6.2")).is_empty());
        assert!(!removed_storage(&v("2.6.2"), &v("2.8.0")).is_empty());
        assert!(removed_seals(&v("2.7.0"), &v("2.7.2")).is_empty());
        assert!(!removed_seals(&v("2.6.2"), &v("2.8.0")).is_empty());
    }

    #[test]
    fn a_known_bad_upgrade_names_the_version_to_use_instead() {
        let why = known_bad(&v("2.4.4"), &v("2.5.0")).expect("no auto-unseal");
        assert!(why.contains("2.5.5"), "{why}");
        assert!(known_bad(&v("2.4.4"), &v("2.5.5")).is_none());
        let why = known_bad(&v("2.5.5"), &v("2.6.0")).expect("no echoes");
        assert!(why.contains("2.6.3"), "{why}");
        assert!(known_bad(&v("2.7.0"), &v("2.6.2")).is_none());
    }

    #[test]
    fn the_aead_seal_is_removed_in_2_5() {
        assert_eq!(removed_seals(&v("2.4.4"), &v("2.5.5")), ["aead"]);
        assert_eq!(removed_seals(&v("2.4.4"), &v("2.6.2")), ["aead"]);
        assert!(removed_seals(&v("2.5.0"), &v("2.5.5")).is_empty());
        assert!(removed_seals(&v("2.5.5"), &v("2.6.2")).is_empty());
        assert!(removed_seals(&v("2.4.3"), &v("2.4.4")).is_empty());
        assert!(!removed_seals(&v("2.5.0"), &v("2.7.0")).contains(&"aead"));
        for gone in ["aead", "awskms"] {
            assert!(removed_seals(&v("2.4.4"), &v("2.7.0")).contains(&gone));
            assert!(removed_seals(&v("2.4.4"), &v("2.8.1")).contains(&gone));
        }
    }

    #[test]
    fn the_removal_lists_match_the_version_data_for_every_version_pair() {
        let data = VersionData::built_in();
        for from in data.releases() {
            for to in data.releases() {
                assert_eq!(
                    removed_seals(from, to),
                    data.removed(Feature::Seal, from, to)
                );
                assert_eq!(
                    removed_storage(from, to),
                    data.removed(Feature::Storage, from, to)
                );
                assert_eq!(removed_plugins(from, to), data.removed_plugins(from, to));
            }
        }
    }
}
