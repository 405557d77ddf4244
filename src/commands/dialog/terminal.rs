//! Where a command prints and asks. Tests answer from a script.

use std::io::{self, Write as _};

use futures::future::LocalBoxFuture;
use secrecy::SecretString;

use crate::{
    commands::process::input,
    ui::{
        questions::{self, Keyboard, Unanswered},
        style::Look,
    },
};

pub(in crate::commands) type Answer<T> = LocalBoxFuture<'static, Result<T, Unanswered>>;

/// Returns the reason why an answer is not accepted.
pub(in crate::commands) type Objection = fn(&str) -> Option<String>;

pub(in crate::commands) trait Terminal {
    fn print(&self, text: &[u8]);
    fn confirm(&self, question: String) -> Answer<bool>;
    /// The cursor starts at `first`.
    fn select(&self, question: &'static str, options: Vec<String>, first: usize) -> Answer<usize>;
    fn text(&self, question: &'static str, objection: Objection) -> Answer<String>;
    fn secret(&self, question: String) -> Answer<SecretString>;
}

/// The terminal of this process.
pub(in crate::commands) struct Console(pub(in crate::commands) Look);

impl Console {
    fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(Look) -> Result<T, Unanswered> + Send + 'static,
    ) -> Answer<T> {
        let look = self.0;
        Box::pin(async move {
            let _keyboard = Keyboard::take().map_err(|it| Unanswered::Terminal(it.to_string()))?;
            input::answer(move || question(look))
                .await
                .unwrap_or(Err(Unanswered::Escape))
        })
    }
}

impl Terminal for Console {
    fn print(&self, text: &[u8]) {
        // If the terminal is gone, the next question fails.
        let _ = io::stderr().write_all(text);
    }

    fn confirm(&self, question: String) -> Answer<bool> {
        self.ask(move |look| questions::confirm(look, &question))
    }

    fn select(&self, question: &'static str, options: Vec<String>, first: usize) -> Answer<usize> {
        self.ask(move |look| questions::select(look, question, &options, first))
    }

    fn text(&self, question: &'static str, objection: Objection) -> Answer<String> {
        self.ask(move |look| questions::text(look, question, objection))
    }

    fn secret(&self, question: String) -> Answer<SecretString> {
        self.ask(move |look| questions::secret(look, &question))
    }
}
