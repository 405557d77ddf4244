//! Accesses the workloads, the OpenBaoCluster and the Lease of one cluster through `kube::Client`.
//! Most calls make one attempt, and leave waiting and retries to the engine.

mod access;
mod adapter;
mod chart;
mod checkpoints;
mod client;
mod clusters;
mod identity;
mod job_state;
mod layout;
mod leases;
mod listing;
mod names;
mod operator;
mod read_ahead;
mod repair;
mod replacement;
mod result_store;
mod rules;
mod run_record;
mod server_config;
mod side_lease;
mod support;
mod trace;
mod trial;
mod workload;

pub(crate) use self::operator::{account::stopped_operator, admission_lock::LockTest};
pub use access::{serves_clusters, user};
pub use adapter::{Access, Kube};
pub(crate) use chart::remains::{Remains, find as find_remains};
pub(crate) use client::{
    configuration::ResolvedContexts, login::LoginError, shared_reads::MAX_AGE as MAX_SHARED_AGE,
    unverified::get_unverified,
};
pub use client::{
    configuration::contexts,
    connect::{ConnectError, Connection, Target},
    count::RequestCounts,
    direct::Direct,
    forward::PortForward,
    impersonation::OperatorAccount,
    request_deadline::RequestDeadline,
    shared_reads::SharedReads,
};
pub(crate) use clusters::{by_statefulset, clusters_in};
pub use clusters::{chart_clusters, clusters};
pub(crate) use identity::ClusterIdentity;
pub(crate) use job_state::{JobState, WaveJob, wave_job};
pub use kube::Client;
pub(crate) use listing::{ClusterFilter, each_cluster, namespaces};
pub use operator::{account::find_operator, schema::Schema};
pub(crate) use replacement::{Comparing, Rollout};
pub(crate) use server_config::{Manifests, RenderedObjects, parse_config};
pub(crate) use support::{Collection, Redactor};
pub(crate) use trial::{Candidate, KubeTrial};
