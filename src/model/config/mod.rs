//! A server's configuration, and how it and the pod template change.

pub(crate) mod audit_device;
pub(crate) mod change;
pub(crate) mod checked_input;
pub(crate) mod destination;
pub(crate) mod pending_change;
pub(crate) mod pending_spec;
pub(crate) mod plugin_settings;
pub(crate) mod seal_service;
pub mod server_config;
pub(crate) mod setting;
pub mod storage;
pub(crate) mod store;
