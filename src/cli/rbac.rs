//! `baoctl rbac`.

use clap::{Args, ValueEnum};

use super::change::{OperatorAccount, StepDownArg};
use crate::model::rights::{Purpose, Subject};

/// The operator's ServiceAccount in its published manifests.
const OPERATOR: &str = "openbao-operator-system/openbao-operator-controller";

/// Flags of `baoctl rbac`.
#[derive(Debug, Clone, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct RbacArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// Command to grant permissions for
    #[arg(long = "for", value_enum, value_name = "COMMAND", default_value_t)]
    pub purpose: PurposeArg,
    /// Subject to bind the Role to; can be repeated
    ///
    /// Use user:NAME, group:NAME, serviceaccount:NAME or serviceaccount:NAMESPACE:NAME. Without a
    /// subject, only the Role is printed.
    #[arg(long, value_name = "KIND:NAME")]
    pub subject: Vec<Subject>,
    /// Grant the permissions for upgrading with --as-operator
    ///
    /// Replaces the maintenance permission for this cluster with the right to impersonate the operator,
    /// which reaches every cluster that it manages.
    #[arg(
        long,
        value_name = "NAMESPACE/NAME",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = OPERATOR,
        conflicts_with = "openbao_policy"
    )]
    pub as_operator: Option<OperatorAccount>,
    /// Grant the operator's maintenance permission, which is the default
    #[arg(long, hide = true, conflicts_with_all = ["openbao_policy", "as_operator", "set_image"])]
    pub maintenance_override: bool,
    /// Allow writing the Helm chart's StatefulSet, for --set-image
    #[arg(long, conflicts_with_all = ["openbao_policy", "as_operator"])]
    pub set_image: bool,
    /// Allow requesting tokens for this ServiceAccount, for a login with --service-account
    #[arg(long, value_name = "NAME", conflicts_with = "openbao_policy")]
    pub service_account: Option<String>,
    /// Print an OpenBao policy instead of a Role
    ///
    /// Use it if baoctl logs in with your own role or token. Pipe the output to
    /// `bao policy write NAME -`.
    #[arg(long, conflicts_with = "subject")]
    pub openbao_policy: bool,
    /// Allow holding the rollout of a Helm chart cluster that uses RollingUpdate
    #[arg(long, conflicts_with_all = ["openbao_policy", "as_operator", "maintenance_override", "self_init"])]
    pub rolling_update: bool,
    /// Grant the permissions for upgrading with this --step-down-via
    #[arg(long, value_enum, value_name = "HOW", conflicts_with_all = ["openbao_policy", "self_init", "rolling_update", "set_image"])]
    pub step_down_via: Option<StepDownArg>,
    /// Print baoctl's logins for the operator's spec.selfInit.requests
    ///
    /// The requests create an OpenBao policy and a JWT role for repairs, and another pair for upgrades, which
    /// operator 0.8 needs. Use --service-account to choose the ServiceAccount for repairs, and --for repair to
    /// print only that login.
    #[arg(long, conflicts_with_all = ["openbao_policy", "subject", "as_operator", "maintenance_override", "set_image"])]
    pub self_init: bool,
    /// Omit the permissions to create a throwaway server, and to exec into and patch the servers.
    /// baoctl then cannot see a new configuration
    #[arg(long)]
    pub no_trial: bool,
}

/// The value of `--for`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum PurposeArg {
    /// `baoctl status`
    Status,
    /// `baoctl preflight` in the job of a pull request. Unlike status, it cannot use the operator's
    /// login or read the Secret of its CA
    ReadOnly,
    /// `baoctl pause`
    Pause,
    /// `baoctl preflight` for a rolling upgrade. Preflight checks the account's permissions, so
    /// it needs the same ones as the upgrade
    Preflight,
    /// `baoctl upgrade rolling` and `baoctl resume`
    #[default]
    Rolling,
    /// Every blue/green command, including preflight
    #[value(name = "bluegreen")]
    BlueGreen,
    /// `baoctl snapshot save`
    Snapshot,
    /// `baoctl repair` and `baoctl restore`
    Repair,
    /// The same as repair
    Restore,
    /// `baoctl migrate`
    Migrate,
    /// A repair that gives a server a new volume. This adds a ClusterRole
    NewVolume,
}

impl From<PurposeArg> for Purpose {
    fn from(purpose: PurposeArg) -> Self {
        match purpose {
            PurposeArg::Status | PurposeArg::ReadOnly => Self::Status,
            PurposeArg::Pause => Self::Pause,
            PurposeArg::Preflight => Self::Preflight,
            PurposeArg::Rolling => Self::Rolling,
            PurposeArg::BlueGreen => Self::BlueGreen,
            PurposeArg::Snapshot => Self::Snapshot,
            PurposeArg::Repair | PurposeArg::Restore => Self::Repair,
            PurposeArg::Migrate => Self::Migrate,
            PurposeArg::NewVolume => Self::NewVolume,
        }
    }
}
