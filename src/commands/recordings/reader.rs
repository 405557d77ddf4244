//! Reads a recording that this or an earlier release wrote.

use std::path::Path;

use jiff::{civil::DateTime, tz::Offset};
use serde::{Deserialize as _, de::IgnoredAny};
use serde_json::{Value, json};

use crate::{
    error::Error,
    event::{Event, SCHEMA},
    input::{self, Limit},
    model::{exit_code::ExitCode, text::sanitize::sanitized},
    ui::document::{API_VERSION, Document, UpgradeResult},
};

/// The longest text from the file that an error quotes.
const LONGEST_QUOTE: usize = 200;

enum Line {
    Header,
    /// Only the result of a repair is replayed.
    RepairProgress,
    Event(Box<Event>),
    Result(Document),
}

/// Why a line cannot be read.
#[derive(Debug, thiserror::Error)]
enum LineError {
    #[error("not part of a baoctl recording: {0}")]
    Invalid(String),
    #[error("written by a newer baoctl: the format is {found}, and this version reads {known}")]
    NewerFormat { found: Value, known: &'static str },
    /// Valid JSON that is not a known event or result. This version can read the recordings of
    /// every earlier release, so the file was either written by a newer release or edited.
    #[error("written by a newer baoctl, or edited: {0}")]
    UnknownContent(#[from] serde_json::Error),
}

impl LineError {
    fn at(&self, file: &Path, line: usize) -> Error {
        let cause = sanitized(&self.to_string(), LONGEST_QUOTE);
        let message = format!("{}, line {line}: {cause}", file.display());
        Error::new(ExitCode::Usage, message).hint(match self {
            Self::Invalid(_) => "Pass a file written by --record or -o ndjson",
            _ => "Upgrade baoctl, then run this command again",
        })
    }
}

/// Returns the events and the result. If the run wrote no result, it is derived from the events.
pub(super) fn read(file: &Path) -> Result<(Vec<Event>, Document), Error> {
    let bytes = input::read_bytes(file, Limit::RECORDING).map_err(|error| {
        let message = format!("cannot read {}", file.display());
        Error::new(ExitCode::Usage, message).because(error)
    })?;
    let lines = json_lines(file, &bytes)?;
    let mut events = Vec::new();
    let mut derived = UpgradeResult::new(ExitCode::Ok);
    let mut result = None;
    for (number, line) in &lines {
        let line = value(line).and_then(|line| parse(&migrated(&line, &lines)));
        match line.map_err(|error| error.at(file, *number))? {
            Line::Header | Line::RepairProgress => {}
            Line::Event(event) => {
                // A resumed run appends to the same file, so an event after a result makes that
                // result obsolete.
                result = None;
                derived.record(&event);
                events.push(*event);
            }
            Line::Result(document) => result = Some(document),
        }
    }
    if let Some(Document::UpgradeResult(result)) = &mut result {
        // Restore `recorded` from the events. It is not serialized, but decides whether the run is
        // shown as resumable.
        result.recorded = derived.recorded;
    }
    let result = result.unwrap_or_else(|| {
        derived.ended(ExitCode::Unexpected);
        derived.message =
            Some("the recording ends here: baoctl was killed or is still running".to_owned());
        Document::UpgradeResult(Box::new(derived))
    });
    Ok((events, result))
}

/// Returns each non-blank line with its number.
fn json_lines<'b>(file: &Path, bytes: &'b [u8]) -> Result<Vec<(usize, &'b [u8])>, Error> {
    let lines = (1..).zip(bytes.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii));
    let mut lines = lines.filter(|(_, line)| !line.is_empty()).peekable();
    let mut values = Vec::new();
    while let Some((number, line)) = lines.next() {
        let is_last = lines.peek().is_none() && !values.is_empty();
        match serde_json::from_slice(line) {
            Ok(IgnoredAny) => values.push((number, line)),
            // Ignore an incomplete last line, which a crash can leave.
            Err(error) if is_last && (error.is_eof() || !bytes.ends_with(b"\n")) => {}
            Err(error) => return Err(invalid_json(&error).at(file, number)),
        }
    }
    if values.is_empty() {
        return Err(LineError::Invalid("the file is empty".to_owned()).at(file, 1));
    }
    Ok(values)
}

