//! The kinds of token that a login can return, and whether each can renew itself or wrap responses.

use serde::{Deserialize, Serialize};

/// The kind of token that the OpenBao role issues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum TokenKind {
    /// The default token. It can renew itself and wrap responses, unless a recent operator created
    /// the role.
    #[default]
    Service,
    /// A batch token, which can wrap responses but cannot be renewed.
    Batch,
    /// A token without the `default` policy. It cannot look up, renew or revoke itself, or wrap
    /// responses.
    Bare,
}

impl TokenKind {
    /// Whether this is the default kind, `Service`.
    #[must_use]
    pub fn is_service(&self) -> bool {
        *self == Self::Service
    }
}
