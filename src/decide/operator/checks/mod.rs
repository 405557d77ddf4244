//! The preflight checks that apply under every operator.

pub(crate) mod image;
pub(crate) mod last_backup;
pub(crate) mod ownership_marks;
pub(crate) mod pending_spec;
pub(crate) mod refused_template;
pub(crate) mod release;
pub(crate) mod resource;
pub(crate) mod rollout;
pub(crate) mod target;
