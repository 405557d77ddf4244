//! Chooses the blue/green run: a new one, the unfinished one, or its rollback.

use crate::{
    decide::{
        diagnosis::obstacles::obstacles,
        operator::{
            promotion::{has_votes, is_promoting},
            roll_forward::reverse_rollback,
            rollback::retarget_to_original,
            unfinished::no_unfinished_run,
        },
        run_choice::{
            choice::RunChoice,
            goal::{ColourGoal, ColourOptions},
            new_run::Beginning,
            refusal::{Refusal, wrong_strategy},
        },
    },
    model::{
        advice::command::Command,
        blue_green::{
            blue_green_run::{BlueGreenRun, Until},
            revision::Revision,
        },
        cluster::Cluster,
        fact::Fact,
        run::record::RunRecord,
        version::Version,
    },
};

/// Chooses the run for a blue/green goal. `stored` is the unfinished run, if there is one.
pub(crate) fn choose_run(
    goal: &ColourGoal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    if let ColourGoal::Declared { image, options } = goal {
        let version = beginning.declared_version(stored)?;
        let goal = ColourGoal::upgrade(Some(version), image.clone(), *options);
        return Ok(choose_run(&goal, stored, beginning)?.or_end_pause(beginning));
    }
    let Some(run) = stored else {
        return match goal {
            ColourGoal::To {
                version,
                image,
                options,
            } => begin_run(version, image.as_deref(), *options, beginning),
            _ => Err(no_unfinished_run(beginning.cluster)),
        };
    };
    continue_run(goal, run, beginning)
}

/// Applies the goal to the unfinished run.
fn continue_run(
    goal: &ColourGoal,
    run: &RunRecord,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    let forward = match goal {
        ColourGoal::To { version, .. } => reverse_rollback(run, version, beginning),
        _ => None,
    };
    let run = forward.as_ref().unwrap_or(run);
    let back = run.abandoned.is_some();
    let Some(colours) = &run.blue_green else {
        return Err(wrong_strategy(run, reference));
    };
    let with = |until: Until, options: Option<ColourOptions>| {
        let mut changed = run.clone();
        let options = options.unwrap_or(ColourOptions::DEFAULT);
        changed.blue_green = Some(BlueGreenRun {
            until,
            soak_s: colours.soak_s.max(options.soak.as_secs()),
            delete_blue_volumes: colours.delete_blue_volumes || options.delete_blue_volumes,
            delete_leftover_volumes: colours.delete_leftover_volumes
                || options.delete_leftover_volumes,
            ..colours.clone()
        });
        RunChoice::resumed(changed)
    };
    if !back && let Some(refusal) = refuse_stop_after_promotion(goal, beginning, colours) {
        return Err(refusal);
    }
    match goal {
        ColourGoal::Promote { until } if !back => Ok(with(*until, None)),
        ColourGoal::To {
            version,
            image,
            options,
        } if !back && *version == run.target.version => {
            if image
                .as_ref()
                .is_some_and(|image| *image != run.target.image)
            {
                let why = "green's image cannot be changed, because its name is derived from the \
                           version and image";
                return Err(Refusal::new(why).run(
                    "Remove this green first",
                    beginning.command("upgrade abort"),
                ));
            }
            Ok(with(options.until.unwrap_or(colours.until), Some(*options)))
        }
        ColourGoal::Promote { .. } | ColourGoal::To { .. } | ColourGoal::Declared { .. } => {
            Err(Refusal::new(format!(
                "run {} to {} is unfinished{}",
                run.id,
                run.target.version,
                if back { " (it is a rollback)" } else { "" }
            ))
            .run("To finish it", beginning.command("resume")))
        }
        ColourGoal::Abort | ColourGoal::Rollback if back => Ok(RunChoice::resumed(run.clone())),
        ColourGoal::Abort | ColourGoal::Rollback if is_removing_blue(beginning, colours) => {
            Err(Refusal::new(
                "a rollback is no longer possible, because the removal of blue has started",
            )
            .steps(obstacles(None, run, beginning.observed))
            .run("To finish the upgrade", beginning.command("resume")))
        }
        ColourGoal::Abort if has_votes(beginning, colours) => {
            let why = "green's promotion has started, so removing it now could lose quorum";
            Err(Refusal::new(why).run(
                "To promote blue again and then remove green",
                beginning.command("upgrade rollback"),
            ))
        }
        ColourGoal::Abort | ColourGoal::Rollback => {
            Ok(RunChoice::resumed(retarget_to_original(run, None)))
        }
    }
}

/// Whether the removal of blue has begun.
fn is_removing_blue(beginning: &Beginning<'_>, colours: &BlueGreenRun) -> bool {
    let status = beginning.cluster.blue_green();
    status.is_some_and(|status| status.removes_blue(&colours.green))
}

