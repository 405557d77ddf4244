//! Keeps CI systems from running text in baoctl's output as a logging command.
//!
//! GitHub Actions, Azure Pipelines and TeamCity look for `##[`, `##vso[` or `##teamcity[` anywhere
//! in a line. GitHub Actions also looks for `::name` at the start of a line.

use std::borrow::Cow;

const MARKERS: [&str; 3] = ["##", "##vso", "##teamcity"];

/// Changes `##[error]` to `## [error]`, and a leading `::error` to `\::error`.
pub(crate) fn escape_text(text: &str) -> Cow<'_, str> {
    let text = replace_brackets(text, " [");
    if !text.lines().any(starts_with_command) {
        return text;
    }
    let lines = text.split_inclusive('\n').map(|line| {
        let escapes = usize::from(starts_with_command(line));
        line.replacen("::", "\\::", escapes)
    });
    Cow::Owned(lines.collect())
}

/// Escapes the markers in serialized JSON without changing any value. A leading `::` needs no
/// escaping, because no line of JSON starts with a colon.
pub(crate) fn escape_json(json: &str) -> Cow<'_, str> {
    replace_brackets(json, "\\u005b")
}

fn starts_with_command(line: &str) -> bool {
    let name = line.trim_start().strip_prefix("::");
    name.is_some_and(|name| name.starts_with(|c: char| c.is_ascii_alphabetic()))
}

fn replace_brackets<'t>(text: &'t str, replacement: &str) -> Cow<'t, str> {
    let mut text = Cow::Borrowed(text);
    if text.contains("##") {
        for marker in MARKERS {
            let escaped = text.replace(&format!("{marker}["), &format!("{marker}{replacement}"));
            text = Cow::Owned(escaped);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_escaped_once() {
        for (text, escaped) in [
            ("log: ###[error]x", "log: ### [error]x"),
            ("##vso[task.complete]", "##vso [task.complete]"),
            ("##teamcity[buildStop]", "##teamcity [buildStop]"),
            ("a\n  ::add-mask::x\n", "a\n  \\::add-mask::x\n"),
            ("::1 and [::]:8200 ## a::b", "::1 and [::]:8200 ## a::b"),
        ] {
            assert_eq!(escape_text(text), escaped);
            assert_eq!(escape_text(escaped), escaped);
        }
    }

    #[test]
    fn json_keeps_its_values() {
        let value = serde_json::json!({ "##": ["\\##[error]", "##vso[x]"] });
        let json = escape_json(&value.to_string()).into_owned();
        assert!(!json.contains("##[") && !json.contains("##vso["), "{json}");
        assert_eq!(serde_json::from_str(&json).ok(), Some(value));
    }
}
