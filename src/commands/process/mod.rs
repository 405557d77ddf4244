//! The process's own environment: its signals, memory, clock and panics.

pub(super) mod clock;
pub mod defect;
pub(super) mod input;
pub(super) mod memory;
pub(super) mod run_id;
pub(super) mod signals;
