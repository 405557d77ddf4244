//! The verbs on Kubernetes that baoctl uses. Preflight asks for them, `baoctl rbac`
//! grants them, and both read them here.

use super::Purpose::{self, BlueGreen, Pause, Preflight, Rolling, Status};

/// Verbs on one resource.
#[derive(Debug, Clone, Copy)]
pub struct Need {
    /// API group, empty for core.
    pub group: &'static str,
    /// Resource, with its subresource after a slash.
    pub resource: &'static str,
    /// Verbs.
    pub verbs: &'static [&'static str],
    /// Which of the objects.
    pub object: Object,
    /// Who uses them.
    pub purposes: &'static [Purpose],
    /// Where they are used at all: all of these hold.
    pub only: &'static [Condition],
    /// What for.
    pub why: &'static str,
}

/// Which objects of a resource. What is created, listed or watched has no name yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Object {
    /// Any in the namespace.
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
    /// Its name, by the operator's conventions; `config` is the ConfigMap's.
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

/// What some of the verbs depend on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Condition {
    /// The nodes are reached by port-forward.
    PortForward,
    /// The token comes from a login with a ServiceAccount.
    Login,
    /// The CA comes from the cluster's Secret.
    CaFromSecret,
    /// What the operator's admission lock guards is written by the account itself,
    /// not as the operator.
    OwnWrites,
    /// The resource has a pre-promotion hook.
    Hook,
    /// Leaders are stepped down by the operator's Job.
    StepDownJob,
    /// baoctl lets the pods go itself.
    Releases,
    /// An operator looks after the cluster, by its resource.
    Operated,
    /// Nobody does: a run and a pause are recorded on the lease.
    OnTheLease,
    /// Nobody does, and `--set-image` writes the template.
    SetsImage,
    /// The Helm chart's budget never allows an eviction, and `--allow-downtime` was given.
    DeletesPods,
}

use Condition::{
    CaFromSecret, DeletesPods, Hook, Login, OnTheLease, Operated, OwnWrites, PortForward, Releases,
    SetsImage, StepDownJob,
};

const ALL: &[Purpose] = &Purpose::ALL;
const LOOKS: &[Purpose] = &[Status, Preflight, Rolling, BlueGreen];
const CHANGES: &[Purpose] = &[Pause, Preflight, Rolling, BlueGreen];
const UPGRADES: &[Purpose] = &[Preflight, Rolling, BlueGreen];
const PAUSES: &[Purpose] = &[Pause];
const COLOURS: &[Purpose] = &[BlueGreen];
/// Those that look at a blue/green cluster as well.
const FRONT: &[Purpose] = &[Status, BlueGreen];

/// Any object, whatever the circumstances: what most verbs are for.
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
    const fn of(self, object: Object) -> Self {
        Self { object, ..self }
    }

    const fn only(self, only: &'static [Condition]) -> Self {
        Self { only, ..self }
    }
}

const OPENBAO: &str = "openbao.org";
const CLUSTERS: &str = "openbaoclusters";
const STATUS: &str = "openbaoclusters/status";
const SETS: &str = "statefulsets";
const ACCOUNTS: &str = "serviceaccounts";
const TOKENS: &str = "serviceaccounts/token";
const CLAIMS: &str = "persistentvolumeclaims";
const MAKE_COLOUR: &str = "to make and remove a colour";
const HOOK_JOB: &str = "the pre-promotion hook";
const EXPLAIN: &str = "to explain a pod that fails";
const CLIENTS: &str = "where clients are sent";
const ONE_DRIVER: &str = "one driver at a time";

