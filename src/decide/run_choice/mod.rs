//! Which run a command is about: a new one, an unfinished one, or an unfinished one
//! with another target.

mod choice;
mod colours;
mod goal;
mod new_run;
mod pause;
mod refusal;
mod restart;
mod rolling;
mod set_image;
mod stale_record;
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

use crate::{decide::storage_type, model::fact::Fact};

/// Looks at the resource and decides.
///
/// # Errors
/// Why nothing of what is asked for may be done, and what to type in its place.
pub fn choose(goal: &Goal, beginning: &Beginning<'_>) -> Result<RunChoice, Refusal> {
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
            let why = format!("the run record on the resource cannot be read: {why}");
            let remove = stale_record::remove(cluster);
            let hint = format!(
                "if a newer baoctl started the run, resume with that version; to discard the record: {remove}"
            );
            return Err(Refusal::new(why).hint(hint));
        }
    };
    if let Some(refusal) = stored.and_then(|run| stale_record::refusal(run, beginning)) {
        return Err(refusal);
    }
    match &target_image::in_current_variant(goal, cluster) {
        Goal::Colours(goal) => colours::chosen(goal, stored, beginning),
        Goal::To { version, image } if cluster.chart.is_some() => {
            template::chosen(version.as_ref(), image.as_deref(), stored, beginning)
        }
        Goal::To { version, image } => {
            let version = version.as_ref().ok_or_else(|| {
                let on = &cluster.reference;
                Refusal::usage("no version is asked for").hint(format!(
                    "say it with --to VERSION; to see which there are: baoctl preflight {} -n {} --list-targets",
                    on.name, on.namespace
                ))
            })?;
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
