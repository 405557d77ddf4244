//! Reads how long the servers' certificates last.

use std::collections::BTreeMap;

use futures::future::join_all;

use super::Examiner;
use crate::{
    model::{
        evidence::Certificates, kubernetes::workload::Pod, names::PodName, observation::Observation,
    },
    ports::{BaoNodes, Clock, examine::ExamineKube},
};

impl<K: ExamineKube, B: BaoNodes, C: Clock> Examiner<'_, K, B, C> {
    /// This sends no request unless a certificate is near its end.
    pub(crate) async fn certificates(
        &self,
        observed: &Observation,
    ) -> BTreeMap<PodName, Certificates> {
        let pods = observed.workloads().flat_map(|it| &it.pods);
        let reads = pods.map(async |it| {
            Some((
                it.pod.name.clone(),
                self.certificates_of(it, observed).await?,
            ))
        });
        join_all(reads).await.into_iter().flatten().collect()
    }

    async fn certificates_of(&self, pod: &Pod, observed: &Observation) -> Option<Certificates> {
        let name = &pod.pod.name;
        let clients = self.clients?;
        observed.node(name)?.health.known()?;
        let client = clients.of(name.as_str());
        let mut mounted = None;
        if client.validity?.is_near_end(observed.at) {
            // This opens a new connection, in case the server has reloaded its file.
            self.ports.nodes.certificate(pod, &[]).await;
            if let Some(file) = &client.certificate_file {
                mounted = self
                    .read(self.kube.mounted_certificate(name, file))
                    .await
                    .ok()
                    .flatten();
            }
        }
        let served = clients.of(name.as_str()).validity?;
        Some(Certificates { served, mounted })
    }
}
