//! Which blue/green run this is: a new one, the unfinished one, or the way back.

use crate::{
    decide::{another_target, in_the_way::in_the_way},
    model::{
        blue_green::BlueGreenPhase,
        blue_green_run::{BlueGreenRun, Until},
        cluster::Cluster,
        fact::Fact,
        names::ClusterRef,
        record::RunRecord,
        revision::Revision,
        version::Version,
    },
};

use super::{
    choice::RunChoice,
    goal::{ColourGoal, ColourOptions},
    new_run::Beginning,
    refusal::{Refusal, of_other_strategy, unfinished_run},
    way_back::turned_back,
    way_forward::turned_forward,
};

/// Looks at the unfinished run, where there is one, and decides.
pub(super) fn chosen(
    goal: &ColourGoal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    if beginning.cluster.chart.is_some() {
        return Err(of_a_chart(goal, stored, reference));
    }
    if let ColourGoal::Declared { image, options } = goal {
        let version = beginning.declared_version(stored)?;
        let goal = ColourGoal::upgrade(Some(version), image.clone(), *options);
        return Ok(chosen(&goal, stored, beginning)?.or_end_pause(beginning));
    }
    let mut on = format!("{} -n {}", reference.name, reference.namespace);
    if stored.is_some() && beginning.cluster.run == Fact::Known(None) {
        on.push_str(" --take-over");
    }
    let Some(run) = stored else {
        return match goal {
            ColourGoal::To {
                version,
                image,
                options,
            } => begun(version, image.as_deref(), *options, beginning),
            _ => Err(none_under_way(beginning.cluster, &on)),
        };
    };
    continued(goal, run, beginning, &on)
}

/// Applies the goal to the unfinished run. `on` names the cluster in printed commands.
fn continued(
    goal: &ColourGoal,
    run: &RunRecord,
    beginning: &Beginning<'_>,
    on: &str,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    let forward = match goal {
        ColourGoal::To { version, .. } => turned_forward(run, version, beginning),
        _ => None,
    };
    let run = forward.as_ref().unwrap_or(run);
    let back = run.abandoned.is_some();
    let Some(colours) = &run.blue_green else {
        return match goal {
            ColourGoal::Rollback if run.is_restart() => Err(unfinished_run(run, reference)),
            // Preflight refuses it where the new version has led across a one-way pair.
            ColourGoal::Rollback if back => Ok(RunChoice::resumed(run.clone())),
            ColourGoal::Rollback => Ok(RunChoice::resumed(turned_back(run, None))),
            ColourGoal::Abort if !run.is_restart() => Err(Refusal::new("the unfinished upgrade is a rolling upgrade, and abort applies to blue/green upgrades only")
                .hint(format!("to roll it back: baoctl upgrade rollback {on}"))
                .hint(format!("to finish it: baoctl resume {on}"))),
            _ => Err(of_other_strategy(run, reference)),
        };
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
    if !back && let Some(refusal) = behind_the_gate(goal, (beginning, colours), on) {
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
                return Err(Refusal::new(
                    "another image is another green: its name comes from version and image",
                )
                .hint(format!(
                    "to remove this green first: baoctl upgrade abort {on}"
                )));
            }
            Ok(with(options.until.unwrap_or(colours.until), Some(*options)))
        }
        ColourGoal::Promote { .. } | ColourGoal::To { .. } | ColourGoal::Declared { .. } => {
            Err(Refusal::new(format!(
                "run {} to {} is unfinished{}",
                run.id,
                run.target.version,
                if back { ", on its way back" } else { "" }
            ))
            .hint(format!("to finish it: baoctl resume {on}")))
        }
        ColourGoal::Abort | ColourGoal::Rollback if back => Ok(RunChoice::resumed(run.clone())),
        ColourGoal::Abort | ColourGoal::Rollback if is_going(beginning, colours) => {
            let mut error =
                Refusal::new("blue is being removed, or is gone: it cannot be gone back to");
            for line in in_the_way(None, run, beginning.observed) {
                error = error.hint(line);
            }
            Err(error.hint(format!("to finish the upgrade: baoctl resume {on}")))
        }
        ColourGoal::Abort if has_votes(beginning, colours) => Err(Refusal::new(
            "green has votes: removing it now would take them from the cluster",
        )
        .hint(format!(
            "to give them back to blue first: baoctl upgrade rollback {on}"
        ))),
        ColourGoal::Abort | ColourGoal::Rollback => Ok(RunChoice::resumed(turned_back(run, None))),
    }
}

/// What such a cluster has in its place.
fn of_a_chart(goal: &ColourGoal, stored: Option<&RunRecord>, cluster: &ClusterRef) -> Refusal {
    let on = format!("{} -n {}", cluster.name, cluster.namespace);
    // Forward may be through the door that somebody wants to go back from.
    let unfinished = stored.filter(|_| matches!(goal, ColourGoal::Abort | ColourGoal::Rollback));
    let why = format!(
        "{cluster} is a cluster of the Helm chart, and blue/green needs the operator's resource"
    );
    Refusal::new(why).hint(unfinished.map_or_else(
        || format!("to bring its pods to their template: baoctl upgrade rolling {on}"),
        |run| another_target::back(run, &on, &run.resume_line(cluster), ""),
    ))
}

