//! The trial: a throwaway server that tries a change before a real server is stopped.

use std::{collections::BTreeSet, fmt};

use crate::model::{
    config::{
        change::{Aspect, Change},
        destination::Destination,
    },
    explanation::Explanation,
    kubernetes::probe::Probe,
    names::{ClusterRef, PodName},
    survey::Permission,
    version::Version,
};

/// The name is fixed, so that a Role can limit its permissions to this pod.
pub(crate) fn pod_name(cluster: &ClusterRef) -> String {
    format!("baoctl-{}-trial", cluster.name)
}

/// The port of the trial's server. A script that selects the servers by a label can find the trial's pod
/// too, and could initialize a server that it reaches on the usual port.
pub(crate) const PORT: u16 = 28200;

/// The permissions that a Role from `rbac --no-trial` lacks for a trial.
pub(crate) fn permissions(cluster: &ClusterRef) -> [Permission; 2] {
    [("pods", None), ("pods/exec", Some(pod_name(cluster)))].map(|(resource, name)| Permission {
        group: String::new(),
        resource: resource.to_owned(),
        verb: "create".to_owned(),
        name,
        namespace: None,
        why: "to run a trial".to_owned(),
    })
}

/// Whether a command runs a trial, unless that is waived.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum TrialMode {
    /// The cluster is simulated, so it has no real server to try.
    #[default]
    Unavailable,
    IfNeeded,
    Forced,
}

/// Why a change gets a trial.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reason {
    FewVoters,
    Irreversible,
    UnknownVersion,
    NewAuditDevice,
    ChangedKey,
    /// The seal's secret can have changed unnoticed.
    UnwatchedSeal,
    /// No restart is due, but the next one needs a trial.
    NextChange,
    /// A standby could take this risk, so the trial is omitted if the user may not run one.
    ChangedSetting,
    /// No server has run the image yet. This trial only starts it.
    NewImage,
    /// The pod that a cure replaces has served before.
    MayRecover,
    Requested,
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::FewVoters => "no server is spare",
            Self::Irreversible => "the upgrade is irreversible",
            Self::UnknownVersion => "the upgrade may be irreversible",
            Self::NewAuditDevice => "only a leader creates a new audit device",
            Self::ChangedKey => "the seal's key file has changed",
            Self::UnwatchedSeal => "the seal's key or credential may have changed",
            Self::NextChange => "the next change needs a trial",
            Self::ChangedSetting => "the pod or its configuration changes",
            Self::NewImage => "no server has run the image yet",
            Self::MayRecover => "the present pod may still recover",
            Self::Requested => "you passed --trial",
        })
    }
}

/// What a trial must show.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Assignment {
    pub(crate) reason: Reason,
    /// Whether a server can fail to start without causing an outage.
    pub(crate) has_spare: bool,
    /// The version that the image must contain, if it is known.
    pub(crate) version: Option<Version>,
    /// The paths of the audit devices that the cluster is known to lack.
    pub(crate) new_devices: BTreeSet<String>,
    /// Those of the new devices that stop the command unless they were tried.
    pub(crate) required_devices: BTreeSet<String>,
    /// Whether the user has accepted that mounts stop working.
    pub(crate) tolerates_dead_mounts: bool,
    /// Whether the user has accepted the changes that nothing tests.
    pub(crate) tolerates_untested: bool,
    /// Whether the change adds auto-unseal. The new seal cannot open the cluster's keys yet.
    pub(crate) leaves_shamir: bool,
    pub(crate) proof: Proof,
    /// Whether the change is a recovery, which no doubt stops.
    pub(crate) is_recovery: bool,
}

/// What a trial must have shown. Otherwise, the command stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proof {
    /// Nothing: a standby can take the risk, or the change is a recovery.
    None,
    /// The new image exists and starts.
    Image,
    /// A server leads, because only a leader meets a part of the change.
    Lead,
    /// A server starts and leads, and a node accepts its pod.
    Start,
    /// Its key also decrypts the cluster's data.
    Key,
    /// It also loads the cluster's mounts, which the token cannot read.
    Mounts,
}

impl Assignment {
    pub(crate) const fn new(reason: Reason) -> Self {
        Self {
            reason,
            has_spare: false,
            version: None,
            new_devices: BTreeSet::new(),
            required_devices: BTreeSet::new(),
            tolerates_dead_mounts: false,
            tolerates_untested: false,
            leaves_shamir: false,
            proof: Proof::None,
            is_recovery: false,
        }
    }
}

/// A trial that need not be repeated for the same inputs.
#[derive(Debug, Clone)]
pub(crate) struct PassedTrial {
    pub(crate) inputs: crate::model::config::setting::Digest,
    pub(crate) at: jiff::Timestamp,
    pub(crate) outcome: Outcome,
}

