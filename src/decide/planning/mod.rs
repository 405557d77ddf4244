//! What a run will do, for the plan and for preflight.

pub mod outline;
pub(super) mod outline_colours;
pub mod permissions;
pub mod planned_writes;
