//! The format of a version data file. `docs/development/formats.md` describes it.

use std::ops::Deref;

use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use crate::model::{
    text::yaml::{self, YamlError},
    version::Version,
};

/// The contents of one version data file. Unknown fields are rejected, because ignoring a fact
/// could hide a risk.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Facts {
    api_version: ApiVersion,
    kind: Kind,
    pub(super) as_of: Day,
    #[serde(default)]
    pub(super) releases: Vec<Releases>,
    #[serde(default)]
    pub(super) irreversible: Vec<IrreversibleStep>,
    #[serde(default)]
    pub(super) bad_pairs: Vec<BadPair>,
    #[serde(default)]
    pub(super) bad_migrations: Vec<BadMigration>,
    #[serde(default)]
    pub(super) removals: Vec<Removal>,
    #[serde(default)]
    pub(super) discontinued_images: Vec<DiscontinuedImages>,
    #[serde(default)]
    pub(super) advisories: Vec<Advisories>,
    #[serde(default)]
    pub(super) behavior_changes: Vec<BehaviorChange>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(try_from = "String")]
enum ApiVersion {
    #[serde(rename = "baoctl.openbao.org/v1")]
    V1,
}

impl TryFrom<String> for ApiVersion {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        const V1: &str = "baoctl.openbao.org/v1";
        (text == V1).then_some(Self::V1).ok_or_else(|| {
            format!("this baoctl release reads only {V1}; {text:?} may need a newer release")
        })
    }
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
enum Kind {
    VersionData,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Day(pub(super) Date);

impl TryFrom<String> for Day {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let wrong = |_| format!("{text:?} is not a date of the form YYYY-MM-DD");
        text.parse().map(Self).map_err(wrong)
    }
}

/// One line of text that is not blank.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Text(String);

impl TryFrom<String> for Text {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, &'static str> {
        let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
        if line.is_empty() {
            Err("the value is blank; specify one")
        } else if line.contains(char::is_control) {
            Err("the value contains a control character")
        } else {
            Ok(Self(line))
        }
    }
}

impl Deref for Text {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

/// A list with at least one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<T>")]
pub(crate) struct List<T>(Vec<T>);

impl<T> TryFrom<Vec<T>> for List<T> {
    type Error = &'static str;

    fn try_from(items: Vec<T>) -> Result<Self, &'static str> {
        if items.is_empty() {
            return Err("the list is empty; specify at least one value");
        }
        Ok(Self(items))
    }
}

impl<T> Deref for List<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

/// Releases whose release notes are reflected in the file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Releases {
    pub(super) versions: List<Version>,
    source: Text,
}

/// An irreversible upgrade: once a server at version `since` or later has been the leader, no older
/// server can lead.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct IrreversibleStep {
    pub(super) since: Version,
    source: Text,
}

/// Upgrades that must not be attempted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct BadPair {
    /// The upgrade fails only from versions older than this one. If absent, it fails from any
    /// version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) from_before: Option<Version>,
    pub(super) to: List<Version>,
    pub(super) problem: Text,
    source: Text,
}

/// Versions that fail on data that was migrated to Raft.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct BadMigration {
    pub(super) versions: List<Version>,
    pub(crate) fixed_in: Version,
    pub(crate) problem: Text,
    source: Text,
}

/// A kind of feature that a release can remove.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Feature {
    Seal,
    Storage,
    AuthMethod,
    SecretsEngine,
    AuditFormat,
}

/// Features that are no longer built in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Removal {
    pub(super) since: Version,
    pub(super) kind: Feature,
    pub(super) names: List<Text>,
    /// Other names under which a plugin can be mounted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) aliases: Vec<Text>,
    source: Text,
}

/// Images that are no longer published.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct DiscontinuedImages {
    pub(crate) since: Version,
    /// Image names. They are compared with the last path component of a repository, so that mirrors
    /// match too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) repositories: Vec<Text>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) tag_suffixes: Vec<Text>,
    pub(crate) instead: Text,
    source: Text,
}

/// Security advisories that the same releases fix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Advisories {
    pub(super) ids: List<Text>,
    /// The first release with the fix, for each minor version that received it.
    pub(super) fixed_in: List<Version>,
    /// What an attacker can do. Set only for a serious flaw. Messages that summarize advisories
    /// always name the serious ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) impact: Option<Text>,
    source: Text,
}

/// A change that can affect clients although the upgrade succeeds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct BehaviorChange {
    /// The first release with the change, for each minor version that received it.
    pub(super) since: List<Version>,
    /// The first releases without it, if the change was a defect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) fixed_in: Vec<Version>,
    /// The type of auth method or secrets engine that is affected, if only one is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) mount_type: Option<Text>,
    /// Whether only a cluster that stores a backup of key shares is affected, and loses access to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) affects_key_backups: bool,
    pub(crate) change: Text,
    source: Text,
}

impl Facts {
    pub(super) fn parse(text: &str) -> Result<Self, YamlError> {
        let facts: Self = yaml::read(text)?;
        let mut images = facts.discontinued_images.iter();
        match images.position(|it| it.repositories.is_empty() && it.tag_suffixes.is_empty()) {
            Some(at) => Err(YamlError {
                line: 0,
                field: format!("discontinuedImages[{at}]"),
                why: "specify repositories or tagSuffixes".to_owned(),
            }),
            None => Ok(facts),
        }
    }

    /// Adds the rows of another file. No row is removed or replaced.
    pub(super) fn extend(&mut self, other: Self) {
        fn add<T: PartialEq>(rows: &mut Vec<T>, mut more: Vec<T>) {
            more.retain(|row| !rows.contains(row));
            rows.extend(more);
        }
        self.as_of = self.as_of.max(other.as_of);
        add(&mut self.releases, other.releases);
        add(&mut self.irreversible, other.irreversible);
        add(&mut self.bad_pairs, other.bad_pairs);
        add(&mut self.bad_migrations, other.bad_migrations);
        add(&mut self.removals, other.removals);
        add(&mut self.discontinued_images, other.discontinued_images);
        add(&mut self.advisories, other.advisories);
        add(&mut self.behavior_changes, other.behavior_changes);
    }
}
