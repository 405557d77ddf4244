//! Chooses the run on a Helm chart cluster.

use super::{set_image, template_run};
use crate::{
    decide::{
        diagnosis::{another_target, restore_path::Downgrade},
        run_choice::{
            Beginning, ColourGoal, Goal, Refusal, RunChoice, pause_to_end, refusal,
            refusal::remove_record_command, restart,
        },
        safety::irreversible,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        kubernetes::chart_hold::ALL_PODS,
        run::{intent::DriverChange, record::RunRecord},
        server::node::NodeView,
    },
};

/// Refuses a run record that belongs to another cluster, and `--take-over` on a command that can
/// start a run.
pub(crate) fn validate_request(
    goal: &Goal,
    driver_change: DriverChange,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<(), Refusal> {
    if let Some(refusal) = stored.and_then(|run| refuse_foreign_run(run, beginning)) {
        return Err(refusal);
    }
    if driver_change.takes_over() && goal.may_begin() {
        let why = format!(
            "--take-over needs an operator, and {} uses the Helm chart",
            beginning.cluster.reference
        );
        return Err(Refusal::usage(why).hint("Run the command again without --take-over"));
    }
    Ok(())
}

pub(crate) fn choose_run(
    goal: &Goal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    match (goal, stored) {
        (Goal::Colours(goal), _) => Err(refuse_operator_command(goal, stored, beginning)),
        (Goal::To { version, image }, _) => {
            let choice =
                template_run::choose_run(version.as_ref(), image.as_deref(), stored, beginning)?;
            // A sync that changes no pod must still end the hold that its first hook set.
            let is_held = beginning
                .observed
                .voters
                .known()
                .is_some_and(|set| set.partition() == Some(ALL_PODS));
            Ok(if is_held {
                choice.or_end_pause(beginning)
            } else {
                choice
            })
        }
        (Goal::SetImage { version, image }, _) => {
            set_image::choose_run(version, image.as_deref(), stored, beginning)
        }
        (Goal::Restart, None) => new_restart(beginning),
        (Goal::Restart, Some(run)) => {
            restart::refuse_during_upgrade(run, reference)?;
            if has_become_an_upgrade(run, beginning) {
                let why = format!(
                    "the template of {reference} has changed since the restart started, so \
                     finishing it would also apply that change"
                );
                let resume = Command::baoctl("resume", reference);
                return Err(Refusal::new(why).run("To apply the current template", resume));
            }
            template_run::choose_run(None, None, stored, beginning)
        }
        (Goal::Resume { end_pause, .. }, None) => {
            let pause = pause_to_end(beginning.cluster, beginning.user, *end_pause)?;
            Ok(pause.map_or_else(RunChoice::nothing_to_resume, RunChoice::EndPause))
        }
        (Goal::Resume { driver_change, .. }, Some(run)) if *driver_change != DriverChange::None => {
            let why = "this cluster has no operator to take the upgrade from or hand it to";
            Err(Refusal::new(why).run("To finish it", run.resume_command(reference)))
        }
        (Goal::Resume { .. }, Some(_)) => template_run::choose_run(None, None, stored, beginning),
    }
}

pub(crate) fn new_restart(beginning: &Beginning<'_>) -> Result<RunChoice, Refusal> {
    let apply = NextStep::run(
        "To apply the template",
        Command::baoctl("upgrade rolling", &beginning.cluster.reference),
    );
    // Prefer the version that a server reports. On a chart cluster, the version in the status is
    // only taken from the image's tag.
    let observed = beginning.observed;
    let reported = observed.nodes.values().find_map(NodeView::version);
    let mut run = restart::new_record(beginning, reported, apply)?;
    run.target.revision = observed.voters.known().map(|it| it.update_revision.clone());
    run.superseded = None;
    Ok(RunChoice::new_run(run))
}

/// Returns true if the pod template has changed since the restart began. A later command may
/// already have retargeted the run to the new template, so this also checks whether the run now
/// changes the version.
fn has_become_an_upgrade(run: &RunRecord, beginning: &Beginning<'_>) -> bool {
    let voters = beginning.observed.voters.known();
    run.from != run.target.version
        || voters.is_some_and(|it| run.target.revision.as_ref() != Some(&it.update_revision))
}

/// Refuses to resume a run that was recorded for another cluster: the StatefulSet has a different
/// UID, and all responding servers report a different cluster ID. The record's snapshot, waivers
/// and leader history do not apply to this cluster.
///
/// The record is not discarded automatically, because the servers may only have lost their volumes.
fn refuse_foreign_run(run: &RunRecord, beginning: &Beginning<'_>) -> Option<Refusal> {
    let cluster = beginning.cluster;
    if cluster.uid == run.target.cluster_uid {
        return None;
    }
    let pinned = run.target.cluster_id.as_ref()?;
    let nodes = beginning.observed.nodes.values();
    let mut ids = nodes.filter_map(|node| node.health.known()?.cluster_id.as_ref());
    if ids.clone().any(|id| id == pinned) {
        return None;
    }
    let why = format!(
        "the unfinished run {} belongs to the OpenBao cluster {pinned}, but the servers of {} \
         belong to {}",
        run.id,
        cluster.reference,
        ids.next()?
    );
    Some(Refusal::new(why).run(
        "If you reinstalled the cluster on purpose, discard that run",
        remove_record_command(cluster),
    ))
}

fn all_pods_match_template(beginning: &Beginning<'_>) -> bool {
    let voters = beginning.observed.voters.known();
    voters.is_some_and(|set| {
        set.pods
            .iter()
            .all(|pod| pod.revision == set.update_revision)
    })
}

/// Refuses a command that needs the operator, and suggests the Helm chart equivalent.
fn refuse_operator_command(
    goal: &ColourGoal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Refusal {
    let cluster = &beginning.cluster.reference;
    // For `abort` and `rollback`, give advice on the unfinished run. The default advice, to upgrade
    // the pods, could make the upgrade irreversible when the user wants to undo it.
    let unfinished = match goal {
        ColourGoal::Abort | ColourGoal::Rollback => stored,
        _ => None,
    };
    let why = format!("{cluster} uses the Helm chart, and this command requires the operator");
    let refusal = Refusal::new(why);
    match unfinished {
        Some(run) if !irreversible::is_known_reversible(run, beginning.observed) => {
            let newest = another_target::newest(run);
            let refusal = refusal.hint(format!(
                "Do not set the template back to {}: if a {newest} server has been the leader, no \
                 older server can lead",
                run.from
            ));
            match run.abandoned {
                Some(_) => refusal.steps(another_target::suggest_finishing(run, cluster)),
                None => refusal.run("To finish the upgrade", run.resume_command(cluster)),
            }
        }
        Some(run) => refusal.steps([another_target::require_git_revert(
            another_target::suggest_rollback(run, cluster, ""),
            run,
            Some(beginning.cluster),
        )]),
        None if stored.is_none()
            && matches!(goal, ColourGoal::Rollback)
            && all_pods_match_template(beginning) =>
        {
            refusal::nothing_to_roll_back(cluster, Downgrade::of(false, beginning.observed))
        }
        None => refusal.run(
            "To upgrade the pods to their template",
            Command::baoctl("upgrade rolling", cluster),
        ),
    }
}
