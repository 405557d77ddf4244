//! The Roles that one account needs.

use std::collections::BTreeSet;

use crate::model::{
    blue_green::{revision::hex_digest, server_role::ServerRole},
    config::setting::ConfigSources,
    names::ClusterRef,
    platform::ApiGroup,
    trial,
};

use super::{ClusterKind, Object, Purpose, Reference, Role, Rule, Subject};

/// Why a chart cluster with `RollingUpdate` requires the permission to patch its StatefulSet.
pub(crate) const HOLDS_ROLLOUT: &str = "to hold the rollout with the partition";

/// A set of Roles and the subjects to bind them to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grants {
    /// The Roles.
    pub roles: Vec<Role>,
    /// The subjects that are bound to every Role.
    pub subjects: Vec<Subject>,
}

impl Grants {
    /// Returns the least-privilege Roles for a purpose on a cluster.
    ///
    /// `operator` is the namespace and name of the operator's ServiceAccount. If it is set, the
    /// Roles allow impersonating the operator. They then omit the permissions for writes that the
    /// operator's admission policy denies to other users, because baoctl makes those writes as the
    /// operator.
    #[must_use]
    pub fn least(
        purpose: Purpose,
        kind: ClusterKind,
        cluster: &ClusterRef,
        operator: Option<(&str, &str)>,
        subjects: &[Subject],
    ) -> Self {
        Self::least_in(
            &[ApiGroup::default()],
            purpose,
            kind,
            cluster,
            operator,
            subjects,
        )
    }

    /// Like `least`, for a cluster in any of these API groups.
    pub(crate) fn least_in(
        groups: &[ApiGroup],
        purpose: Purpose,
        kind: ClusterKind,
        cluster: &ClusterRef,
        operator: Option<(&str, &str)>,
        subjects: &[Subject],
    ) -> Self {
        let mut role = Role::least_in(groups, purpose, kind, cluster, operator.is_some());
        if kind == ClusterKind::OpenBaoCluster {
            let others = ApiGroup::ALL.into_iter().filter(|it| !groups.contains(it));
            role.rules.extend(others.map(|group| {
                let why = "to detect a migration between API groups";
                on_cluster(group, cluster, "get", why)
            }));
        }
        let mut roles = vec![role];
        if let Some((namespace, name)) = operator {
            let [account, mut groups] = Role::impersonating(cluster, namespace, name);
            groups.rules.push(Rule {
                group: "admissionregistration.k8s.io",
                resource: "validatingadmissionpolicies",
                objects: Vec::new(),
                verbs: vec!["list"],
                why: vec!["to find the operator's ServiceAccount for --as-operator"],
            });
            roles.extend([account, groups]);
        }
        let subjects = subjects.iter().cloned();
        Self {
            roles,
            subjects: subjects
                .map(|subject| subject.at_home_in(&cluster.namespace))
                .collect(),
        }
    }

    /// Adds the permissions that the operator's admission policy requires for the objects and
    /// features that a cluster's spec references.
    pub(crate) fn allow_references(
        &mut self,
        cluster: &ClusterRef,
        group: ApiGroup,
        references: &[Reference],
    ) {
        // Include the cluster's namespace in the name: a ClusterRole, or a Role in another
        // namespace, must not collide with one for another team's cluster.
        let shared_name = format!("baoctl-{}-{}-references", cluster.namespace, cluster.name);
        for reference in references {
            let scope = reference.scope(&cluster.namespace);
            let is_in_scope = |role: &Role| role.namespace.as_deref() == scope;
            let shared = |role: &Role| role.name == shared_name && is_in_scope(role);
            let at = if is_in_scope(&self.roles[0]) {
                0
            } else if let Some(at) = self.roles.iter().position(shared) {
                at
            } else {
                self.roles.push(Role {
                    name: shared_name.clone(),
                    namespace: scope.map(str::to_owned),
                    rules: Vec::new(),
                });
                self.roles.len() - 1
            };
            self.roles[at].rules.push(reference.rule(group));
        }
    }

    /// Adds the operator's maintenance permission, which is limited to this cluster.
    pub fn allow_maintenance(&mut self, cluster: &ClusterRef, groups: &[ApiGroup]) {
        let why = "to pass the operator's admission lock";
        let rules = &mut self.roles[0].rules;
        rules.extend(
            groups
                .iter()
                .map(|it| on_cluster(*it, cluster, "maintenance", why)),
        );
        rules.push(Rule {
            group: "",
            resource: "serviceaccounts",
            objects: Vec::from_iter(Object::UpgradeAccount.name(&cluster.name, "")),
            verbs: vec!["patch", "delete"],
            why: vec!["to clean up the ServiceAccount that baoctl created for the login"],
        });
    }

