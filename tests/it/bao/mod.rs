//! The OpenBao client, and the credentials that it uses.

pub(crate) mod archive;
mod backends;
mod connection_failures;
mod credentials;
mod download;
mod implicit_token;
mod membership;
mod slow_forward;
mod tls;
mod token;
mod wire;
