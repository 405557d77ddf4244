//! What the advice for planned maintenance shares.

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    names::ClusterRef,
    version::Version,
};

/// The page of the manual that has the procedures.
pub(crate) const GUIDE: &str = "docs/guides/maintenance.md";

pub(crate) fn step_down() -> Command {
    Command::new("bao", "operator step-down")
}

/// `change` becomes a part of the file's name.
pub(crate) fn snapshot(cluster: &ClusterRef, change: &str) -> NextStep {
    let command = Command::baoctl("snapshot save", cluster)
        .arg(format!("{}-before-{change}.snap", cluster.name));
    NextStep::run(
        "In a directory outside your chart and your Git work tree, save a snapshot",
        command,
    )
}

/// Before this version, the remedy for a failed seal migration also replaces the Shamir key, and
/// returns no shares (openbao#2613).
pub(crate) fn oldest_for_seal_migration() -> Version {
    Version::new(2, 5, 2)
}
