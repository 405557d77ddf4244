//! `baoctl` upgrades, repairs and restores OpenBao Raft clusters on Kubernetes, from outside the
//! cluster.
//!
//! Each layer imports only the layers to the right of its arrow:
//!
//! ```text
//! main     -> commands
//! commands -> everything                            reads, asks decide, calls the engine
//! error    -> everything
//! engine   -> ports, decide, event, model           the main loop of a run
//! ui       -> event, model                          renders events
//! decide   -> model                                 pure logic, no I/O
//! sim      -> k8s, bao, ports, model                the simulated cluster
//! k8s, bao -> ports, input, model                   adapters
//! cli      -> model                                 command-line arguments
//! ports    -> model
//! event    -> model
//! logging  -> model
//! input    -> nothing                               reads users' files
//! ```
//!
//! `tests/it/project/layering.rs` enforces this by checking the `use` lines.

pub mod bao;
pub mod cli;
pub mod commands;
pub mod decide;
mod engine;
pub mod error;
pub mod event;
mod input;
pub mod k8s;
pub mod logging;
pub mod model;
pub mod ports;
pub mod sim;
pub mod ui;
