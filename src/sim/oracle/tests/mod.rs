//! Tests that the invariant checker detects violations.

mod blue_green;
mod leaderless;
mod partition;
mod repetition;
mod rules;
mod safeguard;
mod success;
