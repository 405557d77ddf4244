//! An observed value, or the reason why it could not be observed.

use crate::model::explanation::{Cause, Explanation};
use std::borrow::Cow;

use serde::{Deserialize, Serialize};

/// The result of trying to observe a value. There is deliberately no default: callers must handle
/// the unknown case, and every safety gate must then wait or fail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Fact<T> {
    /// The value was read.
    Known(T),
    /// The value could not be read.
    Unknown(Explanation),
}

impl<T> Fact<T> {
    /// A value that baoctl has not tried to read, for this reason.
    pub fn not_read(why: impl Into<Cow<'static, str>>) -> Self {
        Self::Unknown(Cause::NotRead.because(why))
    }

    /// A value that baoctl cannot interpret, for this reason.
    pub fn invalid(why: impl Into<Cow<'static, str>>) -> Self {
        Self::Unknown(Cause::Invalid.because(why))
    }

    /// Why the value is unknown, if it is.
    pub fn cause(&self) -> Option<Cause> {
        match self {
            Self::Known(_) => None,
            Self::Unknown(why) => Some(why.cause()),
        }
    }

    /// The explanation, if the value is unknown because its request got no response.
    pub(crate) fn unanswered(&self) -> Option<&Explanation> {
        match self {
            Self::Unknown(why) if why.is_unanswered() => Some(why),
            _ => None,
        }
    }

    /// The value, if it is known.
    pub fn known(&self) -> Option<&T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Unknown(_) => None,
        }
    }

    /// The text of that explanation, for a message.
    pub fn unknown(&self) -> Option<&str> {
        match self {
            Self::Known(_) => None,
            Self::Unknown(why) => Some(why),
        }
    }

    /// Applies `derive` to a known value, and keeps the reason of an unknown one.
    pub fn map<U>(self, derive: impl FnOnce(T) -> U) -> Fact<U> {
        match self {
            Self::Known(value) => Fact::Known(derive(value)),
            Self::Unknown(why) => Fact::Unknown(why),
        }
    }

    /// Converts `&Fact<T>` to `Fact<&T>`.
    pub fn as_ref(&self) -> Fact<&T> {
        match self {
            Self::Known(value) => Fact::Known(value),
            Self::Unknown(why) => Fact::Unknown(why.clone()),
        }
    }
}

impl<T, E: Into<Explanation>> From<Result<T, E>> for Fact<T> {
    fn from(result: Result<T, E>) -> Self {
        match result {
            Ok(value) => Self::Known(value),
            Err(error) => Self::Unknown(error.into()),
        }
    }
}
