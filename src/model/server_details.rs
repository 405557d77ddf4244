//! Additional parts of a server's configuration. They are kept apart because adding a field to the
//! public `ServerConfig` would break library users.

use std::collections::{BTreeMap, BTreeSet};

use super::names::PodName;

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

impl std::fmt::Debug for Digest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Digest")
    }
}
