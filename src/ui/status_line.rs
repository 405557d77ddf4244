//! The status lines that are redrawn in place at the bottom of the terminal.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};

use super::{
    columns::{Columns, rows},
    live::{LiveView, fit},
    style::{Look, printable},
};

/// The columns and rows to assume if the terminal's size is unknown.
const USUAL: (usize, usize) = (80, 24);

/// A spinner, followed by the current status.
#[derive(Debug)]
pub struct StatusLine {
    bar: ProgressBar,
}

impl StatusLine {
    /// Starts a status line on stderr.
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

    /// Shows a single line, truncated to the terminal's width.
    pub fn set(&self, text: &str) {
        let (columns, _) = Self::room();
        self.bar.set_message(fit(&printable(text), columns));
    }

    /// Draws the live view at the terminal's current size.
    pub fn draw(&self, view: &LiveView, look: Look) {
        let (columns, rows) = Self::room();
        let lines = view.lines(look, columns, rows);
        self.bar.set_message(lines.join("\n  "));
    }

    /// Shows a multi-line text, truncated to the terminal's height.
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

    /// Shows `text` with a countdown of the seconds that remain of `length`.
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

    /// Returns the columns available beside the spinner, and the terminal's rows.
    fn room() -> (usize, usize) {
        let columns = Columns::OfStderr.now().unwrap_or(USUAL.0);
        (columns.saturating_sub(3), rows().unwrap_or(USUAL.1))
    }

    /// Hides the status line while `print` runs.
    pub fn aside<R>(&self, print: impl FnOnce() -> R) -> R {
        self.bar.suspend(print)
    }

    /// Removes the status line permanently.
    pub fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

impl Drop for StatusLine {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
