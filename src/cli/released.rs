//! The paths under which earlier releases exported these flags. Only their callers use these.

pub use super::blue_green as colours;

pub mod replay {
    pub use crate::cli::reports::ReplayArgs;
}
