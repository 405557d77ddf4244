//! Reads a YAML file that a person wrote, and explains a mistake with its line and field.

use serde::de::DeserializeOwned;
use serde_yaml::{Error as Yaml, Options};

use crate::model::text::nearest::nearest;

/// A mistake in a YAML file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}{field}{}{why}", place(*.line), if .field.is_empty() { "" } else { ": " })]
pub(crate) struct YamlError {
    /// The line number, starting at 1, or 0 if unknown.
    pub(crate) line: usize,
    /// The path of the field, or empty for the file itself.
    pub(crate) field: String,
    pub(crate) why: String,
}

/// Formats the line number as the prefix of an error message.
pub(crate) fn place(line: usize) -> String {
    if line == 0 {
        String::new()
    } else {
        format!("line {line}, ")
    }
}

/// Reads one document.
pub(crate) fn read<T: DeserializeOwned>(text: &str) -> Result<T, YamlError> {
    let text = &without_empty_documents(text);
    if text.trim().is_empty() {
        return Err(YamlError {
            line: 0,
            field: String::new(),
            why: "the file is empty".to_owned(),
        });
    }
    let mut field = String::new();
    let mut options = Options::default();
    // Disable snippets, which would add an excerpt of the file below the error message.
    options.with_snippet = false;
    // Allow many entries to share one anchor. The limits on aliases and nodes still bound the
    // expansion.
    if let Some(budget) = &mut options.budget {
        budget.enforce_alias_anchor_ratio = false;
    }
    let read = serde_yaml::with_deserializer_from_str_with_options(text, options, |yaml| {
        serde_path_to_error::deserialize(yaml).map_err(|error| {
            field = error.path().to_string();
            error.into_inner()
        })
    });
    read.map_err(|error: Yaml| {
        let at = error.location();
        let line = at.map_or(0, |at| usize::try_from(at.line()).unwrap_or(0));
        let mut why = why(&error, text);
        let mut lines = text.lines().skip(line.saturating_sub(1));
        if lines.next().is_some_and(|line| line.contains('\u{a0}')) {
            why.push_str(
                "; the line contains a no-break space (U+00A0), which is not a space in YAML",
            );
        }
        // Remove the placeholders from the path: `.` for the file itself, and `?` for a key that
        // could not be read.
        let field = field.trim_end_matches('?').trim_matches('.').to_owned();
        YamlError { line, field, why }
    })
}

/// Removes the empty documents that template tools leave before and after the content. Leading
/// markers become blank lines, so that the line numbers in errors stay correct.
fn without_empty_documents(text: &str) -> String {
    let is_marker = |line: &str| matches!(without_comment(line), "---" | "...");
    let is_content = |line: &&str| !is_marker(line) && !without_comment(line).is_empty();
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    let first = lines.iter().position(is_content).unwrap_or(lines.len());
    let last = lines.iter().rposition(is_content).unwrap_or(lines.len());
    if let Some(end) = (last..lines.len()).find(|at| is_marker(lines[*at])) {
        lines.truncate(end);
    }
    for line in lines[..first].iter_mut().filter(|line| is_marker(line)) {
        *line = "\n";
    }
    lines.concat()
}

fn without_comment(line: &str) -> &str {
    line.split('#').next().unwrap_or_default().trim_end()
}

/// Returns the text at the error's location, up to the end of the line, a comment or the next flow
/// delimiter.
fn value<'a>(text: &'a str, error: &Yaml) -> &'a str {
    let at = error.location();
    let line = at.map_or(0, |at| usize::try_from(at.line()).unwrap_or(0));
    let column = at.map_or(0, |at| usize::try_from(at.column()).unwrap_or(0));
    let line = line
        .checked_sub(1)
        .and_then(|line| text.lines().nth(line))
        .unwrap_or_default();
    let start = line
        .char_indices()
        .nth(column.saturating_sub(1))
        .map_or(line.len(), |(at, _)| at);
    let rest = &line[start..];
    let end = rest.find([',', '}', ']', '#']).unwrap_or(rest.len());
    rest[..end].trim()
}

