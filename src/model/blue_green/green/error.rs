//! The errors from deriving green's resources from blue's.

/// The ways in which blue's resources can differ from the format that the operator generates.
/// baoctl fails instead of guessing, because a wrong guess could create green servers that join as
/// voters or do not join at all.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GreenError {
    /// The configuration has no Raft storage stanza, or more than one.
    #[error("the configuration must have exactly one storage \"raft\" stanza")]
    Storage,
    /// A line of the storage stanza is not in the operator's format.
    #[error("line {line} of the configuration is not in the format that the operator generates")]
    Line {
        /// The line number, starting at 1.
        line: usize,
    },
    /// Blue's configuration already has a setting that only green should have. Blue was therefore
    /// never given a regular voter's configuration.
    #[error("the configuration already has {0}")]
    Present(&'static str),
    /// No `auto_join` selects servers by the cluster label alone.
    #[error("the configuration has no auto_join that selects servers by the cluster label alone")]
    Join,
    /// A field of the StatefulSet is missing or has an unexpected value.
    #[error("the StatefulSet has a missing or unexpected value at {0}")]
    Set(&'static str),
}
