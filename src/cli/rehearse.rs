//! `baoctl rehearse`.

use std::{num::NonZeroU32, ops::Range, path::PathBuf, str::FromStr, time::Duration};

use clap::{Args, Subcommand};

use crate::model::version::Version;

use super::{
    blue_green::UntilArg,
    change::{OrderArg, WaiverArgs},
    duration,
    fleet::RehearseFleetArgs,
    help,
};

/// The subcommands of `baoctl rehearse`.
#[derive(Debug, Clone, Subcommand)]
pub enum RehearseCommand {
    /// Simulate a rolling upgrade
    #[command(after_help = help::REHEARSE_EXAMPLES)]
    Rolling(Box<RehearseArgs>),
    /// Simulate a blue/green upgrade
    #[command(name = "bluegreen", after_help = help::REHEARSE_BLUE_GREEN_EXAMPLES)]
    BlueGreen(Box<RehearseBlueGreenArgs>),
    /// Simulate the upgrade of a fleet file
    Fleet(Box<RehearseFleetArgs>),
}

impl RehearseCommand {
    /// Returns the flags that `rehearse rolling` and `rehearse bluegreen` share. For `rehearse
    /// fleet`, returns defaults.
    #[must_use]
    pub const fn arguments(&self) -> &RehearseArgs {
        match self {
            Self::Rolling(arguments) => arguments,
            Self::BlueGreen(arguments) => &arguments.common,
            Self::Fleet(arguments) => &arguments.single,
        }
    }

    pub(super) fn arguments_mut(&mut self) -> &mut RehearseArgs {
        match self {
            Self::Rolling(arguments) => arguments,
            Self::BlueGreen(arguments) => &mut arguments.common,
            Self::Fleet(arguments) => &mut arguments.single,
        }
    }

    /// Returns the shared flags. For `rehearse bluegreen`, also copies `--until` and `--soak` into
    /// the `coloured` field.
    #[must_use]
    pub fn with_strategy(&self) -> RehearseArgs {
        let coloured = match self {
            Self::Rolling(_) | Self::Fleet(_) => None,
            Self::BlueGreen(arguments) => Some(ColouredArgs {
                until: arguments.until,
                soak: arguments.soak,
            }),
        };
        RehearseArgs {
            coloured,
            ..self.arguments().clone()
        }
    }
}

/// The settings that only `baoctl rehearse bluegreen` has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ColouredArgs {
    /// The stage at which the simulated run stops and waits to be promoted.
    pub until: Option<UntilArg>,
    /// How long to monitor green after the cutover.
    pub soak: Option<Duration>,
}

/// Flags of `baoctl rehearse bluegreen`.
#[derive(Debug, Clone, Args)]
pub struct RehearseBlueGreenArgs {
    /// The flags shared with `rehearse rolling`.
    #[command(flatten)]
    pub common: RehearseArgs,
    /// Stop at this stage, then promote ten seconds later
    #[arg(long, value_enum, value_name = "POINT", help_heading = "Blue/green")]
    pub until: Option<UntilArg>,
    /// Time to monitor green after the cutover, before removing blue
    ///
    /// By default, there is no soak period.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse, help_heading = "Blue/green")]
    pub soak: Option<Duration>,
}

