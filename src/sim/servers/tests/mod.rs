//! Tests of the simulated servers' externally visible behavior, in virtual time.

mod bench;
mod ending;
mod irreversible;
mod leading;
mod locking;
mod members;
mod membership;
mod requests;
mod schedules;
