//! The steps of a rolling upgrade or a restart.

pub(super) mod changed_record;
pub(crate) mod hung_step_down;
pub mod next_pod;
pub mod order_choice;
pub(super) mod out_of_service;
pub mod preparing;
pub mod rolling;
pub mod start_steps_done;
pub mod statefulset_step;
pub(crate) mod stranded;
pub(super) mod template;
pub(crate) mod unseal;
