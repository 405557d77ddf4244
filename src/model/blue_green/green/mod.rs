//! Derives green's resources from blue's. The operator rendered blue, so the result matches what
//! the operator would have rendered for green (`docs/facts/operator.md` P34).

mod config;
mod error;
mod set;

pub use config::config;
pub(crate) use config::{config_for, voter_config};
pub use error::GreenError;
pub use set::{Green, has_self_init, statefulset};
