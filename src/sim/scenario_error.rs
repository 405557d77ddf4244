//! Explains to its author why a scenario file is invalid.

use crate::model::text::yaml::{self, YamlError, place};

use super::scenario::Scenario;

/// Why a scenario file is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ScenarioError {
    /// The file cannot be parsed as a scenario. The message names the line and field.
    #[error("{0}")]
    Syntax(String),
    /// A value is out of its range.
    #[error("{}{field}: {why}", place(*.line))]
    Value {
        /// The line number, starting at 1, or zero if the scenario is not from a file.
        line: usize,
        /// The path of the invalid field.
        field: String,
        /// Why the value is invalid.
        why: String,
    },
}

/// Parses a scenario without validating it.
pub(super) fn read(text: &str) -> Result<Scenario, ScenarioError> {
    yaml::read(text).map_err(|error| match error {
        error if error.field.is_empty() => ScenarioError::Syntax(error.to_string()),
        YamlError { line, field, why } => ScenarioError::Value { line, field, why },
    })
}

impl ScenarioError {
    /// Adds the line number at which the invalid field appears in `text`.
    pub(super) fn found_in(self, text: &str) -> Self {
        match self {
            Self::Value { field, why, .. } => Self::Value {
                line: line_of(text, &field),
                field,
                why,
            },
            syntax @ Self::Syntax(_) => syntax,
        }
    }
}

/// Finds the line, starting at 1, of a field such as `faults[1].when.pod`, or of its nearest
/// parent. A text search is enough, because the file has already been parsed.
fn line_of(text: &str, field: &str) -> usize {
    let lines: Vec<&str> = text
        .lines()
        .map(|line| line.split('#').next().unwrap_or_default())
        .collect();
    let mut at = 0;
    for part in field.split('.') {
        let (key, item) = match part.split_once('[') {
            Some((key, rest)) => (key, rest.trim_end_matches(']').parse().ok()),
            None => (part, None::<usize>),
        };
        let names = |line: &&str| line.contains(&format!("{key}:"));
        let Some(found) = lines[at..].iter().position(names) else {
            break;
        };
        at += found;
        if let Some(item) = item {
            let begins = |line: &str| line.trim_start().starts_with("- ");
            let items = (at..lines.len()).filter(|number| begins(lines[*number]));
            at = items.clone().nth(item).unwrap_or(at);
        }
    }
    at + 1
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(text: &str) -> String {
        read(text)
            .map_err(|error| error.found_in(text))
            .and_then(|scenario| scenario.check().map_err(|error| error.found_in(text)))
            .expect_err("no scenario")
            .to_string()
    }

    #[test]
    fn a_scenario_error_reports_the_location_the_bad_value_and_what_is_allowed() {
        let faults = |what: &str| {
            format!("name: x\nto: 2.7.2\nfaults:\n  - when: {{ after: 0s }}\n    what: {what}\n")
        };
        for (text, expected) in [
            (
                "name: x\nto: 2.7.2\nclustr: {}\n".to_owned(),
                "line 3, clustr: unknown field \"clustr\"; did you mean \"cluster\"?",
            ),
            (
                "name: x\nto: 2.7.2\ncluster: { replicas: three }\n".to_owned(),
                "line 3, cluster.replicas: \"three\" is not a whole number",
            ),
            (
                "name: x\nto: 2.7.2\nexpect: { exit: 300 }\n".to_owned(),
                "line 3, expect.exit: \"300\" is not a whole number from 0 to 255",
            ),
            (
                "name: x\nto: 2.7\n".to_owned(),
                "line 2, to: \"2.7\" is not a version of the form MAJOR.MINOR.PATCH",
            ),
            (
                "to: 2.7.2\n".to_owned(),
                "line 1, the field \"name\" is missing",
            ),
            (
                "name: x\nto: 2.7.2\nname: y\n".to_owned(),
                "line 3, \"name\" is specified twice",
            ),
            (
                faults("{ apiDwn: { for: 10s } }"),
                "line 5, faults[0].what: unknown value \"apiDwn\"; did you mean \"apiDown\"?",
            ),
            (
                faults("{ apiDown: {} }"),
                "line 5, faults[0].what.apiDown: the field \"for\" is missing",
            ),
            (
                faults("{ apiDown: { for: soon } }"),
                "line 5, faults[0].what.apiDown.for: \"soon\" is not a duration such as 500ms, \
                 20s or 2m",
            ),
            (
                faults("{ setPartition: { to: 99 } }"),
                "line 5, faults[0].what.to: 99 is more than the 3 replicas",
            ),
            (
                "name: x\nto: 2.7.2\nimage: \"no image!\"\n".to_owned(),
                "line 3, image: \"no image!\" is not an image reference such as \
                 registry.example.com/openbao:2.7.2",
            ),
            (" \n".to_owned(), "the file is empty"),
        ] {
            assert_eq!(error(&text), expected, "{text}");
        }
    }

    #[test]
    fn invalid_yaml_is_rejected_with_a_line_number() {
        let text = error("name: [x\n");
        assert!(text.starts_with("line 1, "), "{text}");
    }
}