/// There is no record. A run that was killed before it wrote one may have left
/// its lock.
pub(super) fn none_under_way(cluster: &Cluster, on: &str) -> Refusal {
    let error = Refusal::new("no upgrade is unfinished on this cluster");
    let strategy = if cluster.spec.blue_green {
        "bluegreen"
    } else {
        "rolling"
    };
    let lock = cluster.status.operation_lock.as_ref();
    match lock.filter(|lock| lock.is_baoctl()) {
        None => error.hint(format!(
            "to begin one: baoctl upgrade {strategy} {on} --to VERSION"
        )),
        Some(lock) => error
            .hint(format!(
                "{} holds the operation lock and has recorded no run; where it is not at work any more, to go on: baoctl upgrade {strategy} {on} --to VERSION",
                lock.holder
            ))
            .hint(format!(
                "to give it up: kubectl -n {} patch openbaocluster {} --subresource status --type merge -p '{{\"status\":{{\"operationLock\":null}}}}'",
                cluster.reference.namespace, cluster.reference.name
            )),
    }
}

/// Whether the removal of blue has begun.
fn is_going(beginning: &Beginning<'_>, colours: &BlueGreenRun) -> bool {
    let status = beginning.cluster.status.blue_green.as_ref();
    status.is_some_and(|status| status.removes_blue(&colours.green))
}

/// Why a run does not stop where it is asked to, if it is past that already.
fn behind_the_gate(
    goal: &ColourGoal,
    (beginning, colours): (&Beginning<'_>, &BlueGreenRun),
    on: &str,
) -> Option<Refusal> {
    let until = match goal {
        ColourGoal::Promote { until } => Some(*until),
        ColourGoal::To { options, .. } | ColourGoal::Declared { options, .. } => options.until,
        ColourGoal::Abort | ColourGoal::Rollback => None,
    };
    (until == Some(Until::Ready) && is_promoting(beginning)).then(|| {
        let why = "green was to be given votes already: the run cannot stop before that any more";
        let refusal = Refusal::new(why).hint(format!("to go on: baoctl resume {on}"));
        if is_going(beginning, colours) {
            return refusal;
        }
        refusal.hint(format!("to go back: baoctl upgrade rollback {on}"))
    })
}

/// Whether green's first vote was about to be asked for, by the phase that was written.
pub(super) fn is_promoting(beginning: &Beginning<'_>) -> bool {
    let status = beginning.cluster.status.blue_green.as_ref();
    let phase = status.and_then(|status| status.phase.as_ref());
    phase.is_some_and(|phase| {
        !matches!(
            phase,
            BlueGreenPhase::Idle
                | BlueGreenPhase::DeployingGreen
                | BlueGreenPhase::JoiningMesh
                | BlueGreenPhase::Syncing
        )
    })
}

/// Whether green may have a vote: by the leader's list, or because it was asked
/// for. What cannot be seen may be.
pub(crate) fn has_votes(beginning: &Beginning<'_>, colours: &BlueGreenRun) -> bool {
    let begun = is_promoting(beginning);
    let prefix = format!(
        "{}-",
        colours.green.statefulset(&beginning.cluster.reference.name)
    );
    let votes = match &beginning.observed.membership {
        Fact::Known(membership) => membership.voters().any(|peer| peer.id.starts_with(&prefix)),
        Fact::Unknown(_) => begun,
    };
    votes || begun
}

fn begun(
    version: &Version,
    image: Option<&str>,
    options: ColourOptions,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    let refused = |text: String| Refusal::new(text);
    if !cluster.spec.blue_green {
        return Err(refused(
            "spec.upgrade.strategy is not BlueGreen, and baoctl does not change it".to_owned(),
        )
        .hint(format!(
            "for this cluster: baoctl upgrade rolling {} -n {} --to {version}",
            cluster.reference.name, cluster.reference.namespace
        )));
    }
    let Some(from) = beginning.leaves(version, image)? else {
        return Ok(RunChoice::there_already(&cluster.reference, version));
    };
    let image = beginning.image(image, &from, version);
    let green = Revision::of(&version.to_string(), &image, cluster.spec.replicas);
    let colours = planned(green, options, cluster)?;
    if colours.green == colours.blue {
        return Err(refused(format!(
            "green would have blue's own name ({}): version, image and replicas are the same",
            colours.blue
        )));
    }
    let mut run = beginning.run(from, version.clone(), image);
    run.blue_green = Some(colours);
    Ok(RunChoice::Run {
        run: Box::new(run),
        resumed: false,
    })
}

/// The blue/green part of a new record, from the flags and the spec.
pub(super) fn planned(
    green: Revision,
    options: ColourOptions,
    cluster: &Cluster,
) -> Result<BlueGreenRun, Refusal> {
    let blue = cluster.status.blue_revision().cloned().ok_or_else(|| {
        Refusal::new("which StatefulSet serves is not known: status.blueGreen does not say it, and there is not exactly one")
    })?;
    let spec = &cluster.spec.blue_green_spec;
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
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{example::Example, example_parts::colours},
        model::blue_green::BlueGreenStatus,
    };

    #[test]
    fn no_run_stops_at_a_gate_that_is_behind_it() {
        let mut world = Example::three("2.6.2");
        let revision = |version: &str| Revision::of(version, "openbao", 3);
        let mut run = world.run.clone();
        run.blue_green = Some(colours(revision("2.6.2"), revision("2.7.2")));
        let mut chosen_in = |phase: BlueGreenPhase| {
            world.cluster().status.blue_green = Some(BlueGreenStatus {
                phase: Some(phase),
                ..BlueGreenStatus::default()
            });
            let until = Until::Ready;
            chosen(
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
