//! The connection to the API server: kubeconfigs, requests, errors and watches.

pub(super) mod configuration;
pub(super) mod connect;
pub(super) mod count;
pub(super) mod direct;
pub(super) mod errors;
pub(super) mod fields;
pub(super) mod forward;
pub(super) mod hidden_credentials;
pub(super) mod http_client;
pub(super) mod quantity;
pub(super) mod request_deadline;
pub(super) mod watch;
pub(super) mod watch_cache;
pub(super) mod wire;
