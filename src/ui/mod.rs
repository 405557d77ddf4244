//! Renders events and results, as text and in machine-readable formats.

mod action_text;
pub(crate) mod audience;
pub mod background;
pub mod bar;
pub mod cluster_table;
pub mod columns;
mod disagreement;
pub mod document;
mod event_filter;
pub(crate) mod fleet;
mod history;
pub mod invariant_list;
pub mod junit;
mod lists;
pub mod live;
pub mod manifests;
pub mod ndjson;
mod next_steps;
pub mod outcome;
pub mod plain;
pub mod plan_table;
pub mod pod_table;
pub mod policy;
pub mod preflight_table;
pub mod prompt;
pub(crate) mod questions;
pub mod rehearsal_table;
pub(crate) mod repair;
pub(crate) mod repair_progress;
pub mod report;
pub(crate) mod run_text;
#[cfg(test)]
pub(crate) mod schema;
pub(crate) mod self_init;
pub mod status_line;
pub mod status_table;
pub mod style;
pub mod summary;
pub mod table;
pub mod watched;
pub mod wording;

use std::io::{self, Write};

use crate::{
    event::{Event, EventKind},
    model::{advice::next_step::NextStep, text::json_template::JsonTemplate},
};

use self::{
    audience::Audience,
    document::{Document, write},
    ndjson::Ndjson,
    plain::Plain,
    style::{Look, Tone},
};

/// Renders a command's events as they occur, then its result. An error means that the output is no
/// longer writable, and the run then stops at its next safe point.
pub trait Renderer {
    /// Shows one event.
    ///
    /// # Errors
    /// When the output cannot be written to.
    fn event(&mut self, event: &Event) -> io::Result<()>;

    /// Blocks until all earlier events are rendered. Call it before prompting the user.
    fn settle(&mut self) {}

    /// Shows the result. This is the last call to the renderer.
    ///
    /// # Errors
    /// When the output cannot be written to.
    fn close(&mut self, result: &Document) -> io::Result<()>;
}

/// The output format of the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// Human-readable text.
    Human,
    /// One JSON document.
    Json,
    /// One YAML document.
    Yaml,
    /// The events, then the result.
    Ndjson,
    /// Only the resource names.
    Name,
    /// The fields that a JSONPath template selects from the JSON document.
    JsonPath(&'static JsonTemplate),
}

impl Format {
    /// Returns true for every format except human-readable text and the event stream.
    #[must_use]
    pub const fn is_one_document(self) -> bool {
        !matches!(self, Self::Human | Self::Ndjson)
    }
}

/// How progress is shown on stderr.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// Plain lines, with a live view below them on a terminal. No progress is shown if the output
    /// is an event stream.
    Auto,
    /// Plain lines.
    Plain,
    /// No progress.
    None,
}

/// The output settings of this invocation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Screen {
    /// The output format of the result.
    pub format: Format,
    /// How progress is shown.
    pub progress: Progress,
    /// Whether to show routine events too (`-v`).
    pub wordy: bool,
    /// The display settings for stdout.
    pub out: Look,
    /// The display settings for stderr.
    pub err: Look,
}

impl Screen {
    /// The renderer for the process's own stdout and stderr.
    #[must_use]
    pub fn renderer(self) -> Box<dyn Renderer + Send> {
        self.renderer_with(Audience::Anyone)
    }

    pub(crate) fn renderer_with(self, audience: Audience) -> Box<dyn Renderer + Send> {
        let progress = self.progress().map(|it| it.addressing(audience));
        match self.format {
            Format::Ndjson => Box::new(Streamed {
                progress,
                stream: Ndjson::new(io::stdout()),
            }),
            _ => Box::new(Presented {
                progress,
                screen: self,
            }),
        }
    }

    pub(crate) fn rehearsal_renderer(self) -> Box<dyn Renderer + Send> {
        self.renderer_with(Audience::Rehearsal)
    }

    /// Shows the result of a command that has no events.
    ///
    /// # Errors
    /// When the output cannot be written to.
    pub fn present(self, result: &Document) -> io::Result<()> {
        if let (Format::Ndjson, Document::FleetReport(_)) = (self.format, result) {
            let mut stream = Ndjson::with_schema(io::stdout(), crate::event::fleet::SCHEMA);
            return stream.close(result);
        }
        self.quiet().renderer().close(result)
    }

    /// Prints a result on stdout, even if it has an error.
    pub(crate) fn print(self, result: &Document) -> io::Result<()> {
        let mut out = io::stdout().lock();
        match self.format {
            Format::Json => write::json(&mut out, result)?,
            Format::Yaml => write::yaml(&mut out, result)?,
            Format::JsonPath(template) => write::filled(&mut out, template, result)?,
            Format::Ndjson => Ndjson::new(&mut out).close(result)?,
            Format::Human => outcome::success(&mut out, self.out, result)?,
            Format::Name => self.present(result)?,
        }
        out.flush()
    }

