//! Builds the command that starts an upgrade, for users to paste.

use std::fmt;

use crate::model::{
    advice::command::Command,
    blue_green::blue_green_run::Until,
    check::{CheckId, missing_flag::MissingFlag, one_way_limit::OneWayLimit, waiver::Waiver},
    names::ClusterRef,
    run::{
        record::RunRecord,
        run_kind::{ChartRun, OnDeleteRun, PartitionRun, RunKind, TargetSource},
    },
    version::Version,
};

/// The arguments of the command. A field that is `None` is omitted, so its default applies.
#[derive(Debug, Clone, Copy)]
pub struct UpgradeLine<'a> {
    /// The subcommand and its mode.
    pub opening: Opening,
    /// The cluster to upgrade.
    pub cluster: &'a ClusterRef,
    /// The version to reach.
    pub to: &'a Version,
    /// `--order`.
    pub order: Option<&'a str>,
    /// Flags specific to this kind of upgrade, such as where it stops. Can be empty.
    pub options: &'a str,
    /// `--image`.
    pub image: Option<&'a str>,
    /// The waived safety rules. Each adds its flag to the command, such as `--allow-downtime`.
    pub waivers: &'a [Waiver],
    /// The value of `--accept-one-way`. Without one, that flag accepts every irreversible change.
    pub(crate) one_way_limit: Option<OneWayLimit>,
    /// `--snapshot`.
    pub snapshot: Option<&'a str>,
}

/// The ways to begin an upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Opening {
    /// A rolling upgrade.
    Rolling,
    /// A rolling restart on the current version.
    Restart,
    /// A rolling upgrade that first writes the image to the Helm chart's pod template.
    SetImage,
    /// A blue/green upgrade.
    BlueGreen,
    /// A takeover of the operator's unfinished upgrade. The version and image come from the
    /// OpenBaoCluster.
    TakeOver {
        /// Whether baoctl writes only to the OpenBaoCluster.
        cr_only: bool,
    },
}

impl<'a> UpgradeLine<'a> {
    /// What a record says about its run. The rest of the user's flags are added when it is printed.
    pub(crate) fn of(run: &'a RunRecord, cluster: &'a ClusterRef) -> Self {
        let is_redirected = run.superseded.is_some() && run.kind().replaces_pods();
        Self {
            opening: match run.kind() {
                _ if run.took_over && !is_redirected => Opening::TakeOver {
                    cr_only: run.cr_only,
                },
                RunKind::Partition(PartitionRun::BlueGreen) => Opening::BlueGreen,
                RunKind::Partition(PartitionRun::Restart)
                | RunKind::Chart(ChartRun::Restart)
                | RunKind::OnDelete(OnDeleteRun::Restart) => Opening::Restart,
                RunKind::Chart(ChartRun::SetImage) => Opening::SetImage,
                RunKind::Partition(PartitionRun::Rolling | PartitionRun::CrOnly)
                | RunKind::Chart(ChartRun::Rollout)
                | RunKind::OnDelete(OnDeleteRun::Rolling) => Opening::Rolling,
            },
            cluster,
            to: &run.target.version,
            order: None,
            options: match run.blue_green.as_ref().map(|colours| colours.until) {
                _ if run.took_over && is_redirected => "--take-over",
                _ if run.took_over => "",
                _ if run.until_no_return => "--until-point-of-no-return",
                Some(Until::Done) | None => "",
                Some(until) => until.flag(),
            },
            image: (run.kind().target_source() != TargetSource::Template)
                .then_some(run.target.image.as_str()),
            waivers: &run.waivers,
            one_way_limit: (run.from.line() < run.target.version.line())
                .then(|| OneWayLimit::of(&run.target.version)),
            snapshot: run.snapshot_wanted.as_deref(),
        }
    }

    /// The command that starts a run that the cluster has no record of.
    pub(crate) fn to_start(run: &'a RunRecord, cluster: &'a ClusterRef) -> Command {
        if run.took_over && run.abandoned.is_some() {
            return Command::baoctl("upgrade rollback", cluster).arg("--take-over");
        }
        Self::of(run, cluster).command().words(run.verify_flag())
    }

    /// The words that identify the run.
    pub(crate) fn opening_command(&self) -> Command {
        let start = |subcommand| Command::baoctl(subcommand, self.cluster);
        match self.opening {
            Opening::Rolling => start("upgrade rolling").flag("--to", self.to),
            Opening::Restart => start("upgrade rolling").arg("--restart"),
            Opening::SetImage => start("upgrade rolling")
                .arg("--set-image")
                .flag("--to", self.to),
            Opening::BlueGreen => start("upgrade bluegreen").flag("--to", self.to),
            Opening::TakeOver { cr_only: false } => start("resume").arg("--take-over"),
            Opening::TakeOver { cr_only: true } => start("resume").words("--take-over --cr-only"),
        }
    }

    pub(crate) fn command(&self) -> Command {
        let names_target = matches!(
            self.opening,
            Opening::Rolling | Opening::SetImage | Opening::BlueGreen
        );
        let command = self
            .opening_command()
            .optional("--order", self.order)
            .args(self.options.split_whitespace())
            .optional("--image", self.image.filter(|_| names_target));
        let waived = self.waivers.iter().fold(command, |command, waiver| {
            match (waiver, self.one_way_limit) {
                (Waiver::AcceptOneWay, Some(limit)) => {
                    command.arg(MissingFlag::AcceptOneWay(Some(limit)))
                }
                (Waiver::IgnoreCheck(id), _) if *id != CheckId::TrialServer => {
                    command.flag("--ignore-check", id)
                }
                (flag, _) => command.arg(flag),
            }
        });
        waived.optional("--snapshot", self.snapshot)
    }
}

impl fmt::Display for UpgradeLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.command().fmt(f)
    }
}
