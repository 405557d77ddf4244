//! Runs `repair` and `restore` against the simulated cluster, through their command lines.

mod case;
mod incidents;
mod setups;
mod sweep;
mod terminal;
mod user;
