//! Green made from blue: functions of blue's stored objects, which the operator
//! rendered, so that green is what the operator itself would have rendered
//! (`docs/facts/operator.md` P34).

mod config;
mod error;
mod set;

pub use config::config;
pub(crate) use config::{config_for, voter_config};
pub use error::GreenError;
pub use set::{Green, has_self_init, statefulset};
