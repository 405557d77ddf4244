//! The audit log of every attempted write, for the invariant checker.

use super::kind::Kind;
use crate::sim::sim_time::SimTime;

/// The audit log entry of one write request, whether or not it succeeded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Audit {
    /// When the API server handled the request.
    pub at: SimTime,
    /// The user, after impersonation.
    pub user: String,
    /// `create`, `update`, `patch` or `delete`.
    pub verb: &'static str,
    /// The object's kind, or `None` for reviews and unknown paths.
    pub kind: Option<Kind>,
    /// The object's namespace.
    pub namespace: String,
    /// The object's name. Empty if a create request did not specify one.
    pub name: String,
    /// The subresource. Empty for the main resource.
    pub sub: String,
    /// Whether the request specified `dryRun=All`.
    pub dry_run: bool,
    /// The request's field manager.
    pub manager: String,
    /// The response's HTTP status.
    pub code: u16,
    /// The object's revision before the request, or 0 if it did not exist.
    pub before: u64,
    /// The object's revision after the request, or 0 if it does not exist.
    pub after: u64,
}

impl Audit {
    /// Whether the request changed the object.
    #[must_use]
    pub fn changed(&self) -> bool {
        self.before != self.after
    }
}
