//! Objects that exist only under the operator: the OpenBaoCluster, its status and its Jobs.

pub(super) mod account;
pub(super) mod admission_lock;
pub(super) mod blue_green;
pub(super) mod blue_green_port;
pub(super) mod by_name;
pub(super) mod cluster;
mod earlier_claims;
pub(super) mod hook;
mod job_pod;
pub(super) mod job_spec;
pub(super) mod jobs;
pub(super) mod locked_objects;
mod pending_spec;
pub(super) mod profile;
pub(super) mod public_service;
mod references;
mod role_bindings;
mod run_store;
pub(super) mod schema;
mod server_role;
pub(super) mod status;
pub(super) mod status_field_owners;
pub(super) mod status_writes;
mod unused_claims;
mod upgrade_account;