/// Flags of `baoctl rehearse`.
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent switches of the command line"
)]
#[derive(Debug, Clone, Default, Args)]
pub struct RehearseArgs {
    /// Target version
    #[arg(long, value_name = "VERSION", required_unless_present_any = ["scenario", "restart"])]
    pub to: Option<Version>,
    /// Simulate a rolling restart on the current version
    #[arg(long, conflicts_with_all = ["to", "scenario", "order", "back", "any_cluster", "unpauses"])]
    pub restart: bool,
    /// Version that the simulated cluster starts on
    #[arg(long, value_name = "VERSION")]
    pub from: Option<Version>,
    /// Number of voters: 1, 2, 3, 5 or 7
    #[arg(long, value_name = "N")]
    pub replicas: Option<u32>,
    /// Ordinal of the leader
    #[arg(long, value_name = "K")]
    pub leader: Option<u32>,
    /// Scenario file that describes the cluster, upgrade and faults
    #[arg(long, value_name = "FILE")]
    pub scenario: Option<PathBuf>,
    /// Order in which to replace the pods. With auto, leadership moves only once, whichever pod
    /// is the leader
    #[arg(long, value_enum, value_name = "ORDER")]
    pub order: Option<OrderArg>,
    /// Random seed; the same seed gives identical output
    #[arg(long, value_name = "N", default_value_t = 1, conflicts_with = "seeds")]
    pub seed: u64,
    /// Simulation speed as a multiple of real time: 1 to 1000, or max. Defaults to 3 on a
    /// terminal, and to max otherwise
    #[arg(long, value_name = "X", conflicts_with = "seeds")]
    pub speed: Option<Speed>,
    /// Simulate a Helm chart cluster after `helm upgrade`
    #[arg(long, conflicts_with_all = ["scenario", "from_cluster", "order", "unpauses"])]
    pub chart: bool,
    /// With --chart, simulate an upgrade with --set-image
    ///
    /// The pod template still has the old image when the rehearsal starts.
    #[arg(long, requires = "chart", conflicts_with = "restart")]
    pub set_image: bool,
    /// Model the simulation on this real cluster, which is only read
    #[arg(long, value_name = "CLUSTER", conflicts_with_all = ["scenario", "from", "replicas", "leader"])]
    pub from_cluster: Option<String>,
    /// Save the rehearsal as a scenario file
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
    /// Run once per seed from A to B, excluding B, and print a summary
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    pub seeds: Option<Range<u64>>,
    /// Stop starting rehearsals after this duration
    ///
    /// The completed rehearsals are reported.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse, requires = "seeds")]
    pub timeout: Option<Duration>,
    /// Kill baoctl at each of its writes, or only at write K, then run it again and compare the
    /// final cluster state. Each write is tested three times: before the request, before the
    /// response and after the response
    #[arg(long, value_name = "K", num_args = 0..=1, default_missing_value = "every", conflicts_with_all = ["seeds", "faults"])]
    pub crashes: Option<Writes>,
    /// Unpause the operator at each of baoctl's writes. Each write is tested twice: once while
    /// baoctl continues, and once with baoctl killed and run again a minute later
    #[arg(long, conflicts_with_all = ["seeds", "faults", "crashes"])]
    pub unpauses: bool,
    /// Simulate a permanent hang at each of baoctl's writes, and shortly after each: first of the
    /// network, then of the cluster. baoctl must exit without intervention
    #[arg(long, conflicts_with_all = ["seeds", "faults", "crashes", "unpauses"])]
    pub standstills: bool,
    /// After baoctl is killed or halts, roll back to the original version
    #[arg(long)]
    pub back: bool,
    /// Generate a different cluster for each seed: 1, 3, 5 or 7 voters, any leader, any order, a
    /// reversible or irreversible upgrade, different operator generations, and sometimes a rollback,
    /// a take-over, --snapshot or --verify
    #[arg(long, conflicts_with_all = [
        "scenario", "from", "replicas", "leader", "order", "from_cluster", "back", "crashes",
        "unpauses", "standstills", "save",
    ])]
    pub any_cluster: bool,
    /// Random faults to inject: none, some or all
    ///
    /// `some` injects one or two faults for each seed, and `all` injects up to six. You can also
    /// list the faults to choose from, such as F1,F11,F24.
    #[arg(long, value_name = "WHICH", default_value = "none")]
    pub faults: Chance,
    /// Take a snapshot to this file first, and delete it afterwards
    ///
    /// In a series, each rehearsal uses its own file.
    #[arg(long, value_name = "FILE")]
    pub snapshot: Option<PathBuf>,
    /// Waivers. By default, a rehearsal accepts an irreversible upgrade without `--accept-one-way`.
    #[command(flatten)]
    pub waivers: WaiverArgs,
    /// The blue/green settings. `with_strategy` sets them for `rehearse bluegreen`.
    #[arg(skip)]
    pub coloured: Option<ColouredArgs>,
}

/// The value of `--speed`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Speed {
    /// This multiple of real time.
    Times(NonZeroU32),
    /// As fast as the machine can.
    Max,
}

impl FromStr for Speed {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "max" {
            return Ok(Self::Max);
        }
        text.parse::<NonZeroU32>()
            .ok()
            .filter(|times| times.get() <= 1000)
            .map(Self::Times)
            .ok_or_else(|| "must be a whole number from 1 to 1000, or max".to_owned())
    }
}

/// The value of `--crashes`: the writes at which to kill baoctl.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writes {
    /// Crash at each write that a run without faults makes.
    Every,
    /// Crash only at this write, counted from 1.
    Only(u64),
}

impl FromStr for Writes {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "every" {
            return Ok(Self::Every);
        }
        text.parse()
            .ok()
            .filter(|number| *number > 0)
            .map(Self::Only)
            .ok_or_else(|| "must be the number of a write, starting from 1".to_owned())
    }
}

/// The value of `--faults`: the random faults to inject.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Chance {
    /// No random faults.
    #[default]
    None,
    /// One or two random faults.
    Some,
    /// Up to six random faults.
    All,
    /// Up to three faults, chosen from these fault numbers.
    Of(Vec<u8>),
}

impl FromStr for Chance {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "none" => Ok(Self::None),
            "some" => Ok(Self::Some),
            "all" => Ok(Self::All),
            list => list
                .split(',')
                .map(|name| {
                    name.trim()
                        .strip_prefix(['F', 'f'])
                        .and_then(|number| number.parse().ok())
                        .filter(|number| (1..=62).contains(number))
                        .ok_or_else(|| {
                            format!("{name:?} is not none, some, all, or a fault from F1 to F62")
                        })
                })
                .collect::<Result<_, _>>()
                .map(Self::Of),
        }
    }
}

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let range = text
        .split_once("..")
        .and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    match range {
        Some(range) if range.start < range.end => Ok(range),
        Some(range) if range.start > range.end => {
            Err("the range is reversed: put the lower seed first".to_owned())
        }
        Some(_) => Err("the range is empty: A..B excludes B".to_owned()),
        None => Err(format!(
            "specify the seeds as A..B, such as 0..100, each up to {}",
            u64::MAX
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::seeds;

    #[test]
    fn seeds_must_be_a_non_empty_range_of_any_size() {
        assert_eq!(seeds("0..1"), Ok(0..1));
        assert_eq!(seeds("0..18446744073709551615"), Ok(0..u64::MAX));
        for (text, why) in [
            ("5..5", "empty"),
            ("9..3", "reversed"),
            ("18446744073709551615..0", "reversed"),
            ("0..18446744073709551616", "each up to"),
            ("-1..4", "each up to"),
            ("0..=4", "each up to"),
            ("7", "A..B"),
            ("..", "A..B"),
        ] {
            let error = seeds(text).expect_err(text);
            assert!(error.contains(why), "{text}: {error}");
        }
    }
}
