//! Upgrades of simulated clusters, through the binary.

mod downtime;
mod operator;
pub(crate) mod scenarios;
mod verdict;
