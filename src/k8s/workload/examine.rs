//! The reads of an examination.

use rustls_pki_types::{CertificateDer, pem::PemObject as _};

use crate::{
    k8s::adapter::Kube,
    model::{
        kubernetes::{
            chart_hold::ChartHold,
            kube_node::{KubeNode, Nodes},
        },
        names::PodName,
        server::validity::Validity,
    },
    ports::{Clock, PortError, examine::ExamineKube},
};

impl<C: Clock + 'static> ExamineKube for Kube<C> {
    fn rollout_hold(&self) -> ChartHold {
        self.chart_hold()
    }

    async fn mounted_certificate(
        &self,
        pod: &PodName,
        file: &str,
    ) -> Result<Option<Validity>, PortError> {
        // The file can also hold the private key, which must stay in the pod.
        let script = "/BEGIN CERTIFICATE/,/END CERTIFICATE/p";
        let text = self
            .exec(pod.as_str(), &["sed", "-n", "-e", script, "--", file])
            .await?;
        Ok(CertificateDer::from_pem_slice(text.as_bytes())
            .ok()
            .and_then(|it| Validity::of(&it)))
    }

    async fn node(&self, name: &str) -> Result<KubeNode, PortError> {
        self.read_node(name).await
    }

    async fn some_nodes(&self) -> Result<Nodes, PortError> {
        self.list_nodes().await
    }
}
