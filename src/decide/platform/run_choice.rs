//! Selects the rules that choose a run.

use crate::{
    decide::{
        chart, operator,
        operator::{on_delete, partition},
        run_choice::{
            Beginning, ColourGoal, Goal, Refusal, RunChoice,
            work::{Aim, Facts, Purpose, Run, Work},
        },
    },
    model::{
        operator::profile::Protocol,
        platform::Platform,
        run::{intent::DriverChange, record::RunRecord, run_kind::RunKind},
    },
};

/// Chooses the run for `goal`. `stored` is the unfinished run.
pub(crate) fn choose_run(
    goal: &Goal,
    driver_change: DriverChange,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    match beginning.cluster.platform() {
        Platform::Chart => {
            chart::run_choice::validate_request(goal, driver_change, stored, beginning)?;
            chart::run_choice::choose_run(goal, stored, beginning)
        }
        Platform::Operator(profile) => match profile.protocol {
            Protocol::Partition(_) => {
                on_delete::run_choice::refuse_under_earlier_operator(stored)?;
                operator::run_choice::choose_run(goal, driver_change, stored, beginning)
            }
            Protocol::OnDelete => {
                let stored = stored.map(on_delete::run_choice::adopt).transpose()?;
                operator::run_choice::choose_run(goal, driver_change, stored.as_ref(), beginning)
            }
        },
    }
}

/// The run that first replaces the servers that do not serve, if one is due.
pub(crate) fn choose_cure(aim: Aim<'_>, facts: Facts<'_>) -> Result<Option<Run>, Refusal> {
    match facts.beginning.cluster.platform() {
        Platform::Chart => chart::cure_run::choose(aim, facts),
        Platform::Operator(_) => Ok(None),
    }
}

/// The work for a goal. The pending change can add a restart to the chosen run, or make one unnecessary.
pub(crate) fn choose_work(aim: Aim<'_>, facts: Facts<'_>) -> Result<Work, Refusal> {
    let beginning = &facts.beginning;
    let choose = |goal: &Goal| aim.choose(goal, beginning);
    match beginning.cluster.platform() {
        Platform::Chart if aim.purpose == Purpose::CheckProposal => {
            chart::pending_change::select_for_proposal(aim.goal, beginning, choose)
        }
        Platform::Chart => chart::pending_change::select(aim.goal, facts, choose),
        Platform::Operator(_) => choose(aim.goal).map(Work::from),
    }
}

/// Chooses the run for a command of a blue/green upgrade.
pub(crate) fn choose_blue_green(
    goal: &ColourGoal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    match beginning.cluster.operator().map(|it| it.profile.protocol) {
        None | Some(Protocol::Partition(_)) => {
            partition::blue_green_run::choose_run(goal, stored, beginning)
        }
        Some(Protocol::OnDelete) => Err(on_delete::run_choice::refuse_blue_green(
            goal, stored, beginning,
        )),
    }
}

/// Completes the record that takes over the operator's blue/green upgrade.
pub(crate) fn take_over_blue_green(
    run: RunRecord,
    beginning: &Beginning<'_>,
) -> Result<RunRecord, Refusal> {
    partition::blue_green_take_over::complete_record(run, beginning)
}

/// Why a run cannot be handed to the operator, or leave its last pod to it.
pub(crate) fn find_driver_obstacle(
    run: &RunRecord,
    driver_change: DriverChange,
    beginning: &Beginning<'_>,
) -> Option<&'static str> {
    match run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) => {
            partition::driver_change::find_obstacle(run, driver_change, beginning)
        }
        RunKind::OnDelete(_) => {
            on_delete::run_choice::find_driver_obstacle(run, driver_change, beginning)
        }
    }
}
