//! `baoctl preflight --list-targets`: lists the versions that a cluster can upgrade to.

use crate::{
    commands::shown,
    decide::facts::versions::{is_one_way, missing_fixes},
    error::Error,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        version::Version,
        version_data::{Feature, VersionData},
    },
    ui::{
        Screen,
        document::{Document, Target, TargetList, VersionDataUse},
    },
};

/// Shows the known releases that are newer than the cluster's.
pub(super) fn list(
    screen: Screen,
    cluster: Cluster,
    data: &VersionData,
) -> Result<ExitCode, Error> {
    let running = cluster.current_version.as_deref();
    let running = running.unwrap_or(&cluster.spec.version);
    let from: Version = running.parse().map_err(|error| {
        Error::new(
            ExitCode::Unreachable,
            format!("the cluster's version {running:?} is not a valid version"),
        )
        .because(error)
    })?;
    let newer = data.releases().into_iter().filter(|to| **to > from);
    let targets = newer.map(|to| describe_target(data, &from, to)).collect();
    let mut list = TargetList::new(cluster.reference, from, targets);
    list.version_data = Some(VersionDataUse::of(data));
    let document = Document::TargetList(Box::new(list));
    shown(screen.print(&document), ExitCode::Ok)
}

/// Describes one target version, with the known problems of upgrading to it, the most serious
/// first.
fn describe_target(data: &VersionData, from: &Version, to: &Version) -> Target {
    let mut known = Vec::from_iter(data.bad_pair(from, to).map(str::to_owned));
    let mut refused = !known.is_empty();
    if is_one_way(from, to) {
        known.push(format!(
            "irreversible once a {to} server becomes leader; requires --accept-one-way"
        ));
    } else if data.is_irreversible(from, to) {
        refused = true;
        known.push("irreversible; requires a baoctl release that knows this step".to_owned());
    }
    known.extend(missing_fixes(data, to));
    let removed = |kind| data.removed(kind, from, to).join(", ");
    for (what, gone) in [
        ("seal types ", removed(Feature::Seal)),
        ("storage type ", removed(Feature::Storage)),
        ("audit format ", removed(Feature::AuditFormat)),
        ("", data.removed_plugins(from, to).join(", ")),
    ] {
        if !gone.is_empty() {
            known.push(format!("no longer built in: {what}{gone}"));
        }
    }
    Target {
        version: to.clone(),
        refused,
        known,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_version_is_listed_with_its_known_upgrade_issues() {
        let known =
            |from: Version, to: Version| describe_target(VersionData::built_in(), &from, &to);
        let irreversible = known(Version::new(2, 6, 2), Version::new(2, 7, 2));
        assert!(!irreversible.refused);
        assert!(irreversible.known[0].contains("--accept-one-way"));
        let broken = known(Version::new(2, 5, 5), Version::new(2, 6, 1));
        assert!(broken.refused);
        assert!(broken.known[0].contains("openbao#3899"), "{broken:?}");
        let old = known(Version::new(2, 4, 4), Version::new(2, 5, 5));
        assert!(old.known.concat().contains("audit format jsonx"), "{old:?}");
        let free = known(Version::new(2, 7, 0), Version::new(2, 7, 4));
        assert_eq!((free.refused, free.known), (false, Vec::new()));
    }
}
