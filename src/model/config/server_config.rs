//! A server's effective configuration: its files, environment and mounts combined.

use sha2::{Digest as _, Sha256};

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::Duration,
};

use serde::{Deserialize, Serialize};

use crate::model::{
    config::{
        audit_device::AuditDevice,
        checked_input::ConfigVersion,
        destination::Destination,
        plugin_settings::PluginSettings,
        setting::{ApiListener, ChartCopy, Digest, PodScript, SealSecret, SealSetting},
        storage::{self, DataLocation, Mount},
    },
    names::PodName,
};

/// One voter: the configuration that it runs, and the one that its next pod gets.
#[derive(Debug, Clone)]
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
    /// The pod has the IP address of its node.
    pub uses_host_network: bool,
}

/// The parts of `sys/seal-status` that describe the configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealStatus {
    /// The seal type; `None` if the response does not identify it.
    pub seal: Option<String>,
    /// The storage type.
    pub storage: Option<String>,
}

/// The settings that affect an upgrade. They contain no credentials.
#[derive(Debug, Clone, Default)]
#[cfg_attr(test, derive(PartialEq))]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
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
    /// The TCP listeners that serve the whole API.
    pub(crate) api_listeners: Vec<ApiListener>,
    /// The CA files with which the servers verify each other.
    pub(crate) authorities: Vec<String>,
    /// The settings of the seal that identify its key.
    pub(crate) seal_settings: BTreeMap<&'static str, SealSetting>,
    /// Whether there is an `initialize` stanza.
    pub(crate) initializes_itself: bool,
    /// Whether there is a `retry_join` stanza.
    pub(crate) joins_itself: bool,
    /// A setting with which a server cannot use Raft as its storage.
    pub(crate) raft_conflict: Option<&'static str>,
    pub(crate) audit_formats: BTreeSet<String>,
    pub(crate) audit: Vec<AuditDevice>,
    /// The files that the seal and the listeners read.
    pub(crate) files: Vec<String>,
    /// The `file://` and `env://` references to the keys of a static seal.
    pub(crate) key_references: Vec<String>,
    /// Whether the kubelet updates the file of the current key in a running container.
    pub(crate) has_updated_key_file: bool,
    pub(crate) plugin_settings: PluginSettings,
    /// Why OpenBao would reject one of the files.
    pub(crate) syntax_error: Option<String>,
    /// The longest `http_read_timeout` of the API listeners, if any is known.
    pub(crate) read_timeout: Option<Duration>,
    /// How long the server may fail to respond before its liveness probe can restart it. `None`
    /// if no liveness probe needs a response.
    pub(crate) liveness_limit: Option<Duration>,
    /// The containers and hooks that could initialize an empty server.
    pub(crate) scripts: Vec<PodScript>,
    /// Whether the pod's spec makes the storage's directory read-only.
    pub(crate) has_read_only_data: bool,
    /// Whether a running server's settings come from an object that may have changed since it started.
    pub(crate) is_assumed: bool,
    /// The ConfigMaps that the manifests of `preflight -f` lack, and that were read from the cluster.
    pub(crate) not_proposed: Vec<String>,
    /// Whether the user may not read one of the ConfigMaps or Secrets.
    pub(crate) has_denied_source: bool,
    /// Every setting of the files, by block and key. The top level has an empty block name.
    pub(crate) settings: BTreeMap<String, BTreeMap<String, Vec<Digest>>>,
    pub(crate) destinations: Vec<Destination>,
    /// The ports of all TCP listeners, including their cluster ports.
    pub(crate) ports: BTreeSet<u16>,
    /// The ports of the listeners that require a client certificate.
    pub(crate) mutual_tls_ports: BTreeSet<u16>,
    /// Whether the server has the flag `-recovery`.
    pub(crate) is_in_recovery_mode: bool,
    /// A setting with which the server exits or never serves, although its file can be parsed.
    pub(crate) invalid_setting: Option<&'static str>,
    /// Whether the last `log_level` of the files is one that the server rejects.
    pub(crate) has_unknown_log_level: bool,
    /// What the container's copy of the chart's file has shown.
    pub(crate) copy: ChartCopy,
    /// Whether a source of the configuration was written after the pod was created.
    pub(crate) is_newer_than_pod: bool,
    /// The ConfigMaps and Secrets that the settings were read from.
    pub(crate) version: ConfigVersion,
    /// The chart label of the chart's own ConfigMap.
    pub(crate) chart: Option<String>,
}

/// Why part of a configuration is unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Gap {
    /// baoctl has no access to it, for example because it is in a Secret.
    Inaccessible(String),
    /// It is missing, or cannot be parsed.
    Unreadable(String),
    /// The request for it failed, and a retry may succeed.
    RequestFailed(String),
}

impl Gap {
    /// Whether baoctl should have been able to read it.
    pub(crate) const fn is_fault(&self) -> bool {
        !matches!(self, Self::Inaccessible(_))
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Inaccessible(why) | Self::Unreadable(why) | Self::RequestFailed(why)) = self;
        f.write_str(why)
    }
}

/// A plugin's type and name, as in `plugin "kms" "awskms"`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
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
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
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

    /// Whether a part of the configuration is unknown.
    pub(crate) const fn is_partial(&self) -> bool {
        self.gap.is_some()
    }

    /// Whether both are fully known, and have the same storage, seal, plugins and addresses.
    pub(crate) fn has_same_settings(&self, other: &Self) -> bool {
        !self.is_partial()
            && !other.is_partial()
            && self.settings() == other.settings()
            && self.mounts == other.mounts
            && self.disabled_seals == other.disabled_seals
    }

    pub(crate) fn seal_secret(&self) -> SealSecret {
        match self.seal_settings.get("current_key") {
            _ if self.seal.as_deref().is_none_or(|it| it == SHAMIR) => SealSecret::Declared,
            None => SealSecret::Credential,
            Some(SealSetting::Material(_)) if self.key_references.is_empty() => {
                SealSecret::Declared
            }
            Some(_) if self.has_updated_key_file => SealSecret::WatchedKey,
            Some(_) => SealSecret::HiddenKey,
        }
    }

    /// Whether a pod keeps its key in a file that outlasts a restart of the container, but not the pod.
    pub(crate) fn has_key_only_in_pod(&self) -> bool {
        let reference = self.key_references.first();
        self.seal_secret() == SealSecret::HiddenKey
            && reference.is_some_and(|it| it.starts_with("file://"))
    }

    pub(crate) const DEFAULT_READ_TIMEOUT: Duration = Duration::from_secs(30);

    /// A short digest of the seal's type and settings, and of `context`, which is safe to store.
    pub(crate) fn seal_fingerprint(&self, context: &str) -> String {
        let kind = self.seal.as_deref().unwrap_or_default();
        let mut hash = Sha256::new_with_prefix(format!("{context} {kind}"));
        for (name, setting) in &self.seal_settings {
            hash.update(format!("\n{name}="));
            hash.update(match setting {
                SealSetting::Name(value) => value.as_bytes(),
                SealSetting::Location(digest) | SealSetting::Material(digest) => &digest.0,
            });
        }
        hex::encode(&hash.finalize()[..4])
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
        if self.keeps_its_seal() {
            return None;
        }
        let to = self.next_seal()?;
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

/// When the configuration of the next pods was last written.
pub(crate) fn config_written_at(servers: &[Server]) -> Option<jiff::Timestamp> {
    ConfigVersion::of(servers).written_at()
}

pub(crate) fn find<'a>(servers: &'a [Server], pod: &PodName) -> Option<&'a Server> {
    servers.iter().find(|it| it.pod == *pod)
}
