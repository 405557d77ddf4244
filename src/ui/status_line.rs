//! The lines that move at the bottom of a terminal.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};

use super::{
    columns::{Columns, rows},
    live::{LiveView, fit},
    style::{Look, printable},
};

/// Where nobody tells how large the terminal is.
const USUAL: (usize, usize) = (80, 24);

/// A spinner, and the run behind it.
#[derive(Debug)]
pub struct StatusLine {
    bar: ProgressBar,
}

impl StatusLine {
    /// A line on stderr.
    #[must_use]
    pub fn new(look: Look) -> Self {
        let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr_with_hz(8));
        if let Ok(style) = ProgressStyle::with_template("{spinner} {msg}") {
            let ticks = if look.unicode {
                "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏ "
            } else {
                "|/-\\ "
            };
            bar.set_style(style.tick_chars(ticks));
        }
        bar.enable_steady_tick(Duration::from_millis(125));
        Self { bar }
    }

    /// Shows one line, before there is a run to be seen.
    pub fn set(&self, text: &str) {
        let (columns, _) = Self::room();
        self.bar.set_message(fit(&printable(text), columns));
    }

    /// Shows the run, as large as the terminal is now.
    pub fn draw(&self, view: &LiveView, look: Look) {
        let (columns, rows) = Self::room();
        let lines = view.lines(look, columns, rows);
        self.bar.set_message(lines.join("\n  "));
    }

    /// Shows a whole text, as much of it as there are rows for.
    pub fn text(&self, text: &str) {
        let (_, rows) = Self::room();
        let lines: Vec<&str> = text.lines().take(rows.saturating_sub(1)).collect();
        self.bar.set_message(lines.join("\n"));
    }

    /// Shows a line for each item, as many as fit.
    pub(crate) fn rows(&self, items: &[String]) {
        let (columns, rows) = Self::room();
        let room = rows.saturating_sub(2).max(1);
        let shown = items.iter().take(room);
        let mut lines: Vec<String> = shown.map(|it| fit(&printable(it), columns)).collect();
        if items.len() > room {
            lines.push(format!("and {} more", items.len() - room));
        }
        self.bar.set_message(lines.join("\n  "));
    }

    /// Shows a text with the time that is left, until the line is dropped.
    pub(crate) fn count_down(&self, text: &str, length: Duration) {
        let left = move |state: &ProgressState, out: &mut dyn std::fmt::Write| {
            let _ = write!(out, "{}", length.saturating_sub(state.elapsed()).as_secs());
        };
        if let Ok(style) = self.bar.style().template("{spinner} {msg}, {left} s left") {
            self.bar.reset_elapsed();
            self.bar.set_style(style.with_key("left", left));
        }
        self.set(text);
    }

    /// Columns beside the spinner, and rows.
    fn room() -> (usize, usize) {
        let columns = Columns::OfStderr.now().unwrap_or(USUAL.0);
        (columns.saturating_sub(3), rows().unwrap_or(USUAL.1))
    }

    /// Runs `print` while the line is off the screen.
    pub fn aside<R>(&self, print: impl FnOnce() -> R) -> R {
        self.bar.suspend(print)
    }

    /// Removes the line for good.
    pub fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

impl Drop for StatusLine {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
