//! Builds a run record from the cluster's state, for `--take-over` of an upgrade that baoctl did
//! not start.
//!
//! baoctl then finishes, retargets or rolls back that upgrade as it would one of its own.

use crate::{
    decide::{
        facts::image_version,
        platform,
        run_choice::{
            declared,
            new_run::Beginning,
            refusal::{Refusal, parse_version},
            target_image::derive_from_current,
        },
    },
    model::{
        advice::command::Command, operator::status::upgrade_status, run::record::RunRecord,
        server::node::NodeView,
    },
};

/// Builds a record for the unrecorded upgrade that [`declared::stage`] finds.
///
/// # Errors
/// If the versions or the serving StatefulSet cannot be determined.
pub(crate) fn record(beginning: &Beginning<'_>) -> Result<RunRecord, Refusal> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let from = match upgrade_status(cluster) {
        Some(upgrade) => parse_version("status.upgrade.fromVersion", &upgrade.from_version)?,
        None => beginning.current_version()?,
    };
    let to = parse_version("spec.version", &cluster.spec.version)?;
    // Start from the oldest running version if the status is wrong. If the image is pinned to an
    // old digest, the status names a version that the servers have never run.
    let running = image_version::of_responding_voters(observed);
    let is_stale = from == to || running.clone().all(|version| *version != from);
    let oldest = running.min().filter(|oldest| is_stale && **oldest < from);
    let from = oldest.cloned().unwrap_or(from);
    let image = cluster.spec.image.clone();
    let image = image.or_else(|| derive_from_current(cluster, observed, &from, &to));
    let image = image.or_else(|| observed.voters.known()?.image.clone());
    let mut run = beginning.run(from, to, image.unwrap_or_default());
    run.took_over = true;
    if cluster.uses_blue_green() {
        platform::run_choice::take_over_blue_green(run, beginning)
    } else {
        Ok(rolling_record(run, beginning))
    }
}

/// Completes the record of a rolling upgrade. If the spec was set back to the old version, marks
/// the run as a rollback.
fn rolling_record(mut run: RunRecord, beginning: &Beginning<'_>) -> RunRecord {
    if run.target.version == run.from {
        let upgrade = upgrade_status(beginning.cluster);
        let published = upgrade.and_then(|upgrade| upgrade.target_version.parse().ok());
        let running = beginning.observed.nodes.values();
        let versions = running.filter_map(NodeView::version).cloned();
        run.abandoned = versions.chain(published).find(|it| *it != run.from);
    }
    if run.abandoned.is_some() {
        run.from_image = Some(run.target.image.clone());
    }
    run
}

/// The refusal of a command that would change the operator's upgrade without `--take-over`.
pub(super) fn refuse_without_flag(beginning: &Beginning<'_>, subcommand: &'static str) -> Refusal {
    let cluster = beginning.cluster;
    let from = cluster.current_version.as_deref();
    let to = cluster.operator_upgrade().unwrap_or(&cluster.spec.version);
    let purpose = match (subcommand, from) {
        ("upgrade abort" | "upgrade rollback", Some(from)) => {
            format!("To pause the operator, and set the cluster and its spec back to {from}")
        }
        _ => "To pause the operator and take over".to_owned(),
    };
    Refusal::new(format!(
        "the unfinished upgrade from {} to {to} is the operator's; nothing was changed",
        from.unwrap_or("an unknown version")
    ))
    .run(
        purpose,
        match subcommand {
            "resume" => declared::command_to_finish(cluster, beginning.observed),
            _ => beginning.command(subcommand),
        },
    )
    .run(
        "To see why it is stuck",
        Command::baoctl("status", &cluster.reference),
    )
}
