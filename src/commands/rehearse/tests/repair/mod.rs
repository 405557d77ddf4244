//! Runs `repair` and `restore` against the simulated cluster, through their command lines.

mod case;
mod held;
mod incidents;
mod setups;
mod sweep;
mod terminal;
mod user;
