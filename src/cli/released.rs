//! Aliases for the paths that earlier releases exported. They exist only for external callers.

pub use super::blue_green as colours;

pub mod replay {
    pub use crate::cli::reports::ReplayArgs;
}