    /// Adds what lets a blue/green run add green's pods to the Role of the servers' `account`.
    ///
    /// Kubernetes accepts a change to a Role only from a user who has all of its permissions, and
    /// green's names depend on the target version. The alternative, `escalate`, would let the user
    /// give the servers any permission in the namespace.
    pub(crate) fn allow_server_role(&mut self, account: &str, groups: &[ApiGroup]) {
        const HELD: &str = "to change the servers' Role, which has this permission";
        let rules = &mut self.roles[0].rules;
        rules.push(Rule {
            group: "rbac.authorization.k8s.io",
            resource: "roles",
            objects: vec![ServerRole::name_of(account)],
            verbs: vec!["get", "patch"],
            why: vec!["to let green's servers label their pods"],
        });
        rules.push(Rule {
            group: "",
            resource: "pods",
            objects: Vec::new(),
            verbs: vec!["update", "patch"],
            why: vec![HELD],
        });
        if groups.contains(&ApiGroup::KubeBao) {
            rules.push(Rule {
                group: "admission.kubebao.org",
                resource: "podregistrations",
                objects: vec![account.to_owned()],
                verbs: vec!["register-pod"],
                why: vec![HELD],
            });
        }
    }

    /// Adds what `--step-down-via job` requires.
    pub(crate) fn allow_step_down_job(&mut self, as_operator: bool) {
        let rule = |group, resource, verbs, why| Rule {
            group,
            resource,
            objects: Vec::new(),
            verbs,
            why: vec![why],
        };
        let verbs = if as_operator {
            vec!["get"]
        } else {
            vec!["get", "create", "patch", "delete"]
        };
        self.roles[0]
            .rules
            .push(rule("batch", "jobs", verbs, "to run the step-down Job"));
        // The second Role is the one in the operator's namespace.
        if let Some(role) = self.roles.get_mut(1)
            && as_operator
        {
            role.rules.push(rule(
                "apps",
                "deployments",
                vec!["list"],
                "to find the default image of the step-down Job",
            ));
        }
    }

    /// Adds the permission for a chart cluster with `RollingUpdate`.
    pub(crate) fn allow_hold(&mut self, cluster: &ClusterRef) {
        self.roles[0].rules.push(Rule {
            group: "apps",
            resource: "statefulsets",
            objects: vec![cluster.name.clone()],
            verbs: vec!["patch"],
            why: vec![HOLDS_ROLLOUT],
        });
    }

    /// Adds the reads that compare a pod with its replacement. A run works without them.
    pub(crate) fn allow_comparison(&mut self) {
        for (group, resource, verb, why) in [
            (
                "apps",
                "controllerrevisions",
                "get",
                "to show what the pod template changes",
            ),
            (
                "apps",
                "controllerrevisions",
                "list",
                "to find the version that a server last ran, if its pod cannot start",
            ),
            (
                "",
                "resourcequotas",
                "list",
                "to check the quota for a new pod",
            ),
        ] {
            let rules = &mut self.roles[0].rules;
            if !rules.iter().any(|it| it.allows(group, resource, verb, "")) {
                rules.push(Rule {
                    group,
                    resource,
                    objects: Vec::new(),
                    verbs: vec![verb],
                    why: vec![why],
                });
            }
        }
    }

    /// Adds the writes of Events. A run works without them.
    pub(crate) fn allow_events(&mut self) {
        self.roles[0].rules.push(Rule {
            group: "",
            resource: "events",
            objects: Vec::new(),
            verbs: vec!["create", "patch"],
            why: vec!["to show each run in kubectl describe"],
        });
    }

    /// Adds the question whether Kubernetes auth works with the servers' own tokens. A run works without it.
    pub(crate) fn allow_access_reviews(&mut self) {
        self.roles[0].rules.push(Rule {
            group: "authorization.k8s.io",
            resource: "localsubjectaccessreviews",
            objects: Vec::new(),
            verbs: vec!["create"],
            why: vec!["to check that logins survive a restart"],
        });
    }

    /// Adds the read with which `status` finds the CronJob of baoctl's chart.
    pub(crate) fn allow_cron_jobs(&mut self) {
        self.roles[0].rules.push(Rule {
            group: "batch",
            resource: "cronjobs",
            objects: Vec::new(),
            verbs: vec!["list"],
            why: vec!["to show why baoctl's CronJob starts no run"],
        });
    }

