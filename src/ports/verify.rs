//! Runs the user's `--verify` command.

use std::{fmt::Debug, io};

use crate::model::run::verification::VerifyContext;

/// The user's `--verify` command, which can be started repeatedly.
pub(crate) trait VerifyCommand: Debug {
    /// Starts one execution and returns without waiting for it.
    fn start(&self, context: &VerifyContext) -> io::Result<Box<dyn Execution>>;
}

/// A command that was started. Dropping it kills the command's whole process group.
pub(crate) trait Execution: Debug {
    /// Returns the result, or `None` while the command runs. An error describes how it failed.
    fn result(&mut self) -> Option<Result<(), String>>;

    /// Kills the command, and returns its last lines of output, safe to display.
    fn into_output(self: Box<Self>) -> Vec<String>;
}
