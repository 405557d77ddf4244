//! Progress bars.

use std::{
    cell::Cell,
    io::{self, Read},
    time::Duration,
};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressFinish, ProgressStyle};

use super::{Screen, style::Look, wording};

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

/// The time between two lines about a transfer.
pub(super) const TRANSFER_LINE: Duration = Duration::from_secs(10);

/// A shorter transfer gets no bar, which would only flicker.
const NOTICEABLE: Duration = Duration::from_secs(1);

/// Describes a snapshot's transfer. `done` is a participle, such as `sent`.
pub(super) fn transferred(bytes: u64, total: Option<u64>, done: &str) -> String {
    let of = total.map(|it| format!(" of {}", wording::bytes(it)));
    format!(
        "snapshot: {}{} {done}",
        wording::bytes(bytes),
        of.unwrap_or_default()
    )
}

/// The progress of a snapshot's transfer: a bar on a terminal, and otherwise occasional lines.
/// Dropping it clears the bar.
#[derive(Debug)]
pub(crate) struct Transfer {
    bar: ProgressBar,
    screen: Screen,
    done: &'static str,
    last_line: Cell<Duration>,
}

impl Transfer {
    pub(crate) fn new(screen: Screen, done: &'static str, total: Option<u64>) -> Self {
        let amount = match total {
            Some(_) => "{bar:30} {bytes} of {total_bytes}",
            None => "{spinner} {bytes}",
        };
        let style = ProgressStyle::with_template(&format!("{amount} {done}, {{bytes_per_sec}}"))
            .unwrap_or_else(|_| ProgressStyle::default_spinner());
        let bar = ProgressBar::with_draw_target(total, ProgressDrawTarget::hidden());
        Self {
            bar: bar.with_style(style).with_finish(ProgressFinish::AndClear),
            screen,
            done,
            last_line: Cell::default(),
        }
    }

    pub(crate) fn reached(&self, bytes: u64) {
        let elapsed = self.bar.elapsed();
        if self.screen.is_live() {
            if elapsed >= NOTICEABLE && self.bar.is_hidden() {
                self.bar.set_draw_target(ProgressDrawTarget::stderr());
                // A download is verified after its last byte.
                self.bar.enable_steady_tick(Duration::from_millis(250));
            }
        } else if elapsed >= self.last_line.get() + TRANSFER_LINE {
            self.last_line.set(elapsed);
            // A failed write to stderr cannot be reported.
            let _ = self
                .screen
                .note(&transferred(bytes, self.bar.length(), self.done));
        }
        self.bar.set_position(bytes);
    }

    pub(crate) fn counting(self, source: impl Read) -> impl Read {
        Counted(source, self)
    }
}

struct Counted<R>(R, Transfer);

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Self(source, transfer) = self;
        let length = source.read(buffer)?;
        transfer.reached(transfer.bar.position() + length as u64);
        Ok(length)
    }
}
