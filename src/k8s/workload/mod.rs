//! Objects that exist under both the operator and the Helm chart: StatefulSets, pods and what they
//! depend on.

pub(super) mod budgets;
pub(super) mod cache;
pub(super) mod claims;
pub(super) mod config_files;
pub(super) mod containers;
pub(super) mod endpoints;
pub(super) mod evidence;
mod examine;
pub(super) mod exec;
pub(super) mod kube_nodes;
pub(super) mod liveness;
mod own_job;
pub(super) mod ownership;
pub(super) mod pods;
pub(super) mod port;
pub(super) mod quotas;
pub(crate) mod revisions;
mod runner;
pub(super) mod services;
pub(super) mod statefulset_writes;
pub(super) mod statefulsets;
