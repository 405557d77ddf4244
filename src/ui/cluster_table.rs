//! The clusters of a whole Kubernetes, in columns.

use std::io::{self, Write};

use super::{
    document::{ClusterList, ClusterSummary},
    style::{Look, Tone},
    table::{self, or_dash},
};

/// A row for each, then what could not be understood.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, list: &ClusterList) -> io::Result<()> {
    if list.clusters.is_empty() {
        return writeln!(out, "no OpenBaoCluster found in any namespace");
    }
    let head = [
        "NAMESPACE",
        "CLUSTER",
        "VERSION",
        "PHASE",
        "UPGRADE",
        "OPERATOR",
    ];
    let mut rows = vec![head.map(str::to_owned)];
    rows.extend(list.clusters.iter().map(row));
    table::write(out, look, &rows, &[3])?;
    let pairs = list.clusters.windows(2);
    for pair in pairs.filter(|pair| pair[0].cluster == pair[1].cluster) {
        let front = format!("{}: ", pair[0].cluster);
        let why = "exists in two API groups, so its migration is not finished";
        writeln!(out, "{}", look.line(&front, Tone::Bad, why))?;
    }
    for one in &list.clusters {
        if let Some(why) = &one.unreadable {
            let front = format!("{}: ", one.cluster);
            writeln!(out, "{}", look.line(&front, Tone::Bad, why))?;
        }
    }
    Ok(())
}

fn row(one: &ClusterSummary) -> [String; 6] {
    let begun = one.unfinished.as_ref();
    let upgrade =
        begun.map(|begun| format!("to {}, unfinished, started by {}", begun.to, begun.by));
    let operator = if one.paused { "paused" } else { "-" };
    [
        one.cluster.namespace.clone(),
        one.cluster.name.clone(),
        or_dash(one.current_version.clone()),
        or_dash(one.phase.clone()),
        or_dash(upgrade),
        operator.to_owned(),
    ]
}
