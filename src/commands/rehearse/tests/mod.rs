//! Tests that run whole commands against the simulated cluster.

mod api_outage;
mod audit_stanzas;
mod blue_green;
mod cluster;
mod compatibility;
mod configurations;
mod deletion_gate;
mod diagnosis;
mod examination;
mod leaderless;
mod least_role;
mod mounts;
mod operator_role;
mod outages;
mod own_entries;
mod plugin_stanzas;
mod recent_operators;
mod repair;
mod replacement;
mod rolling_update;
mod seal_service;
mod stale_image;
mod stuck_waits;
mod take_over;
mod verify;
