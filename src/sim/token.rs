//! The kinds of token that a login can return, and whether each can renew itself or wrap responses.

use serde::{Deserialize, Serialize};

/// The kind of token that the role gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum TokenKind {
    /// The platform's usual token. It renews itself and wraps, unless a recent operator created
    /// the role.
    #[default]
    Service,
    /// It cannot be renewed, and wraps.
    Batch,
    /// It lacks the `default` policy, so it cannot look up, renew or revoke itself, or wrap.
    Bare,
}

impl TokenKind {
    /// Whether it is the usual one.
    #[must_use]
    pub fn is_service(&self) -> bool {
        *self == Self::Service
    }
}
