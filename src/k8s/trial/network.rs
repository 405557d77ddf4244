//! What limits the connections of the trial's pod, and which connections it has.

use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::{
    ResourceExt as _,
    api::ListParams,
    core::{Selector, SelectorExt as _},
};
use serde_json::Value;

use crate::{
    k8s::{adapter::Kube, client::errors::clean},
    ports::Clock,
};

/// Describes a NetworkPolicy that may block the connections of a pod with these labels.
pub(super) async fn policy<C: Clock + 'static>(kube: &Kube<C>, labels: &Value) -> Option<String> {
    let Ok(policies) = kube
        .api::<NetworkPolicy>()
        .list(&ListParams::default())
        .await
    else {
        return Some("you cannot list the NetworkPolicies that may apply to it".to_owned());
    };
    let policy = policies.iter().find(|it| restricts(it, labels))?;
    Some(format!(
        "NetworkPolicy {} applies to it",
        clean(&policy.name_any())
    ))
}

fn restricts(policy: &NetworkPolicy, labels: &Value) -> bool {
    let Some(spec) = &policy.spec else {
        return false;
    };
    let selector = spec.pod_selector.clone();
    let labels = serde_json::from_value(labels.clone()).unwrap_or_default();
    let selects =
        Selector::try_from(selector.unwrap_or_default()).is_ok_and(|it| it.matches(&labels));
    selects && spec.policy_types.iter().flatten().any(|it| it == "Egress")
}

/// Whether the tables in `/proc/net` show an established connection to another host.
pub(super) fn has_connection(tables: &str) -> bool {
    const ESTABLISHED: &str = "01";
    const LOOPBACK: [&str; 2] = ["7F:", "00000000000000000000000001000000:"];
    tables.lines().any(|line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        matches!(fields[..], [_, _, remote, ESTABLISHED, ..] if !LOOPBACK.iter().any(|it| remote.contains(it)))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_egress_policy_that_selects_the_pod_restricts_it() {
        let labels = json!({ "baoctl.openbao.org/trial": "prod" });
        let others = json!({ "matchExpressions": [{ "key": "app", "operator": "DoesNotExist" }] });
        for (selector, kind, expected) in [
            (json!({}), "Egress", true),
            (others, "Egress", true),
            (json!({}), "Ingress", false),
            (
                json!({ "matchLabels": { "component": "server" } }),
                "Egress",
                false,
            ),
        ] {
            let policy = json!({ "spec": { "podSelector": selector, "policyTypes": [kind] } });
            let policy = serde_json::from_value(policy).expect("a policy");
            assert_eq!(restricts(&policy, &labels), expected, "{selector} {kind}");
        }
    }

    #[test]
    fn only_an_established_connection_to_another_host_counts() {
        let table =
            |remote, state| format!("  sl  local rem st\n   0: 0500F40A:A1B2 {remote} {state} 0:0");
        assert!(has_connection(&table("0100F40A:01BB", "01")));
        assert!(!has_connection(&table("0100F40A:01BB", "02")));
        assert!(!has_connection(&table("0100007F:2008", "01")));
    }
}
