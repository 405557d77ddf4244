//! A cluster of the plain Helm chart: a StatefulSet that nobody operates.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::record::RunRecord;

/// What such a cluster has in place of an `OpenBaoCluster`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Chart {
    /// The label selector of its pods.
    pub selector: String,
    /// `spec.serviceName`: pods are named by it in DNS and in certificates.
    pub headless_service: String,
    /// Who writes the template.
    pub owner: Option<TemplateOwner>,
    /// Some of the pods and the template use TLS, and some do not.
    #[serde(default)]
    pub mixed_tls: bool,
}

impl Chart {
    /// What has to follow a run that sets the image in the place of whoever writes it.
    #[must_use]
    pub fn values_to_change(&self, run: &RunRecord) -> Option<String> {
        run.template_image?;
        let owner = self.owner.as_ref()?;
        Some(owner.values_to_change(&run.target.image))
    }
}

/// Who writes a template, by the marks that it leaves on the StatefulSet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum TemplateOwner {
    /// Whatever Argo CD syncs.
    ArgoCd,
    /// The Flux Kustomization of this name.
    FluxKustomization(String),
    /// The Flux HelmRelease of this name.
    FluxHelmRelease(String),
    /// The Helm release of this name.
    HelmRelease(String),
}

impl TemplateOwner {
    /// Whether it writes the template again without being asked: what others wrote is gone
    /// in seconds, or at the next interval. Helm waits for the next `helm upgrade`.
    #[must_use]
    pub const fn reverts(&self) -> bool {
        !matches!(self, Self::HelmRelease(_))
    }

    /// What has to follow where baoctl sets the image in its place.
    #[must_use]
    pub fn values_to_change(&self, image: &str) -> String {
        format!(
            "set server.image in the values of {self} to {image} too; otherwise the next `helm upgrade` restores the old image"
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