/// Parses one line. Parsed JSON takes many times the memory of its text, so lines are limited in
/// size and parsed one at a time.
fn value(line: &[u8]) -> Result<Value, LineError> {
    let limit = Limit::RECORDING_LINE;
    if line.len() > limit.bytes() {
        return Err(LineError::Invalid(limit.exceeded().to_string()));
    }
    serde_json::from_slice(line).map_err(|error| invalid_json(&error))
}

fn invalid_json(error: &serde_json::Error) -> LineError {
    LineError::Invalid(format!("invalid JSON at column {}", error.column()))
}

fn parse(line: &Value) -> Result<Line, LineError> {
    if line["event"]["type"]
        .as_str()
        .is_some_and(|it| it.starts_with("repair"))
    {
        Ok(Line::RepairProgress)
    } else if line["event"].is_object() && line["seq"].is_number() {
        Ok(Line::Event(Box::deserialize(line)?))
    } else if let Some(result) = line.get("result") {
        check_format(&result["apiVersion"], API_VERSION)?;
        Ok(Line::Result(Document::deserialize(result)?))
    } else if let Some(schema) = line.get("schema") {
        check_format(schema, SCHEMA).map(|()| Line::Header)
    } else {
        Err(LineError::Invalid(
            "expected a schema, an event or a result".to_owned(),
        ))
    }
}

fn check_format(found: &Value, known: &'static str) -> Result<(), LineError> {
    let family = known.trim_end_matches(|c: char| c.is_ascii_digit());
    match found.as_str() {
        Some(format) if format == known => Ok(()),
        Some(format) if format.starts_with(family) => Err(LineError::NewerFormat {
            found: found.clone(),
            known,
        }),
        _ => Err(LineError::Invalid(format!("unknown format {found}"))),
    }
}

/// Converts a line that release 001a41e wrote to the current format, by adding the missing fields.
fn migrated(line: &Value, recording: &[(usize, &[u8])]) -> Value {
    let event = &line["event"];
    let result = &line["result"];
    let mut migrated = line.clone();
    let mut add = |pointer: &str, field: &str, value: Value| {
        if let Some(Value::Object(fields)) = migrated.pointer_mut(pointer) {
            fields.entry(field).or_insert(value);
        }
    };
    if event["type"] == "runStarted" {
        add(
            "/event",
            "startedAt",
            start_time(&event["run"]).unwrap_or_else(|| line["at"].clone()),
        );
    }
    if result["kind"] == "RehearsalReport" {
        add("/result", "planned", result["runs"].clone());
        add(
            "/result",
            "failed",
            json!(result["failures"].as_array().map(Vec::len)),
        );
        add("/result", "haltedSeeds", json!({}));
    }
    add(
        "/result/rehearsal",
        "faults",
        json!({ "struck": [], "never": [] }),
    );
    add("/result/rehearsal", "invariants", json!([]));
    for (pointer, object) in [("/event", event), ("/result", result)] {
        if let Some(health) = object.get("standing") {
            add(pointer, "health", health.clone());
        }
    }
    // Release 001a41e did not record the value of the StatefulSet's update partition, but always
    // set it to the number of replicas.
    if event["action"]["hold"] == "partition" {
        let partition = replicas(&event["action"]["pool"], recording);
        migrated["event"]["action"]["hold"] = json!({ "partition": partition });
    }
    migrated
}

/// Parses a run's start time from its ID, which begins with that time.
fn start_time(run: &Value) -> Option<Value> {
    let (time, _) = run.as_str()?.split_once('-')?;
    let time = DateTime::strptime("%Y%m%dT%H%M%SZ", time).ok()?;
    Some(json!(Offset::UTC.to_timestamp(time).ok()?))
}

/// Infers the replica count of a pool (the voters or the read replicas) from the recording. The
/// plan of a resumed run can omit pods, so this takes the largest count in any event.
fn replicas(pool: &Value, recording: &[(usize, &[u8])]) -> u64 {
    let lines = recording.iter().filter_map(|(_, line)| value(line).ok());
    let sizes = lines.map(|line| {
        let event = &line["event"];
        let steps = event["plan"]["steps"].as_array().into_iter().flatten();
        let planned = steps.filter(|step| step["pool"] == *pool).count() as u64;
        let voters = [
            &event["action"]["record"]["target"]["replicas"],
            &event["standing"]["voters"],
        ];
        let voters = voters.into_iter().filter(|_| pool == "voters");
        voters.filter_map(Value::as_u64).fold(planned, u64::max)
    });
    sizes.max().unwrap_or_default()
}
