//! Which runs and commands this protocol allows.

use super::completion::can_operator_continue;
use crate::{
    decide::{
        operator::unfinished::no_unfinished_run,
        run_choice::{Beginning, ColourGoal, Refusal},
    },
    model::{
        advice::command::Command,
        run::{
            intent::{DriverChange, Order},
            record::RunRecord,
            run_kind::RunKind,
        },
    },
};

/// The stored run as one of this protocol. The operator can have been upgraded since the run began.
pub(crate) fn adopt(run: &RunRecord) -> Result<RunRecord, Refusal> {
    if run.kind().changes_membership() {
        let why =
            "a blue/green upgrade is unfinished, but this operator has no blue/green upgrades";
        return Err(
            Refusal::new(why).hint("Return the operator to 0.7, and finish or abort the upgrade")
        );
    }
    Ok(RunRecord {
        v: RunRecord::FORMAT_ON_DELETE,
        order: Order::LeaderLast,
        cr_only: false,
        ..run.clone()
    })
}

/// An earlier operator would let Kubernetes replace every pod as soon as the run unpaused it.
pub(crate) fn refuse_under_earlier_operator(stored: Option<&RunRecord>) -> Result<(), Refusal> {
    if stored.is_some_and(|it| matches!(it.kind(), RunKind::OnDelete(_))) {
        let why = "the unfinished run began beside operator 0.8, but an earlier operator now \
                   manages the cluster";
        return Err(Refusal::new(why).hint("Install operator 0.8 again, and repeat this command"));
    }
    Ok(())
}

pub(crate) fn refuse_blue_green(
    goal: &ColourGoal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Refusal {
    let reference = &beginning.cluster.reference;
    let refusal = Refusal::new("this operator has no blue/green upgrades");
    let rolling = Command::baoctl("upgrade rolling", reference);
    match (goal, stored) {
        (ColourGoal::Rollback, _) => no_unfinished_run(beginning.cluster),
        (_, Some(run)) => refusal.run(
            "To finish the unfinished run",
            run.resume_command(reference),
        ),
        (ColourGoal::To { version, image, .. }, None) => refusal.run(
            "To upgrade one pod at a time",
            rolling
                .flag("--to", version)
                .optional("--image", image.as_ref()),
        ),
        (_, None) => refusal.run("To upgrade one pod at a time", rolling),
    }
}

pub(crate) fn find_driver_obstacle(
    run: &RunRecord,
    driver_change: DriverChange,
    beginning: &Beginning<'_>,
) -> Option<&'static str> {
    match driver_change {
        DriverChange::FromOperatorLater => Some(
            "--cr-only does not apply to this operator, because a take-over writes no StatefulSet",
        ),
        DriverChange::ToOperator if run.is_restart() => {
            Some("the operator does not recognize a restart as unfinished work")
        }
        DriverChange::ToOperator
            if beginning.cluster.is_paused() && !beginning.cluster.has_acknowledged_pause() =>
        {
            Some("no operator has acknowledged the pause, so nothing would continue the upgrade")
        }
        DriverChange::ToOperator if !can_operator_continue(run, beginning.observed) => {
            Some("the operator continues only an upgrade whose pod template it publishes itself")
        }
        _ => None,
    }
}
