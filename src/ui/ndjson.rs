//! The machine-readable event stream (NDJSON).

use std::io::{self, Write};

use serde::Serialize;

use crate::{
    event::{Event, SCHEMA},
    model::text::ci_commands::escape_json,
};

use super::{Renderer, document::Document};

/// Writes one JSON object per line: a header that names the schema, the events, then the result.
#[derive(Debug)]
pub struct Ndjson<W> {
    out: W,
    schema: &'static str,
    opened: bool,
}

/// The first line of the stream, which gives the schema and the version of baoctl.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Opening {
    #[cfg_attr(test, schemars(extend("const" = SCHEMA)))]
    schema: &'static str,
    baoctl: &'static str,
}

/// The last line of the stream, which contains the result of the command.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Closing<'a> {
    result: &'a Document,
}

/// One line of baoctl's NDJSON event stream: the header, an event or the final result.
#[cfg(test)]
#[derive(schemars::JsonSchema)]
#[schemars(untagged)]
#[expect(dead_code, reason = "nothing but its schema is wanted")]
pub(super) enum Line {
    Opening(Opening),
    Event(Box<Event>),
    Closing(Closing<'static>),
    Repair(super::repair_progress::RepairEvent),
}

/// One line of the NDJSON event stream of a fleet command: the header, an event or the final
/// result.
#[cfg(test)]
#[derive(schemars::JsonSchema)]
#[schemars(untagged)]
#[expect(dead_code, reason = "nothing but its schema is wanted")]
pub(super) enum FleetLine {
    Opening {
        #[schemars(extend("const" = crate::event::fleet::SCHEMA))]
        schema: String,
        baoctl: String,
    },
    Event(Box<crate::event::fleet::FleetEvent>),
    Closing(Closing<'static>),
}

impl<W: Write> Ndjson<W> {
    /// Creates a stream. The header is written before the first event or the result.
    pub const fn new(out: W) -> Self {
        Self::with_schema(out, SCHEMA)
    }

    /// Creates a stream whose header names a different event schema.
    pub(crate) const fn with_schema(out: W, schema: &'static str) -> Self {
        Self {
            out,
            schema,
            opened: false,
        }
    }

    pub(crate) fn write(&mut self, event: &impl Serialize) -> io::Result<()> {
        self.open()?;
        self.line(event)
    }

    fn open(&mut self) -> io::Result<()> {
        if self.opened {
            return Ok(());
        }
        self.opened = true;
        self.line(&Opening {
            schema: self.schema,
            baoctl: env!("CARGO_PKG_VERSION"),
        })
    }

    /// Builds the whole line before it writes and flushes it, so that a reader is not left with a
    /// partial line.
    fn line(&mut self, value: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_string(value)?;
        line.push('\n');
        self.out.write_all(escape_json(&line).as_bytes())?;
        self.out.flush()
    }
}

impl<W: Write> Renderer for Ndjson<W> {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.open()?;
        if !event.event.is_recorded() {
            return Ok(());
        }
        self.line(event)
    }

    fn close(&mut self, result: &Document) -> io::Result<()> {
        self.open()?;
        self.line(&Closing { result })
    }
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use serde_json::Value;

    use crate::{
        event::EventKind,
        model::exit_code::ExitCode,
        ui::document::{Document, UpgradeResult},
    };

    use super::*;

    #[test]
    fn the_stream_begins_with_its_schema_then_ends_with_the_result() {
        let mut out = Vec::new();
        let mut stream = Ndjson::new(&mut out);
        let event = Event {
            seq: 1,
            at: Timestamp::UNIX_EPOCH,
            event: EventKind::LeaseAcquired,
        };
        stream.event(&event).expect("written");
        stream
            .close(&Document::UpgradeResult(Box::new(UpgradeResult::new(
                ExitCode::Paused,
            ))))
            .expect("written");
        let text = String::from_utf8(out).expect("UTF-8");
        let lines: Vec<Value> = text
            .lines()
            .map(|line| serde_json::from_str(line).expect("JSON"))
            .collect();
        assert_eq!(lines.len(), 3);
        assert_eq!(lines[0]["schema"], "baoctl.openbao.org/events/v1");
        assert_eq!(lines[1]["event"]["type"], "leaseAcquired");
        assert_eq!(lines[2]["result"]["kind"], "UpgradeResult");
        assert_eq!(lines[2]["result"]["exitCode"], 7);
    }

    #[test]
    fn a_closed_pipe_is_an_error_and_no_panic() {
        struct Gone;
        impl Write for Gone {
            fn write(&mut self, _: &[u8]) -> io::Result<usize> {
                Err(io::ErrorKind::BrokenPipe.into())
            }
            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
        let result = Document::UpgradeResult(Box::new(UpgradeResult::new(ExitCode::Ok)));
        let error = Ndjson::new(Gone).close(&result).expect_err("no reader");
        assert_eq!(error.kind(), io::ErrorKind::BrokenPipe);
    }
}
