//! The strategy by which a cluster's servers are replaced, and the names of its objects under each
//! strategy.

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::scenario::Shape;

/// `spec.upgrade.strategy`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Strategy {
    /// One StatefulSet, whose pods are replaced one by one.
    #[default]
    RollingUpdate,
    /// A StatefulSet for every revision (`docs/facts/operator.md` P31).
    BlueGreen,
    /// A plain Helm chart without an operator. `helm upgrade` has changed the pod template, but no
    /// controller replaces the pods.
    Chart,
}

impl Strategy {
    /// Whether this is the default strategy, `RollingUpdate`.
    #[must_use]
    pub fn is_rolling(&self) -> bool {
        *self == Self::RollingUpdate
    }

    /// The strategy's name as spelled in the OpenBaoCluster.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::RollingUpdate => "RollingUpdate",
            Self::BlueGreen => "BlueGreen",
            Self::Chart => "Chart",
        }
    }
}

/// Computes the operator's revision hash from the version, image and replica count (P31).
#[must_use]
pub fn revision(version: &str, image: &str, replicas: u32) -> String {
    let text = format!("version={version}\nimage={image}\nreplicas={replicas}\n");
    let mut hex = sha256(&text);
    hex.truncate(16);
    hex
}

/// The digest of a text, in hexadecimal.
pub(super) fn sha256(text: &str) -> String {
    Sha256::digest(text.as_bytes())
        .iter()
        .fold(String::new(), |mut hex, byte| {
            // Writing to a string cannot fail.
            let _ = write!(hex, "{byte:02x}");
            hex
        })
}

impl Shape {
    /// Whether the cluster uses blue/green, with one StatefulSet per revision.
    #[must_use]
    pub fn is_blue_green(&self) -> bool {
        self.strategy == Strategy::BlueGreen
    }

    /// Whether the cluster is a plain Helm chart installation, without an operator.
    #[must_use]
    pub fn is_chart(&self) -> bool {
        self.strategy == Strategy::Chart
    }

    /// The servers' image before the upgrade.
    #[must_use]
    pub fn image(&self) -> String {
        format!("{}:{}", self.repository, self.version)
    }

    /// The operator's revision hash before the upgrade.
    #[must_use]
    pub fn revision(&self) -> String {
        revision(&self.version.to_string(), &self.image(), self.replicas)
    }

    /// The name of the voters' StatefulSet, which prefixes their pod names.
    #[must_use]
    pub fn voters(&self) -> String {
        if self.is_blue_green() {
            format!("{}-{}", self.name, self.revision())
        } else {
            self.name.clone()
        }
    }
}

/// A stage at which an upgrade can stop until the user continues it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Gate {
    /// The green servers are in sync, but are still non-voters.
    Ready,
    /// The green servers handle traffic, and the blue servers are non-voters.
    Cutover,
    /// In a rolling upgrade, the last stage before a server on the new version becomes leader.
    PointOfNoReturn,
}

impl Gate {
    /// The command-line flag that stops at this stage.
    #[must_use]
    pub const fn flag(self) -> &'static str {
        match self {
            Self::Ready => "--until=ready",
            Self::Cutover => "--until=cutover",
            Self::PointOfNoReturn => "--until-point-of-no-return",
        }
    }

    /// Whether upgrades with `strategy` have this stage.
    #[must_use]
    pub fn is_of(self, strategy: Strategy) -> bool {
        (self == Self::PointOfNoReturn) == (strategy != Strategy::BlueGreen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revision_hashes_match_those_of_the_real_operator() {
        // The last expected value is the name of a real StatefulSet (P31).
        assert_eq!(revision("1.0.0", "openbao:1.0.0", 3), "9a193fe604dd8ef0");
        assert_eq!(revision("2.4.4", "", 3), "a099bb4176083674");
        let shape = Shape {
            strategy: Strategy::BlueGreen,
            ..Shape::default()
        };
        assert_eq!(shape.voters(), "prod-bfbe65e4bec01d40");
    }
}
