//! The values that settings of a server's configuration can have.

use sha2::{Digest as _, Sha256};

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
    /// `proxy_protocol_behavior = "use_always"`
    ProxyHeader,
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
