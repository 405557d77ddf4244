//! Compatibility items for callers of earlier releases.

pub use super::blue_green as colours;
use super::{Evidence, Finding, Preflight, Supplement, check_with};

/// Evaluates every check.
#[must_use]
pub fn check(preflight: &Preflight<'_>) -> Vec<Finding> {
    check_with(preflight, &Supplement::default(), &Evidence::unread())
}
