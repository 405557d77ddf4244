//! The rules that apply only to a Helm chart cluster.

pub(crate) mod checks;
pub(crate) mod cure_run;
pub(crate) mod pending_change;
pub(crate) mod plan;
pub(crate) mod run_choice;
pub(crate) mod set_image;
pub(crate) mod steps;
pub(crate) mod template_run;
