//! The steps of a rolling upgrade or a restart.

pub(super) mod changed_record;
pub(crate) mod chart_partition;
pub mod cr_only;
pub(super) mod cure;
pub(crate) mod failed_servers;
pub(crate) mod first_leader;
pub(crate) mod hung_step_down;
pub mod next_pod;
pub(crate) mod no_old_leader;
pub mod order_choice;
pub mod preparing;
pub mod statefulset_step;
