//! The limits for parsing the YAML files that kubectl also reads.

use serde_yaml::{Error, Options};

/// The error text for a file that exceeds these limits.
pub(in crate::k8s) const EXCEEDED: &str =
    "is too deeply nested, or has too many documents or aliases";

/// Scales the limits with the text, whose own size is already limited. They then reject only a file
/// that its aliases expand far beyond that size.
pub(in crate::k8s) fn options_for(text: &str) -> Options {
    let mut options = Options::default();
    if let Some(budget) = &mut options.budget {
        budget.max_nodes = budget.max_nodes.max(text.len() / 2);
        budget.max_events = budget.max_events.max(text.len());
        budget.max_merge_keys = budget.max_merge_keys.max(text.len());
        budget.max_aliases = budget.max_aliases.max(text.len());
        budget.enforce_alias_anchor_ratio = false;
    }
    options
}

/// Whether parsing stopped at a limit, in which case the text may be valid.
pub(in crate::k8s) fn is_exceeded(error: &Error) -> bool {
    match error {
        Error::AliasError { error, .. } | Error::WithSnippet { error, .. } => is_exceeded(error),
        Error::Budget { .. }
        | Error::AliasReplayLimitExceeded { .. }
        | Error::AliasExpansionLimitExceeded { .. }
        | Error::AliasReplayStackDepthExceeded { .. } => true,
        _ => false,
    }
}
