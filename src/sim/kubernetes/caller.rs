//! The identity and permissions of a request's sender.

use std::collections::{BTreeMap, BTreeSet};

use http::HeaderMap;
use serde_json::{Value, json};

use crate::model::rights::Role;

/// The user name of the operator's ServiceAccount, as in the published manifests.
pub const OPERATOR: &str =
    "system:serviceaccount:openbao-operator-system:openbao-operator-controller";

/// An authenticated user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caller {
    /// User name.
    pub user: String,
    /// The groups that the user belongs to.
    pub groups: Vec<String>,
    /// Whether the user has the verb `maintenance` on the OpenBaoCluster (`docs/facts/operator.md`
    /// P14).
    pub maintenance: bool,
}

impl Caller {
    /// A person with cluster-admin who is not in system:masters.
    #[must_use]
    pub fn admin(user: &str) -> Self {
        Self {
            user: user.to_owned(),
            groups: vec!["system:authenticated".to_owned()],
            maintenance: false,
        }
    }

    /// A user in the group `system:masters`.
    #[must_use]
    pub fn masters(user: &str) -> Self {
        let mut caller = Self::admin(user);
        caller.groups.push("system:masters".to_owned());
        caller
    }

    /// The operator's ServiceAccount.
    #[must_use]
    pub fn operator() -> Self {
        let mut caller = Self::admin(OPERATOR);
        caller.groups.push("system:serviceaccounts".to_owned());
        caller
    }

    /// The user that the impersonation headers name, or this caller if there are none.
    pub(super) fn acting(&self, headers: &HeaderMap) -> Self {
        let text = |value: &http::HeaderValue| value.to_str().unwrap_or_default().to_owned();
        let Some(user) = headers.get("impersonate-user") else {
            return self.clone();
        };
        Self {
            user: text(user),
            groups: headers
                .get_all("impersonate-group")
                .iter()
                .map(text)
                .collect(),
            maintenance: false,
        }
    }
}

/// The attributes of a request that authorization checks.
#[derive(Debug, Clone, Copy)]
pub(super) struct Asked<'a> {
    pub(super) group: &'a str,
    /// The resource and any subresource, such as `pods/eviction`.
    pub(super) resource: &'a str,
    pub(super) verb: &'a str,
    pub(super) namespace: &'a str,
    /// The object's name. Empty if the path has none, as in a create request.
    pub(super) name: &'a str,
}

/// The authorization rules. By default, every request is allowed, as for a cluster-admin.
#[derive(Debug, Clone, Default)]
pub(super) struct Rights {
    denied: BTreeSet<(String, String, String)>,
    /// A user who is restricted to these roles: at most one Role and one ClusterRole.
    bound: Option<(String, Vec<Role>)>,
    /// Each permission that the restricted user's requests needed, and whether it was granted.
    pub(super) asked_for: BTreeMap<String, bool>,
}

impl Rights {
    /// Denies a verb on a resource (`pods/eviction`) to a user, or to all with
    /// `*`.
    pub(super) fn deny(&mut self, user: &str, verb: &str, resource: &str) {
        let entry = (user.to_owned(), verb.to_owned(), resource.to_owned());
        self.denied.insert(entry);
    }

    /// Removes a denial that `deny` added.
    pub(super) fn grant(&mut self, user: &str, verb: &str, resource: &str) {
        let entry = (user.to_owned(), verb.to_owned(), resource.to_owned());
        self.denied.remove(&entry);
    }

    /// Limits a user to a role, which replaces an earlier one of the same scope.
    pub(super) fn bind(&mut self, user: &str, role: Role) {
        let earlier = self.bound.take().filter(|(bound, _)| bound == user);
        let mut roles = earlier.map_or_default(|(_, roles)| roles);
        roles.retain(|other| other.namespace.is_some() != role.namespace.is_some());
        roles.push(role);
        self.bound = Some((user.to_owned(), roles));
        self.asked_for.clear();
    }

    /// Authorizes a request. If the caller is restricted to a Role, also records the permission
    /// that the request needed.
    pub(super) fn permits(&mut self, caller: &Caller, asked: Asked<'_>) -> bool {
        let granted = self.grants(caller, asked);
        if self.is_bound(caller) {
            let right = format!("{} {}", asked.verb, asked.resource);
            *self.asked_for.entry(right).or_insert(true) &= granted;
        }
        granted
    }

