//! The connection to the API server: kubeconfigs, requests, errors and watches.

pub(super) mod configuration;
pub(super) mod connect;
mod connector;
pub(super) mod count;
pub(super) mod direct;
pub(super) mod errors;
pub(super) mod fields;
pub(super) mod forward;
pub(super) mod hidden_credentials;
pub(super) mod http_client;
pub(super) mod impersonation;
mod kubeconfig;
mod kubeconfig_text;
pub(super) mod login;
mod proxy;
pub(super) mod quantity;
pub(super) mod request_deadline;
mod response_limit;
mod retry_after;
pub(super) mod shared_reads;
mod silence;
pub(super) mod unverified;
pub(super) mod watch;
pub(super) mod watch_cache;
pub(super) mod wire;
pub(super) mod yaml_limits;
