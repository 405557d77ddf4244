//! Makes text from the cluster safe to display.

use serde_json::Value;

/// Returns true if a character is unsafe to display: a control character, one that hides text or
/// changes its direction, or one that XML forbids.
#[must_use]
pub fn is_hostile(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

/// Replaces unsafe characters, and truncates the text to `longest` characters. Other text is
/// unchanged, so names and paths remain comparable. The function is idempotent.
#[must_use]
pub fn sanitized(text: &str, longest: usize) -> String {
    // Fast path for most text. The length in bytes is an upper bound on the characters.
    if text.len() <= longest && !text.chars().any(is_hostile) {
        return text.to_owned();
    }
    let shown = |c: char| if is_hostile(c) { '\u{fffd}' } else { c };
    if text.chars().nth(longest).is_none() {
        return text.chars().map(shown).collect();
    }
    let kept = text.chars().take(longest.saturating_sub(1));
    kept.map(shown).chain(['…']).collect()
}

/// Sanitizes every string of a value that was stored in the cluster.
pub(crate) fn sanitize_json(value: &mut Value, longest: usize) {
    match value {
        Value::String(text) => *text = sanitized(text, longest),
        Value::Array(items) => items.iter_mut().for_each(|it| sanitize_json(it, longest)),
        Value::Object(fields) => fields
            .values_mut()
            .for_each(|it| sanitize_json(it, longest)),
        _ => {}
    }
}

/// Removes the escape sequences that color a program's output or move its cursor.
///
/// Redact credentials first, because a sequence may be all that separates a credential from the
/// preceding text.
pub(crate) fn without_escapes(text: &str) -> String {
    let parts = between_escapes(text).into_iter();
    parts.map(|part| &text[part]).collect()
}

/// Returns the byte ranges of `text` that are not part of an escape sequence.
pub(crate) fn between_escapes(text: &str) -> Vec<std::ops::Range<usize>> {
    let mut parts = Vec::new();
    let mut start = 0;
    for (at, _) in text.match_indices('\u{1b}') {
        let after = &text[at + 1..];
        let rest = if let Some(code) = after.strip_prefix('[') {
            let last = code
                .trim_start_matches(|c: char| c.is_ascii_digit() || matches!(c, ';' | ':' | '?'));
            last.strip_prefix(|c: char| c.is_ascii_alphabetic())
                .unwrap_or(last)
        } else if let Some(rest) = after.strip_prefix("(B") {
            // `tput sgr0` also selects the default character set.
            rest
        } else {
            continue;
        };
        parts.push(start..at);
        start = text.len() - rest.len();
    }
    parts.push(start..text.len());
    parts
}

#[cfg(test)]
mod tests {
    use super::{sanitized, without_escapes};

    #[test]
    fn color_codes_are_removed_completely() {
        assert_eq!(
            without_escapes("\u{1b}[1;31mfailed\u{1b}[0m: [0m"),
            "failed: [0m"
        );
    }

    #[test]
    fn only_control_and_bidi_characters_are_replaced() {
        assert_eq!(sanitized("/tmp/a  b é😀.snap", 99), "/tmp/a  b é😀.snap");
        assert_eq!(
            sanitized("a\u{1b}[2J\u{202e}\n", 99),
            "a\u{fffd}[2J\u{fffd}\u{fffd}"
        );
    }

    #[test]
    fn truncation_respects_the_limit_and_is_idempotent() {
        assert_eq!(sanitized("abc", 3), "abc");
        let cut = sanitized("abcd", 3);
        assert_eq!(cut, "ab…");
        assert_eq!(sanitized(&cut, 3), cut);
    }
}
