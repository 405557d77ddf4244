//! Which of the server's labels a trial's pod has. Policies often require them, but nothing may take that
//! pod for a server.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{apps::v1::StatefulSet, core::v1::Service, policy::v1::PodDisruptionBudget},
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use kube::core::{Selector, SelectorExt as _};
use serde_json::{Value, json};

use crate::{k8s::adapter::Kube, ports::Clock};

pub(super) type Labels = BTreeMap<String, String>;

/// The value of a label that selects the servers. A policy usually accepts any.
const OTHER_VALUE: &str = "baoctl-trial";
/// The beginnings of labels that a program selects, or that outrank the pod's opt-out of a service mesh.
const OMITTED: [&str; 5] = [
    "argocd.argoproj.io/",
    "kubebao.org/",
    "openbao.org/",
    "sidecar.istio.io/",
    "istio.io/",
];

/// Returns none if the user may not list the objects that select pods.
pub(super) async fn for_trial<C: Clock + 'static>(kube: &Kube<C>, set: &StatefulSet) -> Labels {
    let Ok(((services, _), (budgets, _))) = futures::try_join!(
        kube.list::<Service>("services", ""),
        kube.list::<PodDisruptionBudget>("poddisruptionbudgets", ""),
    ) else {
        return Labels::new();
    };
    let services = services.iter().filter_map(|it| {
        Some(LabelSelector {
            match_labels: Some(it.spec.as_ref()?.selector.clone()?),
            match_expressions: None,
        })
    });
    let budgets = budgets
        .iter()
        .filter_map(|it| it.spec.as_ref()?.selector.clone());
    unselected(set, services.chain(budgets).collect())
}

fn unselected(set: &StatefulSet, mut selectors: Vec<LabelSelector>) -> Labels {
    let spec = &set.spec;
    let metadata = spec.template.metadata.as_ref();
    let all = metadata
        .and_then(|it| it.labels.clone())
        .unwrap_or_default();
    selectors.push(spec.selector.clone());
    of_scheduling_rules(&json!(spec.template.spec), &mut selectors);
    selectors.retain(|it| Selector::try_from(it.clone()).map_or(true, |it| it.matches(&all)));
    let mut labels = all.clone();
    for selector in &selectors {
        for key in selector.match_labels.iter().flat_map(BTreeMap::keys) {
            labels
                .entry(key.clone())
                .and_modify(|it| OTHER_VALUE.clone_into(it));
        }
        // Such a rule can also match another value.
        for rule in selector.match_expressions.iter().flatten() {
            labels.remove(&rule.key);
        }
    }
    labels.retain(|key, _| !OMITTED.iter().any(|it| key.starts_with(it)));
    labels
}

/// Collects the selectors of affinity terms and of spread constraints.
fn of_scheduling_rules(value: &Value, found: &mut Vec<LabelSelector>) {
    let selector = value.get("labelSelector").cloned();
    found.extend(selector.and_then(|it| serde_json::from_value(it).ok()));
    let fields = value.as_object().into_iter().flat_map(|it| it.values());
    for inner in fields.chain(value.as_array().into_iter().flatten()) {
        of_scheduling_rules(inner, found);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;

    #[test]
    fn a_label_keeps_its_value_only_if_nothing_selects_the_servers_by_it() {
        let rule = json!({ "labelSelector": { "matchLabels": { "spread": "a" } } });
        let labels = json!({
            "name": "openbao", "team": "platform", "spread": "a", "tier": "db", "exposed": "yes",
            "sidecar.istio.io/inject": "true",
        });
        let set = json!({ "spec": {
            "selector": { "matchLabels": { "name": "openbao" } },
            "template": {
                "metadata": { "labels": labels },
                "spec": { "containers": [], "topologySpreadConstraints": [rule] },
            },
        } });
        let selectors = json!([
            { "matchLabels": { "exposed": "yes" } },
            { "matchLabels": { "name": "other", "team": "platform" } },
            { "matchExpressions": [{ "key": "tier", "operator": "Exists" }] },
        ]);
        let kept = unselected(
            &from_value(set).expect("a StatefulSet"),
            from_value(selectors).expect("selectors"),
        );
        let expected = json!({
            "name": OTHER_VALUE, "team": "platform", "spread": OTHER_VALUE, "exposed": OTHER_VALUE,
        });
        assert_eq!(json!(kept), expected);
    }
}
