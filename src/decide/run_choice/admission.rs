//! Whether a command that `status` is about to print would be refused, and what to print instead.

use super::{
    Beginning, Goal,
    declared::Stage,
    next::next_work,
    policy::Policy,
    upgrade_subcommand,
    work::{Aim, Facts, Purpose, Refused, Work},
};
use crate::{
    decide::{facts::versions::is_one_way, safety::irreversible},
    model::{
        advice::next_step::NextStep,
        assessment::NewerLeader,
        check::{CheckId, waiver::Waiver},
        cluster::Cluster,
        run::{intent::DriverChange, record::RunRecord},
        version::Version,
    },
};

/// Why a command would be refused. Each variant has the steps that work instead.
#[derive(Debug)]
pub(crate) enum Obstacle {
    /// No earlier step helps. For example, the command has a version that the cluster cannot return to.
    Direction(Vec<NextStep>),
    /// Any other refusal. A step before the command may remove its cause.
    State(Vec<NextStep>),
}

/// The flags without which an upgrade or a resume would be refused because of who controls the cluster.
/// `stage` is that of an unrecorded upgrade.
pub(crate) fn required_flags(
    cluster: &Cluster,
    stage: Option<Stage>,
    user: &str,
) -> impl Iterator<Item = &'static str> + use<> {
    let stored = cluster.run.known().and_then(Option::as_ref);
    let needs_lock = stored.is_none_or(|it| it.kind().holds_lock());
    let is_operators =
        stage == Some(Stage::Started) || needs_lock && cluster.is_locked_for_upgrade();
    let pause = cluster.pause_requested.as_ref();
    let is_anothers = pause.is_some_and(|it| !it.is_for(user, false));
    [
        is_operators.then_some("--take-over"),
        is_anothers.then_some("--end-pause"),
    ]
    .into_iter()
    .flatten()
}

/// Applies the rules that choose a run to a command that has not been run.
pub(crate) fn obstacle(
    goal: &Goal,
    driver_change: DriverChange,
    facts: Facts<'_>,
    newer_leader: Option<&NewerLeader>,
) -> Option<Obstacle> {
    let beginning = &facts.beginning;
    let policy = &Policy::default();
    let aim = Aim {
        goal,
        driver_change,
        policy,
        purpose: Purpose::Perform,
    };
    match next_work(aim, facts).map_err(Refused::into_refusal) {
        // Only the command itself can read the data's version.
        Ok(Work::Run(run)) if !run.record.is_cure() => {
            let newest = must_stay_on(&run.record, beginning, newer_leader)?;
            Some(Obstacle::Direction(vec![step_to_return_to(
                newest, beginning,
            )]))
        }
        Ok(_) => None,
        Err(refusal) => {
            let reason =
                NextStep::note(format!("No upgrade can start, because {}", refusal.message));
            Some(Obstacle::State([vec![reason], refusal.next_steps].concat()))
        }
    }
}

/// Returns `Some` if the run would downgrade the cluster without consent. It has the version to keep, if that is known.
#[expect(clippy::option_option, reason = "the version can be unknown")]
fn must_stay_on<'a>(
    run: &'a RunRecord,
    beginning: &Beginning<'a>,
    newer_leader: Option<&'a NewerLeader>,
) -> Option<Option<&'a Version>> {
    let to = &run.target.version;
    let recorded = beginning.cluster.run.known().and_then(Option::as_ref);
    let is_accepted = recorded.is_some_and(|it| {
        it.target.version == *to && it.waives(&Waiver::IgnoreCheck(CheckId::VersionNoDowngrade))
    });
    match newer_leader {
        Some(led) if !is_one_way(&led.locks_out, to) => Some(led.version.as_ref()),
        _ => irreversible::find_lockout(to, run, beginning.observed)
            .or(Some(&run.from).filter(|from| to < from && !is_accepted))
            .map(Some),
    }
}

fn step_to_return_to(version: Option<&Version>, beginning: &Beginning<'_>) -> NextStep {
    let name = version.map_or_else(|| "VERSION".to_owned(), ToString::to_string);
    if beginning.cluster.has_user_template() {
        let mut step = beginning.step_to_change_image(name);
        step.description
            .insert_str(0, "Do not downgrade the servers. ");
        return step;
    }
    NextStep::run(
        format!(
            "The servers cannot be downgraded. To set the spec back to {name}, and return every \
             pod to it"
        ),
        beginning
            .command(upgrade_subcommand(beginning.cluster))
            .flag("--to", name),
    )
}
