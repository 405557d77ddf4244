//! A server's effective configuration: its files, environment and mounts combined.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use serde::{Deserialize, Serialize};

use super::{
    names::PodName,
    storage::{self, DataLocation, Mount},
};

/// One voter: the configuration that it runs, and the one that its next pod gets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// The pod's name.
    pub pod: PodName,
    /// What the server reports about itself, if it responded.
    pub reported: Option<SealStatus>,
    /// The configuration of the current pod; `None` if the pod does not exist.
    pub running: Option<ServerConfig>,
    /// The configuration of a pod created from the template.
    pub next: ServerConfig,
    /// The labels of the template.
    pub next_labels: BTreeMap<String, String>,
    /// The ConfigMaps and Secrets that changed after the server read them. Always empty for a
    /// cluster that the operator manages.
    pub changed_since_start: BTreeSet<String>,
}

/// The parts of `sys/seal-status` that describe the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SealStatus {
    /// The seal type; `None` if the response does not identify it.
    pub seal: Option<String>,
    /// The storage type.
    pub storage: Option<String>,
}

/// The settings that affect an upgrade. They contain no credentials.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerConfig {
    /// The storage type.
    pub storage: Option<String>,
    /// The absolute path of the Raft data in the container.
    pub path: Option<String>,
    /// The container's volume mounts.
    pub mounts: Vec<Mount>,
    /// The Raft node ID. If unset, the server keeps a generated ID on its volume.
    pub node_id: Option<String>,
    /// The seal type. If unset, the seal is Shamir.
    pub seal: Option<String>,
    /// The types of the seals that are marked `disabled` for a migration.
    pub disabled_seals: BTreeSet<String>,
    /// The declared plugins.
    pub plugins: BTreeSet<Plugin>,
    /// The listeners.
    pub listeners: BTreeSet<Listener>,
    /// The address advertised to clients.
    pub api_address: Option<String>,
    /// The address advertised to other servers.
    pub cluster_address: Option<String>,
    /// The type of service registration.
    pub service_registration: Option<String>,
    /// `disable_standby_reads`.
    pub standby_reads_disabled: bool,
    /// Why part of the configuration is unknown, if it is. The other fields then describe only the
    /// readable part, so a field that is unset here may still be set on the server.
    pub gap: Option<Gap>,
}

/// Why part of a configuration is unknown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Gap {
    /// baoctl has no access to it, for example because it is in a Secret.
    Inaccessible(String),
    /// Reading or parsing it failed.
    Unreadable(String),
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Inaccessible(why) | Self::Unreadable(why)) = self;
        f.write_str(why)
    }
}

/// A plugin's type and name, as in `plugin "kms" "awskms"`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Plugin {
    /// `auth`, `secret`, `database` or `kms`.
    pub kind: String,
    /// The name that seals and mounts refer to.
    pub name: String,
}

impl Plugin {
    pub(crate) fn new(kind: &str, name: &str) -> Self {
        Self {
            kind: kind.to_owned(),
            name: name.to_owned(),
        }
    }
}

impl fmt::Display for Plugin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "plugin {:?} {:?}", self.kind, self.name)
    }
}

/// A TCP listener.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Listener {
    /// The address that it binds.
    pub address: String,
    /// Whether it uses TLS.
    pub tls: bool,
}

impl fmt::Display for Listener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let tls = if self.tls { "with" } else { "without" };
        write!(f, "{} {tls} TLS", self.address)
    }
}

/// A setting that differs between a running pod and its replacement.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ConfigChange {
    /// The setting's name.
    pub setting: String,
    /// The first pod for which the setting differs.
    pub pod: PodName,
    /// The running value, or null if unset.
    pub from: Option<String>,
    /// The new value, or null if unset.
    pub to: Option<String>,
}

impl fmt::Display for ConfigChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [from, to] = [&self.from, &self.to].map(|value| value.as_deref().unwrap_or("unset"));
        write!(f, "{} changes from {from} to {to}", self.setting)
    }
}

/// The seal of a server without a `seal` stanza.
pub(crate) const SHAMIR: &str = "shamir";

const RAFT_PATH: &str = "Raft path";

