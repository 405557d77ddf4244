//! Shows the progress of a repair on stderr, and streams it for `-o ndjson`.

use std::{
    cell::{Cell, RefCell},
    io::{self, Write},
    time::Duration,
};

use jiff::Timestamp;
use serde::Serialize;

use super::{
    Format, Renderer as _, Screen, bar::Transfer, document::Document, ndjson::Ndjson,
    next_steps::Steps, repair::warning, status_line::StatusLine, style::Tone,
};
use crate::model::{advice::next_step::NextStep, repair::Event};

/// The silence after which the event stream gets a heartbeat.
const SILENCE: Duration = Duration::from_secs(4);

/// The silence after which plain progress repeats what the repair waits for.
const PLAIN_SILENCE: Duration = Duration::from_secs(30);

/// One event of a repair or restore.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct RepairEvent {
    /// The position of the event in the stream, starting at 1.
    seq: u64,
    /// The wall-clock time of the event.
    at: Timestamp,
    /// The type of the event, and its details.
    event: RepairEventKind,
}

/// The type of a repair's event, and its details.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "type", rename_all_fields = "camelCase")]
enum RepairEventKind {
    /// A step has begun.
    #[serde(rename = "repairStep")]
    Step {
        /// The position of the step, starting at 1.
        number: usize,
        /// The number of steps, which can grow.
        of: usize,
        /// What the step does.
        description: String,
    },
    /// The current step waits for a new reason.
    #[serde(rename = "repairWaiting")]
    Waiting {
        /// The reason.
        message: String,
        /// What the user must do to end the wait.
        next_steps: Vec<NextStep>,
    },
    /// Something was skipped or could not be checked.
    #[serde(rename = "repairWarning")]
    Warning {
        /// The warning.
        message: String,
    },
    /// The repair is still running.
    #[serde(rename = "repairHeartbeat")]
    Heartbeat {
        /// The bytes transferred so far, or null if no snapshot is being transferred.
        bytes: Option<u64>,
    },
}

/// The step that is running.
struct Current {
    /// The step's position, such as `step 2 of 6`.
    position: String,
    /// The step's description, and later its latest reason to wait.
    activity: String,
    began: Timestamp,
}

pub(crate) struct Progress {
    screen: Screen,
    current: RefCell<Option<Current>>,
    /// The live view. It starts with the first step, so that it does not cover the prompt.
    status: RefCell<Option<StatusLine>>,
    /// The bar of the current transfer, and its position.
    transfer: RefCell<Option<(Transfer, u64)>>,
    /// The wait reasons already printed for the current step, so that each is printed once.
    shown: RefCell<Vec<String>>,
    stream: RefCell<Ndjson<io::Stdout>>,
    streamed: Cell<u64>,
    last_output: Cell<Timestamp>,
    last_line: Cell<Timestamp>,
}

impl Progress {
    pub(crate) fn new(screen: Screen, now: Timestamp) -> Self {
        Self {
            screen,
            current: RefCell::default(),
            status: RefCell::default(),
            transfer: RefCell::default(),
            shown: RefCell::default(),
            stream: RefCell::new(Ndjson::new(io::stdout())),
            streamed: Cell::new(0),
            last_output: Cell::new(now),
            last_line: Cell::new(now),
        }
    }

    pub(crate) fn show(&self, event: &Event, now: Timestamp) -> io::Result<()> {
        let transfer = self
            .transfer
            .take()
            .filter(|_| matches!(event, Event::Transfer { .. }));
        let mut shown = self.shown.borrow_mut();
        let event = match event.clone() {
            Event::Transfer { bytes, total } => {
                self.status.take();
                let done = total.map_or("received", |_| "sent");
                let bar =
                    transfer.map_or_else(|| Transfer::new(self.screen, done, total), |it| it.0);
                bar.reached(bytes);
                self.transfer.replace(Some((bar, bytes)));
                return Ok(());
            }
            Event::Warning(message) => RepairEventKind::Warning { message },
            Event::Step { number, of, step } => {
                shown.clear();
                self.current.replace(Some(Current {
                    position: format!("step {number} of {of}"),
                    activity: step.to_string(),
                    began: now,
                }));
                RepairEventKind::Step {
                    number,
                    of,
                    description: step.to_string(),
                }
            }
            Event::Waiting { why, advice } => {
                if let Some(current) = self.current.borrow_mut().as_mut() {
                    current.activity.clone_from(&why);
                }
                // Compare reasons without their Raft indexes, which change on every poll.
                let gist = why.split(" index ").next().unwrap_or(&why).to_owned();
                if shown.contains(&gist) {
                    return Ok(());
                }
                shown.push(gist);
                RepairEventKind::Waiting {
                    message: why,
                    next_steps: advice,
                }
            }
        };
        self.emit(event, now)
    }

