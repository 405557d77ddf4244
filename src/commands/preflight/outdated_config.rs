//! Finds chart pods that run an older configuration than their ConfigMap holds.
//!
//! By default, the chart's pod template has no checksum of the configuration, so such pods appear
//! up to date (`docs/facts/chart.md` H15).

use std::collections::BTreeSet;

use crate::{
    commands::connect::session::KubeSession,
    model::{
        check_id, command::Command, finding::Finding, names::PodName, next_step::NextStep,
        observation::Observation, server_config::Server,
    },
    ports::{Clock, Inspection, Workloads as _},
};

/// Pods that match the template, but started before their configuration last changed.
pub(crate) struct OutdatedConfig {
    pub(crate) pods: Vec<PodName>,
    sources: BTreeSet<String>,
    /// The command that applies the configuration.
    pub(crate) restart: NextStep,
}

/// Reads the configuration of a chart cluster's servers, without running a command in a pod.
pub(crate) async fn chart_servers<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    observed: &Observation,
) -> Option<Vec<Server>> {
    let cluster = observed.user_managed()?;
    let kube = kubernetes.with_deadlines();
    kube.servers(cluster, observed.voters.known()?, Inspection::Objects)
        .await
        .ok()
}

impl OutdatedConfig {
    /// Finds the pods with an outdated configuration. Returns `None` if there are none, if any pod
    /// does not match the current pod template, or if the configuration cannot be read.
    pub(crate) async fn find<C: Clock + Clone + 'static>(
        kubernetes: &KubeSession<C>,
        observed: &Observation,
    ) -> Option<Self> {
        Self::among(chart_servers(kubernetes, observed).await?, observed)
    }

    pub(crate) fn among(mut servers: Vec<Server>, observed: &Observation) -> Option<Self> {
        let cluster = observed.cluster.known()?;
        let voters = observed.voters.known()?;
        if voters
            .pods
            .iter()
            .any(|pod| pod.revision != voters.update_revision)
        {
            return None;
        }
        servers.retain(|server| !server.changed_since_start.is_empty());
        let on = &cluster.reference;
        (!servers.is_empty()).then(|| Self {
            pods: servers.iter().map(|server| server.pod.clone()).collect(),
            sources: servers
                .into_iter()
                .flat_map(|it| it.changed_since_start)
                .collect(),
            restart: NextStep::run(
                "To apply the configuration now",
                Command::baoctl("upgrade rolling", on).arg("--restart"),
            ),
        })
    }

    pub(crate) fn finding(&self) -> Finding {
        let message = format!("the cluster matches its template, but {}", self.message());
        Finding::warn(check_id::CONFIG_CHANGES, message).steps([self.restart.clone()])
    }

    pub(crate) fn message(&self) -> String {
        let pods: Vec<&str> = self.pods.iter().map(PodName::as_str).collect();
        let sources: Vec<&str> = self.sources.iter().map(String::as_str).collect();
        format!(
            "its pods run an older configuration: {} changed after {} started. Set \
             server.configAnnotation to true in the Helm values to roll out such changes like an \
             upgrade",
            sources.join(" and "),
            pods.join(", "),
        )
    }
}