impl ServerConfig {
    /// Where the Raft data is stored; `None` if the path is unknown.
    pub(crate) fn data_location(&self) -> Option<DataLocation> {
        Some(storage::locate_raft(self.path.as_deref()?, &self.mounts))
    }

    pub(crate) fn declares(&self, kind: &str, name: &str) -> bool {
        self.plugins.contains(&Plugin::new(kind, name))
    }

    fn settings(&self) -> [(&'static str, Option<String>); 10] {
        let reads = self.standby_reads_disabled.then(|| "true".to_owned());
        [
            ("storage", self.storage.clone()),
            (RAFT_PATH, self.data_location().map(|at| at.to_string())),
            ("node ID", self.node_id.clone()),
            ("seal", self.seal.clone()),
            ("plugins", listed(&self.plugins)),
            ("listener", listed(&self.listeners)),
            ("api_addr", self.api_address.clone()),
            ("cluster_addr", self.cluster_address.clone()),
            ("service_registration", self.service_registration.clone()),
            ("disable_standby_reads", reads),
        ]
    }
}

fn listed<T: ToString>(items: &BTreeSet<T>) -> Option<String> {
    let items: Vec<String> = items.iter().map(ToString::to_string).collect();
    (!items.is_empty()).then(|| items.join(", "))
}

impl Server {
    /// The seal that the running server reports.
    pub(crate) fn reported_seal(&self) -> Option<&str> {
        self.reported.as_ref()?.seal.as_deref()
    }

    /// Whether both configurations are fully known and name the same seal.
    pub(crate) fn keeps_its_seal(&self) -> bool {
        self.running.as_ref().is_some_and(|running| {
            running.gap.is_none() && self.next.gap.is_none() && running.seal == self.next.seal
        })
    }

    /// Returns the seal type of the next pod.
    ///
    /// If the next configuration names no seal, this is the seal that the running server reports,
    /// provided that the next configuration is partly unknown or the seal does not change.
    /// Otherwise it is Shamir.
    pub(crate) fn next_seal(&self) -> Option<&str> {
        match (&self.next.seal, &self.next.gap) {
            (Some(seal), _) => Some(seal),
            (None, Some(_)) => self.reported_seal(),
            (None, None) if self.keeps_its_seal() => self.reported_seal().or(Some(SHAMIR)),
            (None, None) => Some(SHAMIR),
        }
    }

    /// The running and the next type of seal, if they are known to differ.
    pub(crate) fn seal_change(&self) -> Option<(&str, &str)> {
        let to = self.next_seal().filter(|_| !self.keeps_its_seal())?;
        let configured = self.running.as_ref().filter(|config| config.gap.is_none());
        let configured = configured.map(|config| config.seal.as_deref().unwrap_or(SHAMIR));
        let from = self.reported_seal().or(configured)?;
        // The names may differ without a change of seal if the seal is a KMS plugin. The configuration
        // has a name that the user chose freely, while the server reports the plugin's own type.
        let is_renamed = from != SHAMIR && self.next.declares("kms", to);
        (from != to && !is_renamed).then_some((from, to))
    }

    fn changes(&self) -> Vec<ConfigChange> {
        let Some(running) = &self.running else {
            return Vec::new();
        };
        let is_known =
            |value: &Option<String>, config: &ServerConfig| value.is_some() || config.gap.is_none();
        let pairs = running.settings().into_iter().zip(self.next.settings());
        pairs
            .filter(|((_, from), (_, to))| {
                from != to && is_known(from, running) && is_known(to, &self.next)
            })
            .map(|((setting, from), (_, to))| ConfigChange {
                setting: match (setting, running.storage.as_deref()) {
                    (RAFT_PATH, Some("file" | "pebbledb")) => "storage path",
                    _ => setting,
                }
                .to_owned(),
                pod: self.pod.clone(),
                from,
                to,
            })
            .collect()
    }
}

/// The settings that are known to change on these servers, each listed once.
pub(crate) fn changes<'a>(servers: impl IntoIterator<Item = &'a Server>) -> Vec<ConfigChange> {
    let mut seen = BTreeSet::new();
    let all = servers.into_iter().flat_map(Server::changes);
    all.filter(|change| seen.insert(change.setting.clone()))
        .collect()
}
