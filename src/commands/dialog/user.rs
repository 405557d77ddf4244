//! The person at the terminal.

use std::{
    io::{self, Write as _},
    pin::pin,
};

use futures::future::{Either, select};

use super::terminal::{Answer, Terminal};
use crate::{
    commands::{connect::Destinations, output::suggestions::Suggestions},
    engine::{Stop, StopReason},
    error::Error,
    model::{advice::next_step::NextStep, exit_code::ExitCode},
    ui::{Screen, outcome, questions::Unanswered, status_line::StatusLine, style::Tone},
};

pub(in crate::commands) struct User {
    pub(in crate::commands) terminal: Box<dyn Terminal>,
    pub(in crate::commands) screen: Screen,
    pub(in crate::commands) stop: Stop,
    /// The context and the cluster that the user started with.
    pub(in crate::commands) destinations: Destinations,
    /// Adds the flags that the user typed to printed commands.
    pub(in crate::commands) suggestions: Suggestions,
}

fn stopped(why: StopReason) -> Error {
    Error::new(why.exit_code(), why.text())
}

pub(in crate::commands) fn declined() -> Error {
    Error::new(ExitCode::Declined, "declined")
}

impl User {
    pub(in crate::commands) fn new(
        terminal: Box<dyn Terminal>,
        screen: Screen,
        stop: Stop,
    ) -> Self {
        Self {
            terminal,
            screen,
            stop,
            destinations: Destinations::default(),
            suggestions: Suggestions::default(),
        }
    }

    pub(in crate::commands) fn print(&self, write: impl FnOnce(&mut Vec<u8>) -> io::Result<()>) {
        let mut text = Vec::new();
        if write(&mut text).is_ok() {
            self.terminal.print(&text);
        }
    }

    /// Runs work that can be abandoned at any point, until a signal arrives or the cluster is replaced.
    pub(in crate::commands) async fn unless_stopped<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let work = self.destinations.unless_replaced(Box::pin(work));
        match select(pin!(self.stop.asked()), Box::pin(work)).await {
            Either::Left((why, _)) => Err(stopped(why)),
            Either::Right((result, _)) => result,
        }
    }

    pub(in crate::commands) fn say(&self, text: &str) {
        self.print(|out| writeln!(out, "{}", self.screen.err.line("", Tone::Normal, text)));
    }

    /// Like `say`, after an empty line.
    pub(in crate::commands) fn begin(&self, text: &str) {
        self.say("");
        self.say(text);
    }

    /// Prints lines that the user copies, so they are not wrapped.
    pub(in crate::commands) fn quote(&self, text: &str) {
        let look = self.screen.err;
        let lines = text.lines().map(|it| look.paint(Tone::Strong, it));
        let text = lines.collect::<Vec<_>>().join("\n  ");
        self.print(|out| writeln!(out, "  {text}"));
    }

    pub(in crate::commands) fn advise(&self, title: &str, steps: &[NextStep]) {
        let steps = self.suggestions.steps(steps);
        self.print(|out| outcome::steps(out, self.screen.err, title, &steps));
    }

    /// Shows what baoctl is doing, until the result is dropped.
    pub(in crate::commands) fn busy(&self, text: &str) -> Option<StatusLine> {
        if !self.screen.is_live() {
            self.say(text);
            return None;
        }
        let line = StatusLine::new(self.screen.err);
        line.set(text);
        Some(line)
    }

    pub(in crate::commands) async fn ask<T>(
        &self,
        question: impl FnOnce(&dyn Terminal) -> Answer<T>,
    ) -> Result<T, Error> {
        let asked = async {
            question(&*self.terminal).await.map_err(|why| match why {
                Unanswered::Interrupt => {
                    self.say("");
                    stopped(StopReason::Interrupted)
                }
                Unanswered::Terminal(why) => Error::new(
                    ExitCode::Unexpected,
                    format!("cannot prompt on the terminal: {why}"),
                ),
                Unanswered::Escape => declined(),
            })
        };
        self.unless_stopped(asked).await
    }

    /// States the consequence, and fails unless the user accepts it.
    pub(in crate::commands) async fn require(
        &self,
        consequence: &str,
        question: &str,
    ) -> Result<(), Error> {
        self.begin(consequence);
        let is_accepted = self.ask(|it| it.confirm(question.to_owned()));
        is_accepted.await?.then_some(()).ok_or_else(declined)
    }
}
