//! The Kubernetes objects of a cluster.

pub mod budget;
pub(crate) mod chart_hold;
pub mod claim;
pub(crate) mod endpoint;
pub mod kube_node;
pub mod other_container;
pub(crate) mod probe;
pub(crate) mod replacement;
pub mod retention;
pub mod room;
pub(crate) mod runner;
pub mod service;
pub(crate) mod template_revision;
pub mod volume;
pub mod warning;
pub mod workload;
