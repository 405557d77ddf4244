//! The error type of all commands.

use std::{
    error::Error as StdError,
    fmt::{self, Write as _},
    io,
};

use crate::{
    decide::run_choice::Refusal,
    model::{
        advice::{
            command::Command,
            next_step::{self, NextStep},
        },
        exit_code::ExitCode,
    },
    ports::PortError,
    ui::{document::ErrorBody, prompt::PromptError},
};

/// A command's error: a message, an exit code and suggested next steps.
#[derive(Debug)]
pub struct Error {
    code: ExitCode,
    message: String,
    hints: Vec<NextStep>,
    /// The names of the flags that can resolve the error.
    flags: Vec<String>,
    source: Option<Box<dyn StdError + Send + Sync>>,
}

impl Error {
    /// Creates an error. `message` is a lowercase sentence fragment.
    pub fn new(code: ExitCode, message: impl Into<String>) -> Self {
        Self {
            code,
            message: message.into(),
            hints: Vec::new(),
            flags: Vec::new(),
            source: None,
        }
    }

    /// Adds advice on how to fix the error.
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        self.steps([NextStep::note(hint)])
    }

    /// Adds a suggested command.
    #[must_use]
    pub(crate) fn run(self, description: impl Into<String>, command: Command) -> Self {
        self.steps([NextStep::run(description, command)])
    }

    /// Adds suggested next steps.
    #[must_use]
    pub(crate) fn steps(mut self, steps: impl IntoIterator<Item = NextStep>) -> Self {
        self.hints.extend(steps);
        self
    }

    /// Returns a copy of the error. The source cannot be cloned, so the causes are appended to the
    /// message instead.
    pub(crate) fn repeated(&self) -> Self {
        Self::new(self.code, self.body().message)
            .steps(self.hints.clone())
            .needs(self.flags.clone())
    }

    #[must_use]
    pub(crate) fn needs(mut self, flags: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.flags.extend(flags.into_iter().map(Into::into));
        self
    }

    pub(crate) fn flags(&self) -> &[String] {
        &self.flags
    }

    /// Adds the cause.
    #[must_use]
    pub fn because(mut self, source: impl Into<Box<dyn StdError + Send + Sync>>) -> Self {
        self.source = Some(source.into());
        self
    }

    #[must_use]
    pub(crate) const fn with_exit_code(mut self, code: ExitCode) -> Self {
        self.code = code;
        self
    }

    /// Returns the exit code of the process.
    #[must_use]
    pub const fn exit_code(&self) -> ExitCode {
        self.code
    }

    /// Returns the error for output. The causes are appended to the message, without repetition.
    #[must_use]
    pub fn body(&self) -> ErrorBody {
        let mut message = self.message.clone();
        let mut cause = self.source();
        while let Some(error) = cause {
            let text = error.to_string();
            if !message.contains(&text) {
                // Writing to a String cannot fail.
                let _ = write!(message, ": {text}");
            }
            cause = error.source();
        }
        ErrorBody {
            code: self.code.outcome().to_owned(),
            message,
            hint: next_step::paragraph(&self.hints),
            next_steps: self.hints.clone(),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.source
            .as_deref()
            .map(|source| source as &(dyn StdError + 'static))
    }
}

impl From<PortError> for Error {
    /// The exit codes assume that the call failed before anything was changed.
    fn from(error: PortError) -> Self {
        let code = match &error {
            PortError::Denied { .. }
            | PortError::Forbidden(_)
            | PortError::Unauthenticated(_)
            | PortError::TooManyRequests(_)
            | PortError::NoAnswer(_) => ExitCode::Unreachable,
            PortError::NotFound(_) => ExitCode::Usage,
            PortError::Conflict { .. } | PortError::Invalid(_) | PortError::Other(_) => {
                ExitCode::Unexpected
            }
        };
        Self::new(code, error.to_string())
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        let code = if refusal.is_usage {
            ExitCode::Usage
        } else {
            ExitCode::PreflightFailed
        };
        Self {
            hints: refusal.next_steps,
            ..Self::new(code, refusal.message)
        }
    }
}

impl From<PromptError> for Error {
    fn from(error: PromptError) -> Self {
        let needs_terminal = matches!(error, PromptError::NeedsTerminal);
        let error = Self::new(ExitCode::Declined, error.to_string()).because(error);
        if needs_terminal {
            error.hint("Review the plan with --dry-run, then pass --yes")
        } else {
            error
        }
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::new(
            ExitCode::Unexpected,
            "could not write the output or access a file",
        )
        .because(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_message_includes_its_cause_once() {
        let error = Error::new(ExitCode::Unexpected, "reading the token failed")
            .because(io::Error::other("no such file"))
            .hint("check --token-file");
        let body = error.body();
        assert_eq!(body.message, "reading the token failed: no such file");
        assert_eq!(body.hint.as_deref(), Some("check --token-file"));
        let error = Error::from(PromptError::NeedsTerminal);
        assert_eq!(error.exit_code(), ExitCode::Declined);
        assert_eq!(
            error.body().message,
            "confirmation is required, but there is no terminal to prompt on"
        );
    }
}
