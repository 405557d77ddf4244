//! One line of the evidence for a problem or a halt.

use std::fmt;

use serde::{Deserialize, Serialize};

const POD_STATE: &str = "pod: ";
const OWN_LOG: &str = "log: ";
const CONTAINER_LOG: &str = "log of ";

/// JSON has the line with the label of its kind, from which a recording gets the kind back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum EvidenceLine {
    /// What Kubernetes says about a pod that is not Ready.
    PodState(String),
    /// `container` is `None` for the server's or the hook's own log.
    Log {
        container: Option<String>,
        line: String,
    },
    Other(String),
}

impl EvidenceLine {
    pub(crate) fn log(container: Option<&str>, line: &str) -> Self {
        Self::Log {
            container: container.map(str::to_owned),
            line: line.to_owned(),
        }
    }

    /// A log can have a secret in any form, so a support bundle can omit these lines.
    pub(crate) const fn is_log(&self) -> bool {
        matches!(self, Self::Log { .. })
    }

    /// The line without the name of its source, such as the reason of an event.
    pub(crate) fn content(&self) -> &str {
        match self {
            Self::PodState(text) | Self::Log { line: text, .. } => text,
            Self::Other(text) => text.split_once(": ").map_or(text, |it| it.1),
        }
    }
}

impl fmt::Display for EvidenceLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PodState(state) => write!(f, "{POD_STATE}{state}"),
            Self::Log {
                container: None,
                line,
            } => write!(f, "{OWN_LOG}{line}"),
            Self::Log {
                container: Some(name),
                line,
            } => write!(f, "{CONTAINER_LOG}{name}: {line}"),
            Self::Other(text) => f.write_str(text),
        }
    }
}

impl From<EvidenceLine> for String {
    fn from(line: EvidenceLine) -> Self {
        line.to_string()
    }
}

impl From<String> for EvidenceLine {
    fn from(text: String) -> Self {
        if let Some(state) = text.strip_prefix(POD_STATE) {
            return Self::PodState(state.to_owned());
        }
        if let Some(line) = text.strip_prefix(OWN_LOG) {
            return Self::log(None, line);
        }
        match text
            .strip_prefix(CONTAINER_LOG)
            .and_then(|it| it.split_once(": "))
        {
            Some((name, line)) => Self::log(Some(name), line),
            None => Self::Other(text),
        }
    }
}

impl From<&str> for EvidenceLine {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

pub(crate) fn texts(lines: &[EvidenceLine]) -> Vec<String> {
    lines.iter().map(ToString::to_string).collect()
}

/// The text before any quoted log line of another container than the server's. Such a
/// container can print a secret in any form.
pub(crate) fn before_container_log(text: &str) -> &str {
    let is_label = |(at, _): &(usize, &str)| {
        let name = text[at + CONTAINER_LOG.len()..].split_once(": ");
        (*at == 0 || text[..*at].ends_with(": ")) && name.is_some_and(|it| !it.0.contains(' '))
    };
    let label = text.match_indices(CONTAINER_LOG).find(is_label);
    label.map_or(text, |(at, _)| text[..at].trim_end_matches(": "))
}
