//! The Kubernetes client, and the objects that it reads and writes.

mod api_groups;
mod green;
mod kubeconfigs;
pub(crate) mod login;
mod proxies;
mod responses;
mod silence;
pub(crate) mod wire;
