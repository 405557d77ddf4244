//! The data types for observations, requests, actions and failures. This layer does not depend on
//! API clients, clocks or the terminal.

pub mod advice;
pub(crate) mod assessment;
pub mod blue_green;
pub mod chart;
pub mod check;
pub mod cluster;
pub mod cluster_health;
pub mod config;
pub(crate) mod evidence;
pub mod exit_code;
pub mod explanation;
pub mod fact;
pub mod fleet;
pub mod image;
pub(crate) mod inventory;
pub mod kubernetes;
pub(crate) mod log_cause;
pub mod names;
pub mod observation;
pub mod operation_lock;
pub mod operator;
pub mod run;
pub mod server;
pub mod text;

pub mod platform;
pub(crate) mod repair;
pub mod rights;
pub mod survey;
pub(crate) mod trial;
pub mod version;
pub(crate) mod version_data;