/// Describes the error for users, without the parser's terminology.
fn why(error: &Yaml, text: &str) -> String {
    let value = value(text, error);
    match error {
        Yaml::AliasError { error, .. } => why(error, text),
        Yaml::UnknownAnchor { .. } => {
            "the alias (*NAME) matches no earlier anchor (&NAME)".to_owned()
        }
        Yaml::Budget { .. }
        | Yaml::AliasReplayLimitExceeded { .. }
        | Yaml::AliasExpansionLimitExceeded { .. }
        | Yaml::AliasReplayStackDepthExceeded { .. } => {
            "the file is too large or too deeply nested when its aliases are expanded".to_owned()
        }
        // The value is missing. In that case the parser may report the position of the colon, so
        // `value` can be ":".
        Yaml::InvalidScalar { ty, .. } if matches!(value, "" | ":") => {
            format!("the value is blank; specify {}", kind(ty))
        }
        Yaml::ExpectedMappingEndAfterEnumVariantValue { .. } => {
            "expected one name in this mapping; write each as its own list item".to_owned()
        }
        Yaml::SerdeUnknownField {
            field, expected, ..
        } => unknown("field", field, expected),
        Yaml::SerdeUnknownVariant {
            variant, expected, ..
        } if matches!(variant.as_str(), "" | "~") => {
            format!(
                "the value is blank; expected one of {}",
                expected.join(", ")
            )
        }
        Yaml::SerdeUnknownVariant {
            variant, expected, ..
        } => unknown("value", variant, expected),
        Yaml::SerdeMissingField { field, .. } => format!("the field {field:?} is missing"),
        Yaml::DuplicateMappingKey { key: Some(key), .. } => format!("{key:?} is specified twice"),
        Yaml::InvalidScalar { ty, .. } => format!("{value:?} is not {}", kind(ty)),
        Yaml::SerdeInvalidValue { expected, .. } | Yaml::SerdeInvalidType { expected, .. } => {
            format!("{value:?} is not {expected}")
        }
        Yaml::NullIntoString { .. } => "the value is blank; specify one".to_owned(),
        Yaml::UnexpectedValueForUnitEnumVariant { .. } => {
            "this name takes no value; write only the name".to_owned()
        }
        Yaml::ExternallyTaggedEnumExpectedScalarOrMapping { .. } => {
            "expected a name, or a name with its value, such as { name: value }".to_owned()
        }
        Yaml::Unexpected { expected, .. } if expected.contains("mapping") => {
            "expected a mapping, such as { name: value }".to_owned()
        }
        Yaml::Unexpected { expected, .. } if expected.contains("sequence") => {
            "expected a list, such as [ value ]".to_owned()
        }
        Yaml::Unexpected { .. } => "expected a single value".to_owned(),
        Yaml::Eof { .. } => "the file ends unexpectedly".to_owned(),
        Yaml::MultipleDocuments { .. } => {
            "the file contains more than one YAML document; use one file for each".to_owned()
        }
        // baoctl's own message, from the code that parsed the value.
        Yaml::Message { msg, .. } => msg.clone(),
        other => {
            let text = other.to_string();
            let first = text.trim().lines().next().unwrap_or_default();
            format!("invalid YAML: {}", first.trim_start_matches("error: "))
        }
    }
}

/// Describes an unknown word. Suggests the most similar known word, or lists them all.
fn unknown(what: &str, word: &str, known: &[&str]) -> String {
    match nearest(word, known.iter().copied()) {
        Some(nearest) => format!("unknown {what} {word:?}; did you mean {nearest:?}?"),
        None => format!(
            "unknown {what} {word:?}; expected one of {}",
            known.join(", ")
        ),
    }
}

/// Describes a Rust type for users.
fn kind(rust: &str) -> String {
    match rust {
        "bool" | "boolean" => "true or false".to_owned(),
        "u8" => "a whole number from 0 to 255".to_owned(),
        "u16" => "a whole number from 0 to 65535".to_owned(),
        "u32" | "u64" | "usize" | "i32" | "i64" => "a whole number".to_owned(),
        "f32" | "f64" => "a number".to_owned(),
        other => format!("a {other}"),
    }
}