    /// Ends a result for a person with what they would do next.
    pub(crate) fn suggest(self, steps: &[NextStep]) -> io::Result<()> {
        match self.format {
            Format::Human => outcome::steps(&mut io::stdout(), self.out, "Next", steps),
            _ => Ok(()),
        }
    }

    /// Returns these settings with progress turned off.
    #[must_use]
    pub const fn quiet(self) -> Self {
        Self {
            progress: Progress::None,
            ..self
        }
    }

    /// Prints a notice on stderr before the first event, unless progress is off.
    ///
    /// # Errors
    /// When the output cannot be written to.
    pub fn announce(self, text: &str) -> io::Result<()> {
        match self.progress() {
            Some(_) => writeln!(io::stderr(), "{}", self.err.paint(Tone::Notice, text)),
            None => Ok(()),
        }
    }

    /// Like [`Self::announce`], but dimmed, for information that needs no action.
    pub(crate) fn note(self, text: &str) -> io::Result<()> {
        match self.progress() {
            Some(_) => writeln!(io::stderr(), "{}", self.err.line("", Tone::Faint, text)),
            None => Ok(()),
        }
    }

    pub(crate) fn shows_progress(self) -> bool {
        self.progress().is_some()
    }

    /// Returns true if a live view is drawn on the terminal. Log lines must not be printed then,
    /// because they would corrupt the view.
    #[must_use]
    pub fn is_live(self) -> bool {
        self.progress == Progress::Auto && self.err.terminal && self.format != Format::Ndjson
    }

    /// Returns the renderer for progress on stderr, or `None` if progress is off.
    fn progress(self) -> Option<Plain<io::Stderr>> {
        match self.progress {
            Progress::None => None,
            Progress::Auto if self.format == Format::Ndjson => None,
            Progress::Auto | Progress::Plain => Some(Plain::new(
                io::stderr(),
                self.err,
                self.is_live(),
                self.wordy,
            )),
        }
    }
}

/// Writes an event stream to stdout, and plain progress to stderr if requested.
struct Streamed {
    progress: Option<Plain<io::Stderr>>,
    stream: Ndjson<io::Stdout>,
}

impl Renderer for Streamed {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.stream.event(event)?;
        self.progress
            .as_mut()
            .map_or(Ok(()), |progress| progress.event(event))
    }

    fn close(&mut self, result: &Document) -> io::Result<()> {
        if let Some(progress) = &mut self.progress {
            progress.close(result)?;
        }
        self.stream.close(result)
    }
}

/// Writes progress to stderr, and a single result when the command ends.
struct Presented {
    progress: Option<Plain<io::Stderr>>,
    screen: Screen,
}

impl Renderer for Presented {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        match &mut self.progress {
            // Skip the halt event, because the result reports the halt in full.
            Some(progress) if !matches!(event.event, EventKind::Halted { .. }) => {
                progress.event(event)
            }
            _ => Ok(()),
        }
    }

    fn close(&mut self, result: &Document) -> io::Result<()> {
        if let Some(progress) = &mut self.progress {
            progress.close(result)?;
        }
        let screen = self.screen;
        let human = matches!(screen.format, Format::Human | Format::Name);
        // `-o name` cannot include an error, so print it on stderr.
        let unsaid = screen.format == Format::Name && result.error().is_some();
        if result.halt().is_some() || unsaid || (human && result.is_failure()) {
            // Progress has already shown the findings of a failed preflight.
            let brief = preflight_table::without_repetition(result);
            let brief = if self.progress.is_some() {
                brief.as_ref()
            } else {
                None
            };
            let shown = brief.unwrap_or(result);
            outcome::failure(&mut io::stderr().lock(), screen.err, shown)?;
        }
        let mut out = io::stdout().lock();

        match screen.format {
            Format::Json => write::json(&mut out, result)?,
            Format::Yaml => write::yaml(&mut out, result)?,
            Format::JsonPath(template) => write::filled(&mut out, template, result)?,
            Format::Human | Format::Ndjson | Format::Name if result.is_failure() => {}
            Format::Name => write::names(&mut out, result)?,
            Format::Human | Format::Ndjson => {
                let mut result = result.clone();
                if let (Document::UpgradeResult(run), Some(progress)) =
                    (&mut result, &self.progress)
                {
                    run.warnings
                        .retain(|it| !progress.has_covered(it, screen.out));
                }
                outcome::success(&mut out, screen.out, &result)?;
            }
        }
        out.flush()
    }
}
