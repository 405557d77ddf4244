//! The person at the terminal.

use std::{
    io::{self, Write as _},
    pin::pin,
};

use futures::future::{Either, select};

use crate::{
    commands::{connect::Destinations, output::suggestions::Suggestions, process::input},
    engine::{Stop, StopReason},
    error::Error,
    model::{exit_code::ExitCode, next_step::NextStep},
    ui::{
        Screen, outcome,
        questions::{self, Keyboard, Unanswered},
        status_line::StatusLine,
        style::{Look, Tone},
    },
};

/// Writes to the terminal are not checked. If it is gone, the next question fails.
pub(super) struct User {
    pub(super) screen: Screen,
    pub(super) stop: Stop,
    /// The context and the cluster that the user started with.
    pub(super) destinations: Destinations,
    /// Adds the flags that the user typed to printed commands.
    pub(super) suggestions: Suggestions,
}

fn stopped(why: StopReason) -> Error {
    Error::new(why.exit_code(), why.text())
}

pub(super) fn declined() -> Error {
    Error::new(ExitCode::Declined, "declined")
}

impl User {
    /// Runs work that can be abandoned at any point, until a signal arrives or the cluster is replaced.
    pub(super) async fn unless_stopped<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let work = self.destinations.unless_replaced(Box::pin(work));
        match select(pin!(self.stop.asked()), Box::pin(work)).await {
            Either::Left((why, _)) => Err(stopped(why)),
            Either::Right((result, _)) => result,
        }
    }

    pub(super) fn say(&self, text: &str) {
        let _ = writeln!(
            io::stderr(),
            "{}",
            self.screen.err.line("", Tone::Normal, text)
        );
    }

    /// Like `say`, after an empty line.
    pub(super) fn begin(&self, text: &str) {
        let _ = writeln!(io::stderr());
        self.say(text);
    }

    /// Prints lines that the user copies, so they are not wrapped.
    pub(super) fn quote(&self, lines: &[String]) {
        let look = self.screen.err;
        let lines = lines.iter().map(|it| look.paint(Tone::Strong, it));
        let text = lines.collect::<Vec<_>>().join("\n  ");
        let _ = writeln!(io::stderr(), "\n  {text}");
    }

    pub(super) fn advise(&self, title: &str, steps: &[NextStep]) {
        let steps = self.suggestions.steps(steps);
        let _ = outcome::steps(&mut io::stderr(), self.screen.err, title, &steps);
    }

    /// Shows what baoctl is doing, until the result is dropped.
    pub(super) fn busy(&self, text: &str) -> Option<StatusLine> {
        if !self.screen.is_live() {
            self.say(text);
            return None;
        }
        let line = StatusLine::new(self.screen.err);
        line.set(text);
        Some(line)
    }

    pub(super) async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(Look) -> Result<T, Unanswered> + Send + 'static,
    ) -> Result<T, Error> {
        let look = self.screen.err;
        let asked = async {
            let _keyboard = Keyboard::take()?;
            match input::answer(move || question(look)).await {
                Some(Ok(answer)) => Ok(answer),
                Some(Err(Unanswered::Interrupt)) => {
                    let _ = writeln!(io::stderr());
                    Err(stopped(StopReason::Interrupted))
                }
                Some(Err(Unanswered::Terminal(why))) => Err(Error::new(
                    ExitCode::Unexpected,
                    format!("cannot prompt on the terminal: {why}"),
                )),
                Some(Err(Unanswered::Escape)) | None => Err(declined()),
            }
        };
        self.unless_stopped(asked).await
    }

    /// States the consequence, and fails unless the user accepts it.
    pub(super) async fn require(&self, consequence: &str, question: &str) -> Result<(), Error> {
        self.begin(consequence);
        let question = question.to_owned();
        let is_accepted = self.ask(move |look| questions::confirm(look, &question));
        is_accepted.await?.then_some(()).ok_or_else(declined)
    }
}

/// Turns the message of a finding into a sentence.
pub(super) fn sentence(message: &str) -> String {
    if message.starts_with("spec.") || message.starts_with("baoctl") {
        return format!("{message}.");
    }
    let mut characters = message.chars();
    let first = characters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(characters).chain(['.']).collect()
}