/// All of them, in the order in which they are shown.
#[rustfmt::skip] // One row a line.
pub const NEEDS: &[Need] = &[
    any(OPENBAO, CLUSTERS, &["get"], ALL, "the resource").of(Object::Cluster),
    any(OPENBAO, CLUSTERS, &["patch"], CHANGES, "the resource").of(Object::Cluster).only(&[Operated]),
    any(OPENBAO, STATUS, &["patch"], UPGRADES, "the checkpoint").of(Object::Cluster).only(&[Operated]),
    any(OPENBAO, CLUSTERS, &["list", "watch"], UPGRADES, "to see changes").only(&[Operated]),
    any("apps", SETS, &["get", "list"], LOOKS, "to see the workload"),
    any("apps", SETS, &["watch"], UPGRADES, "to see the workload"),
    any("apps", SETS, &["patch"], UPGRADES, "partition and template")
        .only(&[Operated, OwnWrites, Releases]),
    any("apps", SETS, &["patch"], UPGRADES, "for --set-image").only(&[SetsImage]),
    any("apps", SETS, &["create", "delete"], COLOURS, MAKE_COLOUR).only(&[OwnWrites]),
    any("apps", "statefulsets/scale", &["patch"], COLOURS, "to stop a colour"),
    any("", "pods", &["get", "list"], LOOKS, "to see the pods"),
    any("", "pods", &["watch"], UPGRADES, "to see the pods"),
    any("", "pods/log", &["get"], LOOKS, EXPLAIN),
    any("", "events", &["list"], LOOKS, EXPLAIN),
    any("", "pods/eviction", &["create"], UPGRADES, "to release a pod").only(&[Releases]),
    any("", "pods", &["delete"], UPGRADES, "for --allow-downtime with one or two replicas").only(&[DeletesPods]),
    // WebSocket streams begin with GET; newer servers ask for create too
    // (kubernetes#134577).
    any("", "pods/portforward", &["get", "create"], LOOKS, "to reach the nodes")
        .only(&[PortForward]),
    any("policy", "poddisruptionbudgets", &["list"], LOOKS, "the disruption budget"),
    any("policy", "poddisruptionbudgets", &["watch"], UPGRADES, "the disruption budget"),
    any("batch", "jobs", &["list"], LOOKS, "the operator's Jobs"),
    any("batch", "jobs", &["watch"], UPGRADES, "the operator's Jobs"),
    any("batch", "jobs", &["get"], COLOURS, HOOK_JOB).only(&[Hook]),
    any("batch", "jobs", &["create", "delete"], COLOURS, HOOK_JOB).only(&[Hook, OwnWrites]),
    any("batch", "jobs", &["get", "create", "delete"], UPGRADES, "the executor Job")
        .only(&[StepDownJob, OwnWrites]),
    any("", "configmaps", &["get"], UPGRADES, "seal and storage").of(Object::Config),
    any("", "configmaps", &["get"], &[Status], "seal and storage").of(Object::Config).only(&[OnTheLease]),
    any("", "configmaps", &["get"], COLOURS, "a colour's configuration"),
    any("", "configmaps", &["create", "patch", "delete"], COLOURS, MAKE_COLOUR).only(&[OwnWrites]),
    any("", "secrets", &["get"], LOOKS, "the nodes' CA").of(Object::TlsCa).only(&[CaFromSecret]),
    any("", ACCOUNTS, &["get"], LOOKS, "the login's account").only(&[Login]),
    any("", ACCOUNTS, &["create"], UPGRADES, "the login's account").only(&[Login]),
    any("", TOKENS, &["create"], LOOKS, "the login").of(Object::UpgradeAccount).only(&[Login]),
    any("", "services", &["get"], FRONT, CLIENTS),
    any("", "services", &["patch"], COLOURS, "to move the clients").only(&[OwnWrites]),
    any("discovery.k8s.io", "endpointslices", &["list"], FRONT, CLIENTS),
    any("", "services", &["list"], UPGRADES, CLIENTS),
    any("discovery.k8s.io", "endpointslices", &["list"], UPGRADES, CLIENTS),
    any("", CLAIMS, &["list"], UPGRADES, "to see that no volume goes with its pod"),
    any("", CLAIMS, &["delete"], COLOURS, "the volumes of a colour"),
    any("", "resourcequotas", &["list"], COLOURS, "room for green"),
    any("coordination.k8s.io", "leases", &["get"], ALL, ONE_DRIVER),
    any("coordination.k8s.io", "leases", &["create", "update"], UPGRADES, ONE_DRIVER),
    any("coordination.k8s.io", "leases", &["create", "update"], PAUSES, "the pause").only(&[OnTheLease]),
    any("apps", SETS, &["get"], PAUSES, "to see the workload").only(&[OnTheLease]),
    any("", "pods", &["list"], PAUSES, "to see the pods").only(&[OnTheLease]),
];
