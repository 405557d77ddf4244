//! The adapter that implements [`BaoNodes`](crate::ports::BaoNodes) over OpenBao's HTTP API.
//!
//! [`BaoClient`] builds requests and interprets responses. A [`Transport`] delivers a request to
//! one pod. [`TlsTransport`] is the production transport. The simulator replaces only the
//! transport, so it exercises the rest of this module.

mod archive;
mod auth;
mod backends;
mod call;
mod certificate;
mod client;
mod connections;
mod dead_servers;
mod login;
mod membership_changes;
mod noop_entry;
mod peers;
mod pod_names;
mod probes;
mod repair;
mod rights;
mod security;
mod settings;
mod skeleton;
mod snapshot;
mod state;
mod temporary_token;
mod tls;
pub(crate) mod token_scope;
mod transport;
mod trust;
mod wire;

pub(crate) use archive::inspect;
pub use archive::{ArchiveError, Member, Verified, Verifier, verify};
pub(crate) use auth::UnrevokedToken;
pub use auth::{Jwt, TokenSource};
pub use client::BaoClient;
pub use security::{Identity, NoIdentity, Security};
pub(crate) use skeleton::reduce;
pub(crate) use snapshot::FIRST_BYTE;
pub(crate) use temporary_token::TemporaryToken;
pub use tls::{ServerNames, TlsTransport};
#[cfg(test)]
pub(crate) use transport::PeerRoute;
pub(crate) use transport::RepairTransport;
pub use transport::{Chunks, Transport};
pub(crate) use trust::CaReader;
pub use trust::{NoTrust, Trust};
