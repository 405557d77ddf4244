//! The path under which earlier releases exported this module. Only their callers use it.

pub use super::output::screen;
