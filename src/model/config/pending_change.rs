//! What a restart would change for the servers of a chart cluster.

use std::{collections::BTreeMap, fmt};

use crate::model::{config::setting::ChartCopy, names::PodRef};

/// The labels that only repeat a version. Any other label may be there to force a restart.
pub(crate) const DERIVED_LABELS: [&str; 2] = ["app.kubernetes.io/version", "helm.sh/chart"];

/// The new value of each label. `None` removes the label.
pub(crate) type LabelChanges = BTreeMap<&'static str, Option<String>>;

/// What a restart would change for the servers of a cluster.
#[derive(Debug, Clone)]
pub(crate) enum Pending {
    /// The operator applies each change itself.
    UnderOperator,
    NotRead,
    /// The read failed with this error.
    Failed(String),
    /// The result for each pod that exists.
    Compared(Vec<(Difference, PendingChange)>),
}

/// What a restart would change for one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PendingChange {
    Nothing,
    /// Only these labels, which the running pod can get.
    Labels(LabelChanges),
    /// The names of the settings, such as `config log_level`.
    Settings(Vec<String>),
    Unknown(Doubt),
}

/// Why it is unknown whether a server runs the present configuration. Each has its evidence.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Doubt {
    /// A request failed, and another attempt can succeed.
    Failed(String),
    /// The ConfigMap was written after the server started, and the user may not read the server's copy.
    Denied(String),
    /// An object was written after the server started, and the server keeps no copy of it.
    Overwritten(String),
    /// A part of the configuration cannot be read at all. The rest is the same.
    Hidden(String),
}

impl Doubt {
    pub(crate) fn evidence(&self) -> &str {
        let (Self::Failed(text)
        | Self::Denied(text)
        | Self::Overwritten(text)
        | Self::Hidden(text)) = self;
        text
    }

    /// Whether a write suggests a change, which no further attempt can confirm.
    pub(crate) const fn follows_write(&self) -> bool {
        matches!(self, Self::Denied(_) | Self::Overwritten(_))
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "cannot tell whether the servers run their present configuration: {}",
            self.evidence()
        )
    }
}

/// How the contents of a running pod differ from those of its replacement.
#[derive(Debug, Clone)]
pub(crate) struct Difference {
    pub(crate) pod: PodRef,
    pub(crate) template: TemplateDifference,
    /// The names of the settings that differ in the parsed configuration.
    pub(crate) config: Result<Vec<String>, Doubt>,
    /// Whether a source of the configuration was written after the pod was created.
    pub(crate) is_config_newer: bool,
    pub(crate) copy: ChartCopy,
    /// A key file of the seal that has changed since the server started.
    pub(crate) changed_key: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum TemplateDifference {
    None,
    /// Only [`DERIVED_LABELS`] differ, and nothing selects or reads them.
    Labels(LabelChanges),
    /// Like `Labels`, but the user may not patch the pod.
    ProtectedLabels(LabelChanges),
    /// The names of what differs. There is at least one.
    Settings(Vec<String>),
}
