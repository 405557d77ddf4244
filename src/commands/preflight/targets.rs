//! `baoctl preflight --list-targets`: where a cluster can go.

use crate::{
    commands::{shown, version::OPENBAO},
    decide::facts::versions,
    error::Error,
    model::{cluster::Cluster, exit_code::ExitCode, version::Version},
    ui::{
        Screen,
        document::{Document, Target, TargetList},
    },
};

/// Shows the versions that baoctl is tested with and that are newer than the cluster's.
pub(super) fn list(screen: Screen, cluster: Cluster) -> Result<ExitCode, Error> {
    let running = cluster.status.current_version.as_deref();
    let running = running.unwrap_or(&cluster.spec.version);
    let from: Version = running.parse().map_err(|error| {
        Error::new(
            ExitCode::Unreachable,
            format!("the cluster's version {running:?} is not a valid version"),
        )
        .because(error)
    })?;
    let targets = OPENBAO.iter().filter_map(|text| text.parse().ok());
    let targets = targets.filter(|to| *to > from).map(|to| target(&from, to));
    let list = TargetList::new(cluster.reference, from.clone(), targets.collect());
    let document = Document::TargetList(Box::new(list));
    shown(screen.present(&document), ExitCode::Ok)
}

/// What is known of the step, the gravest first.
fn target(from: &Version, version: Version) -> Target {
    let refused = versions::known_bad(from, &version);
    let mut known: Vec<String> = refused.into_iter().map(str::to_owned).collect();
    if versions::is_one_way(from, &version) {
        known.push(format!(
            "irreversible once a {version} server becomes leader; requires --accept-one-way"
        ));
    }
    known.extend(versions::vulnerable(&version).map(str::to_owned));
    for (what, gone) in [
        ("seal types ", versions::removed_seals(from, &version)),
        ("storage type ", versions::removed_storage(from, &version)),
        ("", versions::removed_plugins(from, &version)),
    ] {
        if !gone.is_empty() {
            known.push(format!("no longer built in: {what}{}", gone.join(", ")));
        }
    }
    Target {
        version,
        refused: refused.is_some(),
        known,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_comes_with_what_is_known_of_it() {
        let known = |from: Version, to: Version| target(&from, to);
        let door = known(Version::new(2, 6, 2), Version::new(2, 7, 2));
        assert!(!door.refused);
        assert!(door.known[0].contains("--accept-one-way"), "{door:?}");
        let broken = known(Version::new(2, 5, 5), Version::new(2, 6, 1));
        assert!(broken.refused);
        assert!(broken.known[0].contains("openbao#3899"), "{broken:?}");
        let free = known(Version::new(2, 7, 0), Version::new(2, 7, 2));
        assert_eq!((free.refused, free.known), (false, Vec::new()));
    }
}