    pub(crate) fn tick(&self, now: Timestamp) -> io::Result<()> {
        self.draw(now);
        if now.duration_since(self.last_output.get()).unsigned_abs() < SILENCE {
            return Ok(());
        }
        let bytes = self.transfer.borrow().as_ref().map(|it| it.1);
        self.emit(RepairEventKind::Heartbeat { bytes }, now)
    }

    /// The current step's position, its seconds so far and its activity.
    fn activity(&self, now: Timestamp) -> Option<(String, i64, String)> {
        let current = self.current.borrow();
        let it = current.as_ref()?;
        let seconds = now.duration_since(it.began).as_secs();
        Some((it.position.clone(), seconds, it.activity.clone()))
    }

    fn draw(&self, now: Timestamp) {
        let is_shown = self.screen.is_live() && self.transfer.borrow().is_none();
        if let Some((position, seconds, activity)) = self.activity(now)
            && is_shown
        {
            let mut status = self.status.borrow_mut();
            let status = status.get_or_insert_with(|| StatusLine::new(self.screen.err));
            status.rows(&[format!("{position}, for {seconds} s"), activity]);
        }
    }

    fn emit(&self, event: RepairEventKind, at: Timestamp) -> io::Result<()> {
        self.last_output.set(at);
        let printed = self.print(&event, at);
        if self.screen.format == Format::Ndjson {
            let seq = self.streamed.get() + 1;
            self.streamed.set(seq);
            self.stream
                .borrow_mut()
                .write(&RepairEvent { seq, at, event })?;
        }
        printed
    }

    fn print(&self, event: &RepairEventKind, at: Timestamp) -> io::Result<()> {
        let mut lines = Vec::new();
        self.write(&mut lines, event, at)?;
        if lines.is_empty() {
            return Ok(());
        }
        self.last_line.set(at);
        let print = || io::stderr().write_all(&lines);
        match self.status.borrow().as_ref() {
            Some(status) => status.aside(print),
            None => print(),
        }
    }

    fn write(&self, out: &mut dyn Write, event: &RepairEventKind, at: Timestamp) -> io::Result<()> {
        let look = self.screen.err;
        let is_shown = self.screen.shows_progress();
        let is_plain = is_shown && !self.screen.is_live();
        let is_silent = at.duration_since(self.last_line.get()).unsigned_abs() >= PLAIN_SILENCE;
        match event {
            RepairEventKind::Warning { message } => warning(out, look, message),
            // A wait with advice does not end until the user acts, so it always gets a line.
            RepairEventKind::Waiting {
                message,
                next_steps,
            } if is_plain || !next_steps.is_empty() => {
                writeln!(out, "{}", look.line("    waiting: ", Tone::Faint, message))?;
                Steps::of(next_steps, []).write(out, look, "    ", "      ")
            }
            RepairEventKind::Step {
                number,
                of,
                description,
            } if is_shown => writeln!(
                out,
                "{}",
                look.line(&format!("[{number}/{of}] "), Tone::Normal, description)
            ),
            RepairEventKind::Heartbeat { .. } if is_plain && is_silent => {
                self.activity(at).map_or(Ok(()), |(_, seconds, activity)| {
                    let text = format!("still waiting after {seconds} s: {activity}");
                    writeln!(out, "{}", look.line("    ", Tone::Faint, &text))
                })
            }
            _ => Ok(()),
        }
    }

    /// Whether the stream's header is written, so that the result must go to the same stream.
    pub(crate) fn has_streamed(&self) -> bool {
        self.streamed.get() > 0
    }

    /// Removes the live view, and returns the screen for the result.
    pub(super) fn end(&self) -> Screen {
        self.status.take();
        self.transfer.take();
        self.screen
    }

    pub(super) fn close(&self, result: &Document) -> io::Result<()> {
        if self.has_streamed() {
            self.stream.borrow_mut().close(result)
        } else {
            self.screen.print(result)
        }
    }
}
