//! The permissions of the recovery commands, which all need more than `status` does.

use super::{ClusterKind, Grants, PathNeed, Purpose, Role, Rule, policy_needs};
use crate::model::{names::ClusterRef, platform::ApiGroup};

const fn need(
    path: &'static str,
    capabilities: &'static [&'static str],
    why: &'static str,
) -> PathNeed {
    PathNeed {
        path,
        capabilities,
        purposes: &[],
        why,
    }
}

const SNAPSHOT: &[PathNeed] = &[need(
    "sys/storage/raft/snapshot",
    &["read"],
    "to save a snapshot",
)];

#[rustfmt::skip] // One row a line.
const REPAIR: &[PathNeed] = &[
    need("sys/storage/raft/configuration", &["read"], "to read the Raft members"),
    need("sys/storage/raft/remove-peer", &["update"], "to remove the member that is replaced"),
    need("sys/storage/raft/promote", &["update"], "to promote a member that autopilot does not"),
    need("sys/storage/raft/snapshot", &["read", "update"], "to save and restore a snapshot"),
    need("sys/storage/raft/snapshot-force", &["update"], "for --different-seal-key"),
    need("sys/step-down", &["sudo", "update"], "to move the leadership before the leader restarts"),
    need("sys/wrapping/wrap", &["update"], "to create the marker that proves a restore"),
];

#[rustfmt::skip] // One row a line.
const MIGRATE: &[PathNeed] = &[
    need("sys/mounts", &["read"], "to compare the secrets engines with earlier ones"),
    need("sys/auth", &["read"], "to compare the auth methods with earlier ones"),
];

/// The storage that a repair may replace: that of the StatefulSet's current replicas.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ReplaceableStorage {
    pub(crate) claims: Vec<String>,
    /// The PersistentVolumes that those claims are bound to.
    pub(crate) volumes: Vec<String>,
}

impl Purpose {
    /// Every path of the OpenBao policy.
    pub(crate) fn policy_needs(self) -> impl Iterator<Item = &'static PathNeed> {
        let own: &[&[PathNeed]] = match self {
            Self::Snapshot => &[SNAPSHOT],
            Self::Migrate => &[MIGRATE],
            Self::Repair | Self::NewVolume => &[REPAIR, MIGRATE],
            _ => &[],
        };
        let own = own.iter().copied().flatten();
        own.chain(policy_needs(self.base()))
    }

    /// Turns the Role of its base in `grants` into the Role for this purpose, by renaming it and
    /// adding the extra rules. The rules for new volumes apply only to `storage`.
    pub(crate) fn extend(
        self,
        grants: &mut Grants,
        kind: ClusterKind,
        cluster: &ClusterRef,
        groups: &[ApiGroup],
        lock: LockAccess,
        storage: &ReplaceableStorage,
    ) {
        if self == Self::NewVolume {
            allow_new_volumes(grants, cluster, lock, storage);
        }
        let role = &mut grants.roles[0];
        let name = &cluster.name;
        role.name = format!("baoctl-{name}-{}", self.name());
        let mut allow = |group, resource, object: Option<String>, verbs: &[&'static str], why| {
            let objects = Vec::from_iter(object);
            role.rules.push(Rule {
                group,
                resource,
                objects,
                verbs: verbs.to_vec(),
                why: vec![why],
            });
        };
        if self == Self::Snapshot && kind == ClusterKind::OpenBaoCluster {
            let why = "to create the ServiceAccount used to log in";
            allow("", "serviceaccounts", None, &["create"], why);
        }
        if !self.is_repair() {
            return;
        }
        allow(
            "coordination.k8s.io",
            "leases",
            None,
            &["create", "update"],
            "to allow only one baoctl process at a time",
        );
        allow(
            "",
            "pods",
            None,
            &["create", "delete"],
            "to run helper pods, and to restart servers",
        );
        allow(
            "",
            "pods/exec",
            None,
            &["get", "create"],
            "to restart the survivor's server in its pod",
        );
        allow(
            "apps",
            "controllerrevisions",
            None,
            &["list"],
            "to check which images the servers can have run",
        );
        allow(
            "",
            "configmaps",
            None,
            &["get"],
            "to read the servers' configuration",
        );
        if kind != ClusterKind::OpenBaoCluster {
            return;
        }
        for group in groups {
            allow(
                group.name(),
                "openbaoclusters",
                Some(name.clone()),
                &["patch"],
                "to pause the operator, and to save progress",
            );
        }
        if lock != LockAccess::AsOperator {
            allow(
                "",
                "configmaps",
                Some(format!("{name}-config-init")),
                &["patch"],
                "to hide the initialize stanzas",
            );
        }
        if lock == LockAccess::Maintenance {
            allow(
                "",
                "pods",
                None,
                &["patch"],
                "to pass the operator's admission lock for a pod",
            );
            let why = "to restart a server if the admission lock denies its deletion";
            allow("", "pods/eviction", None, &["create"], why);
            let budget = Some(cluster.operator_budget());
            allow(
                "policy",
                "poddisruptionbudgets",
                budget,
                &["get", "patch"],
                why,
            );
        }
    }
}

fn allow_new_volumes(
    grants: &mut Grants,
    cluster: &ClusterRef,
    lock: LockAccess,
    storage: &ReplaceableStorage,
) {
    const CLAIMS: &str = "persistentvolumeclaims";
    const VOLUMES: &str = "persistentvolumes";
    const BINDS: &str = "to check that a new claim can be bound";
    let any = |resource, verbs: &[&'static str], why| Rule {
        group: "",
        resource,
        objects: Vec::new(),
        verbs: verbs.to_vec(),
        why: vec![why],
    };
    // A rule without names would apply to every object.
    let only = |names: &[String], rule: Rule| {
        (!names.is_empty()).then(|| Rule {
            objects: names.to_vec(),
            ..rule
        })
    };
    let verbs: &[&str] = if lock == LockAccess::Maintenance {
        &["delete", "patch"]
    } else {
        &["delete"]
    };
    let own = &mut grants.roles[0].rules;
    own.push(any(CLAIMS, &["create"], BINDS));
    own.extend(only(
        &storage.claims,
        any(CLAIMS, verbs, "to replace a server's claims"),
    ));
    let mut rules = vec![
        any(
            VOLUMES,
            &["get", "list"],
            "to check the old and the free volumes",
        ),
        Rule {
            group: "storage.k8s.io",
            ..any("storageclasses", &["get", "list"], BINDS)
        },
        any(
            "nodes",
            &["get", "list"],
            "to recognize a lost node, and to find a free one",
        ),
    ];
    rules.extend(only(
        &storage.volumes,
        any(VOLUMES, &["patch"], "to retain the old volumes"),
    ));
    grants.roles.push(Role {
        name: format!("baoctl-{}-{}-volumes", cluster.namespace, cluster.name),
        namespace: None,
        rules,
    });
}

/// How an account passes the admission policy that protects the operator's objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LockAccess {
    None,
    AsOperator,
    Maintenance,
}
