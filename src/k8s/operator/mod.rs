//! The objects that every operator has, such as the OpenBaoCluster, and one folder for each protocol.

pub(super) mod account;
pub(super) mod admission_lock;
pub(super) mod blue_green;
pub(super) mod by_name;
pub(super) mod cluster;
pub(super) mod jobs;
pub(super) mod locked_objects;
pub(super) mod partition;
mod pending_spec;
pub(super) mod profile;
mod references;
mod role_bindings;
mod run_store;
pub(super) mod schema;
