//! What the judge calls wrong.

mod blue_green;
mod partition;
mod repetition;
mod rules;
mod safeguard;
mod success;
