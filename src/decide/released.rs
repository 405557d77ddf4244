//! The paths under which earlier releases exported the rules. Only their callers use these.

pub use super::{
    diagnosis::{advice, another_target, in_the_way, restore_path},
    facts::{
        absence, leadership, limits, pod_failure, pod_state, server_log, start_steps_done, versions,
    },
    observed::{
        broken, catch_up_progress, caught_up, history, hook_seen, operator_idle, recent_commits,
        voters_from_logs,
    },
    operator::{
        at_rest, hand_over, operation_lock, pinned_target, published_progress, rollout_hold,
        safe_to_unpause,
    },
    planning::{outline, permissions, planned_writes},
    safety::{
        cluster_health, gates, irreversible as one_way_door, leader_candidates as heirs,
        leaderless, may_disrupt, quorum,
    },
    steps::{cr_only, next_pod, order_choice, preparing, statefulset_step},
    strategy::safe_point,
    waiting::{merge_blockers, requeue, timeouts},
};

/// The next step of a run.
pub mod rolling {
    use crate::{
        decide::{Decision, strategy, world::World},
        model::record_supplement::RecordSupplement,
    };

    /// Decides on the next step.
    #[must_use]
    pub fn decide(world: &World<'_>) -> Decision {
        strategy::decide(world, &RecordSupplement::default())
    }
}
