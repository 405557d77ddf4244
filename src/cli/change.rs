//! The flags of the commands that change a cluster.

use std::{path::PathBuf, str::FromStr, time::Duration};

use clap::{Args, ValueEnum};

use crate::model::{
    check::{one_way_limit::OneWayLimit, waiver::Waiver},
    image::is_reference,
    run::intent::{OrderChoice, StepDownVia},
};

use super::{
    access::AccessArgs,
    duration,
    one_way::{OneWayConsent, SWITCHED_ON},
    reports::ReportArgs,
    trial::TrialArgs,
    verify::VerifyArgs,
    version_data::VersionDataArgs,
};

/// The flags shared by `resume` and the `upgrade` subcommands.
#[derive(Debug, Clone, Args)]
pub struct ChangeArgs {
    /// The flags that control the run.
    #[command(flatten)]
    pub run: RunArgs,
    #[command(flatten)]
    pub verify: VerifyArgs,
    #[command(flatten)]
    pub trial: TrialArgs,
    #[command(flatten)]
    pub version_data: VersionDataArgs,
    /// The flags that waive safety rules.
    #[command(flatten)]
    pub waivers: WaiverArgs,
    /// The flags for writes that the operator's admission policy would deny.
    #[command(flatten)]
    pub lock: LockArgs,
    /// How to reach OpenBao.
    #[command(flatten)]
    pub access: AccessArgs,
    /// The report and recording files to write.
    #[command(flatten)]
    pub reports: ReportArgs,
}

/// The flag of the commands that can run without a person.
#[derive(Debug, Clone, Args)]
pub struct UnattendedArg {
    /// Run without a person, also on a timer. Implies --yes
    ///
    /// The checks are the same as without this flag. The command also leaves a person's pause
    /// alone, tests that the next change could be applied, and stores its result. A halted run stays
    /// halted until its cause is gone, or what is declared changes.
    #[arg(long, help_heading = None)]
    pub unattended: bool,
}

/// The flag that sets the pod order of a rolling upgrade.
#[derive(Debug, Clone, Args)]
pub struct OrderArgs {
    /// Order in which to replace the pods. With auto, leadership moves only once, whichever pod
    /// is the leader
    #[arg(long, value_enum, value_name = "ORDER", default_value_t)]
    pub order: OrderArg,
}

/// Flags of the commands that run an upgrade.
#[derive(Debug, Clone, Args)]
pub struct RunArgs {
    /// Skip the confirmation prompt
    ///
    /// Safety checks still apply, and an irreversible upgrade still requires --accept-one-way.
    #[arg(short, long)]
    pub yes: bool,
    /// Stop at a safe point if the run takes longer than this
    ///
    /// The exit code is 124, and you can resume the run.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub timeout: Option<Duration>,
    /// Maximum time for a new pod to become Ready, respond and catch up. Replaying a database of
    /// several gigabytes can take 20 minutes
    ///
    /// If the pods' startup probe allows a longer start, the default is that time plus 2 minutes.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse, default_value = "12m")]
    pub start_timeout: Duration,
    /// Save a verified Raft snapshot to this file or directory before upgrading
    ///
    /// In a directory, each run that restarts a server adds a file, and baoctl deletes none.
    /// If the run stopped before taking its snapshot, pass this flag again when you resume.
    /// At a terminal, a required snapshot has a default directory, which the plan shows.
    #[arg(long, value_name = "FILE")]
    pub snapshot: Option<PathBuf>,
    /// Overwrite the --snapshot file if it exists
    #[arg(long, requires = "snapshot")]
    pub force: bool,
    /// End a pause that another user requested with `baoctl pause`
    ///
    /// If spec.paused was set in another way, this lets baoctl unpause the operator briefly, so that
    /// it renders the pod template.
    #[arg(long)]
    pub end_pause: bool,
    /// How to ask the leader to step down
    #[arg(long, value_enum, value_name = "HOW", default_value_t)]
    pub step_down_via: StepDownArg,
    /// Evict the old leader if its step-down hangs for this long, the other voters have a
    /// quorum and the pod is due for replacement. At least 15s; a value above 30m disables
    /// the eviction
    #[arg(long, value_name = "DURATION", value_parser = step_down_timeout, default_value = "30s")]
    pub(crate) step_down_timeout: Duration,
}

/// Parses the value of `--image`.
pub(crate) fn parse_image(text: &str) -> Result<String, String> {
    if is_reference(text) {
        Ok(text.to_owned())
    } else {
        Err("expected an image reference such as registry.example.com/openbao:2.7.2".to_owned())
    }
}

/// Parses `--step-down-timeout`, with a minimum of 15 s. A shorter timeout could evict a leader
/// whose step-down is proceeding normally.
fn step_down_timeout(text: &str) -> Result<Duration, String> {
    let timeout = duration::parse(text)?;
    if timeout < Duration::from_secs(15) {
        return Err("must be at least 15s".to_owned());
    }
    Ok(timeout)
}

