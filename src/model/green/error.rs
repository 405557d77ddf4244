//! The errors from deriving green's resources from blue's.

/// Blue is not in the format that the operator generates. baoctl fails rather than guesses, because
/// a green that joins as a voter, or does not join, is worse than no green.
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
    /// Blue already has a green-only setting, so it was never given a regular voter's
    /// configuration.
    #[error("the configuration already has {0}")]
    Present(&'static str),
    /// No `auto_join` selects servers by the cluster label alone.
    #[error("the configuration has no auto_join that selects servers by the cluster label alone")]
    Join,
    /// A field of the StatefulSet is missing or has an unexpected value.
    #[error("the StatefulSet has a missing or unexpected value at {0}")]
    Set(&'static str),
}
