//! `baoctl version`: which one this is, and what it was tested with.

use std::env::consts::{ARCH, OS};

use crate::{
    error::Error,
    model::exit_code::ExitCode,
    ui::{
        Screen,
        document::{Document, Tested, VersionInfo},
    },
};

use super::shown;

/// The servers that `tests/real/run` runs: `tests/real/pins/openbao/wheels.txt`.
pub const OPENBAO: [&str; 5] = ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"];

/// The newest Kubernetes that `tests/real/run` runs: `tests/real/pins/kubernetes/go.mod`.
pub const KUBERNETES: [&str; 1] = ["1.37.2"];

/// The state of <https://github.com/dc-tec/openbao-operator> that was run on such a
/// cluster; the objects of the embedded cluster are as it left them.
const OPERATOR: [&str; 1] = ["002fbdd"];

/// Runs it.
pub(super) fn run(screen: Screen) -> Result<ExitCode, Error> {
    let document = Document::VersionInfo(Box::new(this()));
    shown(screen.present(&document), ExitCode::Ok)
}

pub(super) fn this() -> VersionInfo {
    let owned = |versions: &[&str]| versions.iter().map(|one| (*one).to_owned()).collect();
    VersionInfo {
        // A build from a package's sources has no repository to ask.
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

/// Processor, system, and the C library where a system has several.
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
