//! The paths under which earlier releases exported these modules. Only their callers use these.

pub use super::{output::screen, process::defect};
