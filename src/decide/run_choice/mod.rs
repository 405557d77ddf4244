//! Which run a command is about: a new one, an unfinished one, or an unfinished one
//! with another target.

mod blue_green;
mod choice;
pub(crate) mod declared;
mod goal;
mod new_run;
mod pause;
mod refusal;
mod restart;
mod rolling;
mod set_image;
mod stale_record;
pub(crate) mod take_over;
mod target_image;
mod template;
mod unfinished;
mod way_back;
mod way_forward;

pub use self::{
    choice::RunChoice,
    goal::{ColourGoal, ColourOptions, Goal},
    new_run::Beginning,
    pause::pause_to_end,
    refusal::Refusal,
};

pub(crate) use self::{
    blue_green::has_votes as green_has_votes, new_run::upgrade_subcommand, target_image::swap_tag,
};

use super::facts::{storage_type, versions::is_one_way};
use crate::model::{fact::Fact, intent::DriverChange, record::RunRecord, waiver::Waiver};

/// Looks at the resource and decides.
///
/// # Errors
/// Why nothing of what is asked for may be done, and what to type in its place.
pub fn choose(goal: &Goal, beginning: &Beginning<'_>) -> Result<RunChoice, Refusal> {
    choose_with(goal, goal.driver_change(), beginning)
}

/// The same for a command that may take over the operator's upgrade.
pub(crate) fn choose_with(
    goal: &Goal,
    driver_change: DriverChange,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    if let Some(storage) = storage_type::other_than_raft(beginning.observed) {
        let why = format!(
            "{} uses {storage} storage, and baoctl upgrades only clusters with Raft storage",
            cluster.reference
        );
        return Err(Refusal::new(why));
    }
    let stored = match &cluster.run {
        Fact::Known(stored) => stored.as_ref(),
        Fact::Unknown(why) => {
            return Err(
                Refusal::new(format!("the run record cannot be read: {why}"))
                    .hint("If a newer baoctl started the run, resume it with that version")
                    .run("To discard the record", stale_record::remove(cluster)),
            );
        }
    };
    if let Some(refusal) = stored.and_then(|run| stale_record::refusal(run, beginning)) {
        return Err(refusal);
    }
    if driver_change.takes_over() && cluster.chart.is_some() && goal.may_begin() {
        let why = format!(
            "--take-over needs an operator, and {} uses the Helm chart",
            cluster.reference
        );
        return Err(Refusal::usage(why).hint("Run the command again without --take-over"));
    }
    match declared::stage(cluster, beginning.observed) {
        Some(_) if driver_change.takes_over() => {
            let mut run = take_over::record(beginning)?;
            run.cr_only = driver_change == DriverChange::FromOperatorLater;
            Ok(for_goal(goal, Some(&run), beginning)?.unrecorded())
        }
        Some(_) => match goal {
            Goal::Colours(ColourGoal::Promote { .. }) if cluster.spec.blue_green => {
                Err(take_over::required(beginning, "upgrade promote"))
            }
            Goal::Colours(ColourGoal::Abort) if cluster.spec.blue_green => {
                Err(take_over::required(beginning, "upgrade abort"))
            }
            Goal::Colours(ColourGoal::Abort | ColourGoal::Rollback) => {
                Err(take_over::required(beginning, "upgrade rollback"))
            }
            _ => for_goal(goal, None, beginning),
        },
        None => for_goal(goal, stored, beginning),
    }
}

/// Applies the goal to the unfinished run, if there is one.
fn for_goal(
    goal: &Goal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let mut choice = by_strategy(goal, stored, beginning)?;
    if let (RunChoice::Run { run, .. }, Some(stored)) = (&mut choice, stored) {
        drop_waivers_of_other_target(run, stored);
    }
    Ok(choice)
}

/// A risk that the user accepted for one version is not accepted for another.
fn drop_waivers_of_other_target(run: &mut RunRecord, stored: &RunRecord) {
    let to = &run.target.version;
    let mut accepted = stored
        .abandoned
        .iter()
        .chain([&stored.from, &stored.target.version]);
    if accepted.any(|version| version == to) {
        return;
    }
    let is_irreversible = is_one_way(&run.from, to);
    run.waivers.retain(|waiver| match waiver {
        Waiver::AcceptOneWay => false,
        Waiver::AllowNoSnapshot => !is_irreversible,
        Waiver::IgnoreCheck(id) => !id.starts_with("version."),
        Waiver::AllowDowntime | Waiver::WaitForUnseal | Waiver::NoToken => true,
    });
}

fn by_strategy(
    goal: &Goal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    match &target_image::in_current_variant(goal, cluster) {
        Goal::Colours(goal) => blue_green::chosen(goal, stored, beginning),
        Goal::To { version, image } if cluster.chart.is_some() => {
            template::chosen(version.as_ref(), image.as_deref(), stored, beginning)
        }
        Goal::To { version, image } => {
            let Some(version) = version else {
                let version = beginning.declared_version(stored)?;
                let choice = rolling::chosen(&version, image.as_deref(), stored, beginning)?;
                return Ok(choice.or_end_pause(beginning));
            };
            rolling::chosen(version, image.as_deref(), stored, beginning)
        }
        Goal::SetImage { version, image } => {
            set_image::chosen(version, image.as_deref(), stored, beginning)
        }
        Goal::Restart => restart::chosen(stored, beginning),
        Goal::Resume {
            driver_change,
            end_pause,
        } => unfinished::chosen(*driver_change, *end_pause, stored, beginning),
    }
}
