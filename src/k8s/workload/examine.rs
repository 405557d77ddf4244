//! The reads of an examination.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, Pod, PodAffinityTerm};
use kube::{
    ResourceExt as _,
    core::{Selector, SelectorExt as _},
};
use rustls_pki_types::{CertificateDer, pem::PemObject as _};

use super::liveness;
use crate::{
    k8s::{adapter::Kube, client::errors::clean, names::CONTAINER},
    model::{
        chart_hold::ChartHold,
        evidence::{LastExit, PodDetails},
        kube_node::{KubeNode, Nodes},
        names::PodName,
        validity::Validity,
    },
    ports::{Clock, Freshness, PortError, examine::ExamineKube},
};

impl<C: Clock + 'static> ExamineKube for Kube<C> {
    fn rollout_hold(&self) -> ChartHold {
        self.chart_hold()
    }

    async fn pod_details(&self) -> Result<BTreeMap<PodName, PodDetails>, PortError> {
        let pods = self.pods(Freshness::Watched).await?;
        Ok(pods
            .iter()
            .filter_map(|it| Some((PodName(it.name_any()), details(it)?)))
            .collect())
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

fn details(pod: &Pod) -> Option<PodDetails> {
    let spec = pod.spec.as_ref()?;
    let sidecars = (spec.init_containers.iter().flatten())
        .filter(|it| it.restart_policy.as_deref() == Some("Always"));
    let rules = spec.affinity.iter().flat_map(|it| &it.pod_anti_affinity);
    let mut terms = rules
        .flat_map(|it| &it.required_during_scheduling_ignored_during_execution)
        .flatten();
    let selects_itself = |term: &PodAffinityTerm| {
        let selector = term
            .label_selector
            .clone()
            .and_then(|it| Selector::try_from(it).ok());
        selector.is_some_and(|it| it.matches(pod.labels()))
    };
    Some(PodDetails {
        has_sidecar: spec.containers.len() + sidecars.clone().count() > 1,
        exits: spec
            .containers
            .iter()
            .chain(sidecars)
            .filter_map(|it| last_exit(it, pod))
            .collect(),
        needs_own_node: terms.any(selects_itself),
    })
}

fn last_exit(container: &Container, pod: &Pod) -> Option<LastExit> {
    let status = pod.status.as_ref()?;
    let all = [&status.container_statuses, &status.init_container_statuses];
    let status = all
        .into_iter()
        .flatten()
        .flatten()
        .find(|it| it.name == container.name)?;
    let mut latest = [&status.state, &status.last_state].into_iter().flatten();
    let ended = latest.find_map(|it| it.terminated.as_ref())?;
    let running = status.state.as_ref().and_then(|it| it.running.as_ref());
    Some(LastExit {
        container: clean(&container.name),
        is_server: container.name == CONTAINER,
        // The kubelet counts a restart only once the container runs again.
        count: status.restart_count.unsigned_abs() + u32::from(running.is_none()),
        code: ended.exit_code,
        is_out_of_memory: ended.reason.as_deref() == Some("OOMKilled"),
        started: ended.started_at.as_ref()?.0,
        ended: ended.finished_at.as_ref()?.0,
        running_since: running.and_then(|it| Some(it.started_at.as_ref()?.0)),
        probe: liveness::describe(container),
    })
}