    /// Adds the permissions for a trial, except those that the Role has.
    pub(crate) fn allow_trial(&mut self, cluster: &ClusterRef) {
        const WHY: &str = "to try a change on a throwaway server; omit with --no-trial";
        let pod = trial::pod_name(cluster);
        for (group, resource, object, verbs) in [
            ("", "pods", None, &["create"][..]),
            ("", "pods", Some(&pod), &["delete"]),
            ("", "pods/exec", Some(&pod), &["get", "create"]),
            ("networking.k8s.io", "networkpolicies", None, &["list"]),
        ] {
            let rules = &mut self.roles[0].rules;
            let name = object.map_or("", String::as_str);
            if !verbs.iter().all(|verb| {
                rules
                    .iter()
                    .any(|it| it.allows(group, resource, verb, name))
            }) {
                rules.push(Rule {
                    group,
                    resource,
                    objects: Vec::from_iter(object.cloned()),
                    verbs: verbs.to_vec(),
                    why: vec![WHY],
                });
            }
        }
    }

    /// Adds what lets an upgrade of a chart cluster restart only the servers whose settings change.
    /// The names do not depend on the replicas, so that the Role still works after a scale-up.
    pub(crate) fn allow_update_in_place(&mut self, cluster: &ClusterRef) {
        const MOST_SERVERS: u32 = 9;
        for (resource, verbs, why) in [
            (
                "pods/exec",
                vec!["get", "create"],
                "to read the configuration that each server runs; omit with --no-trial",
            ),
            (
                "pods",
                vec!["patch"],
                "to update the chart's labels without a restart; omit with --no-trial",
            ),
        ] {
            self.roles[0].rules.push(Rule {
                group: "",
                resource,
                objects: (0..MOST_SERVERS)
                    .map(|it| format!("{}-{it}", cluster.name))
                    .collect(),
                verbs,
                why: vec![why],
            });
        }
    }

    /// Adds the ConfigMap of a blue/green revision, if the Role reads the configuration by name.
    pub(crate) fn allow_config_map(&mut self, name: &str) {
        let reads_by_name = |it: &&mut Rule| {
            it.resource == "configmaps" && it.verbs == ["get"] && !it.objects.is_empty()
        };
        if let Some(rule) = self.roles[0].rules.iter_mut().find(reads_by_name) {
            rule.objects.push(name.to_owned());
        }
    }

    /// Adds the reads of the objects that hold further parts of the configuration.
    pub(crate) fn allow_sources(&mut self, sources: ConfigSources) {
        for (resource, objects) in [
            ("configmaps", sources.config_maps),
            ("secrets", sources.secrets),
        ] {
            // A rule without names would grant every object.
            if !objects.is_empty() {
                self.roles[0].rules.push(Rule {
                    group: "",
                    resource,
                    objects,
                    verbs: vec!["get"],
                    why: vec!["to check the rest of the server configuration"],
                });
            }
        }
    }

    /// Adds the permission for `--service-account`.
    pub(crate) fn allow_login_as(&mut self, account: &str) {
        self.roles[0].rules.push(Rule {
            group: "",
            resource: "serviceaccounts/token",
            objects: vec![account.to_owned()],
            verbs: vec!["create"],
            why: vec!["to request a token for the login"],
        });
    }

    /// Gives the Roles and their bindings names of their own. With shared names, applying the output for a
    /// pipeline would take the access of a team away, or change what that team may do.
    pub fn name_after_subjects(&mut self) {
        let subjects: BTreeSet<String> = self.subjects.iter().map(Subject::to_string).collect();
        if subjects.is_empty() {
            return;
        }
        let digest = hex_digest(&Vec::from_iter(subjects).join("\n"));
        for role in &mut self.roles {
            role.name = format!("{}-{}", role.name, &digest[..8]);
        }
    }

    /// Removes the operator's login, whose token can take a snapshot and change Raft, and the Secret of its
    /// CA, which has the private key.
    pub(crate) fn make_read_only(&mut self, cluster: &ClusterRef) {
        self.roles[0].name = format!("baoctl-{}-read-only", cluster.name);
        let rules = &mut self.roles[0].rules;
        rules.retain(|it| !["serviceaccounts/token", "secrets"].contains(&it.resource));
    }
}

fn on_cluster(
    group: ApiGroup,
    cluster: &ClusterRef,
    verb: &'static str,
    why: &'static str,
) -> Rule {
    Rule {
        group: group.name(),
        resource: "openbaoclusters",
        objects: vec![cluster.name.clone()],
        verbs: vec![verb],
        why: vec![why],
    }
}
