//! What is known about OpenBao's releases: the built-in `openbao.yaml`, and the file that a user
//! adds to it.

mod format;

use std::{
    collections::BTreeSet,
    fmt,
    path::{Path, PathBuf},
    sync::{Arc, LazyLock},
};

use jiff::civil::Date;

pub(crate) use self::format::Feature;
use self::format::{Advisories, BadMigration, BehaviorChange, DiscontinuedImages, Facts, Removal};
use crate::model::{image, text::yaml::YamlError, version::Version};

static BUILT_IN: LazyLock<VersionData> = LazyLock::new(|| {
    let facts = Facts::parse(include_str!("openbao.yaml"));
    VersionData {
        facts: Arc::new(facts.expect("the built-in version data is valid")),
        file: None,
    }
});

/// The built-in facts about OpenBao releases, plus any from `--version-data`. `Display` prints
/// their date and the name of that file.
#[derive(Debug, Clone)]
pub(crate) struct VersionData {
    facts: Arc<Facts>,
    file: Option<PathBuf>,
}

impl Default for VersionData {
    fn default() -> Self {
        Self::built_in().clone()
    }
}

impl fmt::Display for VersionData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} {}",
            crate::model::check::remark::DATA_DATE,
            self.as_of()
        )?;
        let mut file = self.file.iter();
        file.try_for_each(|file| write!(f, ", with {}", file.display()))
    }
}

/// Returns true if `from` is older than `since` and `to` is `since` or newer. A pre-release counts
/// as its release.
fn crosses(from: &Version, to: &Version, since: &Version) -> bool {
    let since = since.release();
    from.release() < since && since <= to.release()
}

/// Returns true if `version` lacks a change that first appeared in `releases`. If its minor version
/// is not among them, it lacks the change unless it is newer than all of them.
fn predates(version: &Version, releases: &[Version]) -> bool {
    let own = releases
        .iter()
        .filter(|it| it.line() == version.line())
        .min();
    own.or_else(|| releases.iter().max())
        .is_none_or(|it| version < it)
}

impl Advisories {
    fn affect(&self, version: &Version) -> bool {
        predates(version, &self.fixed_in)
    }
}

