//! What to do next, as a function of values.

pub mod absence;
pub mod advice;
pub mod another_target;
pub mod at_rest;
mod blocked_eviction;
pub mod blue_green;
pub mod broken;
pub mod catch_up_progress;
pub mod caught_up;
mod changed_record;
pub mod cluster_health;
mod config_advice;
pub mod cr_only;
pub(crate) mod downtime;
pub mod gates;
pub mod hand_over;
pub mod heirs;
pub mod history;
pub mod hook_seen;
pub(crate) mod hung_step_down;
mod idle;
pub(crate) mod image_version;
pub mod in_the_way;
mod leader_since;
pub mod leaderless;
pub mod leadership;
pub mod limits;
pub mod may_disrupt;
mod member_request;
pub mod merge_blockers;
pub mod next_pod;
pub(crate) mod node_id;
pub mod one_way_door;
pub mod operation_lock;
pub mod operator_idle;
pub mod order_choice;
mod out_of_service;
mod outage_watch;
pub mod outline;
mod outline_colours;
pub mod permissions;
pub mod pinned_target;
pub mod planned_writes;
pub mod pod_failure;
pub mod pod_state;
pub mod preflight;
pub mod preparing;
pub mod published_progress;
pub mod quorum;
pub mod recent_commits;
pub(crate) mod recovery;
mod refused_eviction;
pub mod requeue;
pub mod restore_path;
pub mod rolling;
pub mod rollout_hold;
pub mod run_choice;
pub mod safe_point;
pub mod safe_to_unpause;
pub mod server_log;
pub(crate) mod services;
pub mod start_steps_done;
pub mod statefulset_step;
mod step_down;
mod step_down_watch;
pub(crate) mod storage_type;
pub(crate) mod stranded;
mod template;
pub mod timeouts;
mod unpaused;
pub(crate) mod unseal;
pub(crate) mod verification;
pub mod versions;
pub mod voters_from_logs;
pub mod world;

#[cfg(test)]
pub(crate) mod example;
#[cfg(test)]
mod example_parts;
#[cfg(test)]
mod tests;

use crate::model::{action::Action, blocker::Blocker, blue_green_run::Until, halt::Halt};

/// What a pass comes to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Perform this, then look again.
    Act(Action),
    /// Nothing may be done now. [`requeue::after`] says when to look again.
    Wait {
        /// All the reasons.
        blockers: Vec<Blocker>,
    },
    /// A blue/green run has come as far as it was asked to go by itself.
    Reached(Until),
    /// The upgrade is complete and the resource is the operator's again.
    Done,
    /// Stop and say why.
    Halt(Halt),
}

impl Decision {
    /// Waits for one thing.
    #[must_use]
    pub fn wait(blocker: Blocker) -> Self {
        Self::Wait {
            blockers: vec![blocker],
        }
    }

    /// Waits for something that could not be seen.
    #[must_use]
    pub fn unseen(what: &str, why: &str) -> Self {
        Self::wait(Blocker::Unseen {
            what: what.to_owned(),
            why: why.to_owned(),
        })
    }
}
