//! The Kubernetes permissions that baoctl uses. Preflight checks this list, and `baoctl rbac`
//! generates Roles from it.

use super::Purpose::{self, BlueGreen, Pause, Preflight, Rolling, Status};
use crate::model::platform::ApiGroup;

/// The verbs that baoctl needs on one resource.
#[derive(Debug, Clone, Copy)]
pub struct Need {
    /// API group, empty for core.
    pub group: &'static str,
    /// Resource, with its subresource after a slash.
    pub resource: &'static str,
    /// Verbs.
    pub verbs: &'static [&'static str],
    /// The objects that the verbs apply to.
    pub object: Object,
    /// The commands that use the verbs.
    pub purposes: &'static [Purpose],
    /// The conditions that must all be true for the verbs to be needed.
    pub only: &'static [Condition],
    /// The reason why the verbs are needed.
    pub why: &'static str,
}

/// The objects that a permission covers. RBAC cannot restrict baoctl's create, list and watch
/// requests to a named object, so those verbs need `Any`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Object {
    /// Any object in the namespace.
    Any,
    /// The OpenBaoCluster.
    Cluster,
    /// The ConfigMap with the servers' configuration.
    Config,
    /// The Secret with the CA of the servers' certificates.
    TlsCa,
    /// The ServiceAccount that logs in to OpenBao.
    UpgradeAccount,
}

impl Object {
    /// Returns the object's name, following the operator's conventions. `config` is the name of the
    /// ConfigMap.
    #[must_use]
    pub fn name(self, cluster: &str, config: &str) -> Option<String> {
        match self {
            Self::Any => None,
            Self::Cluster => Some(cluster.to_owned()),
            Self::Config => Some(config.to_owned()),
            Self::TlsCa => Some(format!("{cluster}-tls-ca")),
            Self::UpgradeAccount => Some(format!("{cluster}-upgrade-serviceaccount")),
        }
    }
}

/// A condition under which a permission is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Condition {
    /// baoctl connects to the servers by port-forward.
    PortForward,
    /// The token comes from a login with a ServiceAccount.
    Login,
    /// The CA comes from the cluster's Secret.
    CaFromSecret,
    /// The account does not impersonate the operator, so it needs its own permission to write the
    /// objects that the operator manages.
    OwnWrites,
    /// The OpenBaoCluster has a pre-promotion hook.
    Hook,
    /// The operator's Job performs the step-downs.
    StepDownJob,
    /// baoctl triggers the pod replacements itself, as it does unless `--cr-only` is passed.
    Releases,
    /// An operator manages the cluster through an OpenBaoCluster.
    Operated,
    /// No operator manages the cluster, so runs and pauses are recorded on the Lease.
    OnTheLease,
    /// No operator manages the cluster, and `--set-image` writes the template.
    SetsImage,
    /// The Helm chart's PodDisruptionBudget never allows an eviction, and `--allow-downtime` was
    /// given, so baoctl deletes the pods instead.
    DeletesPods,
}

use Condition::{
    CaFromSecret, DeletesPods, Hook, Login, OnTheLease, Operated, OwnWrites, PortForward, Releases,
    SetsImage, StepDownJob,
};

const ALL: &[Purpose] = &Purpose::BASIC;
const OBSERVE: &[Purpose] = &[Status, Preflight, Rolling, BlueGreen];
const CHANGES: &[Purpose] = &[Pause, Preflight, Rolling, BlueGreen];
const UPGRADES: &[Purpose] = &[Preflight, Rolling, BlueGreen];
const PAUSES: &[Purpose] = &[Pause];
const BLUE_GREEN: &[Purpose] = &[BlueGreen];
/// The purposes that read the public Service of a blue/green cluster.
const FRONT: &[Purpose] = &[Status, BlueGreen];

/// Creates the most common kind of need: unconditional, and on any object.
const fn any(
    group: &'static str,
    resource: &'static str,
    verbs: &'static [&'static str],
    purposes: &'static [Purpose],
    why: &'static str,
) -> Need {
    Need {
        group,
        resource,
        verbs,
        object: Object::Any,
        purposes,
        only: &[],
        why,
    }
}

impl Need {
    /// Returns the API group of the resource. For an OpenBaoCluster, that is `group`, the API group
    /// that the cluster's operator serves.
    pub(crate) fn group_in(&self, group: ApiGroup) -> &'static str {
        if self.group == OPENBAO {
            group.name()
        } else {
            self.group
        }
    }

    /// Returns true if the verb is needed only to create green and its hook, so a rollback does not
    /// need it.
    pub(crate) fn is_only_for_green(&self, verb: &str) -> bool {
        self.purposes == BLUE_GREEN && (verb == "create" || self.resource == "resourcequotas")
    }

    const fn of(self, object: Object) -> Self {
        Self { object, ..self }
    }

    const fn only(self, only: &'static [Condition]) -> Self {
        Self { only, ..self }
    }
}

/// A placeholder for the cluster's API group; see [`Need::group_in`].
const OPENBAO: &str = ApiGroup::OpenBao.name();
const CLUSTERS: &str = "openbaoclusters";
const STATUS: &str = "openbaoclusters/status";
const SETS: &str = "statefulsets";
const ACCOUNTS: &str = "serviceaccounts";
const TOKENS: &str = "serviceaccounts/token";
const CLAIMS: &str = "persistentvolumeclaims";
const CREATE_GREEN: &str = "to create and delete the blue and green resources";
const HOOK_JOB: &str = "to run the pre-promotion hook";
const EXPLAIN: &str = "to diagnose a failing pod";
const CLIENTS: &str = "to check where client traffic goes";
const ONE_HOLDER: &str = "to allow only one baoctl process at a time";

