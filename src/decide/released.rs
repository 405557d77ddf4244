//! The paths under which earlier releases exported the rules. Only their callers use these.

pub use super::{
    diagnosis::{
        absence, advice, another_target, cluster_health, in_the_way, pod_failure, pod_state,
        restore_path, server_log,
    },
    observed::{
        broken, catch_up_progress, caught_up, history, hook_seen, operator_idle, recent_commits,
        voters_from_logs,
    },
    operator::{
        at_rest, cr_only, hand_over, operation_lock, published_progress, rollout_hold,
        safe_to_unpause,
    },
    planning::{outline, permissions, planned_writes},
    safety::{
        gates, heirs, leaderless, leadership, may_disrupt, one_way_door, pinned_target, quorum,
        safe_point, versions,
    },
    steps::{next_pod, order_choice, preparing, rolling, start_steps_done, statefulset_step},
    waiting::{limits, merge_blockers, requeue, timeouts},
};
