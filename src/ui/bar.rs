//! Progress bars.

use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

use super::style::Look;

/// A progress bar that counts items. It is hidden if the output is not a terminal.
#[derive(Debug)]
pub struct Bar(ProgressBar);

impl Bar {
    /// Creates a bar for `length` items. `done` is the label after the count.
    #[must_use]
    pub fn of(length: u64, done: &str, look: Look) -> Self {
        if !look.terminal {
            return Self(ProgressBar::hidden());
        }
        let template = format!("{{bar:30}} {{pos}}/{{len}} {done}, {{per_sec}}, {{eta}} left");
        let style = ProgressStyle::with_template(&template)
            .unwrap_or_else(|_| ProgressStyle::default_bar());
        Self(ProgressBar::new(length).with_style(style))
    }

    /// Counts one more item as done.
    pub fn advance(&mut self) {
        self.0.inc(1);
    }

    /// Removes the bar from the terminal.
    pub fn end(self) {
        self.0.finish_and_clear();
    }
}

/// A progress bar for the bytes of an upload or download. Dropping it clears the line.
#[derive(Debug)]
pub(crate) struct Transfer(ProgressBar);

impl Transfer {
    pub(crate) fn new(is_shown: bool, total: Option<u64>) -> Self {
        if !is_shown {
            return Self(ProgressBar::hidden());
        }
        let (bar, template) = match total {
            Some(total) => (
                ProgressBar::new(total),
                "{bar:30} {bytes} of {total_bytes} sent, {bytes_per_sec}",
            ),
            None => (
                ProgressBar::no_length(),
                "{spinner} {bytes} received, {bytes_per_sec}",
            ),
        };
        let style = ProgressStyle::with_template(template)
            .unwrap_or_else(|_| ProgressStyle::default_spinner());
        let bar = bar.with_style(style).with_finish(ProgressFinish::AndClear);
        bar.tick();
        Self(bar)
    }

    pub(crate) fn reached(&self, bytes: u64) {
        self.0.set_position(bytes);
    }
}