/// Every permission that baoctl can need, in display order.
#[rustfmt::skip] // One row a line.
pub const NEEDS: &[Need] = &[
    any(OPENBAO, CLUSTERS, &["get"], ALL, "to read the OpenBaoCluster").of(Object::Cluster),
    any(OPENBAO, CLUSTERS, &["patch"], CHANGES, "to update the OpenBaoCluster").of(Object::Cluster).only(&[Operated]),
    any(OPENBAO, STATUS, &["patch"], UPGRADES, "to save progress in the status").of(Object::Cluster).only(&[Operated]),
    any(OPENBAO, CLUSTERS, &["list", "watch"], UPGRADES, "to watch for changes").only(&[Operated]),
    any("apps", SETS, &["get", "list"], OBSERVE, "to read the StatefulSets"),
    any("apps", SETS, &["watch"], UPGRADES, "to read the StatefulSets"),
    any("apps", SETS, &["patch"], UPGRADES, "to set the update strategy and the pod template")
        .only(&[Operated, OwnWrites, Releases]),
    any("apps", SETS, &["patch"], UPGRADES, "for --set-image").only(&[SetsImage]),
    any("apps", SETS, &["create", "delete"], BLUE_GREEN, CREATE_GREEN).only(&[OwnWrites]),
    any("apps", SETS, &["patch"], BLUE_GREEN, "to scale the blue or green StatefulSet").only(&[OwnWrites]),
    any("", "pods", &["get", "list"], OBSERVE, "to read the pods"),
    any("", "pods", &["watch"], UPGRADES, "to read the pods"),
    any("", "pods/log", &["get"], OBSERVE, EXPLAIN),
    any("", "events", &["list"], OBSERVE, EXPLAIN),
    any("", "pods/eviction", &["create"], UPGRADES, "to evict a pod").only(&[Releases]),
    any("", "pods", &["delete"], UPGRADES, "for --allow-downtime with one or two replicas").only(&[DeletesPods]),
    // Port-forwarding needs `get`, because a WebSocket stream begins with a GET request. Newer API
    // servers also require `create` (kubernetes#134577).
    any("", "pods/portforward", &["get", "create"], OBSERVE, "to connect to the OpenBao servers")
        .only(&[PortForward]),
    any("policy", "poddisruptionbudgets", &["list"], OBSERVE, "to check the disruption budget"),
    any("policy", "poddisruptionbudgets", &["watch"], UPGRADES, "to check the disruption budget"),
    any("batch", "jobs", &["list"], OBSERVE, "to check for running operator Jobs"),
    any("batch", "jobs", &["watch"], UPGRADES, "to check for running operator Jobs"),
    any("batch", "jobs", &["get"], BLUE_GREEN, HOOK_JOB).only(&[Hook]),
    any("batch", "jobs", &["create", "delete"], BLUE_GREEN, HOOK_JOB).only(&[Hook, OwnWrites]),
    any("batch", "jobs", &["get", "create", "delete"], UPGRADES, "to run the executor Job")
        .only(&[StepDownJob, OwnWrites]),
    any("", "configmaps", &["get"], UPGRADES, "to read the seal and storage configuration").of(Object::Config),
    any("", "configmaps", &["get"], &[Status], "to read the seal and storage configuration").of(Object::Config).only(&[OnTheLease]),
    any("", "configmaps", &["get"], BLUE_GREEN, "to read the blue and green configuration"),
    any("", "configmaps", &["create", "patch", "delete"], BLUE_GREEN, CREATE_GREEN).only(&[OwnWrites]),
    any("", "secrets", &["get"], OBSERVE, "to read the CA certificate of the servers").of(Object::TlsCa).only(&[CaFromSecret]),
    any("", ACCOUNTS, &["get"], OBSERVE, "to read the ServiceAccount used to log in").only(&[Login]),
    any("", ACCOUNTS, &["create"], UPGRADES, "to create the ServiceAccount used to log in").only(&[Login]),
    any("", TOKENS, &["create"], OBSERVE, "to request a token for the login").of(Object::UpgradeAccount).only(&[Login]),
    any("", "services", &["get"], FRONT, CLIENTS),
    any("", "services", &["patch"], BLUE_GREEN, "to switch client traffic").only(&[OwnWrites]),
    any("discovery.k8s.io", "endpointslices", &["list"], FRONT, CLIENTS),
    any("", "services", &["list"], OBSERVE, CLIENTS),
    any("discovery.k8s.io", "endpointslices", &["list"], UPGRADES, CLIENTS),
    any("", CLAIMS, &["list"], UPGRADES, "to check that no volume is deleted with its pod"),
    any("", CLAIMS, &["get", "list"], &[Status], "to check the servers' volumes"),
    any("", CLAIMS, &["delete"], BLUE_GREEN, "to delete the blue or green volumes"),
    any("", "resourcequotas", &["list"], BLUE_GREEN, "to check the quota for green"),
    any("coordination.k8s.io", "leases", &["get"], ALL, ONE_HOLDER),
    any("coordination.k8s.io", "leases", &["create", "update"], UPGRADES, ONE_HOLDER),
    any("coordination.k8s.io", "leases", &["create", "update"], PAUSES, "to request a pause").only(&[OnTheLease]),
    any("apps", SETS, &["get"], PAUSES, "to read the StatefulSets").only(&[OnTheLease]),
    any("apps", SETS, &["list"], PAUSES, "to find the API group that owns the cluster").only(&[Operated]),
    any("", "pods", &["list"], PAUSES, "to read the pods").only(&[OnTheLease]),
];
