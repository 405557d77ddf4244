//! The steps of a rolling upgrade or a restart.

pub(crate) mod changed_record;
pub(crate) mod chart_partition;
pub(crate) mod cure;
pub(crate) mod failed_servers;
pub(crate) mod first_leader;
pub(crate) mod hung_step_down;
pub(crate) mod next_pod;
pub(crate) mod no_old_leader;
pub(crate) mod order_choice;
pub(crate) mod preparing;
pub(crate) mod statefulset_step;
