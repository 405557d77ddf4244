//! Builds the command that starts an upgrade, for users to paste.

use std::fmt;

use super::{check_id, command::Command, names::ClusterRef, version::Version, waiver::Waiver};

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

impl UpgradeLine<'_> {
    pub(crate) fn command(&self) -> Command {
        let start = |subcommand| Command::baoctl(subcommand, self.cluster);
        let command = match self.opening {
            Opening::Rolling => start("upgrade rolling").flag("--to", self.to),
            Opening::Restart => start("upgrade rolling").arg("--restart"),
            Opening::SetImage => start("upgrade rolling")
                .arg("--set-image")
                .flag("--to", self.to),
            Opening::BlueGreen => start("upgrade bluegreen").flag("--to", self.to),
            Opening::TakeOver { cr_only: false } => start("resume").arg("--take-over"),
            Opening::TakeOver { cr_only: true } => start("resume").words("--take-over --cr-only"),
        };
        let names_target = matches!(
            self.opening,
            Opening::Rolling | Opening::SetImage | Opening::BlueGreen
        );
        let command = command
            .optional("--order", self.order)
            .args(self.options.split_whitespace())
            .optional("--image", self.image.filter(|_| names_target));
        let waived = self
            .waivers
            .iter()
            .fold(command, |command, waiver| match waiver {
                Waiver::IgnoreCheck(id) if id != check_id::TRIAL_SERVER => {
                    command.flag("--ignore-check", id)
                }
                flag => command.arg(flag),
            });
        waived.optional("--snapshot", self.snapshot)
    }
}

impl fmt::Display for UpgradeLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.command().fmt(f)
    }
}
