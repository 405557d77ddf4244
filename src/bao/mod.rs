//! The nodes of a cluster over HTTPS: the adapter behind
//! [`BaoNodes`](crate::ports::BaoNodes).
//!
//! [`BaoClient`] knows what to ask and what answers mean, [`Transport`] how a
//! request reaches one pod. [`TlsTransport`] is the real one; a simulated
//! world takes its place below everything else in here.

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
mod repair;
mod rights;
mod security;
mod snapshot;
mod state;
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
pub(crate) use snapshot::FIRST_BYTE;
pub use tls::{ServerNames, TlsTransport};
pub use transport::{Chunks, Transport};
pub(crate) use trust::CaReader;
pub use trust::{NoTrust, Trust};
