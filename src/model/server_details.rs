//! The parts of a server's configuration that the public `ServerConfig` cannot gain.

use std::collections::{BTreeMap, BTreeSet};

use super::names::PodName;

/// The counterpart of a `Server`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServerDetails {
    pub(crate) pod: PodName,
    /// `None` if the pod does not exist.
    pub(crate) running: Option<ConfigDetails>,
    pub(crate) next: ConfigDetails,
    /// The pod has the IP address of its node.
    pub(crate) uses_host_network: bool,
}

/// The settings contain no credentials.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ConfigDetails {
    pub(crate) listeners: Vec<ApiListener>,
    /// The files with which the servers verify each other.
    pub(crate) authorities: Vec<String>,
    /// The settings of the seal that identify its key.
    pub(crate) seal: BTreeMap<&'static str, SealSetting>,
    /// Whether there is an `initialize` stanza.
    pub(crate) initializes_itself: bool,
    /// Whether there is a `retry_join` stanza.
    pub(crate) joins_itself: bool,
    pub(crate) audit_formats: BTreeSet<String>,
}

/// A TCP listener that serves the whole API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ApiListener {
    pub(crate) interface: Interface,
    pub(crate) port: u16,
    pub(crate) is_plain: bool,
    pub(crate) certificate_file: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Interface {
    All,
    Loopback,
    Pod,
}

/// The value of a seal's setting, by what a change of it means.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SealSetting {
    /// Selects the key. It is safe to print.
    Name(String),
    /// The digest of where the key is, which can move and can include a password.
    Location(Digest),
    /// The digest of the key itself.
    Material(Digest),
}

/// Only for comparison, so `Debug` omits it.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Digest(pub(crate) [u8; 32]);

impl std::fmt::Debug for Digest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Digest")
    }
}
