//! The writes and objects of `Protocol::Partition`: the executor's Job and blue/green upgrades.

pub(in crate::k8s) mod blue_green_port;
pub(in crate::k8s) mod earlier_claims;
pub(in crate::k8s) mod hook;
pub(in crate::k8s) mod job_pod;
pub(in crate::k8s) mod job_spec;
pub(in crate::k8s) mod public_service;
pub(in crate::k8s) mod server_role;
pub(in crate::k8s) mod unused_claims;
