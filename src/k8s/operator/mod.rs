//! The objects that every operator has, such as the OpenBaoCluster, and one folder for each protocol.

pub(super) mod account;
pub(super) mod admission_lock;
pub(super) mod blue_green;
pub(super) mod by_name;
pub(super) mod cluster;
pub(super) mod jobs;
pub(super) mod locked_objects;
mod on_delete;
pub(super) mod partition;
mod pending_spec;
pub(super) mod profile;
mod references;
mod role_bindings;
mod run_store;
pub(super) mod schema;
pub(crate) mod status;
pub(crate) mod status_field_owners;
pub(crate) mod status_writes;
pub(crate) mod upgrade_account;
