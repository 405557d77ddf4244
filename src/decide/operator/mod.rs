//! Rules that apply only under the operator: its lock, its status and its rollouts.

pub(crate) mod acceptance;
pub mod at_rest;
pub mod hand_over;
pub(crate) mod migration;
pub mod operation_lock;
pub(crate) mod pinned_target;
pub(crate) mod protocol;
pub mod published_progress;
pub(crate) mod reconciliation;
pub(crate) mod rendering;
pub(crate) mod restore_lock;
pub mod rollout_hold;
pub mod safe_to_unpause;
pub(crate) mod shown_phase;
pub(crate) mod target_spelling;
