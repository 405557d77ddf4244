//! Chooses the run for a command: a new run, or the unfinished one, possibly with a new target.

pub(crate) mod admission;
pub(crate) mod choice;
pub(crate) mod declared;
pub(crate) mod goal;
pub(crate) mod later_commit;
pub(crate) mod new_run;
pub(crate) mod next;
pub(crate) mod pause;
pub(crate) mod policy;
pub(crate) mod refusal;
pub(crate) mod restart;
pub(crate) mod target_image;
pub(crate) mod unattended;
pub(crate) mod work;

pub use self::{
    choice::RunChoice,
    goal::{ColourGoal, ColourOptions, Goal},
    new_run::Beginning,
    pause::pause_to_end,
    refusal::Refusal,
};
pub(crate) use self::{new_run::upgrade_subcommand, target_image::swap_tag};
use super::facts::{storage_advice, storage_type};
use crate::{
    decide::platform,
    model::{
        advice::{command::Command, next_step::NextStep},
        config::store::StoreKind,
        fact::Fact,
        run::intent::DriverChange,
    },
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
    platform::run_choice::choose_run(goal, driver_change, stored, beginning)
}
