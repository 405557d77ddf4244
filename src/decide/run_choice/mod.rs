//! Chooses the run for a command: a new run, or the unfinished one, possibly with a new target.

pub(crate) mod admission;
mod blue_green;
mod chart;
mod choice;
mod cure;
pub(crate) mod declared;
mod goal;
pub(crate) mod later_commit;
mod new_run;
pub(crate) mod next;
pub(crate) mod operator_work;
mod pause;
pub(crate) mod pending;
pub(crate) mod policy;
mod refusal;
mod restart;
mod roll_forward;
mod rollback;
mod rolling;
mod set_image;
pub(crate) mod take_over;
mod target_image;
mod template;
pub(crate) mod unattended;
mod unfinished;
pub(crate) mod work;

pub(crate) use self::{
    blue_green::has_votes as green_has_votes,
    new_run::upgrade_subcommand,
    pause::{refuse_doubtful_spec, refuse_to_unpause},
    target_image::swap_tag,
    template::is_fully_ready,
};
pub use self::{
    choice::RunChoice,
    goal::{ColourGoal, ColourOptions, Goal},
    new_run::Beginning,
    pause::pause_to_end,
    refusal::Refusal,
};
use super::{
    diagnosis::another_target,
    facts::{storage_advice, storage_type},
};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    config::store::StoreKind,
    fact::Fact,
    platform::Platform,
    run::{intent::DriverChange, record::RunRecord},
};

/// Chooses the run for `goal`, based on the cluster's state.
///
/// # Errors
/// If the request is not allowed. The refusal gives the reason and the commands to run instead.
pub fn choose(goal: &Goal, beginning: &Beginning<'_>) -> Result<RunChoice, Refusal> {
    require_raft(beginning)?;
    choose_on_any_storage(goal, goal.driver_change(), beginning)
}

/// Refuses servers with other storage, which no run can restart.
fn require_raft(beginning: &Beginning<'_>) -> Result<(), Refusal> {
    let cluster = &beginning.cluster.reference;
    let Some(storage) = storage_type::other_than_raft(beginning.observed) else {
        return Ok(());
    };
    let why = format!(
        "{cluster} uses {storage} storage, and baoctl upgrades only clusters with Raft storage"
    );
    let migrate = StoreKind::named(storage).and(storage_advice::migrate(beginning.observed));
    Err(Refusal::new(why)
        .steps(migrate.map(|it| NextStep::run("To move the data to Raft", it)))
        .run(
            "To check the change, and see the next steps",
            Command::baoctl("preflight", cluster),
        ))
}

/// The run that preflight checks. Without Raft, that run cannot start.
pub(crate) fn choose_on_any_storage(
    goal: &Goal,
    driver_change: DriverChange,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    let stored = match &cluster.run {
        Fact::Known(stored) => stored.as_ref(),
        Fact::Unknown(why) if cluster.has_unfinished_repair() => {
            let status = Command::baoctl("status", &cluster.reference);
            return Err(
                Refusal::new(why.to_string()).run("To see how to finish or cancel it", status)
            );
        }
        Fact::Unknown(why) => {
            return Err(
                Refusal::new(format!("the run record cannot be read: {why}"))
                    .hint("If a newer baoctl started the run, resume it with that version")
                    .run(
                        "To discard the record, with the old version and the snapshot that a \
                         rollback needs",
                        refusal::remove_record_command(cluster),
                    ),
            );
        }
    };
    if cluster.platform() == Platform::Chart {
        chart::validate_request(goal, driver_change, stored, beginning)?;
        return chart::choose_run(goal, stored, beginning);
    }
    match declared::stage(cluster, beginning.observed) {
        Some(_) if driver_change.takes_over() => {
            let mut run = take_over::record(beginning)?;
            run.cr_only = driver_change == DriverChange::FromOperatorLater;
            Ok(choose_under_operator(goal, Some(&run), beginning)?.into_new_run())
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
            _ => choose_under_operator(goal, None, beginning),
        },
        None => choose_under_operator(goal, stored, beginning),
    }
}

/// Applies the goal to an operator cluster and its unfinished run, if there is one.
fn choose_under_operator(
    goal: &Goal,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    let choice = match (
        &target_image::with_vendor_suffix(goal, beginning.cluster),
        stored,
    ) {
        (Goal::Colours(goal), _) => blue_green::choose_run(goal, stored, beginning)?,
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
            rolling::choose_run(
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
        ) => rolling::choose_run(version, image.as_deref(), stored, beginning)?,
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
