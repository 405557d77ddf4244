//! How a scenario's operator is installed: its generation, its API groups and its policies.

use serde::{Deserialize, Serialize};

use super::{
    kubernetes::{Generation, Kind, Profile},
    scenario::{OperatorState, Shape},
    token::TokenKind,
};

/// The stage of the move from `openbao.org` to `kubebao.org`. Both groups are served in
/// every stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Migration {
    /// Only the old object exists, and it owns the workload.
    NotStarted,
    /// Both objects exist, and the new one owns the workload.
    InProgress,
    /// Only the new object exists.
    Committed,
}

/// How strictly the operator verifies images.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ImageVerification {
    /// The operator pins the verified digest, but admission accepts a tag.
    Enabled,
    /// Admission also rejects an image without a digest, as in the Hardened profile.
    Enforced,
}

impl Shape {
    /// The generation of the installed operator.
    pub(crate) const fn generation(&self) -> Generation {
        match self.operator {
            OperatorState::Before0_4 | OperatorState::Absent | OperatorState::Stuck => {
                Generation::Before0_4
            }
            OperatorState::Since0_4 => Generation::Since0_4,
            OperatorState::V0_6 => Generation::V0_6,
            OperatorState::V0_7 => Generation::V0_7,
            OperatorState::V0_8 => Generation::V0_8,
        }
    }

    /// The token that baoctl gets. From 0.3, the operator's role leaves out the `default` policy
    /// (`docs/facts/operator.md` P8).
    pub(super) fn token_kind(&self) -> TokenKind {
        let is_recent = !self.is_chart() && self.generation() != Generation::Before0_4;
        match self.token {
            TokenKind::Service if is_recent => TokenKind::Bare,
            token => token,
        }
    }

    pub(crate) const fn profile(&self) -> &'static Profile {
        self.generation().profile()
    }

    /// The generation whose CustomResourceDefinition is served beside the operator's own.
    pub(super) fn other_generation(&self) -> Option<Generation> {
        self.migration.map(|_| match self.generation() {
            Generation::V0_7 => Generation::V0_6,
            _ => Generation::V0_7,
        })
    }

    /// The kind of the OpenBaoCluster that owns the workload.
    pub(crate) fn cluster_kind(&self) -> Kind {
        match self.migration {
            Some(Migration::NotStarted) => Kind::OpenBaoCluster,
            _ => self.profile().cluster,
        }
    }

    /// Whether an operator watches the OpenBaoCluster that owns the workload.
    pub(super) fn is_reconciled(&self) -> bool {
        self.operator != OperatorState::Absent
            && !self.is_chart()
            && self.cluster_kind() == self.profile().cluster
    }
}
