//! `baoctl version`: the version of baoctl, and the versions that it was tested with.

use std::env::consts::{ARCH, OS};

use super::shown;
use crate::{
    error::Error,
    model::{exit_code::ExitCode, version_data::VersionData},
    ui::{
        Screen,
        document::{Document, Tested, VersionDataUse, VersionInfo},
    },
};

/// The OpenBao versions that `tests/real/run` provides, as pinned in
/// `tests/real/pins/openbao/wheels.txt`.
pub const OPENBAO: [&str; 5] = ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"];

/// The Kubernetes version that `tests/real/run` runs, as pinned in
/// `tests/real/pins/kubernetes/prebuilt.txt`.
pub const KUBERNETES: [&str; 1] = ["1.34.3"];

/// The operator releases beside which the real scenarios have passed.
const OPERATOR: [&str; 3] = ["0.6.3", "0.7.1", "0.8 (commit 15427c194)"];

pub(super) fn run(screen: Screen) -> Result<ExitCode, Error> {
    let mut info = this();
    info.version_data = Some(VersionDataUse::of(VersionData::built_in()));
    let document = Document::VersionInfo(Box::new(info));
    shown(screen.print(&document), ExitCode::Ok)
}

pub(super) fn this() -> VersionInfo {
    let owned = |versions: &[&str]| versions.iter().map(|one| (*one).to_owned()).collect();
    VersionInfo {
        // `build.rs` sets `BAOCTL_COMMIT` to an empty string if the commit is unknown.
        commit: option_env!("BAOCTL_COMMIT")
            .filter(|commit| !commit.is_empty())
            .map(str::to_owned),
        target: target(),
        tested: Tested {
            openbao: owned(&OPENBAO),
            operator: owned(&OPERATOR),
            kubernetes: owned(&KUBERNETES),
        },
        ..VersionInfo::new(ExitCode::Ok)
    }
}

/// The architecture, the operating system and, on Linux, the C library.
fn target() -> String {
    let library = if cfg!(target_env = "musl") {
        "-musl"
    } else if cfg!(target_env = "gnu") {
        "-gnu"
    } else {
        ""
    };
    format!("{ARCH}-{OS}{library}")
}

#[cfg(test)]
mod tests {
    use super::this;

    /// The versions with the status "Real" in one table of the compatibility page.
    fn real(heading: &str) -> Vec<&'static str> {
        let mut sections = include_str!("../../docs/reference/compatibility.md").split("\n## ");
        let section = sections.find(|it| it.starts_with(heading)).expect(heading);
        let rows = section
            .lines()
            .filter_map(|row| row.strip_prefix("| ")?.split_once(" | Real |"));
        let mut versions: Vec<&str> = rows.flat_map(|(cell, _)| cell.split(", ")).collect();
        versions.sort_unstable();
        versions
    }

    #[test]
    fn only_versions_of_real_upgrades_are_reported_as_tested() {
        let tested = this().tested;
        assert_eq!(tested.openbao, real("OpenBao"));
        assert_eq!(tested.operator, real("Operator"));
        assert_eq!(tested.kubernetes, real("Kubernetes"));
    }
}
