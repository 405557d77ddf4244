//! Parses and formats the durations in scenario files: `500ms`, `20s`, `2m`.

use std::time::Duration;

use jiff::SignedDuration;
use serde::{Deserialize, Deserializer, Serializer, de::Error as _};

/// Serializes a duration as a string.
///
/// # Errors
///
/// Returns any error from the serializer.
pub fn serialize<S: Serializer>(span: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&text(*span))
}

/// Deserializes a duration from a string.
///
/// # Errors
///
/// Fails if the string is not a duration, or is negative.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    let text = String::deserialize(deserializer)?;
    parse(&text).ok_or_else(|| D::Error::custom(wrong(&text)))
}

/// Serde functions for an optional duration.
pub mod maybe {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer, de::Error as _};

    use super::{parse, text, wrong};

    /// Serializes an optional duration as a string.
    ///
    /// # Errors
    ///
    /// Returns any error from the serializer.
    pub fn serialize<S: Serializer>(
        span: &Option<Duration>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        match span {
            Some(span) => serializer.collect_str(&text(*span)),
            None => serializer.serialize_none(),
        }
    }

    /// Deserializes an optional duration from a string.
    ///
    /// # Errors
    ///
    /// Fails if the string is not a duration, or is negative.
    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Duration>, D::Error> {
        match Option::<String>::deserialize(deserializer)? {
            None => Ok(None),
            Some(text) => parse(&text)
                .map(Some)
                .ok_or_else(|| D::Error::custom(wrong(&text))),
        }
    }
}

fn parse(text: &str) -> Option<Duration> {
    let span: SignedDuration = text.parse().ok()?;
    Duration::try_from(span).ok()
}

fn wrong(text: &str) -> String {
    format!("{text:?} is not a duration such as 500ms, 20s or 2m")
}

/// Formats a duration in whole seconds if possible, otherwise in milliseconds.
#[must_use]
pub fn text(span: Duration) -> String {
    if span.subsec_millis() == 0 {
        format!("{}s", span.as_secs())
    } else {
        format!("{}ms", span.as_millis())
    }
}
