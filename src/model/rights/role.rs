//! Builds the least-privilege Role for a purpose.

use crate::model::{names::ClusterRef, platform::ApiGroup};

use super::{ClusterKind, Condition, NEEDS, Need, Purpose};

/// The order in which the Kubernetes documentation lists the verbs.
const ORDER: [&str; 7] = [
    "get", "list", "watch", "create", "update", "patch", "delete",
];

/// A Role or ClusterRole.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Role {
    /// Its name.
    pub name: String,
    /// Its namespace; without one it is a ClusterRole.
    pub namespace: Option<String>,
    /// What it grants.
    pub rules: Vec<Rule>,
}

/// Verbs on one resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// API group, empty for core.
    pub group: &'static str,
    /// Resource, with its subresource after a slash.
    pub resource: &'static str,
    /// The names of the objects. An empty list means any object.
    pub objects: Vec<String>,
    /// Verbs.
    pub verbs: Vec<&'static str>,
    /// The reasons for the rule, without duplicates.
    pub why: Vec<&'static str>,
}

impl Role {
    /// Returns the least-privilege Role for a purpose on a cluster. It assumes that the account has
    /// nothing else: no certificates, no OpenBao token, and no route to the pods except through the
    /// API server.
    #[must_use]
    pub fn least(
        purpose: Purpose,
        kind: ClusterKind,
        cluster: &ClusterRef,
        as_operator: bool,
    ) -> Self {
        Self::least_in(&[ApiGroup::default()], purpose, kind, cluster, as_operator)
    }

    /// Like `least`, for a cluster in any of these API groups.
    pub(crate) fn least_in(
        groups: &[ApiGroup],
        purpose: Purpose,
        kind: ClusterKind,
        cluster: &ClusterRef,
        as_operator: bool,
    ) -> Self {
        let config = format!("{}-config", cluster.name);
        let needs = || {
            NEEDS
                .iter()
                .filter(|need| need.purposes.contains(&purpose))
                .filter(|need| !need.only.iter().any(|it| kind.lacks().contains(it)))
                .filter(|need| !(as_operator && need.only.contains(&Condition::OwnWrites)))
        };
        let mut rules: Vec<Rule> = Vec::new();
        let in_each_group =
            |need: &'static Need| groups.iter().map(move |it| (need, need.group_in(*it)));
        for (need, group) in needs().flat_map(in_each_group) {
            let object = need.object.name(&cluster.name, &config);
            let objects = Vec::from_iter(object.clone());
            for verb in need.verbs {
                // A permission on all objects already covers the named object.
                let covered = object.is_some()
                    && needs().any(|other| {
                        (other.group, other.resource) == (need.group, need.resource)
                            && other.object.name(&cluster.name, &config).is_none()
                            && other.verbs.contains(verb)
                    });
                if covered {
                    continue;
                }
                let same = rules.iter_mut().find(|rule| {
                    (rule.group, rule.resource, &rule.objects) == (group, need.resource, &objects)
                });
                match same {
                    Some(rule) => rule.add(verb, need.why),
                    None => rules.push(Rule {
                        group,
                        resource: need.resource,
                        objects: objects.clone(),
                        verbs: vec![verb],
                        why: vec![need.why],
                    }),
                }
            }
        }
        for rule in &mut rules {
            rule.verbs
                .sort_by_key(|verb| ORDER.iter().position(|known| known == verb));
        }
        Self {
            name: format!("baoctl-{}-{}", cluster.name, purpose.name()),
            namespace: Some(cluster.namespace.clone()),
            rules,
        }
    }

    /// Returns the Roles for `--as-operator`: a Role to impersonate the operator's ServiceAccount,
    /// and a ClusterRole to impersonate its groups.
    #[must_use]
    pub fn impersonating(cluster: &ClusterRef, namespace: &str, name: &str) -> [Self; 2] {
        let role = |namespace, resource, objects, why| Self {
            // Include the cluster's namespace in the name, because the Roles for several teams'
            // clusters share the operator's namespace.
            name: format!("baoctl-{}-{}-as-operator", cluster.namespace, cluster.name),
            namespace,
            rules: vec![Rule {
                group: "",
                resource,
                objects,
                verbs: vec!["impersonate"],
                why: vec![why],
            }],
        };
        [
            role(
                Some(namespace.to_owned()),
                "serviceaccounts",
                vec![name.to_owned()],
                "to impersonate the operator for writes that its admission policy restricts",
            ),
            role(
                None,
                "groups",
                operator_groups(namespace).into(),
                "to impersonate the groups of the operator's ServiceAccount",
            ),
        ]
    }
}

impl Rule {
    fn add(&mut self, verb: &'static str, why: &'static str) {
        if !self.verbs.contains(&verb) {
            self.verbs.push(verb);
        }
        if !self.why.contains(&why) {
            self.why.push(why);
        }
    }

    /// Returns true if the rule allows `verb` on the object. `name` is empty for a request without
    /// an object name.
    #[must_use]
    pub fn allows(&self, group: &str, resource: &str, verb: &str, name: &str) -> bool {
        self.group == group
            && self.resource == resource
            && self.verbs.contains(&verb)
            && (self.objects.is_empty() || self.objects.iter().any(|object| object == name))
    }
}

/// The groups of the operator's ServiceAccount. Impersonating each needs its own cluster-wide
/// permission, because groups have no namespace.
#[must_use]
pub fn operator_groups(namespace: &str) -> [String; 3] {
    [
        "system:serviceaccounts".to_owned(),
        format!("system:serviceaccounts:{namespace}"),
        "system:authenticated".to_owned(),
    ]
}
