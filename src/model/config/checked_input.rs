//! What the checks of a run have covered. The run stops no server for anything else.

use std::{collections::BTreeMap, fmt};

use jiff::Timestamp;

use crate::model::{
    config::{server_config::Server, setting::Digest},
    text::sanitize::sanitized,
};

/// A ConfigMap or Secret in the cluster's namespace, by name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    ConfigMap(String),
    Secret(String),
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ConfigMap(name) => write!(f, "ConfigMap {}", sanitized(name, 253)),
            Self::Secret(name) => write!(f, "Secret {}", sanitized(name, 253)),
        }
    }
}

/// Identifies the contents of a [`Source`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SourceVersion {
    /// This also shows a change that has been reverted, with which a server may have started.
    pub(crate) written_at: Option<Timestamp>,
    /// The time has only whole seconds. The digest stays in memory, because the contents can be guessed.
    pub(crate) digest: Digest,
}

/// The readable objects that configure a server. `None` stands for one that does not exist.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ConfigVersion(pub(crate) BTreeMap<Source, Option<SourceVersion>>);

impl ConfigVersion {
    /// The configuration of the next pods.
    pub(crate) fn of(servers: &[Server]) -> Self {
        let sources = servers.iter().flat_map(|it| it.next.version.0.clone());
        Self(sources.collect())
    }

    /// When one of the objects was last written.
    pub(crate) fn written_at(&self) -> Option<Timestamp> {
        self.0
            .values()
            .flatten()
            .filter_map(|it| it.written_at)
            .max()
    }
}

/// The part of a run's input that only its process knows. The record has the template's revision.
#[derive(Debug, Clone, Default)]
pub(crate) struct CheckedInput {
    /// Empty under the operator, which writes no configuration while it is paused.
    pub(crate) config: ConfigVersion,
    /// The configuration of the servers and of their replacements.
    pub(crate) servers: Vec<Server>,
    /// Whether the run had a pod to replace.
    pub(crate) had_old_pod: bool,
}
