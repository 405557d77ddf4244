//! Builds the record of a blue/green upgrade that the operator has started.

use crate::{
    decide::{
        facts::{image_version, versions::is},
        operator::{
            partition::blue_green_run, promotion::is_promoting, rollback::retarget_to_original,
        },
        run_choice::{declared, goal::ColourOptions, new_run::Beginning, refusal::Refusal},
        safety::irreversible,
    },
    model::{
        blue_green::{
            blue_green_run::{BlueGreenRun, Until},
            revision::Revision,
            status::BlueGreenPhase,
        },
        run::record::RunRecord,
    },
};

pub(crate) fn complete_record(
    mut run: RunRecord,
    beginning: &Beginning<'_>,
) -> Result<RunRecord, Refusal> {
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
    if is_promoting(beginning) || is_committed {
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
