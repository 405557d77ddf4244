//! What a run will do, for the plan and for preflight.

pub mod outline;
pub(super) mod outline_blue_green;
pub mod permissions;
pub mod planned_writes;
