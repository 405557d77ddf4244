//! What the user should do next.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{
    advice::{command::Command, evidence_line::EvidenceLine},
    text::lenient,
};

/// One piece of advice, with the command that carries it out if there is one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct NextStep {
    /// What to do, or what the command is for.
    pub description: String,
    /// The command to run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Command>,
    /// What the step is, unless it is advice.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub kind: Option<StepKind>,
}

/// A step that does not say what to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum StepKind {
    /// It quotes the log of a container.
    Log,
    /// It lists details, which a short report omits.
    Detail,
    /// It says that the command changed nothing. Any later step is about the consequences.
    Unchanged,
}

impl From<&EvidenceLine> for NextStep {
    fn from(line: &EvidenceLine) -> Self {
        Self {
            kind: line.is_log().then_some(StepKind::Log),
            ..Self::note(line.to_string())
        }
    }
}

impl NextStep {
    /// Creates a step that has a command. Write the description without final punctuation, as in
    /// "To roll back", because a colon and the command follow it.
    pub(crate) fn run(description: impl Into<String>, command: Command) -> Self {
        Self {
            description: description.into(),
            command: Some(command),
            kind: None,
        }
    }

    /// Advice without a command.
    pub(crate) fn note(description: impl Into<String>) -> Self {
        Self {
            description: description.into(),
            command: None,
            kind: None,
        }
    }

    pub(crate) fn detail(description: impl Into<String>) -> Self {
        Self {
            kind: Some(StepKind::Detail),
            ..Self::note(description)
        }
    }

    /// The step that ends the remedies of a refusal. `besides` names what the command has changed earlier.
    pub(crate) fn unchanged(besides: &str) -> Self {
        Self {
            kind: Some(StepKind::Unchanged),
            ..Self::note(format!("This command changed nothing{besides}"))
        }
    }

    pub(crate) fn may_stop_pods(&self) -> bool {
        self.command.as_ref().is_some_and(Command::may_stop_pods)
    }
}

impl fmt::Display for NextStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description)?;
        self.command
            .iter()
            .try_for_each(|command| write!(f, ": {command}"))
    }
}

/// Formats each step as one line, for a halt's `next` field.
pub(crate) fn lines(steps: &[NextStep]) -> Vec<String> {
    steps.iter().map(ToString::to_string).collect()
}

/// Joins the lines into one text, for the `remedy` and `hint` fields.
pub(crate) fn paragraph(steps: &[NextStep]) -> Option<String> {
    (!steps.is_empty()).then(|| lines(steps).join("\n"))
}

/// Returns the command of each step, or its description if it has none, for a document's `next`
/// field.
pub(crate) fn commands(steps: &[NextStep]) -> Vec<String> {
    let line = |step: &NextStep| {
        step.command
            .as_ref()
            .map_or_else(|| step.to_string(), ToString::to_string)
    };
    steps.iter().map(line).collect()
}
