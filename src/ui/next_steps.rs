//! Prints next steps, each command on its own line.

use std::io::{self, Write};

use crate::model::advice::next_step::NextStep;

use super::style::{Look, Tone};

/// The next steps to print. Recordings from earlier releases have plain text instead of structured
/// steps.
#[derive(Debug, Default)]
pub(super) struct Steps<'a> {
    structured: Vec<&'a NextStep>,
    text: Vec<&'a str>,
}

impl<'a> Steps<'a> {
    /// Collects `steps`, or the lines of `text` if there are no structured steps.
    pub(super) fn of(steps: &'a [NextStep], text: impl IntoIterator<Item = &'a String>) -> Self {
        Self::default().and(steps, text)
    }

    /// Appends `steps`, or the lines of `text` if `steps` is empty.
    pub(super) fn and(
        mut self,
        steps: &'a [NextStep],
        text: impl IntoIterator<Item = &'a String>,
    ) -> Self {
        self.structured.extend(steps);
        if steps.is_empty() {
            self.text
                .extend(text.into_iter().flat_map(|text| text.lines()));
        }
        self
    }

    /// Prints each step's description with the prefix `front`, and its command on the next line
    /// with the prefix `indent`. Commands are never wrapped, because a user who copies one would
    /// also copy the line breaks.
    pub(super) fn write(
        &self,
        out: &mut dyn Write,
        look: Look,
        front: &str,
        indent: &str,
    ) -> io::Result<()> {
        for step in &self.structured {
            let Some(command) = &step.command else {
                writeln!(out, "{}", look.line(front, Tone::Normal, &step.description))?;
                continue;
            };
            writeln!(
                out,
                "{}",
                look.line(front, Tone::Normal, &format!("{}:", step.description))
            )?;
            writeln!(
                out,
                "{indent}{}",
                look.paint(Tone::Strong, &command.to_string())
            )?;
        }
        let mut text = self.text.iter();
        text.try_for_each(|line| writeln!(out, "{front}{}", look.paint(Tone::Normal, line)))
    }

    /// Prints the steps under a heading, if there are any.
    pub(super) fn section(&self, out: &mut dyn Write, look: Look, title: &str) -> io::Result<()> {
        if self.structured.is_empty() && self.text.is_empty() {
            return Ok(());
        }
        writeln!(out, "\n{}:", look.paint(Tone::Strong, title))?;
        self.write(out, look, "  ", "    ")
    }
}
