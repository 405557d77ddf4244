//! Clusters of the Helm chart, which have no OpenBaoCluster.

pub(super) mod cluster;
mod hold;
mod release;
pub(super) mod remains;
pub(super) mod run_store;
