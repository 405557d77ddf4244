//! What the advice for planned maintenance shares.

use crate::model::{command::Command, names::ClusterRef, next_step::NextStep};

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
