//! Runs `repair` and `restore` against the simulated cluster, through their command lines.

mod case;
mod environment;
mod held;
mod incidents;
mod kubectl;
mod receivers;
mod setups;
mod storage;
mod sweep;
mod terminal;
mod user;
