//! Builds a run record from the cluster's state, for `--take-over` of an upgrade that baoctl did
//! not start.
//!
//! baoctl then finishes, retargets or rolls back that upgrade as it would one of its own.

use super::blue_green_run;
use crate::{
    decide::{
        facts::{image_version, versions::is},
        operator::rollback::retarget_to_original,
        run_choice::{
            declared,
            goal::ColourOptions,
            new_run::Beginning,
            refusal::{Refusal, parse_version},
            target_image::derive_from_current,
        },
        safety::irreversible,
    },
    model::{
        advice::command::Command,
        blue_green::{
            blue_green_run::{BlueGreenRun, Until},
            revision::Revision,
            status::BlueGreenPhase,
        },
        operator::status::upgrade_status,
        run::record::RunRecord,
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
        blue_green_record(run, beginning)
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

fn blue_green_record(mut run: RunRecord, beginning: &Beginning<'_>) -> Result<RunRecord, Refusal> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let spec = &cluster.spec;
    let status = cluster.blue_green().cloned().unwrap_or_default();
    let declared = cluster.declared_revision();
    let green = status.green_revision.clone();
    let green = green.unwrap_or_else(|| declared.clone());
    let is_green_declared = green == declared;
    if !is_green_declared {
        take_target_from_green(&mut run, &green, beginning);
    }
    let mut colours = blue_green_run::plan_blue_green(green, ColourOptions::DEFAULT, cluster)?;
    if colours.blue == colours.green && !declared::spec_has_other_target(cluster, observed) {
        return Ok(blue_green_rollback_record(run, colours, beginning));
    }
    if colours.blue == colours.green {
        // The operator stopped after it had recorded green as the new blue, so compute the old
        // blue's revision from the old version and image.
        let image = run.from_image.as_deref().unwrap_or_default();
        colours.blue = Revision::of(&cluster.spell(&run.from), image, spec.replicas);
    }
    let is_committed = status.removes_blue(&colours.green);
    if blue_green_run::is_promoting(beginning) || is_committed {
        colours.until = Until::Done;
    }
    run.set_blue_green(colours);
    let is_rolling_back = matches!(
        status.phase,
        Some(BlueGreenPhase::RollingBack | BlueGreenPhase::RollbackCleanup)
    );
    let can_roll_back =
        !is_committed && irreversible::find_lockout(&run.from, &run, observed).is_none();
    if can_roll_back && (is_rolling_back || !is_green_declared) {
        run = retarget_to_original(&run, None);
    }
    Ok(run)
}

/// Builds the rollback for a blue/green upgrade whose spec was reverted to the old version. In that
/// case the operator removes green from the status but keeps its lock. It also leaves the new image
/// in `status.blueGreen.blueImage`, so green's name can be derived from that field.
fn blue_green_rollback_record(
    mut run: RunRecord,
    mut colours: BlueGreenRun,
    beginning: &Beginning<'_>,
) -> RunRecord {
    let status = beginning.cluster.blue_green();
    let image = status.and_then(|status| status.blue_image.as_deref());
    let image = image
        .filter(|image| *image != run.target.image)
        .unwrap_or_default();
    let version = image_version::by_tag(image, beginning.observed);
    let version = version.unwrap_or_else(|| run.from.clone());
    // If green's image is unknown, use 0 replicas to get a name that matches no real object.
    let replicas = if image.is_empty() {
        0
    } else {
        run.target.replicas
    };
    colours.green = Revision::of(&beginning.cluster.spell(&version), image, replicas);
    run.from_image = Some(run.target.image.clone());
    run.abandoned = Some(version);
    run.set_blue_green(colours);
    run
}

/// Sets the run's target from the image of green's StatefulSet, because the spec has changed since
/// green was created.
fn take_target_from_green(run: &mut RunRecord, green: &Revision, beginning: &Beginning<'_>) {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    if is(&cluster.spec.version, &run.from) {
        run.from_image = cluster.spec.image.clone().or(run.from_image.take());
    }
    let name = green.statefulset(&cluster.reference.name);
    let set = observed.workloads().find(|it| it.name == name);
    let Some(image) = set.and_then(|it| it.image.clone()) else {
        return;
    };

    run.superseded = Some(run.target.version.clone());
    if let Some(version) = image_version::find(&image, observed) {
        run.target.version = version;
    }
    run.target.ask_for(image);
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
