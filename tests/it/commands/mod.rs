//! The commands, as a user runs them.

pub(crate) mod chart;
mod cli;
mod cluster_list;
mod completion;
mod exit_codes;
mod fleet;
pub(crate) mod idle_cluster;
pub(crate) mod input_files;
mod rbac;
mod replaced_cluster;
mod requests;
pub(crate) mod signals;
mod snapshot;
mod support_bundle;
mod version_data;
