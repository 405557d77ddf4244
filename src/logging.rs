//! Logging to stderr and, if requested, in full to a file.

use std::{fs::File, io, sync::Mutex};

use tracing_subscriber::{
    EnvFilter, Layer as _, fmt, layer::SubscriberExt as _, registry, util::SubscriberInitExt as _,
};

use crate::model::text::ci_commands::escape_text;

/// The most verbose filter: debug for baoctl, and info for libraries, which would print whole
/// requests at debug level.
const ALL: &str = "info,baoctl=debug";

/// Writes log lines to stderr. A line can quote errors from the cluster, so this escapes text that
/// a CI system would run as a logging command, such as `##[error]`. Escaping each write separately
/// is safe, because the subscriber writes a whole line at a time.
struct EscapedStderr;

impl io::Write for EscapedStderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        io::stderr().write_all(escape_text(&String::from_utf8_lossy(line)).as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// Starts logging. The default shows baoctl's warnings, `-v` adds its actions, and `-vv` adds debug
/// details and library logs. Library logs are otherwise hidden, because kube logs an error for
/// every attempt and baoctl reports those failures itself. The file receives everything, as one
/// JSON object per line.
pub fn start(verbosity: u8, color: bool, file: Option<File>) {
    let filter = match verbosity {
        0 => "off,baoctl=warn",
        1 => "off,baoctl=info",
        _ => ALL,
    };
    let lines = fmt::layer()
        .with_writer(|| EscapedStderr)
        .with_ansi(color)
        .with_target(verbosity > 1);
    // Omit timestamps by default. Warnings appear between the lines of normal output, and in a
    // rehearsal those lines show simulated time rather than real time.
    let lines = if verbosity == 0 {
        lines.without_time().boxed()
    } else {
        lines.boxed()
    };
    let file = file.map(|file| {
        let lines = fmt::layer().json().with_writer(Mutex::new(file));
        lines.with_filter(EnvFilter::new(ALL))
    });
    // If logging is already started, as in a test that runs two commands, keep that subscriber.
    let _ = registry()
        .with(lines.with_filter(EnvFilter::new(filter)))
        .with(file)
        .try_init();
}
