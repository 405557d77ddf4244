//! `baoctl rbac`.

use clap::{
    Arg, ArgAction, ArgMatches, Args, ValueEnum,
    builder::{PossibleValue, PossibleValuesParser, TypedValueParser},
    parser::ValueSource,
};

use crate::model::rights::{Purpose, RecoveryPurpose, Subject};

use super::change::{OperatorAccount, StepDownArg};

/// The operator's ServiceAccount in its published manifests.
const OPERATOR: &str = "openbao-operator-system/openbao-operator-controller";

/// Flags of `baoctl rbac`.
#[derive(Debug, Clone, Args)]
pub struct RbacArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// Command to grant permissions for
    #[arg(long = "for", value_parser = purposes(), value_name = "COMMAND", default_value = "rolling")]
    pub purpose: PurposeArg,
    /// Subject to bind the Role to; can be repeated
    ///
    /// Use user:NAME, group:NAME, serviceaccount:NAME or serviceaccount:NAMESPACE:NAME. Without a
    /// subject, only the Role is printed.
    #[arg(long, value_name = "KIND:NAME")]
    pub subject: Vec<Subject>,
    /// Grant the permissions for upgrading with --as-operator
    ///
    /// Allows impersonating the operator's ServiceAccount, instead of the writes that the
    /// admission lock denies.
    #[arg(
        long,
        value_name = "NAMESPACE/NAME",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = OPERATOR,
        conflicts_with = "openbao_policy"
    )]
    pub as_operator: Option<OperatorAccount>,
    /// Grant the permissions for upgrading with --maintenance-override
    #[arg(long, conflicts_with_all = ["openbao_policy", "as_operator", "set_image"])]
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
}

/// The values of `--for` that name recovery commands, as (value, purpose, help text). They are not
/// in [`PurposeArg`], because adding variants would break the public API.
const RECOVERY: [(&str, RecoveryPurpose, &str); 5] = [
    (
        "snapshot",
        RecoveryPurpose::Snapshot,
        "`baoctl snapshot save`",
    ),
    (
        "repair",
        RecoveryPurpose::Repair,
        "`baoctl repair` and `baoctl restore`",
    ),
    ("restore", RecoveryPurpose::Repair, "The same as repair"),
    ("migrate", RecoveryPurpose::Migrate, "`baoctl migrate`"),
    (
        "new-volume",
        RecoveryPurpose::NewVolume,
        "A repair that gives a server a new volume. This adds a ClusterRole",
    ),
];

/// Returns the parser for `--for`. A `RECOVERY` value parses as `PurposeArg::Status`, because the
/// recovery commands need the permissions of `status` plus their own. `recovery_purpose` reads the
/// actual value.
fn purposes() -> impl TypedValueParser<Value = PurposeArg> {
    let released = PurposeArg::value_variants()
        .iter()
        .filter_map(ValueEnum::to_possible_value);
    let recovery = RECOVERY.map(|(name, _, help)| PossibleValue::new(name).help(help));
    PossibleValuesParser::new(released.chain(recovery))
        .map(|name| PurposeArg::from_str(&name, false).unwrap_or(PurposeArg::Status))
}

pub(super) fn self_init_flag() -> Arg {
    let help = "Print a repair login for the operator's spec.selfInit.requests";
    let details = "The requests create an OpenBao policy and a JWT role for `baoctl repair` and \
                   `baoctl restore`. Use --service-account to choose the role's ServiceAccount.";
    Arg::new("self_init")
        .long("self-init")
        .action(ArgAction::SetTrue)
        .conflicts_with_all([
            "openbao_policy",
            "subject",
            "as_operator",
            "maintenance_override",
            "set_image",
        ])
        .help(help)
        .long_help(format!("{help}\n\n{details}"))
}

pub(super) fn rolling_update_flag() -> Arg {
    Arg::new("rolling_update")
        .long("rolling-update")
        .action(ArgAction::SetTrue)
        .conflicts_with_all([
            "openbao_policy",
            "as_operator",
            "maintenance_override",
            "self_init",
        ])
        .help("Allow holding the rollout of a Helm chart cluster that uses RollingUpdate")
}

pub(super) fn step_down_flag() -> Arg {
    Arg::new("step_down_via")
        .long("step-down-via")
        .value_name("HOW")
        .value_parser(clap::value_parser!(StepDownArg))
        .conflicts_with_all(["openbao_policy", "self_init", "rolling_update", "set_image"])
        .help("Grant the permissions for upgrading with this --step-down-via")
}

/// The value of `rbac --step-down-via` in the whole command line.
pub(super) fn step_down(matches: &ArgMatches) -> StepDownArg {
    let rbac = matches.subcommand_matches("rbac");
    rbac.and_then(|it| it.get_one("step_down_via").copied())
        .unwrap_or_default()
}

/// Whether the whole command line has `rbac --rolling-update`.
pub(super) fn is_rolling_update(matches: &ArgMatches) -> bool {
    matches
        .subcommand_matches("rbac")
        .is_some_and(|it| it.get_flag("rolling_update"))
}

/// Whether the whole command line has `rbac --self-init`.
pub(super) fn is_self_init(matches: &ArgMatches) -> bool {
    matches
        .subcommand_matches("rbac")
        .is_some_and(|it| it.get_flag("self_init"))
}

/// Returns the recovery purpose that `rbac --for` names, if any. `matches` is the whole command
/// line. With `--self-init`, the default is `repair`.
pub(super) fn recovery_purpose(matches: &ArgMatches) -> Option<RecoveryPurpose> {
    let rbac = matches.subcommand_matches("rbac")?;
    if is_self_init(matches) && rbac.value_source("purpose") == Some(ValueSource::DefaultValue) {
        return Some(RecoveryPurpose::Repair);
    }
    let given = rbac.get_raw("purpose")?.next()?;
    RECOVERY
        .iter()
        .find(|(name, ..)| given == *name)
        .map(|(_, purpose, _)| *purpose)
}

/// The value of `--for`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum PurposeArg {
    /// `baoctl status`
    Status,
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
}

impl From<PurposeArg> for Purpose {
    fn from(purpose: PurposeArg) -> Self {
        match purpose {
            PurposeArg::Status => Self::Status,
            PurposeArg::Pause => Self::Pause,
            PurposeArg::Preflight => Self::Preflight,
            PurposeArg::Rolling => Self::Rolling,
            PurposeArg::BlueGreen => Self::BlueGreen,
        }
    }
}
