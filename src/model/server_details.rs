//! Additional parts of a server's configuration. They are kept apart because adding a field to the
//! public `ServerConfig` would break library users.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use sha2::{Digest as _, Sha256};

use super::{
    audit_device::AuditDevice, checked_input::ConfigVersion, destination::Destination,
    names::PodName, plugin_settings::PluginSettings, server_config::SHAMIR,
};

/// The settings of one `Server` that its public type has no fields for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServerDetails {
    pub(crate) pod: PodName,
    /// `None` if the pod does not exist.
    pub(crate) running: Option<ConfigDetails>,
    pub(crate) next: ConfigDetails,
    /// The pod has the IP address of its node.
    pub(crate) uses_host_network: bool,
}

/// The additional settings for one `ServerConfig`. They contain no credentials.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct ConfigDetails {
    pub(crate) listeners: Vec<ApiListener>,
    /// The CA files with which the servers verify each other.
    pub(crate) authorities: Vec<String>,
    /// The settings of the seal that identify its key.
    pub(crate) seal: BTreeMap<&'static str, SealSetting>,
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
    pub(crate) plugins: PluginSettings,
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
    /// Whether a part of the configuration is unknown.
    pub(crate) is_partial: bool,
    /// Whether the user may not read one of the ConfigMaps or Secrets.
    pub(crate) has_denied_source: bool,
    /// Every setting of the files, by block and key. The top level has an empty block name.
    pub(crate) settings: BTreeMap<String, BTreeMap<String, Vec<Digest>>>,
    pub(crate) destinations: Vec<Destination>,
    /// The ports of all TCP listeners, including their cluster ports.
    pub(crate) ports: BTreeSet<u16>,
    /// The ports of the listeners that require a client certificate.
    pub(crate) mutual_tls_ports: BTreeSet<u16>,
    pub(crate) seal_type: Option<String>,
    /// A setting with which the server exits, although its file can be parsed.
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

/// When the configuration of the next pods was last written.
pub(crate) fn config_written_at(servers: &[ServerDetails]) -> Option<jiff::Timestamp> {
    ConfigVersion::of(servers).written_at()
}

/// The names of objects that hold a part of the configuration.
#[derive(Debug, Clone, Default)]
pub(crate) struct ConfigSources {
    pub(crate) config_maps: Vec<String>,
    pub(crate) secrets: Vec<String>,
}

/// The chart's start script copies the configuration, so a running container keeps what it started with.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum ChartCopy {
    /// The copy was not read, or only confirms what the time of the ConfigMap shows.
    #[default]
    Unneeded,
    /// It has the settings of the ConfigMap, although that was written later.
    Current,
    Outdated,
    /// The user may not read it.
    Denied,
    Failed,
}

/// How baoctl learns that the secret of a seal no longer works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SealSecret {
    /// A person has it, or it is a part of the configuration.
    Declared,
    /// The key's file changes, up to a minute after its Secret.
    WatchedKey,
    /// Only a new pod gets the current key, for example from a variable or through a `subPath`.
    HiddenKey,
    /// Another service accepts or rejects it.
    Credential,
}

impl ConfigDetails {
    pub(crate) fn seal_secret(&self) -> SealSecret {
        match self.seal.get("current_key") {
            _ if self.seal_type.as_deref().is_none_or(|it| it == SHAMIR) => SealSecret::Declared,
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

    /// A short digest of the seal's settings and of `context`, which is safe to store.
    pub(crate) fn seal_fingerprint(&self, context: &str) -> String {
        let mut hash = Sha256::new_with_prefix(context);
        for (name, setting) in &self.seal {
            hash.update(format!("\n{name}="));
            hash.update(match setting {
                SealSetting::Name(value) => value.as_bytes(),
                SealSetting::Location(digest) | SealSetting::Material(digest) => &digest.0,
            });
        }
        let [a, b, c, d, ..]: [u8; 32] = hash.finalize().into();
        format!("{:08x}", u32::from_be_bytes([a, b, c, d]))
    }
}

/// A program that runs in a server's pod, other than the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PodScript {
    /// Where the pod's spec defines it, such as `container unsealer`.
    pub(crate) place: String,
    /// Whether its command line shows that it initializes a server.
    pub(crate) initializes: bool,
}

/// A TCP listener that serves the whole API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ApiListener {
    pub(crate) interface: Interface,
    pub(crate) port: u16,
    pub(crate) is_plain: bool,
    pub(crate) certificate_file: Option<String>,
    pub(crate) demands: Vec<Demand>,
}

/// What a listener requires of its clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Demand {
    Certificate,
    /// `proxy_protocol_behavior = "deny_unauthorized"`
    ProxyAddress,
    /// `x_forwarded_for_reject_not_present`
    ForwardedFor,
    /// `tls_key_exchange_preferences` has only algorithms that baoctl lacks.
    KeyExchange,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Interface {
    All,
    Loopback,
    Pod,
}

/// The value of a seal setting, classified by what a change to it means.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SealSetting {
    /// A name that selects the key. It is safe to print.
    Name(String),
    /// The digest of the key's location. A location can change while the key stays the same, and is
    /// hashed because it can include a password.
    Location(Digest),
    /// The digest of the key itself.
    Material(Digest),
}

/// A digest that is used only for comparison, so `Debug` omits its value.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Digest(pub(crate) [u8; 32]);

impl Digest {
    pub(crate) fn of(value: &str) -> Self {
        Self(Sha256::digest(value).into())
    }
}

impl std::fmt::Debug for Digest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Digest")
    }
}
