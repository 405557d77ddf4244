//! The Role with which the servers label their own pods (`docs/facts/operator.md` P60).

use serde::{Deserialize, Serialize};

use crate::model::{cluster::Cluster, names::PodName};

/// A Role that names each pod that the servers may label.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerRole {
    /// The pods that it names.
    pub pods: Vec<PodName>,
}

impl ServerRole {
    /// The name of the Role of a cluster's servers.
    pub(crate) fn name_for(cluster: &Cluster) -> String {
        let reference = &cluster.reference;
        Self::name_of(
            &cluster
                .operator()
                .map_or_default(|it| it.server_account(reference)),
        )
    }

    /// The name of the Role that the operator binds to the servers' ServiceAccount.
    pub(crate) fn name_of(account: &str) -> String {
        format!("{account}-role")
    }

    pub(crate) fn covers(&self, pods: &[PodName]) -> bool {
        pods.iter().all(|pod| self.pods.contains(pod))
    }
}
