//! Runs the user's `--verify` command.

use std::{fmt::Debug, io};

use crate::model::verification::VerifyContext;

/// Starts the command.
pub(crate) trait VerifyCommand: Debug {
    /// Starts one execution and returns without waiting for it.
    fn start(&self, context: &VerifyContext) -> io::Result<Box<dyn Execution>>;
}

/// A command that was started. Dropping it kills every process that it started.
pub(crate) trait Execution: Debug {
    /// `None` while the command runs. The error describes how it failed.
    fn result(&mut self) -> Option<Result<(), String>>;

    /// Kills the command, and returns its last lines of output, safe to display.
    fn into_output(self: Box<Self>) -> Vec<String>;
}
