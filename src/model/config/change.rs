//! What differs between a running pod and its replacement.

use crate::model::{config::server_config::ConfigChange, names::PodName, text::redact::REDACTED};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Change {
    /// Such as `requests.cpu` or `variable HTTPS_PROXY`.
    pub(crate) name: String,
    pub(crate) aspect: Aspect,
    pub(crate) from: Shown,
    pub(crate) to: Shown,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Shown {
    Absent,
    /// The value can hold a credential, or is too large for a line.
    Hidden,
    Value(String),
}

/// What a change affects, which decides what can test it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Aspect {
    /// It cannot keep a server from starting.
    Inert,
    /// A label or the ServiceAccount, by which a policy can select the pod.
    Identity,
    /// Requests, and the rules that select a node.
    Placement,
    /// How the server resolves and reaches other hosts.
    Routing,
    /// The server's volumes, and its permissions on them.
    Files,
    /// Another part of the server's container or configuration that a trial has.
    Server,
    /// A setting that only a leader applies.
    Leader,
    /// A lower memory limit. A trial has none of the data, so it needs less memory than a server.
    Memory,
    /// This init container or sidecar.
    Container(String, Code),
    /// A probe that baoctl can request or run itself.
    Probe,
    /// Any other liveness probe. The kubelet may first run it after the run has ended.
    Liveness,
    /// Anything else, which only the start of a real pod tests.
    Start,
}

/// Whether a change gives an init container or a sidecar code that has not run in this pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Code {
    Same,
    /// A trial runs it if the server reads a file from it.
    MayBeTried,
    Untried,
}

impl Aspect {
    /// Whether a trial can show a fault in such a change. The scheduler and a standby judge a placement.
    pub(crate) const fn is_tried(&self) -> bool {
        !matches!(
            self,
            Self::Inert | Self::Placement | Self::Liveness | Self::Start
        )
    }
}

impl Change {
    pub(crate) fn in_plan(&self, pod: &PodName) -> ConfigChange {
        let text = |value: &Shown| match value {
            Shown::Absent => None,
            Shown::Hidden => Some(REDACTED.to_owned()),
            Shown::Value(text) => Some(text.clone()),
        };
        ConfigChange {
            setting: self.name.clone(),
            pod: pod.clone(),
            from: text(&self.from),
            to: text(&self.to),
        }
    }
}
