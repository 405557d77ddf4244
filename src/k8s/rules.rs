//! Reads the caller's rules in a namespace, so that one request confirms most permissions.

use k8s_openapi::api::authorization::v1::{ResourceRule, SelfSubjectRulesReview};
use kube::Client;
use serde_json::json;

use super::client::wire;
use crate::{model::survey::Permission, ports::WriteMode};

/// The list can be incomplete, so it never shows that a permission is missing.
pub(super) struct Rules<'a> {
    namespace: &'a str,
    granted: Vec<ResourceRule>,
}

impl<'a> Rules<'a> {
    /// Has no rules if the request fails.
    pub(super) async fn read(client: &Client, namespace: &'a str) -> Self {
        const KIND: &str = "SelfSubjectRulesReview";
        let body = json!({ "apiVersion": "authorization.k8s.io/v1", "kind": KIND, "spec": { "namespace": namespace } });
        let path = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews";
        let review =
            wire::create::<SelfSubjectRulesReview>(client, KIND, path, &body, WriteMode::Real)
                .await;
        let status = review.ok().and_then(|it| it.status);
        Self {
            namespace,
            granted: status.map_or_default(|it| it.resource_rules),
        }
    }

    pub(super) fn confirm(&self, permission: &Permission) -> bool {
        let has =
            |list: &[String], wanted: &String| list.iter().any(|it| it == "*" || it == wanted);
        // A RoleBinding can list a cluster-scoped resource without granting it.
        permission
            .namespace
            .as_deref()
            .is_none_or(|it| it == self.namespace)
            && self.granted.iter().any(|rule| {
                let names = rule.resource_names.as_deref().unwrap_or_default();
                has(&rule.verbs, &permission.verb)
                    && has(
                        rule.api_groups.as_deref().unwrap_or_default(),
                        &permission.group,
                    )
                    && has(
                        rule.resources.as_deref().unwrap_or_default(),
                        &permission.resource,
                    )
                    && (names.is_empty()
                        || permission
                            .name
                            .as_ref()
                            .is_some_and(|it| names.contains(it)))
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_confirms_only_its_own_resource_object_and_namespace() {
        let rule = json!({ "verbs": ["*"], "apiGroups": [""], "resources": ["pods"], "resourceNames": ["prod-0"] });
        let rules = Rules {
            namespace: "vault",
            granted: vec![serde_json::from_value(rule).expect("a rule")],
        };
        let confirms = |resource: &str, name: Option<&str>, namespace: Option<&str>| {
            rules.confirm(&Permission {
                group: String::new(),
                resource: resource.to_owned(),
                verb: "get".to_owned(),
                name: name.map(str::to_owned),
                namespace: namespace.map(str::to_owned),
                why: String::new(),
            })
        };
        assert!(confirms("pods", Some("prod-0"), None));
        assert!(confirms("pods", Some("prod-0"), Some("vault")));
        assert!(!confirms("pods", None, None));
        assert!(!confirms("pods", Some("prod-1"), None));
        assert!(!confirms("pods/log", Some("prod-0"), None));
        assert!(!confirms("pods", Some("prod-0"), Some("")));
    }
}
