//! Derives green's resources from blue's. The operator rendered blue, so the result matches what
//! the operator would have rendered for green (`docs/facts/operator.md` P34).

mod config;
mod error;
mod replica_config;
mod set;

pub use config::config;
pub(crate) use config::{config_for, voter_config};
pub use error::GreenError;
pub(crate) use replica_config::derive_replica_config;
pub(crate) use set::CONFIG_HASH;
pub use set::{Green, has_self_init, statefulset};
