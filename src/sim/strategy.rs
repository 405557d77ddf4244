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
    /// No operator: the StatefulSet of the plain Helm chart, whose template `helm upgrade`
    /// has changed, and whose pods nobody replaces.
    Chart,
}

impl Strategy {
    /// Whether it is the usual one.
    #[must_use]
    pub fn is_rolling(&self) -> bool {
        *self == Self::RollingUpdate
    }

    /// As the resource spells it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::RollingUpdate => "RollingUpdate",
            Self::BlueGreen => "BlueGreen",
            Self::Chart => "Chart",
        }
    }
}

/// The revision of a version, an image and a number of replicas (P31).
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
    /// Whether every revision has a StatefulSet of its own.
    #[must_use]
    pub fn is_blue_green(&self) -> bool {
        self.strategy == Strategy::BlueGreen
    }

    /// Whether no operator looks after it.
    #[must_use]
    pub fn is_chart(&self) -> bool {
        self.strategy == Strategy::Chart
    }

    /// The image its servers run.
    #[must_use]
    pub fn image(&self) -> String {
        format!("{}:{}", self.repository, self.version)
    }

    /// The revision its servers are on.
    #[must_use]
    pub fn revision(&self) -> String {
        revision(&self.version.to_string(), &self.image(), self.replicas)
    }

    /// The voters' StatefulSet, by which their pods are named.
    #[must_use]
    pub fn voters(&self) -> String {
        if self.is_blue_green() {
            format!("{}-{}", self.name, self.revision())
        } else {
            self.name.clone()
        }
    }
}

/// Where an upgrade stops until somebody goes on with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Gate {
    /// Green is in step and has no votes.
    Ready,
    /// Green serves, and blue has no votes.
    Cutover,
    /// Of a rolling upgrade: only the old version has led.
    PointOfNoReturn,
}

impl Gate {
    /// As the command line has it.
    #[must_use]
    pub const fn flag(self) -> &'static str {
        match self {
            Self::Ready => "--until=ready",
            Self::Cutover => "--until=cutover",
            Self::PointOfNoReturn => "--until-point-of-no-return",
        }
    }

    /// Whether upgrades by this strategy have it.
    #[must_use]
    pub fn is_of(self, strategy: Strategy) -> bool {
        (self == Self::PointOfNoReturn) == (strategy != Strategy::BlueGreen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revisions_are_those_that_were_seen() {
        // The last is the one of a real StatefulSet (P31).
        assert_eq!(revision("1.0.0", "openbao:1.0.0", 3), "9a193fe604dd8ef0");
        assert_eq!(revision("2.4.4", "", 3), "a099bb4176083674");
        let shape = Shape {
            strategy: Strategy::BlueGreen,
            ..Shape::default()
        };
        assert_eq!(shape.voters(), "prod-bfbe65e4bec01d40");
    }
}
