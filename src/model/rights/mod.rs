//! The Kubernetes and OpenBao permissions that each baoctl command requires.

mod cluster_kind;
mod grants;
mod kubernetes;
pub(crate) mod login;
mod openbao;
mod purpose;
mod recovery;
mod reference;
mod role;
mod subject;

pub use cluster_kind::ClusterKind;
pub use grants::Grants;
pub(crate) use grants::HOLDS_ROLLOUT;
pub use kubernetes::{Condition, NEEDS, Need, Object};
pub(crate) use openbao::{AUTOPILOT_CONFIGURATION, CAPABILITIES_SELF, policy_json, policy_needs};
pub use openbao::{BY_DEFAULT, PATHS, PathNeed, line};
pub use purpose::Purpose;
pub(crate) use recovery::{LockAccess, ReplaceableStorage};
pub use reference::{Reference, ReferenceKind};
pub use role::{Role, Rule, operator_groups};
pub use subject::Subject;
