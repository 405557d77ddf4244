//! A cluster installed with the Helm chart: a StatefulSet that no operator manages.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{advice::command::Command, run::record::RunRecord};

/// The label that names the chart and its version.
pub(crate) const CHART_LABEL: &str = "helm.sh/chart";

/// Explains the placeholders of [`helm_upgrade`].
pub(crate) const PLACEHOLDERS: &str = "CHART is your chart, such as openbao/openbao, and VALUES \
                                       is the file with all your values. For a parent chart, use \
                                       its own version";

/// The command that applies the user's own values file. A change that bypassed that file would be
/// undone by the user's next upgrade, which can return every server to a version that cannot lead.
///
/// `chart` is the value of [`CHART_LABEL`]. Without a version, Helm would also upgrade the chart,
/// and with it the default image.
pub(crate) fn helm_upgrade(release: &str, namespace: &str, chart: Option<&str>) -> Command {
    helm_upgrade_to(
        release,
        namespace,
        chart.and_then(|it| it.strip_prefix("openbao-")),
    )
}

pub(crate) fn helm_upgrade_to(release: &str, namespace: &str, version: Option<&str>) -> Command {
    Command::new(Command::HELM, "upgrade")
        .arg(release)
        .arg("CHART")
        .flag("-n", namespace)
        .flag("--version", version.unwrap_or("VERSION").replace('_', "+"))
        .words("-f VALUES")
}

/// The chart that a Helm release was installed from. OpenBao's labels do not show a parent chart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct InstalledChart {
    pub(crate) name: String,
    pub(crate) version: String,
    /// The keys below which the values of OpenBao's chart belong. Empty without a parent chart.
    pub(crate) path: Vec<String>,
}

/// Moves the YAML `values` below the keys in `path`.
pub(crate) fn nest_values(path: &[String], values: &str) -> String {
    path.iter().rfold(values.to_owned(), |inner, key| {
        format!("{key}:\n{}", textwrap::indent(&inner, "  "))
    })
}

/// The parts of a Helm chart cluster that an `OpenBaoCluster` lacks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Chart {
    /// The label selector of its pods.
    pub selector: String,
    /// `spec.serviceName`, which is part of the pods' names in DNS and in certificates.
    pub headless_service: String,
    /// The tool that manages the pod template, if it is known.
    pub owner: Option<TemplateOwner>,
    /// True if the pods and the template do not all agree on whether to use TLS.
    pub mixed_tls: bool,
    /// Whether baoctl holds the rollout with the partition.
    pub is_held: bool,
}

impl Chart {
    /// Returns a reminder to update the Helm values, if the run sets the image in a template that
    /// another tool manages.
    #[must_use]
    pub fn values_to_change(&self, run: &RunRecord) -> Option<String> {
        run.template_image?;
        let owner = self.owner.as_ref()?;
        Some(owner.values_to_change(&run.target.image))
    }
}

/// The tool that manages a pod template, detected from the StatefulSet's metadata.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum TemplateOwner {
    /// An Argo CD application.
    ArgoCd,
    /// The Flux Kustomization of this name.
    FluxKustomization(String),
    /// The Flux HelmRelease of this name.
    FluxHelmRelease(String),
    /// The Helm release of this name.
    HelmRelease(String),
}

impl TemplateOwner {
    /// Returns true if the tool automatically reverts changes that others make to the template,
    /// either within seconds or at its next sync. Plain Helm reverts them only at the next `helm
    /// upgrade`.
    #[must_use]
    pub const fn reverts(&self) -> bool {
        !matches!(self, Self::HelmRelease(_))
    }

    /// The reminder to update the Helm values after baoctl has set the image directly.
    #[must_use]
    pub fn values_to_change(&self, image: &str) -> String {
        format!(
            "set server.image in the values of {self} to {image} too; otherwise the next `helm \
             upgrade` restores the old image"
        )
    }
}

impl fmt::Display for TemplateOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ArgoCd => f.write_str("Argo CD"),
            Self::FluxKustomization(name) => write!(f, "the Flux Kustomization {name}"),
            Self::FluxHelmRelease(name) => write!(f, "the Flux HelmRelease {name}"),
            Self::HelmRelease(name) => write!(f, "the Helm release {name}"),
        }
    }
}
