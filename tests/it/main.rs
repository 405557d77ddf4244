//! The integration tests. They share one binary, because linking each takes long.

mod bao;
mod commands;
mod fuzz;
mod kubernetes;
mod output;
mod project;
mod rehearse;
mod support;
