//! Reads single fields from a raw Kubernetes object by JSON pointer. The typed readers return
//! `None` if the field is absent, null or of another type.

use jiff::Timestamp;
use serde_json::Value;

use crate::model::text::sanitize::sanitized;

/// The maximum length of a string that is kept in full, in characters.
pub(crate) const LONGEST: usize = 400;

/// Returns the field at `pointer`, which must not contain escapes. Unlike `Value::pointer`, this
/// does not copy each segment to unescape it.
pub(crate) fn at<'a>(value: &'a Value, pointer: &str) -> Option<&'a Value> {
    let mut names = pointer.split('/').skip(1);
    names.try_fold(value, |value, name| value.get(name))
}

/// A non-empty string, unsanitized. The caller must sanitize it before display.
pub(crate) fn raw<'a>(value: &'a Value, pointer: &str) -> Option<&'a str> {
    at(value, pointer)?.as_str().filter(|text| !text.is_empty())
}

/// A non-empty string, sanitized to one line of limited length.
pub(crate) fn text(value: &Value, pointer: &str) -> Option<String> {
    raw(value, pointer).map(|text| sanitized(text, LONGEST))
}

/// A non-negative integer.
pub(crate) fn number(value: &Value, pointer: &str) -> Option<u32> {
    u32::try_from(at(value, pointer)?.as_u64()?).ok()
}

pub(crate) fn flag(value: &Value, pointer: &str) -> Option<bool> {
    at(value, pointer)?.as_bool()
}

pub(crate) fn time(value: &Value, pointer: &str) -> Option<Timestamp> {
    at(value, pointer)?.as_str()?.parse().ok()
}
