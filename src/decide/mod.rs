//! What to do next, as a function of values.

pub mod blue_green;
mod diagnosis;
pub(crate) mod fleet;
mod observed;
mod operator;
mod planning;
pub mod preflight;
pub mod run_choice;
mod safety;
mod steps;
mod waiting;
pub mod world;

#[cfg(test)]
pub(crate) mod example;
#[cfg(test)]
mod example_parts;
#[cfg(test)]
mod tests;

use diagnosis::blocked_eviction;
pub use diagnosis::{
    absence, advice, another_target, cluster_health, in_the_way, pod_failure, pod_state,
    restore_path, server_log,
};
pub(crate) use diagnosis::{login_advice, recovery};
pub use observed::{
    broken, catch_up_progress, caught_up, history, hook_seen, operator_idle, recent_commits,
    voters_from_logs,
};
pub use operator::{
    at_rest, cr_only, hand_over, operation_lock, published_progress, rollout_hold, safe_to_unpause,
};
pub(crate) use operator::{migration, rendering};
pub use planning::{outline, permissions, planned_writes};
use safety::idle;
pub(crate) use safety::{downtime, image_version, node_id, services, storage_type, verification};
pub use safety::{
    gates, heirs, leaderless, leadership, may_disrupt, one_way_door, pinned_target, quorum,
    safe_point, versions,
};
pub(crate) use steps::{hung_step_down, stranded, unseal};
pub use steps::{next_pod, order_choice, preparing, rolling, start_steps_done, statefulset_step};
use steps::{out_of_service, template};
pub use waiting::{limits, merge_blockers, requeue, timeouts};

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
