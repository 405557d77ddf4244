//! The rules that apply under every operator, and one folder for each protocol.

pub(crate) mod acceptance;
pub(crate) mod checks;
pub mod idle;
pub(crate) mod login;
pub(crate) mod migration;
pub(crate) mod operator_work;
pub mod partition;
pub(crate) mod pinned_target;
pub(crate) mod problems;
pub(crate) mod reconciliation;
pub(crate) mod repair;
pub(crate) mod restore_lock;
pub(crate) mod roll_forward;
pub(crate) mod rollback;
pub(crate) mod rolling_run;
pub(crate) mod target_spelling;
pub(crate) mod template_waiver;
pub(crate) mod unknown_protocol;
pub(crate) mod unpause;
