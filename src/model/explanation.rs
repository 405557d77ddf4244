//! Why a value is unknown or a request has failed: a cause for the rules, and a text for people.

use std::{borrow::Cow, fmt, ops::Deref};

use serde::{Deserialize, Serialize};

use crate::model::server::connection_failure::ConnectionFailure;

/// Rules read only the cause. JSON has only the text.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct Explanation {
    cause: Cause,
    /// Worded to fit into a longer message.
    text: Cow<'static, str>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    /// baoctl has sent no request, because the value is not needed or depends on an unknown one.
    NotRead,
    /// The object was read, but baoctl cannot interpret the value.
    Invalid,
    /// Kubernetes, OpenBao or baoctl's own rule for tokens has denied the request.
    Forbidden,
    Connection(ConnectionFailure),
    /// An OpenBao server has responded with this HTTP status.
    Status(u16),
    /// The store of the run record holds an unfinished repair or restore instead.
    UnfinishedRepair,
    /// A request got no response in time, or its connection broke. That says nothing about the cluster.
    NoAnswer,
    /// A request has failed in another way.
    Failed,
}

impl Cause {
    pub(crate) const INTERNAL_ERROR: Self = Self::Status(500);

    pub fn because(self, text: impl Into<Cow<'static, str>>) -> Explanation {
        Explanation {
            cause: self,
            text: text.into(),
        }
    }

    pub(crate) const fn connection_failure(self) -> Option<ConnectionFailure> {
        match self {
            Self::Connection(failure) => Some(failure),
            _ => None,
        }
    }
}

impl Explanation {
    #[must_use]
    pub const fn cause(&self) -> Cause {
        self.cause
    }

    pub(crate) fn is_unanswered(&self) -> bool {
        self.cause == Cause::NoAnswer
    }
}

impl From<String> for Explanation {
    fn from(text: String) -> Self {
        Cause::Failed.because(text)
    }
}

impl From<&str> for Explanation {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<Explanation> for String {
    fn from(explanation: Explanation) -> Self {
        explanation.text.into_owned()
    }
}

impl Deref for Explanation {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
