//! What a run will do, for the plan and for preflight.

pub(crate) mod outline;
pub(crate) mod permissions;
pub(crate) mod planned_writes;
pub(crate) mod without_leader_move;
