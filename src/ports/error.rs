//! The error of a port call, and its conversion to the result of a dry run.

use crate::model::{
    explanation::{Cause, Explanation},
    survey::DryRun,
};

/// The reason why a port call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PortError {
    /// The call assumed a state that does not hold: for example, the object changed after it was
    /// read, or the OpenBao server is no longer active.
    #[error("{what} changed concurrently")]
    Conflict {
        /// The object that changed.
        what: String,
    },
    /// Admission denied the write.
    #[error("denied by admission{}: {message}", policy.as_ref().map_or_default(|name| format!(" policy {name}")))]
    Denied {
        /// The policy or webhook, if the response names one.
        policy: Option<String>,
        /// The server's text.
        message: String,
    },
    /// Authorization denied the call.
    #[error("forbidden: {0}")]
    Forbidden(String),
    /// The credentials were rejected, for example because they expired or belong to another
    /// cluster.
    #[error("authentication failed: {0}")]
    Unauthenticated(String),
    /// The object does not exist.
    #[error("{0} not found")]
    NotFound(String),
    /// The server asks for a later retry, because of a disruption budget or a rate limit.
    #[error("too many requests: {0}")]
    TooManyRequests(String),
    /// The server rejected the request as invalid.
    #[error("rejected: {0}")]
    Invalid(String),
    /// There was no response, or the connection broke. A write may still have been applied.
    #[error("no response: {0}")]
    NoAnswer(Explanation),
    /// Anything else.
    #[error("{0}")]
    Other(Explanation),
}

impl From<&PortError> for Explanation {
    fn from(error: &PortError) -> Self {
        error.cause().because(error.to_string())
    }
}

impl From<PortError> for Explanation {
    fn from(error: PortError) -> Self {
        Self::from(&error)
    }
}

impl PortError {
    pub fn no_answer(why: impl Into<Explanation>) -> Self {
        Self::NoAnswer(why.into())
    }

    pub fn other(why: impl Into<Explanation>) -> Self {
        Self::Other(why.into())
    }

    pub(crate) fn cause(&self) -> Cause {
        match self {
            Self::Forbidden(_) => Cause::Forbidden,
            Self::TooManyRequests(_) => Cause::NoAnswer,
            Self::NoAnswer(why) if why.cause() == Cause::Failed => Cause::NoAnswer,
            Self::NoAnswer(why) | Self::Other(why) => why.cause(),
            _ => Cause::Failed,
        }
    }

    /// Returns true if a retry may succeed: the server was busy or unreachable, the object changed
    /// concurrently, or the error is unclassified.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        match self {
            // `Other` covers unclassified statuses, such as 500.
            Self::Conflict { .. }
            | Self::TooManyRequests(_)
            | Self::NoAnswer(_)
            | Self::Other(_) => true,
            Self::Denied { .. }
            | Self::Forbidden(_)
            | Self::Unauthenticated(_)
            | Self::NotFound(_)
            | Self::Invalid(_) => false,
        }
    }

    /// Returns true if a retry may succeed. Unlike `is_transient`, this includes `Forbidden` if
    /// `failed_before` is true, meaning that an earlier attempt had a transient error. An API
    /// server that has just restarted forbids every request at first (`docs/facts/kubernetes.md`
    /// K31).
    #[must_use]
    pub const fn may_pass(&self, failed_before: bool) -> bool {
        self.is_transient() || (failed_before && matches!(self, Self::Forbidden(_)))
    }
}

/// Converts the result of a dry-run write into a `DryRun`.
#[must_use]
pub fn dry_run_of(result: Result<(), PortError>) -> DryRun {
    match result {
        Ok(()) => DryRun::Accepted,
        Err(PortError::Denied { policy, message }) => DryRun::Denied { policy, message },
        Err(PortError::Forbidden(message)) => DryRun::Forbidden { message },
        Err(error) => DryRun::Untried { why: error.into() },
    }
}
