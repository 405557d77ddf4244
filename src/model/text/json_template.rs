//! Templates for `-o jsonpath=…`: literal text with JSONPath expressions in braces, as in kubectl.

use std::str::FromStr;

use jsonpath_rust::{JsonPath as _, parser::parse_json_path};
use serde_json::Value;

/// A parsed template: a sequence of literal text and JSONPath expressions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JsonTemplate {
    parts: Vec<Part>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Text(String),
    /// An RFC 9535 query that has already been validated.
    Path(String),
}

impl JsonTemplate {
    /// Renders the template for a document. Multiple matches of a path are separated by spaces, and
    /// a path with no match prints nothing.
    #[must_use]
    pub fn fill(&self, document: &Value) -> String {
        let value = |path: &String| {
            let found = document.query(path).unwrap_or_default();
            let texts: Vec<String> = found.into_iter().map(text).collect();
            texts.join(" ")
        };
        let parts = self.parts.iter().map(|part| match part {
            Part::Text(text) => text.clone(),
            Part::Path(path) => value(path),
        });
        parts.collect()
    }
}

/// Formats a string without its quotes, and any other value as JSON.
fn text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

impl FromStr for JsonTemplate {
    type Err = String;

    fn from_str(template: &str) -> Result<Self, String> {
        if template.trim().is_empty() {
            return Err(
                "the template is empty; specify one such as jsonpath='{.outcome}'".to_owned(),
            );
        }
        // A template without braces is treated as a single path.
        if !template.contains('{') {
            return Ok(Self {
                parts: vec![path(template)?],
            });
        }
        let mut parts = Vec::new();
        let mut rest = template;
        while let Some((before, after)) = rest.split_once('{') {
            if !before.is_empty() {
                parts.push(Part::Text(before.to_owned()));
            }
            let end = closing(after).ok_or("the template has an unclosed brace")?;
            let inside = after[..end].trim();
            parts.push(if inside.starts_with('"') {
                Part::Text(serde_json::from_str(inside).map_err(|error| error.to_string())?)
            } else {
                path(inside)?
            });
            rest = &after[end + 1..];
        }
        if !rest.is_empty() {
            parts.push(Part::Text(rest.to_owned()));
        }
        Ok(Self { parts })
    }
}

/// Returns the index of the first closing brace that is not inside quotes.
fn closing(text: &str) -> Option<usize> {
    let mut quote = None;
    let mut escaped = false;
    for (at, character) in text.char_indices() {
        match (quote, character) {
            _ if escaped => escaped = false,
            (Some(_), '\\') => escaped = true,
            (Some(open), _) if open == character => quote = None,
            (None, '"' | '\'') => quote = Some(character),
            (None, '}') => return Some(at),
            _ => {}
        }
    }
    None
}

/// Parses a path. kubectl's forms `.a.b` and `a.b` are converted to the standard `$.a.b`.
fn path(text: &str) -> Result<Part, String> {
    let text = text.trim();
    if matches!(text.split_whitespace().next(), Some("range" | "end")) {
        return Err(
            "`range` is not supported; use `[*]` to select every item of a list".to_owned(),
        );
    }
    let query = match text.chars().next() {
        Some('$') => text.to_owned(),
        Some('@') => format!("${}", &text[1..]),
        Some('.' | '[') => format!("${text}"),
        _ => format!("$.{text}"),
    };
    match parse_json_path(&query) {
        Ok(_) => Ok(Part::Path(query)),
        Err(_) => Err(format!("{text:?} is not a valid JSONPath expression")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn filled(template: &str) -> String {
        let document = json!({
            "outcome": "ok",
            "cluster": { "name": "prod" },
            "checks": [{ "id": "a", "passed": true }, { "id": "b", "passed": false }],
        });
        let template: JsonTemplate = template.parse().expect("a template");
        template.fill(&document)
    }

    #[test]
    fn kubectl_style_jsonpath_templates_are_evaluated() {
        assert_eq!(filled("{.outcome}"), "ok");
        assert_eq!(filled(".cluster.name"), "prod");
        assert_eq!(filled("{$.checks[*].id}"), "a b");
        assert_eq!(filled("{.checks[?(@.id==\"b\")].passed}"), "false");
        assert_eq!(filled("{.cluster}"), r#"{"name":"prod"}"#);
        assert_eq!(filled("is {.outcome}{\"\\n\"}{.nothing}"), "is ok\n");
    }

    #[test]
    fn invalid_templates_are_rejected_at_parse_time() {
        for wrong in ["", "{.a", "{.a[}", "{range .a[*]}", "{\"\\q\"}"] {
            assert!(wrong.parse::<JsonTemplate>().is_err(), "{wrong}");
        }
    }
}