    /// Whether a request would be authorized. Records nothing.
    pub(super) fn grants(&self, caller: &Caller, asked: Asked<'_>) -> bool {
        let Asked {
            group,
            resource,
            verb,
            namespace,
            name,
        } = asked;
        let granted = self.bound_to(caller).is_none_or(|roles| {
            roles
                .iter()
                .filter(|role| role.namespace.as_deref().is_none_or(|it| it == namespace))
                .flat_map(|role| &role.rules)
                .any(|rule| rule.allows(group, resource, verb, name))
        });
        granted && self.allows(caller, verb, resource)
    }

    /// Whether the caller has every permission of a Role, as Kubernetes requires of its writer.
    pub(super) fn holds_all(&self, caller: &Caller, role: &Value) -> bool {
        let namespace = role["metadata"]["namespace"].as_str().unwrap_or_default();
        let holds = |rule: &Value| {
            // A rule without names covers every object, like a request without a name.
            let list = |field: &str| match rule[field].as_array() {
                Some(all) => all.iter().filter_map(Value::as_str).collect(),
                None => vec![""],
            };
            let [groups, resources, verbs, names] =
                ["apiGroups", "resources", "verbs", "resourceNames"].map(list);
            let is_held = |group, resource, verb, name| {
                let asked = Asked {
                    group,
                    resource,
                    verb,
                    namespace,
                    name,
                };
                self.grants(caller, asked)
            };
            groups.iter().all(|group| {
                resources.iter().all(|resource| {
                    let mut verbs = verbs.iter();
                    verbs.all(|verb| {
                        names
                            .iter()
                            .all(|name| is_held(group, resource, verb, name))
                    })
                })
            })
        };
        role["rules"].as_array().into_iter().flatten().all(holds)
    }

    /// The caller's rules in a namespace. RBAC cannot express a denial, so with one they are not listed, as
    /// with a webhook authorizer.
    pub(super) fn listed(&self, caller: &Caller, namespace: &str) -> Option<Vec<Value>> {
        if !self.denied.is_empty() || caller.user == OPERATOR {
            return None;
        }
        let Some(roles) = self.bound_to(caller) else {
            let verbs = [
                "get", "list", "watch", "create", "update", "patch", "delete",
            ];
            return Some(vec![
                json!({ "verbs": verbs, "apiGroups": ["*"], "resources": ["*"] }),
            ]);
        };
        let granted = roles
            .iter()
            .filter(|role| role.namespace.as_deref().is_none_or(|it| it == namespace))
            .flat_map(|role| &role.rules);
        let listed = granted.map(|it| {
            json!({
                "verbs": it.verbs, "apiGroups": [it.group],
                "resources": [it.resource], "resourceNames": it.objects,
            })
        });
        Some(listed.collect())
    }

    pub(super) fn is_bound(&self, caller: &Caller) -> bool {
        self.bound_to(caller).is_some()
    }

    fn bound_to(&self, caller: &Caller) -> Option<&[Role]> {
        let (user, roles) = self.bound.as_ref()?;
        (*user == caller.user).then_some(roles)
    }

    pub(super) fn allows(&self, caller: &Caller, verb: &str, resource: &str) -> bool {
        let listed = |user: &str| {
            let entry = |verb: &str| (user.to_owned(), verb.to_owned(), resource.to_owned());
            self.denied.contains(&entry(verb)) || self.denied.contains(&entry("*"))
        };
        if !self.denied.is_empty() && (listed(&caller.user) || listed("*")) {
            return false;
        }
        // The operator's ServiceAccount has no access to these subresources (P13).
        let beyond_the_operator = matches!(
            resource,
            "pods/eviction"
                | "pods/exec"
                | "pods/portforward"
                | "pods/ephemeralcontainers"
                | "pods/resize"
                | "serviceaccounts/token"
                | "statefulsets/scale"
                | "statefulsets/status"
        );
        !(caller.user == OPERATOR && beyond_the_operator)
    }
}
