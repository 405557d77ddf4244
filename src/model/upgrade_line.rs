//! The command that begins an upgrade, as it is printed to be pasted.

use std::fmt;

use super::{command::Command, names::ClusterRef, version::Version, waiver::Waiver};

/// Its words. What is `None` is left to the command's own choice.
#[derive(Debug, Clone, Copy)]
pub struct UpgradeLine<'a> {
    /// How it begins.
    pub opening: Opening,
    /// Of which cluster.
    pub cluster: &'a ClusterRef,
    /// The version to reach.
    pub to: &'a Version,
    /// `--order`.
    pub order: Option<&'a str>,
    /// Where it stops, and what else only this kind of upgrade takes; empty for nothing.
    pub options: &'a str,
    /// `--image`.
    pub image: Option<&'a str>,
    /// The same words on safety.
    pub waivers: &'a [Waiver],
    /// `--snapshot`.
    pub snapshot: Option<&'a str>,
}

/// The ways to begin an upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Opening {
    /// Pod by pod.
    Rolling,
    /// Pod by pod, on the version they run.
    Restart,
    /// Pod by pod, with the image put into the chart's template first.
    SetImage,
    /// With a second colour.
    BlueGreen,
    /// With what the operator left unfinished: version and image are the resource's.
    TakeOver {
        /// With writes to the resource alone.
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
                Waiver::IgnoreCheck(id) => command.flag("--ignore-check", id),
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
