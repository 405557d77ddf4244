//! The parts of an `OpenBaoCluster`'s `spec` that only the operator has.

use serde::Serialize;

use crate::model::{blue_green::status::BlueGreenSpec, rights::Reference};

/// A field of one of the operator's roles in `auth/jwt-operator` that names this OpenBaoCluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RoleBinding {
    /// The role's name.
    pub role: String,
    /// The field and its value, as `bao write` takes them.
    pub setting: String,
}

/// A `failurePolicy`: what the operator does with an image that fails verification.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub enum ImageFailurePolicy {
    /// The operator does not render the pod template, or create the Job.
    #[default]
    Block,
    /// The operator emits a warning event and uses the image without pinning a digest.
    Warn,
}

/// The settings that a Helm chart cluster lacks. `ClusterSpec` has the others.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct OperatorSpec {
    /// `spec.paused`; `None` when absent.
    pub paused: Option<bool>,
    /// `spec.profile`. The operator does not reconcile a cluster that has no profile.
    pub profile: Option<String>,
    /// The first domain of the servers' ACME certificate. The servers accept no other TLS name.
    pub acme_domain: Option<String>,
    /// `spec.configuration.listener.proxyProtocolBehavior`.
    pub proxy_protocol: Option<String>,
    /// `spec.upgrade.strategy` is `BlueGreen`.
    pub blue_green: bool,
    /// `spec.upgrade.blueGreen`, which is read regardless of the strategy.
    pub blue_green_spec: BlueGreenSpec,
    /// `spec.upgrade.preUpgradeSnapshot`.
    pub pre_upgrade_snapshot: bool,
    /// `spec.upgrade.requests.retry`.
    pub retry_request: Option<String>,
    /// `spec.backup.schedule`.
    pub backup_schedule: Option<String>,
    /// `spec.upgrade.image`, or `executorImage` for operators that use that field name.
    pub executor_image: Option<String>,
    /// The role of OpenBao's JWT auth method that baoctl logs in with: `spec.upgrade.jwtAuthRole`,
    /// or the default for this operator.
    pub jwt_role: String,
    /// What the roles that self-initialization has created for the operator must accept.
    pub role_bindings: Vec<RoleBinding>,
    /// `spec.unseal.type`, or `static` if it is absent.
    pub unseal: String,
    /// The operator verifies the server image: `spec.imageVerification.enabled`, which the
    /// Hardened profile turns on by default.
    pub verifies_images: bool,
    /// Set if the operator verifies the images of its Jobs: `spec.operatorImageVerification`, which
    /// the Hardened profile turns on by default.
    pub job_image_policy: Option<ImageFailurePolicy>,
    /// The objects that the spec names, and the privileged features that it uses.
    pub references: Vec<Reference>,
}
