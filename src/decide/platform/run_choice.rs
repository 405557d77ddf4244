//! Selects the rules that choose a run.

use crate::{
    decide::{
        chart,
        operator::partition,
        run_choice::{
            Beginning, Goal, Refusal, RunChoice,
            work::{Aim, Facts, Purpose, Run, Work},
        },
    },
    model::{
        operator::profile::Protocol,
        platform::Platform,
        run::{intent::DriverChange, record::RunRecord},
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
            // Commands refuse an unknown protocol before they write, but `status` still describes its upgrade.
            Protocol::Partition(_) | Protocol::Unknown => {
                partition::run_choice::choose_run(goal, driver_change, stored, beginning)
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