/// How the trial's pod differs from a server's. It is known before the pod is created.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Design {
    pub(crate) pod: String,
    pub(crate) init_containers: Vec<String>,
    /// Those of them that lack a volume's contents or a sidecar that they have in a server's pod.
    pub(crate) incomplete_init_containers: Vec<String>,
    /// A container that is left out, although it can write files for the server.
    pub(crate) omitted_supplier: Option<String>,
    /// The paths of the audit devices that send their entries to another program.
    pub(crate) audit_sinks: Vec<String>,
    /// The outcome, if it is already known.
    pub(crate) obstacle: Option<Outcome>,
    /// The directories that have files in a server's pod, but are empty in the trial's.
    pub(crate) empty_directories: Vec<String>,
    /// The paths in those directories that a server's pod lacks too.
    pub(crate) missing_files: BTreeSet<String>,
    pub(crate) changes: Vec<Change>,
    /// The destinations that a start depends on, and whether a running server reaches each.
    pub(crate) destinations: Vec<Reach>,
    /// Why a server may not reach a service that the trial reaches.
    pub(crate) restriction: Option<String>,
    /// Whether a policy limits the trial, which lacks the servers' allowances and has none of its own.
    pub(crate) is_fenced: bool,
    /// What the trial leaves out although it has the same kind of thing, such as a new claim.
    pub(crate) untried_changes: Vec<String>,
    /// The paths of the audit devices whose real volume or destination could not be checked.
    pub(crate) unchecked_devices: BTreeSet<String>,
    /// Why the pod may not reach a service that a server reaches.
    pub(crate) isolation: Vec<(Route, String)>,
    /// The paths of the audit devices whose sink is a sidecar. The trial omits them, and a server reaches them.
    pub(crate) reached_devices: BTreeSet<String>,
    /// The server's probes that are new, or that meet other listeners.
    pub(crate) changed_probes: Vec<Probe>,
    /// Its other probes, if they get a new image, which can lack their programs.
    pub(crate) kept_probes: Vec<Probe>,
    /// The parts of a server's pod that do not run, such as `the code of container agent`.
    pub(crate) omitted: Vec<String>,
    /// What the template has in common with the running server.
    pub(crate) unchanged: Unchanged,
    /// The Secret with the key of a static seal, if it changed after the server read it.
    pub(crate) replaced_key: Option<String>,
    /// Whether the template is only proposed, so that objects that it needs may not exist yet.
    pub(crate) is_proposal: bool,
    /// Whether the template itself needs a shell, as the trial does.
    pub(crate) uses_shell: bool,
    /// The node of the running server.
    pub(crate) node: Option<String>,
}

impl Design {
    pub(crate) fn alters(&self, aspect: &Aspect) -> bool {
        self.changes.iter().any(|it| it.aspect == *aspect)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Reach {
    pub(crate) destination: Destination,
    pub(crate) is_new: bool,
    /// Whether the proxy of a service mesh accepted a server's connection, as it accepts any.
    pub(crate) is_proxied: bool,
    pub(crate) server: Witness,
}

/// Whether a running server has something that its replacement needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Witness {
    Has,
    Lacks,
    Unknown,
    /// Only the command that changes the cluster may ask, because the request can hang.
    NotAsked,
}

/// How a trial with the running image and configuration relates to the trial of the change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Control {
    /// Nothing differs, so the trial is its own control.
    Identical,
    Exact,
    /// The running configuration cannot be read, so the control has the new one.
    SameConfig,
}

/// The connections that a difference between the two pods can affect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Route {
    /// Those to loopback addresses, sockets and devices.
    Local,
    /// Those to other hosts. A name that does not exist is not affected.
    Network,
    /// All, including the resolution of names.
    Any,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Unchanged {
    pub(crate) image: bool,
    /// The seal's settings, and the variables and name resolution that select its service.
    pub(crate) seal: bool,
}

/// The stages of a trial, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// A running server is asked, before the trial's pod exists.
    Design,
    Pod,
    /// The server parses the real files.
    Parse,
    /// The server sets up its seal, storage and listeners as configured, and exits.
    Verify,
    /// An empty server is initialized and becomes leader.
    Lead,
    /// That server loads the skeleton.
    Load,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outcome {
    Passed(Coverage),
    /// Only the image was tried.
    Started {
        version: Option<Version>,
        /// Why the later stages did not run, if they were planned.
        limit: Option<String>,
    },
    /// A real server would fail in the same way.
    Failed(Symptom),
    /// The trial says nothing about the change, for this reason.
    NotRun(Explanation),
    /// This ConfigMap or Secret changed after the checks, so a real server would get something else.
    Outdated(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Symptom {
    pub(crate) stage: Stage,
    /// What went wrong, as a clause.
    pub(crate) what: String,
    pub(crate) is_about_seal: bool,
    /// The messages of the server or of Kubernetes.
    pub(crate) evidence: Vec<String>,
}

/// The scheduler finds no node for a server's new pod and its volumes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Displacement {
    pub(crate) pod: PodName,
    /// The scheduler's message.
    pub(crate) why: String,
}

/// Whether the scheduler's message names a node that may accept the pod once the server has stopped.
pub(crate) fn is_only_occupied(message: &str) -> bool {
    let reasons = [
        "Too many",
        "Insufficient",
        "ReadWriteOncePod",
        "max volume count",
    ];
    reasons.iter().any(|it| message.contains(it))
}

/// What a successful trial has shown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Coverage {
    pub(crate) version: Option<Box<Version>>,
    /// The paths of the audit devices that the server created.
    pub(crate) audit_devices: BTreeSet<String>,
    /// For each changed probe that has neither passed nor failed, the reason.
    pub(crate) doubtful_probes: Vec<String>,
    pub(crate) data: Data,
}

/// What became of the cluster's keys and mounts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Data {
    Loaded(Mounts),
    /// Only the unseal keys could open them.
    Shamir,
    /// They were not loaded, for this reason.
    NotLoaded(Explanation),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Mounts {
    pub(crate) loaded: usize,
    /// The mounts that do not load, although they work in the cluster or may do so.
    pub(crate) dead: Vec<DeadMount>,
    /// The paths of the mounts whose plugin is in one of `Design::empty_directories`.
    pub(crate) untried: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DeadMount {
    /// The API path, including the namespace.
    pub(crate) path: String,
    pub(crate) error: String,
}

/// A snapshot with only the keyring and the tables of mounts, so that a server that loads it has
/// no address, credential or lease to act on. Not `Debug`, because of the encrypted keys.
#[derive(Clone)]
pub(crate) struct Skeleton(pub(crate) Vec<u8>);
