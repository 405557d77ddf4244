//! What OpenBao servers report, and why a connection or a login fails.

pub mod backends;
pub mod certificate;
pub(crate) mod connection_failure;
pub(crate) mod dead_servers;
pub(crate) mod login_failure;
pub mod node;
pub(crate) mod pod_client;
pub mod raft;
pub(crate) mod reviewer_token;
pub(crate) mod validity;
