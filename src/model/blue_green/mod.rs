//! The state and the objects of a blue/green upgrade.

pub mod blue_green_run;
pub mod colour_parts;
pub mod config_file;
pub mod green;
pub mod hook;
pub mod public_service;
pub mod revision;
pub mod server_role;
pub mod status;
