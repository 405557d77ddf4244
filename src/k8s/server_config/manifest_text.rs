//! Parses the forms in which Helm, Kustomize and kubectl print manifests.

use std::borrow::Cow;

use serde::de::IgnoredAny;
use serde_json::Value;

use crate::k8s::client::yaml_limits;

/// An umbrella chart with the CRDs of several operators has about half as many values. The limit
/// bounds the time and the memory that a dense input takes.
pub(super) const MOST_VALUES: usize = 400_000;
const MOST_DOCUMENTS: usize = 20_000;

/// Returns the documents of a YAML or JSON stream, or of the output of `helm upgrade --dry-run`.
pub(super) fn documents(text: &str) -> Result<Vec<Value>, String> {
    let text = json_stream(text).map_or_else(|| without_helm_report(text), Cow::Owned);
    check_separators(&text)?;
    let too_large =
        || format!("it has more than {MOST_VALUES} values or {MOST_DOCUMENTS} documents");
    // The parser reads a whole flow collection before it counts the values.
    if text
        .lines()
        .any(|it| it.len() > MOST_VALUES && it.matches([',', '[', '{']).count() > MOST_VALUES)
    {
        return Err(too_large());
    }
    let mut options = yaml_limits::options_for("");
    if let Some(budget) = &mut options.budget {
        (budget.max_nodes, budget.max_documents) = (MOST_VALUES, MOST_DOCUMENTS);
    }
    options.with_snippet = false;
    // Charts can repeat a key, such as a label, and Helm uses the last value.
    options.duplicate_keys = serde_yaml::DuplicateKeyPolicy::LastWins;
    options.legacy_octal_numbers = true;
    serde_yaml::from_multiple_with_options(&text, options).map_err(|error| match error.location() {
        _ if yaml_limits::is_exceeded(&error) => {
            format!("{}, or is too deeply nested", too_large())
        }
        Some(at) => format!(
            "it is not valid YAML at line {}, column {}",
            at.line(),
            at.column()
        ),
        None => "it is not valid YAML".to_owned(),
    })
}

/// Separates the objects of a JSON stream as YAML documents. Returns `None` for any other text.
fn json_stream(text: &str) -> Option<String> {
    if !text.trim_start().starts_with('{') {
        return None;
    }
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    let mut separated = String::new();
    let mut start = 0;
    while let Some(value) = values.next() {
        value.ok()?;
        separated.extend(["---\n", text[start..values.byte_offset()].trim(), "\n"]);
        start = values.byte_offset();
    }
    Some(separated)
}

/// Keeps only the manifests of a Helm release, and the line numbers of the input.
fn without_helm_report(text: &str) -> Cow<'_, str> {
    let Some((report, rest)) = text.split_once("\nMANIFEST:\n") else {
        return Cow::Borrowed(text);
    };
    let manifests = rest.split_once("\nNOTES:\n").map_or(rest, |it| it.0);
    Cow::Owned("\n".repeat(report.lines().count() + 1) + manifests)
}

/// Refuses objects without a `---` between them, of which kubectl would apply only the last.
fn check_separators(text: &str) -> Result<(), String> {
    let mut has_kind = false;
    for (index, line) in text.lines().enumerate() {
        if line.starts_with("---") || line.starts_with("...") {
            has_kind = false;
        } else if ["kind:", "\"kind\":", "'kind':"]
            .iter()
            .any(|it| line.starts_with(it))
            && std::mem::replace(&mut has_kind, true)
        {
            return Err(format!(
                "line {} repeats `kind`, so a --- between two objects is missing; pass each file \
                 with its own -f",
                index + 1
            ));
        }
    }
    Ok(())
}
