//! The size of the terminal.

use std::io;

use terminal_size::{Height, Width, terminal_size_of};

/// The width of an output, in columns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Columns {
    /// Unlimited, as for a file or a pipe.
    #[default]
    Endless,
    /// A fixed width.
    Exactly(u16),
    /// The width of stdout's terminal. It is queried on each use, because the user can resize it.
    OfStdout,
    /// The width of stderr's terminal, also queried on each use.
    OfStderr,
}

/// The minimum layout width. A narrower terminal is treated as this wide.
const LEAST: usize = 20;

impl Columns {
    /// Returns the current width, or `None` if lines can have any length.
    #[must_use]
    pub fn now(self) -> Option<usize> {
        let columns = match self {
            Self::Endless => None,
            Self::Exactly(columns) => Some(columns),
            Self::OfStdout => terminal_size_of(io::stdout()).map(|(Width(columns), _)| columns),
            Self::OfStderr => terminal_size_of(io::stderr()).map(|(Width(columns), _)| columns),
        };
        columns.map(|columns| usize::from(columns).max(LEAST))
    }
}

/// Returns the height of stderr's terminal, or `None` if stderr is not a terminal.
#[must_use]
pub fn rows() -> Option<usize> {
    terminal_size_of(io::stderr()).map(|(_, Height(rows))| usize::from(rows))
}
