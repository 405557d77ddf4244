//! The commands of a blue/green upgrade.

use std::time::Duration;

use clap::{Args, ValueEnum};

use crate::model::{blue_green_run::Until, version::Version};

use super::{change::ChangeArgs, duration, image};

/// Flags of `baoctl upgrade bluegreen`.
#[derive(Debug, Clone, Args)]
pub struct BlueGreenArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// The target version. Defaults to spec.version
    // The field's type is released API, so `DECLARED` stands for an omitted flag.
    #[arg(long, value_name = "VERSION", default_value = DECLARED_WORD, hide_default_value = true, value_parser = target)]
    pub to: Version,
    /// The target image. Defaults to the declared image, or the current repository with the new tag
    #[arg(long, value_name = "IMAGE", value_parser = image::parse)]
    pub image: Option<String>,
    /// How far to go: green in step and without votes, green serving and blue
    /// without votes, or blue gone. By default `done`, or `ready` where
    /// spec.upgrade.blueGreen.autoPromote is false
    #[arg(long, value_enum, value_name = "POINT")]
    pub until: Option<UntilArg>,
    /// How long to watch green serve before blue is removed; not at all by default
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub soak: Option<Duration>,
    /// Delete blue's volumes with it. They are kept otherwise, and stand in the
    /// way of an upgrade back to that very version and image
    #[arg(long)]
    pub delete_blue_volumes: bool,
    /// Delete volumes of green's name that an earlier try has left, with what is
    /// on them
    #[arg(long)]
    pub delete_leftover_volumes: bool,
    /// Print the plan; change nothing
    #[arg(long)]
    pub dry_run: bool,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// What every change takes.
    #[command(flatten)]
    pub change: ChangeArgs,
}

impl BlueGreenArgs {
    /// `--to`, or `None` if it was omitted.
    #[must_use]
    pub fn version(&self) -> Option<&Version> {
        Some(&self.to).filter(|version| **version != DECLARED)
    }
}

const DECLARED_WORD: &str = "spec.version";
const DECLARED: Version = Version::new(0, 0, 0);

fn target(text: &str) -> Result<Version, String> {
    if text == DECLARED_WORD {
        return Ok(DECLARED);
    }
    match text.parse::<Version>() {
        Ok(version) if version == DECLARED => Err("0.0.0 is not an OpenBao release".to_owned()),
        parsed => parsed.map_err(|error| error.to_string()),
    }
}

/// Flags of `baoctl upgrade promote`.
#[derive(Debug, Clone, Args)]
pub struct PromoteArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// How far to go
    #[arg(long, value_enum, value_name = "POINT", default_value = "done")]
    pub until: UntilArg,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// What every change takes.
    #[command(flatten)]
    pub change: ChangeArgs,
}

/// Flags of `baoctl upgrade abort` and `baoctl upgrade rollback`.
#[derive(Debug, Clone, Args)]
pub struct WayBackArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// What every change takes.
    #[command(flatten)]
    pub change: ChangeArgs,
}

/// `--until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum UntilArg {
    /// Green is in step and has no votes
    Ready,
    /// Green leads and serves; blue runs on without votes
    Cutover,
    /// Blue is gone
    Done,
}

impl From<UntilArg> for Until {
    fn from(until: UntilArg) -> Self {
        match until {
            UntilArg::Ready => Self::Ready,
            UntilArg::Cutover => Self::Cutover,
            UntilArg::Done => Self::Done,
        }
    }
}
