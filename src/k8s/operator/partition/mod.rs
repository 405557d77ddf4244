//! The writes and objects of `Protocol::Partition`: the status that a run writes in the operator's place, the
//! executor's Job, and blue/green upgrades.

pub(in crate::k8s) mod blue_green_port;
pub(in crate::k8s) mod earlier_claims;
pub(in crate::k8s) mod hook;
pub(in crate::k8s) mod job_pod;
pub(in crate::k8s) mod job_spec;
pub(in crate::k8s) mod public_service;
pub(in crate::k8s) mod server_role;
pub(in crate::k8s) mod status;
pub(in crate::k8s) mod status_field_owners;
pub(in crate::k8s) mod status_writes;
pub(in crate::k8s) mod unused_claims;
pub(in crate::k8s) mod upgrade_account;
