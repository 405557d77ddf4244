//! The scheduler's hard rules that depend only on a node and a pod or volume.

use k8s_openapi::api::core::v1::{
    Node, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, PodSpec, Taint,
};
use kube::ResourceExt as _;

use crate::{k8s::client::errors::clean, model::kubernetes::replacement::Rejection};

const NAME: &str = "metadata.name";
const HOSTNAME: &str = "kubernetes.io/hostname";
const CORDON: &str = "node.kubernetes.io/unschedulable";

fn requirements(term: &NodeSelectorTerm) -> impl Iterator<Item = &NodeSelectorRequirement> {
    term.match_expressions
        .iter()
        .chain(&term.match_fields)
        .flatten()
}

fn meets(node: &Node, rule: &NodeSelectorRequirement) -> bool {
    let value = if rule.key == NAME {
        node.metadata.name.as_ref()
    } else {
        node.labels().get(&rule.key)
    };
    let values = rule.values.as_deref().unwrap_or_default();
    let is_listed = value.is_some_and(|it| values.contains(it));
    let number = |it: Option<&String>| it?.parse::<i64>().ok();
    let numbers = number(value).zip(number(values.first()));
    match rule.operator.as_str() {
        "In" => is_listed,
        "NotIn" => !is_listed,
        "Exists" => value.is_some(),
        "DoesNotExist" => value.is_none(),
        "Gt" => numbers.is_some_and(|(own, bound)| own > bound),
        "Lt" => numbers.is_some_and(|(own, bound)| own < bound),
        _ => true,
    }
}

/// Evaluates only the requirements whose key `counts`.
pub(super) fn selects(selector: &NodeSelector, node: &Node, counts: &dyn Fn(&str) -> bool) -> bool {
    let mut terms = selector.node_selector_terms.iter();
    terms.any(|term| requirements(term).all(|it| !counts(&it.key) || meets(node, it)))
}

fn mismatch(pod: &PodSpec, node: &Node, counts: &dyn Fn(&str) -> bool) -> Option<Rejection> {
    let mut labels = pod.node_selector.iter().flatten();
    if labels.any(|(key, value)| counts(key) && node.labels().get(key) != Some(value)) {
        return Some(Rejection::Labels("nodeSelector"));
    }
    (!selects(required(pod)?, node, counts)).then_some(Rejection::Labels("node affinity"))
}

fn required(pod: &PodSpec) -> Option<&NodeSelector> {
    let affinity = pod.affinity.as_ref()?.node_affinity.as_ref()?;
    affinity
        .required_during_scheduling_ignored_during_execution
        .as_ref()
}

/// Whether a pod may run only on nodes that it lists by name.
pub(super) fn names_nodes(pod: &PodSpec) -> bool {
    let lists_names = |it: &NodeSelectorRequirement| {
        it.operator == "In" && [NAME, HOSTNAME].contains(&it.key.as_str())
    };
    pod.node_selector
        .as_ref()
        .is_some_and(|it| it.contains_key(HOSTNAME))
        || required(pod).is_some_and(|it| {
            it.node_selector_terms
                .iter()
                .all(|term| requirements(term).any(lists_names))
        })
}

fn tolerates(pod: &PodSpec, taint: &Taint) -> bool {
    pod.tolerations.iter().flatten().any(|it| {
        let covers =
            |field: Option<&str>, value: &str| field.is_none_or(|it| it.is_empty() || it == value);
        covers(it.effect.as_deref(), &taint.effect)
            && covers(it.key.as_deref(), &taint.key)
            && (!covers(it.operator.as_deref(), "Equal")
                || it.value.as_deref().unwrap_or_default()
                    == taint.value.as_deref().unwrap_or_default())
    })
}

pub(super) fn rejection(pod: &PodSpec, node: &Node) -> Option<Rejection> {
    mismatch(pod, node, &|_| true).or_else(|| {
        let spec = node.spec.as_ref()?;
        let cordon = (spec.unschedulable == Some(true)).then(|| Taint {
            key: CORDON.to_owned(),
            effect: "NoSchedule".to_owned(),
            ..Taint::default()
        });
        // The cordon's own taint follows the field, and briefly outlasts it.
        let others = spec.taints.iter().flatten().filter(|it| it.key != CORDON);
        let taint = cordon
            .iter()
            .chain(others)
            .find(|it| it.effect != "PreferNoSchedule" && !tolerates(pod, it))?;
        Some(if taint.key == CORDON {
            Rejection::Cordoned
        } else {
            Rejection::Taint(clean(&taint.key))
        })
    })
}

/// Whether a volume with this affinity, now used on `node`, rules out every other node for the pod.
/// It does if it names that node, or a place such as a zone that the pod's own rules exclude.
pub(super) fn confines(volume: &NodeSelector, node: &Node, pod: &PodSpec) -> bool {
    let names = [node.metadata.name.as_ref(), node.labels().get(HOSTNAME)];
    volume.node_selector_terms.iter().all(|term| {
        let fixed: Vec<(&str, &String)> = requirements(term)
            .filter_map(|it| match it.values.as_deref()? {
                [value] if it.operator == "In" && meets(node, it) => Some((it.key.as_str(), value)),
                _ => None,
            })
            .collect();
        fixed.iter().any(|it| names.contains(&Some(it.1)))
            || mismatch(pod, node, &|key| fixed.iter().any(|it| it.0 == key)).is_some()
    })
}

/// Whether a pod can run only on one node, which it selects by name.
pub(super) fn names_one_node(spec: &PodSpec) -> bool {
    let is_name = |key: &str| ["kubernetes.io/hostname", "metadata.name"].contains(&key);
    let affinity = spec
        .affinity
        .as_ref()
        .and_then(|it| it.node_affinity.as_ref());
    let required = affinity.and_then(|it| {
        it.required_during_scheduling_ignored_during_execution
            .as_ref()
    });
    let by_affinity = required.is_some_and(|it| match &it.node_selector_terms[..] {
        [term] => (term
            .match_expressions
            .iter()
            .chain(&term.match_fields)
            .flatten())
        .any(|it| {
            is_name(&it.key)
                && it.operator == "In"
                && it.values.as_ref().is_some_and(|it| it.len() == 1)
        }),
        _ => false,
    });
    by_affinity
        || spec.node_name.is_some()
        || spec.node_selector.iter().flatten().any(|it| is_name(it.0))
}
