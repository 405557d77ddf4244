//! What manages a cluster: the operator or the Helm chart.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::model::operator::profile::{OperatorGeneration, OperatorProfile};

/// What manages a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Platform {
    /// The openbao-operator, through an OpenBaoCluster.
    Operator(OperatorProfile),
    /// The Helm chart, which installs only a StatefulSet.
    Chart,
}

impl Platform {
    /// Whether an admission policy may deny writes to the cluster's pods and StatefulSets.
    pub(crate) const fn has_admission_lock(self) -> bool {
        matches!(self, Self::Operator(_))
    }

    /// Whether each server's Raft node ID is always the name of its pod.
    pub(crate) const fn names_nodes_after_pods(self) -> bool {
        matches!(self, Self::Operator(_))
    }

    /// Whether a user has initialized the cluster, and so has received its root token.
    pub(crate) const fn has_root_token(self) -> bool {
        matches!(self, Self::Chart)
    }

    /// The qualified kind of the object that represents the cluster, as kubectl prints it.
    pub(crate) fn resource(self) -> String {
        match self {
            Self::Operator(profile) => profile.group.resource(),
            Self::Chart => "statefulset.apps".to_owned(),
        }
    }
}

/// An API group in which an operator serves OpenBaoClusters. Labels and annotations keep the
/// prefix `openbao.org/` in every group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum ApiGroup {
    /// Operators up to 0.6.
    #[default]
    #[serde(rename = "openbao.org")]
    OpenBao,
    /// Operators from 0.7.
    #[serde(rename = "kubebao.org")]
    KubeBao,
}

impl ApiGroup {
    /// All groups, oldest first.
    pub(crate) const ALL: [Self; 2] = [Self::OpenBao, Self::KubeBao];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::OpenBao => "openbao.org",
            Self::KubeBao => "kubebao.org",
        }
    }

    pub(crate) fn api_version(self) -> String {
        format!("{self}/v1alpha1")
    }

    /// The group of an object's `apiVersion`.
    pub(crate) fn of(api_version: &str) -> Option<Self> {
        api_version.split_once('/')?.0.parse().ok()
    }

    /// The qualified kind. The bare kind is ambiguous if both groups are served.
    pub(crate) fn resource(self) -> String {
        format!("openbaocluster.{self}")
    }

    /// The image repository of the operator's upgrade Jobs, unless the operator's Deployment names
    /// another.
    pub(crate) const fn executor_repository(self) -> &'static str {
        match self {
            Self::OpenBao => "ghcr.io/dc-tec/openbao-upgrade",
            Self::KubeBao => "ghcr.io/kubebao/openbao-upgrade",
        }
    }

    /// The oldest generation that serves this group.
    pub(crate) const fn first_generation(self) -> OperatorGeneration {
        match self {
            Self::OpenBao => OperatorGeneration::Initial,
            Self::KubeBao => OperatorGeneration::GuardsTemplate,
        }
    }
}

impl fmt::Display for ApiGroup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for ApiGroup {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|group| group.name() == text);
        found.ok_or_else(|| format!("use {}", Self::ALL.map(Self::name).join(" or ")))
    }
}
