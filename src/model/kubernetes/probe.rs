//! A probe of a server's container that baoctl can try.

use std::{fmt, time::Duration};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Probe {
    pub(crate) kind: ProbeKind,
    pub(crate) target: Target,
    pub(crate) timeout: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProbeKind {
    Liveness,
    Readiness,
    Startup,
}

impl fmt::Display for ProbeKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Liveness => "liveness",
            Self::Readiness => "readiness",
            Self::Startup => "startup",
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Target {
    /// A path on the listener that baoctl connects to.
    Path(String),
    /// A command in the server's container.
    Command(Vec<String>),
    /// A connection to one of the server's ports.
    OpenPort,
    /// No listener can answer the probe, for this reason.
    Unserved(String),
}

/// The result of a probe's command in a trial's pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ProbeRun {
    pub(crate) code: i32,
    pub(crate) last_line: Option<String>,
    /// Whether it has connected to a port without a listener.
    pub(crate) was_refused: bool,
    pub(crate) took: Duration,
}
