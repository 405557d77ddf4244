//! Chooses the rolling upgrade: a new one, or the unfinished one.

use super::{roll_forward::reverse_rollback, rollback::rolling_rollback_record};
use crate::{
    decide::run_choice::{
        ColourGoal,
        choice::RunChoice,
        declared,
        new_run::Beginning,
        refusal::{Refusal, unfinished_run, wrong_strategy},
        target_image::swap_tag,
    },
    model::{run::record::RunRecord, server::node::NodeView, version::Version},
};

/// Continues the unfinished run if there is one, and otherwise creates a new run.
pub(crate) fn choose_run(
    version: &Version,
    image: Option<&str>,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    if let Some(run) = stored {
        return if run.kind().changes_membership() {
            Err(wrong_strategy(run, &cluster.reference))
        } else {
            let forward = reverse_rollback(run, version, beginning);
            retarget(forward.as_ref().unwrap_or(run), version, image, beginning)
        };
    }
    let Some(from) = beginning.starting_version(version, image)? else {
        return RunChoice::nothing_to_upgrade(
            beginning,
            version,
            beginning.step_to_pass_image(version),
        );
    };
    let image = beginning.image(image, &from, version);
    let run = beginning.run(from, version.clone(), image);
    Ok(RunChoice::new_run(run))
}

/// Applies the requested version and image to the unfinished run. The run can keep its target,
/// change only its image, or roll back to its original version. It can also switch to a third
/// version, but only if no server on the previous target has been leader and no responding server
/// runs that target.
fn retarget(
    run: &RunRecord,
    version: &Version,
    image: Option<&str>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    let same = *version == run.target.version;
    if run.is_restart() && !(same && image.is_none()) {
        return Err(unfinished_run(run, &cluster.reference));
    }
    if same && image.is_none_or(|image| image == run.target.image) {
        return Ok(RunChoice::resumed(run.clone()));
    }
    if same {
        let mut changed = run.clone();
        changed.target.ask_for(image.unwrap_or_default().to_owned());
        // The run took over the operator's upgrade but now has a different image. Setting
        // `superseded` makes the run write that image to the spec.
        if changed.took_over && !changed.cr_only {
            changed.superseded.get_or_insert_with(|| version.clone());
        }
        return Ok(RunChoice::resumed(changed));
    }
    if *version == run.from {
        return Ok(RunChoice::resumed(rolling_rollback_record(
            run, image, cluster,
        )));
    }
    let mut versions = beginning
        .observed
        .nodes
        .values()
        .filter_map(NodeView::version);
    let has_run = run.newest_active.iter().any(|led| *led != run.from);
    // Refuse the version that the run is rolling back from. Otherwise a CI pipeline that retries
    // the original upgrade command would undo the rollback.
    let is_abandoned = run.abandoned.as_ref() == Some(version);
    if !has_run
        && !is_abandoned
        && versions.all(|running| *running == run.from || running == version)
    {
        let mut changed = run.clone();
        changed.superseded = cluster.spec.version.parse().ok();
        changed.abandoned = None;
        changed.cr_only = false;
        changed.target.version = version.clone();
        let derived = || swap_tag(run.from_image.as_deref()?, &run.from, version);
        let declared = || declared::pending_image(cluster, beginning.observed, version);
        let image = image
            .map(ToOwned::to_owned)
            .or_else(declared)
            .or_else(derived);
        changed.target.ask_for(image.unwrap_or_default());
        return Ok(RunChoice::resumed(changed));
    }
    Err(Refusal::new(format!(
        "the upgrade from {} to {} is unfinished, and its target cannot be changed to {version} \
         any more",
        run.leaves(),
        run.target.version
    ))
    .run("To finish it", beginning.command("resume"))
    .run("To roll back", beginning.command("upgrade rollback")))
}

/// Applies `upgrade rollback` or `upgrade abort` to an unfinished rolling run.
pub(crate) fn undo(
    goal: &ColourGoal,
    run: &RunRecord,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    match goal {
        ColourGoal::Rollback if run.is_restart() => Err(unfinished_run(run, reference)),
        // Preflight refuses the rollback if the upgrade has passed its point of no return.
        ColourGoal::Rollback if run.abandoned.is_some() => Ok(RunChoice::resumed(run.clone())),
        ColourGoal::Rollback => Ok(RunChoice::resumed(rolling_rollback_record(
            run,
            None,
            beginning.cluster,
        ))),
        ColourGoal::Abort if !run.is_restart() => {
            let why = "abort applies to blue/green upgrades only, and the unfinished upgrade is a \
                       rolling one";
            Err(Refusal::new(why)
                .run("To roll it back", beginning.command("upgrade rollback"))
                .run("To finish it", beginning.command("resume")))
        }
        _ => Err(wrong_strategy(run, reference)),
    }
}
