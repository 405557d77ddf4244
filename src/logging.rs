//! The log: on stderr, and whole in a file where that was asked for.

use std::{fs::File, io, sync::Mutex};

use tracing_subscriber::{
    EnvFilter, Layer as _, fmt, layer::SubscriberExt as _, registry, util::SubscriberInitExt as _,
};

use crate::model::ci_commands::escape_text;

/// Details, and what the libraries say. They stay below debug, where they would print
/// whole requests.
const ALL: &str = "info,baoctl=debug";

/// Log lines quote errors from the cluster. The subscriber writes each line in one call.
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

/// Starts logging: warnings, with one `-v` what baoctl does, with two the
/// details and what the libraries say. Before that, what they fail at is told by
/// baoctl itself: kube logs an error at each try. The file gets everything, one JSON
/// object a line.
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
    // A warning stands among what a person reads, and in a rehearsal beside another
    // clock's times.
    let lines = if verbosity == 0 {
        lines.without_time().boxed()
    } else {
        lines.boxed()
    };
    let file = file.map(|file| {
        let lines = fmt::layer().json().with_writer(Mutex::new(file));
        lines.with_filter(EnvFilter::new(ALL))
    });
    // A second start, as in a test that runs two commands, keeps the first.
    let _ = registry()
        .with(lines.with_filter(EnvFilter::new(filter)))
        .with(file)
        .try_init();
}
