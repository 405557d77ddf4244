//! Removes a server's pod with only the maintenance permission.
//!
//! From operator 0.7.1, that permission deletes only pods that the running operator has annotated
//! (`docs/facts/operator.md` P14). A repair keeps the operator paused, and can replace a pod twice, so it
//! evicts the pod instead. The budget forbids that in a degraded cluster, although the repair has its
//! own gates, so this pod is left out of the budget for that one request.

use k8s_openapi::{
    api::policy::v1::PodDisruptionBudget,
    apimachinery::pkg::apis::meta::v1::LabelSelectorRequirement,
};
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::{
            errors::port_error,
            wire::{self, Patch},
        },
        operator::locked_objects::LockedObject,
    },
    model::names::{PodName, PodRef},
    ports::{Clock, PortError, WriteMode},
};

const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn evict_server(
        &self,
        pod: &PodRef,
        grace_seconds: Option<u32>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.exempt_from_budget(Some(&pod.name), mode).await?;
        self.send_by.check(self.clock.as_ref())?;
        let namespace = &self.reference.namespace;
        let name = pod.name.as_str();
        let evicted = wire::evict(&self.own, namespace, name, &pod.uid, grace_seconds, mode).await;
        let evicted = evicted.map_err(|error| port_error(&format!("pod {name}"), error));
        match (evicted, mode) {
            // A dry run has not changed the budget.
            (Err(PortError::TooManyRequests(_)), WriteMode::DryRun) => Ok(()),
            (evicted, WriteMode::DryRun) => evicted,
            // If baoctl is killed before this write, the operator restores the budget after the repair.
            (evicted, WriteMode::Real) => evicted.and(self.exempt_from_budget(None, mode).await),
        }
    }

    /// Makes the operator's budget select every voter except `pod`.
    async fn exempt_from_budget(
        &self,
        pod: Option<&PodName>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let name = self.reference.operator_budget();
        let namespace = &self.reference.namespace;
        let what = format!("poddisruptionbudget {name}");
        let path = format!("/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets/{name}");
        let Some(budget) = wire::get::<PodDisruptionBudget>(&self.own, &what, &path).await? else {
            return Ok(());
        };
        let selector = budget.spec.as_ref().and_then(|it| it.selector.as_ref());
        let mut terms = selector
            .and_then(|it| it.match_expressions.clone())
            .unwrap_or_default();
        terms.retain(|it| it.key != POD_NAME);
        terms.extend(pod.map(|pod| LabelSelectorRequirement {
            key: POD_NAME.to_owned(),
            operator: "NotIn".to_owned(),
            values: Some(vec![pod.to_string()]),
        }));
        let object = LockedObject {
            what,
            path,
            // Each eviction changes the budget's status, and only the paused operator writes its spec.
            version: None,
            ..self.locked("poddisruptionbudget", &budget)
        };
        let body = json!({ "spec": { "selector": { "matchExpressions": terms } } });
        self.write_locked::<Value>(&object, Patch::Merge, body, mode)
            .await
            .map(drop)
    }
}
