//! Tests that the invariant checker detects violations.

mod blue_green;
mod partition;
mod repetition;
mod rules;
mod safeguard;
mod success;
