//! Re-exports `screen` under the path that earlier releases used, for backward compatibility.

pub use super::output::screen;
