//! Shows the progress of a repair on stderr, and streams it for `-o ndjson`.

use std::{
    cell::{Cell, RefCell},
    io::{self, Write},
    time::Duration,
};

use jiff::Timestamp;
use serde::Serialize;

use super::{
    Closing, Format, Screen, bar::Transfer, document::SupplementedDocument, ndjson::Ndjson,
    next_steps::Steps, repair::warning, style::Tone,
};
use crate::model::{next_step::NextStep, repair::Event};

/// The silence after which `tick` shows that baoctl is still working.
const SILENCE: Duration = Duration::from_secs(4);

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

pub(crate) struct Progress {
    screen: Screen,
    /// The bar of the current transfer, and its position.
    transfer: RefCell<Option<(Transfer, u64)>>,
    /// The wait reasons already printed for the current step, so that each is printed once.
    shown: RefCell<Vec<String>>,
    stream: RefCell<Ndjson<io::Stdout>>,
    streamed: Cell<u64>,
    began: Timestamp,
    last_output: Cell<Timestamp>,
}

impl Progress {
    pub(crate) fn new(screen: Screen, now: Timestamp) -> Self {
        Self {
            screen,
            transfer: RefCell::default(),
            shown: RefCell::default(),
            stream: RefCell::new(Ndjson::new(io::stdout())),
            streamed: Cell::new(0),
            began: now,
            last_output: Cell::new(now),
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
                let bar =
                    transfer.map_or_else(|| Transfer::new(self.screen.is_live(), total), |it| it.0);
                bar.reached(bytes);
                self.transfer.replace(Some((bar, bytes)));
                return Ok(());
            }
            Event::Warning(message) => RepairEventKind::Warning { message },
            Event::Step { number, of, step } => {
                shown.clear();
                RepairEventKind::Step {
                    number,
                    of,
                    description: step.to_string(),
                }
            }
            Event::Waiting { why, advice } => {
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
        if now.duration_since(self.last_output.get()).unsigned_abs() < SILENCE {
            return Ok(());
        }
        let bytes = self.transfer.borrow().as_ref().map(|it| it.1);
        self.emit(RepairEventKind::Heartbeat { bytes }, now)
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
        let (out, look) = (&mut io::stderr(), self.screen.err);
        let (is_shown, is_live) = (self.screen.shows_progress(), self.screen.is_live());
        let seconds = at.duration_since(self.began).as_secs();
        match event {
            RepairEventKind::Warning { message } => warning(out, look, message),
            // A wait with advice does not end until the user acts, so it is always shown.
            RepairEventKind::Waiting {
                message,
                next_steps,
            } if is_shown || !next_steps.is_empty() => {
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
            // The next line overwrites this one, so an unseal command stays on the screen.
            RepairEventKind::Heartbeat { bytes: None } if is_live => {
                write!(out, "{seconds:>5} s\r")
            }
            RepairEventKind::Heartbeat { .. } if is_shown && !is_live => {
                writeln!(out, "    still working after {seconds} s")
            }
            _ => Ok(()),
        }
    }

    /// Whether the stream's header is written, so that the result must go to the same stream.
    pub(crate) fn has_streamed(&self) -> bool {
        self.streamed.get() > 0
    }

    /// Removes the progress bar, and returns the screen for the result.
    pub(super) fn end(&self) -> Screen {
        self.transfer.take();
        self.screen
    }

    pub(super) fn close(&self, result: &SupplementedDocument<'_>) -> io::Result<()> {
        if self.has_streamed() {
            self.stream.borrow_mut().write(&Closing { result })
        } else {
            self.screen.present_supplemented(result)
        }
    }
}
