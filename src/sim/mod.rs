//! A simulated cluster that runs in virtual time. It speaks the HTTP APIs of Kubernetes and
//! OpenBao, so the real adapters use it unchanged.
//!
//! Its behavior comes from observations of real servers (`docs/facts/`), never from what baoctl
//! expects.

mod answer;
pub mod api;
pub mod clock;
pub mod commits;
pub mod crash;
mod delivery;
pub mod duration_text;
pub mod end_state;
pub mod executor;
pub mod expectation;
pub mod fault;
mod fault_end;
pub mod fault_generator;
mod fault_injection;
pub mod fault_target;
mod fault_text;
pub mod fixture;
mod gateway;
mod ground_truth;
mod hook_owed;
pub mod injected_faults;
pub mod installation;
pub mod kubernetes;
mod link;
mod look;
pub(crate) mod manifests;
mod network;
pub mod nodes;
pub mod operator;
pub mod oracle;
mod other_user;
pub mod processes;
#[cfg(test)]
mod registration;
#[cfg(test)]
pub(crate) mod repair;
pub mod rng;
pub mod scenario;
mod scenario_check;
pub mod scenario_error;
pub mod schedule;
pub mod servers;
pub mod sim_time;
mod snapshot_seen;
mod starting_state;
pub mod strategy;
pub mod token;
pub mod world;
mod write_effect;
pub mod written_to;
