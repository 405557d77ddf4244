//! The HTTP status in the text of an error from an OpenBao server.

use std::fmt;

/// An observation stores an error only as text, so this type both writes and recognizes the status.
#[derive(Debug, Clone, Copy)]
pub(crate) struct HttpStatus(pub(crate) u16);

impl HttpStatus {
    pub(crate) fn is_in(self, error: &str) -> bool {
        error.contains(&self.to_string())
    }
}

impl fmt::Display for HttpStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "status {}", self.0)
    }
}
