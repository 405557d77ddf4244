//! `--standstills`: injects a permanent hang at each write in turn, to check that every wait in
//! baoctl times out.

use std::time::Duration;

use super::{parallel::Played, sweep::Sweep};
use crate::{
    bao::FIRST_BYTE,
    cli::rehearse::RehearseArgs,
    decide::facts::limits::START_TIMEOUT,
    error::Error,
    model::{exit_code::ExitCode, run::halt::HaltReason},
    sim::{
        fault::Fault,
        fault_target::FaultTarget,
        scenario::{Planned, Scenario, When},
    },
    ui::{Screen, document::SeedFailure},
};

/// The duration of a permanent hang: longer than any run.
const FOR_GOOD: Duration = Duration::from_hours(24);

/// The extra time allowed for request deadlines to expire when nothing responds.
const OF_DEADLINES: Duration = Duration::from_secs(75);

/// How long the pod of a hung server stays Ready. The wait for a green pod begins again after that.
const UNTIL_UNREADY: Duration = Duration::from_mins(1);

/// A delay that places the hang in the middle of the work that follows a write.
const A_MOMENT: Duration = Duration::from_millis(1500);

/// What hangs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Still {
    /// Every request from baoctl is dropped without an error.
    Network,
    /// The OpenBao servers and the controllers hang, but the API server responds.
    Cluster,
}

impl Still {
    const ALL: [Self; 2] = [Self::Network, Self::Cluster];

    /// How long a run may last after the hang begins.
    ///
    /// If the API server is unreachable, the run ends once the Lease has not been renewed for 300
    /// s. If the cluster hangs, the run normally ends after waiting 300 s for a pod to appear. A
    /// blue/green run may instead wait until the start timeout, and a snapshot download until the
    /// timeout for its first byte.
    ///
    /// Each limit also includes `OF_DEADLINES`, for the requests before and after the wait.
    fn longest(self, played: &Played) -> Duration {
        let scenario = &played.billing.scenario;
        match self {
            Self::Cluster if played.halt() == Some(HaltReason::SnapshotFailed) => {
                FIRST_BYTE + OF_DEADLINES
            }
            Self::Cluster if scenario.cluster.is_blue_green() => {
                UNTIL_UNREADY + START_TIMEOUT + OF_DEADLINES
            }
            Self::Network | Self::Cluster => Duration::from_secs(300) + OF_DEADLINES,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Network => "baoctl lost its network",
            Self::Cluster => "the cluster hung",
        }
    }

    fn faults(self, scenario: &Scenario) -> Vec<Fault> {
        let lasts = FOR_GOOD;
        match self {
            Self::Network => vec![Fault::CutOff { lasts }],
            Self::Cluster => {
                let freeze = |on| Fault::FreezeNode { on, lasts };
                let hung = hung(scenario).into_iter().map(freeze);
                hung.chain([Fault::ControllerStalled { lasts }]).collect()
            }
        }
    }
}

/// Returns the servers to hang, which is normally all of them. For blue/green, the pod names are
/// not known in advance, so it returns the leader and one standby (two of three voters).
fn hung(scenario: &Scenario) -> Vec<FaultTarget> {
    let shape = &scenario.cluster;
    if shape.is_blue_green() {
        return vec![FaultTarget::Leader, FaultTarget::Standby];
    }
    let pod = |ordinal| FaultTarget::Pod(format!("{}-{ordinal}", shape.name));
    (0..shape.replicas).map(pod).collect()
}

/// What hangs, and when.
#[derive(Debug, Clone, Copy)]
struct Point {
    still: Still,
    write: u64,
    after: Duration,
}

pub(super) fn run(
    scenario: &Scenario,
    arguments: &RehearseArgs,
    screen: Screen,
) -> Result<ExitCode, Error> {
    let sweep = Sweep {
        flag: "--standstills",
        title: "with a permanent hang at each write",
        done: "stopped",
        patient: false,
    };
    sweep.play(
        (scenario, arguments),
        screen,
        points,
        at,
        |report, point, _, played| {
            let rehearsed = &played.rehearsed;
            let Some(began) = rehearsed.faults.struck.first().map(|fault| fault.at) else {
                return;
            };
            let lasted = Duration::try_from(rehearsed.ended_at.duration_since(began));
            let lasted = lasted.unwrap_or_default();
            let longest = point.still.longest(played);
            if lasted > longest {
                report.failed(SeedFailure {
                    seed: arguments.seed,
                    message: format!(
                        "{} {} ms after write {}: baoctl exited {} s later, but the limit is {} s",
                        point.still.name(),
                        point.after.as_millis(),
                        point.write,
                        lasted.as_secs(),
                        longest.as_secs()
                    ),
                    repeat: rehearsed.repeat.to_string(),
                });
            }
        },
    )
}

fn points(writes: u64) -> Vec<Point> {
    let moments = (1..=writes).flat_map(|write| [(write, Duration::ZERO), (write, A_MOMENT)]);
    let each = |(write, after)| {
        Still::ALL.map(|still| Point {
            still,
            write,
            after,
        })
    };
    moments.flat_map(each).collect()
}

fn at(scenario: &Scenario, point: Point) -> Scenario {
    let mut still = scenario.clone();
    let when = When {
        write: Some(point.write),
        after: Some(point.after),
        ..When::default()
    };
    let faults = point.still.faults(scenario).into_iter();
    still.faults.extend(faults.map(|what| Planned {
        when: when.clone(),
        what,
    }));
    still
}
