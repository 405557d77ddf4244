//! Chooses the run under an operator.

use super::{take_over, unfinished};
use crate::{
    decide::{
        diagnosis::{another_target, restore_path::Downgrade},
        operator::rolling_run,
        platform,
        run_choice::{
            Beginning, ColourGoal, Goal, Refusal, RunChoice, declared, refusal, restart,
            target_image,
        },
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        run::{intent::DriverChange, record::RunRecord},
    },
};

pub(crate) fn choose_run(
    goal: &Goal,
    driver_change: DriverChange,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    match declared::stage(cluster, beginning.observed) {
        Some(_) if driver_change.takes_over() => {
            let mut run = take_over::record(beginning)?;
            run.cr_only = driver_change == DriverChange::FromOperatorLater;
            Ok(apply_goal(goal, Some(&run), beginning)?.into_new_run())
        }
        Some(_) => match goal {
            Goal::Colours(ColourGoal::Promote { .. }) if cluster.uses_blue_green() => {
                Err(take_over::refuse_without_flag(beginning, "upgrade promote"))
            }
            Goal::Colours(ColourGoal::Abort) if cluster.uses_blue_green() => {
                Err(take_over::refuse_without_flag(beginning, "upgrade abort"))
            }
            Goal::Colours(ColourGoal::Abort | ColourGoal::Rollback) => Err(
                take_over::refuse_without_flag(beginning, "upgrade rollback"),
            ),
            _ => apply_goal(goal, None, beginning),
        },
        None => apply_goal(goal, stored, beginning),
    }
}

/// Applies the goal to the cluster and its unfinished run, if there is one.
fn apply_goal(
    goal: &Goal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    let choice = match (
        &target_image::with_vendor_suffix(goal, beginning.cluster),
        stored,
    ) {
        (Goal::Colours(goal @ (ColourGoal::Rollback | ColourGoal::Abort)), Some(run))
            if run.blue_green.is_none() =>
        {
            rolling_run::undo(goal, run, beginning)?
        }
        (Goal::Colours(ColourGoal::Rollback), None) if beginning.cluster.lock().is_none() => {
            return Err(refusal::nothing_to_roll_back(reference, Downgrade::Denied));
        }
        (Goal::Colours(goal), _) => {
            platform::run_choice::choose_blue_green(goal, stored, beginning)?
        }
        (
            Goal::To {
                version: None,
                image,
            },
            _,
        ) => {
            let corrected =
                stored.and_then(|run| another_target::corrected_spec(run, beginning.observed));
            let declared_image = corrected
                .as_ref()
                .and(beginning.cluster.spec.image.as_deref());
            let version = corrected.map_or_else(|| beginning.declared_version(stored), Ok)?;
            rolling_run::choose_run(
                &version,
                image.as_deref().or(declared_image),
                stored,
                beginning,
            )?
            .or_end_pause(beginning)
        }
        (
            Goal::To {
                version: Some(version),
                image,
            },
            _,
        ) => rolling_run::choose_run(version, image.as_deref(), stored, beginning)?,
        (Goal::SetImage { .. }, _) => {
            let why = "--set-image applies to Helm chart clusters only";
            let hint = "Omit the flag. On operator clusters, --to and --image always set the image";
            return Err(Refusal::usage(why).hint(hint));
        }
        (Goal::Restart, None) => {
            let status = Command::baoctl("status", reference);
            let status = NextStep::run("To see the operator's progress", status);
            RunChoice::new_run(restart::new_record(beginning, None, status)?)
        }
        (Goal::Restart, Some(run)) => {
            restart::refuse_during_upgrade(run, reference)?;
            unfinished::choose_run(DriverChange::None, false, stored, beginning)?
        }
        (
            Goal::Resume {
                driver_change,
                end_pause,
            },
            _,
        ) => unfinished::choose_run(*driver_change, *end_pause, stored, beginning)?,
    };
    Ok(choice)
}
