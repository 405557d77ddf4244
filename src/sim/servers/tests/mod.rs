//! The servers, seen from outside, in virtual time.

mod bench;
mod ending;
mod irreversible;
mod leading;
mod locking;
mod members;
mod membership;
mod requests;
mod schedules;
