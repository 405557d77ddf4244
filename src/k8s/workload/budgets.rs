//! The disruption budgets that an eviction must respect.

use std::rc::Rc;

use k8s_openapi::api::{core::v1::Pod, policy::v1::PodDisruptionBudget};
use kube::{
    ResourceExt,
    core::{Selector, SelectorExt},
};

use crate::{k8s::client::errors::clean, model::kubernetes::budget::DisruptionBudget};

/// The most restrictive budget that selects at least one voter among `pods`, if any.
/// `read_replicas` is the name of the read replicas' StatefulSet.
pub(crate) fn strictest(
    budgets: &[Rc<PodDisruptionBudget>],
    pods: &[Rc<Pod>],
    read_replicas: &str,
    replicas: u32,
) -> Option<DisruptionBudget> {
    budgets
        .iter()
        .filter(|budget| {
            let servers = pods.iter().filter(|pod| may_vote(pod, read_replicas));
            selector(budget).is_some_and(|selector| {
                servers
                    .filter_map(|pod| pod.metadata.labels.as_ref())
                    .any(|labels| selector.matches(labels))
            })
        })
        .map(|budget| parse(budget, replicas))
        .min_by_key(|budget| (budget.allowed, !budget.never_allows))
}

fn parse(budget: &PodDisruptionBudget, replicas: u32) -> DisruptionBudget {
    let status = budget.status.clone().unwrap_or_default();
    let is_current = status.observed_generation >= budget.metadata.generation;
    // `expectedPods` can be too low: with an integer `minAvailable`, it counts only the pods that
    // exist now. Use `replicas` if that is higher.
    let pods = i64::from(status.expected_pods.unwrap_or_default()).max(replicas.into());
    let allowed = status.disruptions_allowed.unwrap_or_default();
    let required = status.desired_healthy.unwrap_or_default();
    DisruptionBudget {
        name: clean(&budget.name_any()),
        allowed,
        healthy: status.current_healthy.unwrap_or_default(),
        required,
        never_allows: is_current && allowed < 1 && i64::from(required) >= pods.max(1),
    }
}

fn selector(budget: &PodDisruptionBudget) -> Option<Selector> {
    let selector = budget.spec.as_ref()?.selector.clone()?;
    Selector::try_from(selector).ok()
}

/// Whether a pod belongs to a StatefulSet other than the read replicas'. Labels are not enough,
/// because the pods of Jobs also have the cluster's labels.
fn may_vote(pod: &Pod, read_replicas: &str) -> bool {
    let mut owners = pod.metadata.owner_references.iter().flatten();
    owners.any(|owner| owner.kind == "StatefulSet" && owner.name != read_replicas)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn pod(kind: &str, name: &str, labels: &Value) -> Rc<Pod> {
        let owner = json!({ "apiVersion": "v1", "kind": kind, "name": name, "uid": "u" });
        let pod = json!({ "metadata": { "labels": labels, "ownerReferences": [owner] } });
        Rc::new(serde_json::from_value(pod).expect("a pod"))
    }

    fn budget(selector: &Value, allowed: i32) -> Rc<PodDisruptionBudget> {
        let budget = json!({
            "spec": { "selector": selector },
            "status": {
                "disruptionsAllowed": allowed, "currentHealthy": 3, "desiredHealthy": 2,
                "expectedPods": 3,
            },
        });
        Rc::new(serde_json::from_value(budget).expect("a budget"))
    }

    #[test]
    fn only_a_budget_that_requires_every_replica_never_allows_an_eviction() {
        let never = |required: i32, expected: i32, observed: i64| {
            let budget = json!({
                "metadata": { "generation": 2 },
                "status": {
                    "disruptionsAllowed": 0, "currentHealthy": 2, "desiredHealthy": required,
                    "expectedPods": expected, "observedGeneration": observed,
                },
            });
            parse(&serde_json::from_value(budget).expect("a budget"), 3).never_allows
        };
        assert!(never(3, 3, 2));
        assert!(!never(2, 3, 2), "one pod is not Ready");
        assert!(!never(2, 2, 2), "one pod is missing");
        assert!(!never(3, 3, 1), "the status is out of date");
    }

    #[test]
    fn the_strictest_budget_that_selects_the_voter_pods_applies() {
        let pods = [
            pod(
                "StatefulSet",
                "prod",
                &json!({ "app": "bao", "team": "secrets" }),
            ),
            pod("Job", "backup", &json!({ "app": "backup" })),
            pod("StatefulSet", "prod-read", &json!({ "role": "read" })),
        ];
        let by = |labels: &Value, allowed| budget(&json!({ "matchLabels": labels }), allowed);
        let allowed = |budgets: &[Rc<PodDisruptionBudget>]| {
            strictest(budgets, &pods, "prod-read", 3).map(|budget| budget.allowed)
        };
        assert_eq!(allowed(&[]), None);
        let other = by(&json!({ "openbao.org/cluster": "prod" }), 0);
        assert_eq!(allowed(&[Rc::clone(&other)]), None);
        let read = by(&json!({ "role": "read" }), 0);
        let job = by(&json!({ "app": "backup" }), 0);
        let own = by(&json!({ "team": "secrets" }), 1);
        assert_eq!(allowed(&[other, job, read, Rc::clone(&own)]), Some(1));
        // An empty selector selects every pod of the namespace.
        assert_eq!(allowed(&[own, budget(&json!({}), 0)]), Some(0));
    }
}
