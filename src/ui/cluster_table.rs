//! The table of OpenBao clusters that `status -A` prints.

use std::io::{self, Write};

use super::{
    document::{ClusterList, ClusterSummary},
    style::{Look, Tone},
    table::{self, or_dash},
};

/// Writes a row for each cluster, then the problems, such as unreadable clusters and unreachable
/// contexts.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, list: &ClusterList) -> io::Result<()> {
    let unknown = list
        .version_data
        .as_ref()
        .map_or(&[][..], |it| &it.unknown_versions);
    if list.clusters.is_empty() && list.unreachable.is_empty() {
        return writeln!(out, "no cluster found in any namespace");
    }
    let head = [
        "CONTEXT",
        "NAMESPACE",
        "CLUSTER",
        "PLATFORM",
        "VERSION",
        "PHASE",
        "UPGRADE",
        "OPERATOR",
        "VULNERABILITIES",
    ];
    let mut rows = vec![head.map(str::to_owned)];
    rows.extend(list.clusters.iter().map(|it| row(it, unknown)));
    rows.extend(
        list.unreachable.iter().map(|it| {
            [&it.context, "-", "-", "-", "unreachable", "", "", "", ""].map(str::to_owned)
        }),
    );
    table::write_grouped(out, look, &rows, &[5, 3], 0)?;
    let mut problem = |subject: &str, why: &str| {
        writeln!(
            out,
            "{}",
            look.line(&format!("{subject}: "), Tone::Bad, why)
        )
    };
    for pair in list.clusters.windows(2) {
        if name(&pair[0]) == name(&pair[1]) {
            problem(
                &name(&pair[0]),
                "exists in two API groups, so its migration is not finished",
            )?;
        }
    }
    for one in &list.clusters {
        if let Some(why) = &one.unreadable {
            problem(&name(one), why)?;
        }
    }
    let mut unreachable = list.unreachable.iter();
    unreachable.try_for_each(|it| problem(&it.context, &it.error.message))
}

fn name(one: &ClusterSummary) -> String {
    match &one.context {
        Some(context) => format!("{context}:{}", one.cluster),
        None => one.cluster.to_string(),
    }
}

fn row(one: &ClusterSummary, unknown: &[String]) -> [String; 9] {
    let upgrade = match (&one.unfinished, &one.spec_version, &one.current_version) {
        (Some(begun), ..) => Some(format!(
            "to {}, unfinished, started by {}",
            begun.to, begun.by
        )),
        (None, Some(wanted), Some(current)) if wanted != current => {
            Some(format!("to {wanted}, pending"))
        }
        _ => None,
    };
    let group = |resource: &str| {
        resource
            .strip_prefix("openbaocluster.")
            .unwrap_or("chart")
            .to_owned()
    };
    let is_unknown = one.current_version.iter().any(|it| unknown.contains(it));
    let vulnerabilities = match one.vulnerabilities.as_slice() {
        [] if is_unknown => "unknown".to_owned(),
        ids @ ([] | [_] | [_, _]) => ids.join(","),
        ids => format!("{} advisories", ids.len()),
    };
    let operator = if one.paused { "paused" } else { "-" };
    [
        one.context.clone().unwrap_or_default(),
        one.cluster.namespace.clone(),
        one.cluster.name.clone(),
        or_dash(one.resource.as_deref().map(group)),
        or_dash(one.current_version.clone()),
        or_dash(one.phase.clone()),
        or_dash(upgrade),
        operator.to_owned(),
        vulnerabilities,
    ]
}
