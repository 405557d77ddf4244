//! The state and the next steps to report after a run has stopped or halted.

use super::confirm::stop_message;
use crate::{
    commands::status::admission,
    decide::{
        diagnosis::{another_target, stall},
        facts::versions::is_one_way,
        stuck_upgrade,
    },
    engine::{End, Outcome, StopReason},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::Problem,
        blue_green::blue_green_run::Until,
        cluster::Cluster,
        names::ClusterRef,
        observation::Observation,
        run::{
            halt::{Halt, HaltReason},
            record::RunRecord,
            upgrade_line::UpgradeLine,
        },
    },
    ui::document::UpgradeResult,
};

/// Completes the result from the cluster as the run left it. `before` is the cluster at the start.
pub(super) fn complete_result(
    result: &mut UpgradeResult,
    outcome: &Outcome,
    before: &Cluster,
    user: &str,
) {
    let run = &outcome.run;
    let last = &*outcome.last;
    let stored = last.cluster.known().and_then(|it| it.run.known());
    if let Some(stored) = stored {
        result.recorded = stored.as_ref().is_some_and(|it| it.id == run.id);
    }
    let steps = match &outcome.end {
        End::Finished => return,
        End::Halted(halt) => {
            if let Some(halt) = &mut result.halt {
                let steps = std::mem::take(&mut halt.next_steps);
                halt.advise(admission::after_run(&steps, last, user));
            }
            default_halt_steps(halt, run, &before.reference)
        }
        End::Stopped { why, .. } if !outcome.begun => {
            result.message = Some(format!("{}: nothing was changed", why.text()));
            return;
        }
        End::Stopped { why, .. } if stored == Some(&None) && *why != StopReason::HandedOver => {
            result.message = Some(format!("{}: no run is recorded", why.text()));
            let again = UpgradeLine::to_start(run, &before.reference);
            vec![NextStep::run("To finish the upgrade", again)]
        }
        &End::Stopped { why, safe } => {
            let mut messages = vec![if run.cr_only {
                format!(
                    "{}: the operator may be running again; the command below finishes the upgrade",
                    why.text()
                )
            } else {
                stop_message(why, safe, outcome.health.at_risk(), run)
            }];
            let pause = last
                .cluster
                .known()
                .and_then(|it| it.pause_requested.as_ref());
            messages.extend(
                pause
                    .filter(|it| it.by != user)
                    .map(|it| format!("paused by {it}")),
            );
            let causes = outcome
                .problems
                .iter()
                .filter(|it| why == StopReason::TimedOut && stall::is_cause(it));
            messages.extend(causes.clone().map(|it| it.message.clone()));
            result.message = Some(messages.join("; "));
            causes
                .flat_map(Problem::advice)
                .chain(steps_after_stop(why, run, before, last))
                .collect()
        }
    };
    result.advise(admission::after_run(&steps, last, user));
}

/// The next steps after a requested stop. Only the run itself knows that it has reached a gate.
fn steps_after_stop(
    why: StopReason,
    run: &RunRecord,
    seen: &Cluster,
    last: &Observation,
) -> Vec<NextStep> {
    let cluster = &seen.reference;
    let undo = |step| another_target::require_git_revert(step, run, Some(seen));
    let command = |subcommand| Command::baoctl(subcommand, cluster);
    let resume = NextStep::run("To continue", run.resume_command(cluster));
    let promote = |description| {
        NextStep::run(
            description,
            command("upgrade promote").words(run.verify_flag()),
        )
    };
    let mut next = match why {
        StopReason::AtTheDoor => vec![
            resume,
            undo(another_target::suggest_rollback(run, cluster, "")),
        ],
        StopReason::Reached(Until::Ready) => vec![
            promote("To promote green and finish"),
            undo(NextStep::run("To remove green", command("upgrade abort"))),
        ],
        StopReason::Reached(_) if is_one_way(&run.from, &run.target.version) => {
            vec![promote("To remove blue and finish")]
        }
        StopReason::Reached(_) => vec![
            promote("To remove blue and finish"),
            undo(another_target::suggest_rollback(run, cluster, "")),
        ],
        StopReason::HandedOver => {
            return vec![NextStep::run(
                "To wait for the operator",
                command("status").arg("--wait"),
            )];
        }
        _ => stuck_upgrade::of_recorded(last).unwrap_or_else(|| vec![resume]),
    };
    next.push(NextStep::run(
        "To see the cluster's state",
        command("status"),
    ));
    next
}

/// Returns default next steps for a halt that has none. That happens if the cluster could not be
/// read, or if another process has it.
fn default_halt_steps(halt: &Halt, run: &RunRecord, cluster: &ClusterRef) -> Vec<NextStep> {
    if !halt.next.is_empty() || halt.reason == HaltReason::ClusterGone {
        return Vec::new();
    }
    let when = if halt.is_by_another() {
        "If the other process exits before the upgrade is finished, run"
    } else {
        "When the API server responds again, run"
    };
    vec![
        NextStep::run(when, run.resume_command(cluster)),
        NextStep::run(
            "To see the cluster's state",
            Command::baoctl("status", cluster),
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    #[test]
    fn a_run_that_another_process_has_taken_over_does_not_blame_the_api_server() {
        let world = Example::three("2.6.2");
        let cluster = &world.observed.cluster.known().expect("a cluster").reference;
        let halt = Halt::new(HaltReason::LockLost, "another run has taken over");
        let steps = default_halt_steps(&halt, &world.run, cluster);
        assert!(steps[0].description.contains("other process"), "{steps:?}");
    }
}