/// The flags that each waive one safety rule.
#[derive(Debug, Clone, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "flags, each by itself")]
#[command(next_help_heading = "Waivers")]
pub struct WaiverArgs {
    /// Continue even if this preflight check fails; can be repeated
    #[arg(long, value_name = "ID")]
    pub ignore_check: Vec<String>,
    /// Accept that a cluster of one or two replicas is down while a pod restarts. If the
    /// Helm chart's disruption budget never allows an eviction, delete the pods instead
    #[arg(long)]
    pub allow_downtime: bool,
    /// Continue without the snapshot that the OpenBaoCluster or an irreversible upgrade requires
    #[arg(long)]
    pub allow_no_snapshot: bool,
    /// Accept that the upgrade is irreversible
    ///
    /// After a server on the target version becomes leader, no server on the old version can lead
    /// again. With a minor version, such as --accept-one-way=2.7, you accept only upgrades up to
    /// that version, so the flag can stay in a pipeline.
    #[arg(
        long,
        value_name = "VERSION",
        num_args = 0..=1,
        require_equals = true,
        default_value = "false",
        default_missing_value = SWITCHED_ON,
        hide_default_value = true
    )]
    pub(crate) accept_one_way: OneWayConsent,
    /// Wait up to 30 minutes for the key holders to unseal each new pod. The cluster has one
    /// voter fewer while a pod is sealed. At a terminal, the confirmation covers this
    #[arg(long)]
    pub wait_for_unseal: bool,
    /// Upgrade a Helm chart cluster without an OpenBao token. baoctl cannot read the Raft
    /// configuration or request a step-down, so the leader transfers leadership when it shuts
    /// down
    #[arg(long)]
    pub no_token: bool,
}

impl WaiverArgs {
    pub(crate) fn of(waivers: &[Waiver]) -> Self {
        let mut flags = Self::default();
        for waiver in waivers {
            match waiver {
                Waiver::IgnoreCheck(id) => flags.ignore_check.push(id.to_string()),
                Waiver::AllowDowntime => flags.allow_downtime = true,
                Waiver::AllowNoSnapshot => flags.allow_no_snapshot = true,
                Waiver::AcceptOneWay => flags.accept_one_way = OneWayConsent::Any,
                Waiver::WaitForUnseal => flags.wait_for_unseal = true,
                Waiver::NoToken => flags.no_token = true,
            }
        }
        flags
    }

    pub(crate) const fn one_way_limit(&self) -> Option<OneWayLimit> {
        match self.accept_one_way {
            OneWayConsent::UpTo(limit) => Some(limit),
            OneWayConsent::None | OneWayConsent::Any => None,
        }
    }

    /// The waivers that were given.
    #[must_use]
    pub fn waivers(&self) -> Vec<Waiver> {
        let ignored = self
            .ignore_check
            .iter()
            .map(|it| Waiver::IgnoreCheck(it.as_str().into()));
        let named = [
            (self.allow_downtime, Waiver::AllowDowntime),
            (self.allow_no_snapshot, Waiver::AllowNoSnapshot),
            (
                self.accept_one_way == OneWayConsent::Any,
                Waiver::AcceptOneWay,
            ),
            (self.wait_for_unseal, Waiver::WaitForUnseal),
            (self.no_token, Waiver::NoToken),
        ];
        ignored
            .chain(
                named
                    .into_iter()
                    .filter_map(|(given, waiver)| given.then_some(waiver)),
            )
            .collect()
    }
}

/// The flags for writing objects that the operator manages. Its admission policy, the "admission
/// lock", denies such writes by other users.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Operator admission lock")]
pub struct LockArgs {
    /// Impersonate the operator for writes that the lock denies
    ///
    /// Needed only if you lack the maintenance permission, which `baoctl rbac` grants and baoctl
    /// uses without a flag. baoctl discovers the operator's ServiceAccount unless you name it.
    #[arg(
        long,
        value_name = "NAMESPACE/NAME",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = ""
    )]
    pub as_operator: Option<OperatorAccount>,
    /// Use the maintenance permission without first testing whether the lock requires it
    #[arg(long, hide = true, conflicts_with = "as_operator")]
    pub maintenance_override: bool,
}

/// The value of `--as-operator`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OperatorAccount {
    /// Discover the operator's ServiceAccount.
    Find,
    /// Use this ServiceAccount.
    Named {
        /// Its namespace.
        namespace: String,
        /// Its name.
        name: String,
    },
}

impl FromStr for OperatorAccount {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.is_empty() {
            return Ok(Self::Find);
        }
        match text.split_once('/') {
            Some((namespace, name))
                if !namespace.is_empty() && !name.is_empty() && !name.contains('/') =>
            {
                Ok(Self::Named {
                    namespace: namespace.to_owned(),
                    name: name.to_owned(),
                })
            }
            _ => Err("specify the ServiceAccount as NAMESPACE/NAME".to_owned()),
        }
    }
}

/// The value of `--order`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum OrderArg {
    /// Use the order with the fewest leader changes
    #[default]
    Auto,
    /// Use the operator's order: highest ordinal first, with leadership on ordinal 0
    ReverseOrdinal,
    /// Replace the standbys first, then the leader
    LeaderLast,
}

impl From<OrderArg> for OrderChoice {
    fn from(order: OrderArg) -> Self {
        match order {
            OrderArg::Auto => Self::Auto,
            OrderArg::ReverseOrdinal => Self::ReverseOrdinal,
            OrderArg::LeaderLast => Self::LeaderLast,
        }
    }
}

/// The value of `--step-down-via`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum StepDownArg {
    /// Send the request directly to the leader
    #[default]
    Direct,
    /// Run the operator's executor Job
    Job,
}

impl From<StepDownArg> for StepDownVia {
    fn from(via: StepDownArg) -> Self {
        match via {
            StepDownArg::Direct => Self::Direct,
            StepDownArg::Job => Self::Job,
        }
    }
}