impl VersionData {
    pub(crate) fn built_in() -> &'static Self {
        &BUILT_IN
    }

    /// Returns the built-in facts combined with those in `text`, the contents of the user's `file`.
    /// The file can add facts, but cannot remove any.
    pub(crate) fn with_file(file: &Path, text: &str) -> Result<Self, YamlError> {
        let mut facts = Facts::clone(&BUILT_IN.facts);
        facts.extend(Facts::parse(text)?);
        Ok(Self {
            facts: Arc::new(facts),
            file: Some(file.to_owned()),
        })
    }

    /// The path given with `--version-data`, if any.
    pub(crate) fn file(&self) -> Option<&Path> {
        self.file.as_deref()
    }

    /// Returns all facts, in a form that serializes as a version data file.
    pub(crate) fn facts(&self) -> &Facts {
        &self.facts
    }

    pub(crate) fn as_of(&self) -> Date {
        self.facts.as_of.0
    }

    /// The known releases, the oldest first.
    pub(crate) fn releases(&self) -> BTreeSet<&Version> {
        let rows = self.facts.releases.iter();
        rows.flat_map(|row| row.versions.iter()).collect()
    }

    /// Returns true if `version` is not newer than the last known release of its minor version. An
    /// unlisted minor version is covered only if it is older than all listed releases.
    pub(crate) fn covers(&self, version: &Version) -> bool {
        let releases = self.releases();
        let own = releases.iter().rfind(|it| it.line() == version.line());
        own.or(releases.first()).is_some_and(|it| version <= *it)
    }

    /// Returns true if a release of `version`'s minor version, or of a later one, is listed.
    pub(crate) fn knows_minor_version(&self, version: &Version) -> bool {
        self.releases()
            .last()
            .is_some_and(|it| version.line() <= it.line())
    }

    pub(crate) fn is_irreversible(&self, from: &Version, to: &Version) -> bool {
        let mut steps = self.facts.irreversible.iter();
        steps.any(|step| crosses(from, to, &step.since))
    }

    /// Returns the reason why this upgrade must not be attempted, if it is listed as a bad pair.
    pub(crate) fn bad_pair(&self, from: &Version, to: &Version) -> Option<&str> {
        let pair = self.facts.bad_pairs.iter().find(|pair| {
            let before = pair.from_before.as_ref();
            (pair.to.contains(to) || pair.to.contains(&to.release()))
                && before.is_none_or(|before| from.release() < *before)
        })?;
        Some(&pair.problem)
    }

    pub(crate) fn bad_migration(&self, version: &Version) -> Option<&BadMigration> {
        let mut rows = self.facts.bad_migrations.iter();
        rows.find(|row| row.versions.contains(&version.release()))
    }

    fn removals(&self, kind: Feature, from: &Version, to: &Version) -> Vec<&Removal> {
        let rows = self.facts.removals.iter();
        rows.filter(|row| row.kind == kind && crosses(from, to, &row.since))
            .collect()
    }

    /// The features of one kind that `from` has and `to` lacks.
    pub(crate) fn removed(&self, kind: Feature, from: &Version, to: &Version) -> Vec<&str> {
        let rows = self.removals(kind, from, to).into_iter();
        distinct(rows.flat_map(|row| row.names.iter()).map(|name| &**name))
    }

    /// The removed auth methods and secrets engines, such as "auth method ldap".
    pub(crate) fn removed_plugins(&self, from: &Version, to: &Version) -> Vec<String> {
        let named = |kind, label: &'static str| {
            let names = self.removed(kind, from, to).into_iter();
            names.map(move |name| format!("{label} {name}"))
        };
        named(Feature::AuthMethod, "auth method")
            .chain(named(Feature::SecretsEngine, "secrets engine"))
            .collect()
    }

    /// Returns the removed auth methods and secrets engines as (plugin type, name) pairs, with one
    /// pair for each name or alias that a mount can have.
    pub(crate) fn removed_backends(&self, from: &Version, to: &Version) -> Vec<(&str, &str)> {
        let named = |kind, plugin_type: &'static str| {
            let rows = self.removals(kind, from, to).into_iter();
            let names = rows.flat_map(|row| row.names.iter().chain(&row.aliases));
            names.map(move |name| (plugin_type, &**name))
        };
        named(Feature::AuthMethod, "auth")
            .chain(named(Feature::SecretsEngine, "secret"))
            .collect()
    }

    /// Returns the matching row if the kind of image that `reference` names is published for `from`
    /// but not for `to`.
    pub(crate) fn discontinued(
        &self,
        reference: &str,
        from: &Version,
        to: &Version,
    ) -> Option<&DiscontinuedImages> {
        let name = image::repository(reference).rsplit('/').next();
        let suffix = image::tag(reference).and_then(|tag| Some(tag.rsplit_once('-')?.1));
        self.facts.discontinued_images.iter().find(|row| {
            let matches = row.repositories.iter().any(|it| name == Some(&**it))
                || row.tag_suffixes.iter().any(|it| suffix == Some(&**it));
            matches && crosses(from, to, &row.since)
        })
    }

    /// The changes that `to` has and `from` lacks.
    pub(crate) fn behavior_changes(&self, from: &Version, to: &Version) -> Vec<&BehaviorChange> {
        let rows = self.facts.behavior_changes.iter();
        rows.filter(|it| {
            predates(from, &it.since) && !predates(to, &it.since) && predates(to, &it.fixed_in)
        })
        .collect()
    }

    /// The advisories whose fixes a version lacks.
    pub(crate) fn advisories(&self, version: &Version) -> Vec<&str> {
        let rows = self.facts.advisories.iter();
        let rows = rows.filter(|row| row.affect(version));
        distinct(rows.flat_map(|row| row.ids.iter()).map(|id| &**id))
    }

    /// Describes the serious advisories whose fixes `version` lacks, such as "code execution
    /// (GHSA-j6wc-jpvg-xfxq)".
    pub(crate) fn impacts(&self, version: &Version) -> Vec<String> {
        let rows = self
            .facts
            .advisories
            .iter()
            .filter(|row| row.affect(version));
        rows.filter_map(|row| {
            let ids = distinct(row.ids.iter().map(|id| &**id)).join(", ");
            Some(format!("{} ({ids})", row.impact.as_deref()?))
        })
        .collect()
    }

    /// The first later release that has every known fix.
    pub(crate) fn first_fixed(&self, version: &Version) -> Option<&Version> {
        let rows = &self.facts.advisories;
        let fixes = rows.iter().flat_map(|row| row.fixed_in.iter());
        let later: BTreeSet<&Version> = fixes.filter(|fix| *fix > version).collect();
        let mut later = later.into_iter();
        later.find(|fix| !rows.iter().any(|row| row.affect(fix)))
    }
}

fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut seen = BTreeSet::new();
    names.filter(|name| seen.insert(*name)).collect()
}

#[cfg(test)]
pub(crate) mod tests;