/// Refuses a request to stop before promotion if promotion has already started.
fn refuse_stop_after_promotion(
    goal: &ColourGoal,
    beginning: &Beginning<'_>,
    colours: &BlueGreenRun,
) -> Option<Refusal> {
    let until = match goal {
        ColourGoal::Promote { until } => Some(*until),
        ColourGoal::To { options, .. } | ColourGoal::Declared { options, .. } => options.until,
        ColourGoal::Abort | ColourGoal::Rollback => None,
    };
    (until == Some(Until::Ready) && is_promoting(beginning)).then(|| {
        let why = "green's promotion has already started, so the run cannot stop before it";
        let refusal = Refusal::new(why).run("To continue", beginning.command("resume"));
        if is_removing_blue(beginning, colours) {
            return refusal;
        }
        refusal.run("To roll back", beginning.command("upgrade rollback"))
    })
}

fn begin_run(
    version: &Version,
    image: Option<&str>,
    options: ColourOptions,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    let refused = |text: String| Refusal::new(text);
    if !cluster.uses_blue_green() {
        return Err(refused(
            "spec.upgrade.strategy is not BlueGreen, and baoctl does not change it".to_owned(),
        )
        .run(
            "To upgrade this cluster",
            Command::baoctl("upgrade rolling", &cluster.reference).flag("--to", version),
        ));
    }
    let Some(from) = beginning.starting_version(version, image)? else {
        return RunChoice::nothing_to_upgrade(
            beginning,
            version,
            beginning.step_to_pass_image(version),
        );
    };
    let image = beginning.image(image, &from, version);
    let mut run = beginning.run(from, version.clone(), image);
    let green = run.declared_revision(cluster);
    let colours = plan_blue_green(green, options, cluster)?;
    if colours.green == colours.blue {
        return Err(refused(format!(
            "green would have the same name as blue ({}), because the version, image and replicas \
             are unchanged",
            colours.blue
        )));
    }
    run.set_blue_green(colours);
    Ok(RunChoice::Run {
        run: Box::new(run),
        resumed: false,
    })
}

/// The blue/green part of a new run record, from the flags and the OpenBaoCluster.
pub(super) fn plan_blue_green(
    green: Revision,
    options: ColourOptions,
    cluster: &Cluster,
) -> Result<BlueGreenRun, Refusal> {
    let (blue, operator) =
        (cluster.blue_revision().cloned().zip(cluster.operator())).ok_or_else(|| {
            Refusal::new(
                "the serving StatefulSet is unknown: status.blueGreen does not name it, and the \
                 cluster does not have exactly one",
            )
        })?;
    let spec = &operator.spec.blue_green_spec;
    let min_sync = match &spec.min_sync_duration {
        Fact::Known(duration) => *duration,
        Fact::Unknown(why) => {
            return Err(Refusal::new(format!(
                "spec.upgrade.blueGreen.verification.minSyncDuration cannot be read: {why}"
            )));
        }
    };
    let until = if spec.auto_promote {
        Until::Done
    } else {
        Until::Ready
    };
    Ok(BlueGreenRun {
        blue,
        green,
        until: options.until.unwrap_or(until),
        min_sync_s: min_sync.as_secs(),
        soak_s: options.soak.as_secs(),
        hook_passed_at: None,
        cut_over_at: None,
        delete_leftover_volumes: options.delete_leftover_volumes,
        delete_blue_volumes: options.delete_blue_volumes,
        earlier_claims: None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{example::Example, example_parts::blue_green_run},
        model::blue_green::status::{BlueGreenPhase, BlueGreenStatus},
    };

    #[test]
    fn until_ready_is_refused_once_promotion_has_started() {
        let mut world = Example::three("2.6.2");
        let revision = |version: &str| Revision::of(version, "openbao", 3);
        let mut run = world.run.clone();
        run.blue_green = Some(blue_green_run(revision("2.6.2"), revision("2.7.2")));
        let mut chosen_in = |phase: BlueGreenPhase| {
            world.operator().status.blue_green = Some(BlueGreenStatus {
                phase: Some(phase),
                ..BlueGreenStatus::default()
            });
            let until = Until::Ready;
            choose_run(
                &ColourGoal::Promote { until },
                Some(&run),
                &world.beginning(),
            )
            .map(drop)
        };
        assert_eq!(chosen_in(BlueGreenPhase::Syncing), Ok(()));
        let refusal = chosen_in(BlueGreenPhase::Promoting).expect_err("votes are given");
        assert!(
            refusal.message.contains("cannot stop before"),
            "{refusal:?}"
        );
    }
}
