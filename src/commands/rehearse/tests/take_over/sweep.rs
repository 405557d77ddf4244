//! Stops the operator at each step of its upgrade, and runs the commands that `status` prints.

use std::time::Duration;

use serde_json::json;

use super::{BLUE_GREEN, Cluster, NEW, OLD, RESOURCE, ROLLING, between, cluster};
use crate::commands::rehearse::tests::blue_green::on_a_thread;

const TICK: Duration = Duration::from_millis(50);
/// After this long without a change, the operator has finished or is stuck.
const QUIET_TICKS: u32 = 800;

/// Summarizes the state that the operator changes, to detect each of its steps.
fn state(cluster: &Cluster) -> String {
    let status = &cluster.object(RESOURCE)["status"];
    let mut world = cluster.world.lock();
    let truth = world.servers.truth();
    let sets = world.kubernetes.sets().into_iter();
    let sets: Vec<_> = sets
        .map(|set| (set.key.name, set.partition, set.image))
        .collect();
    let pods = world.kubernetes.pods().into_iter();
    let pods: Vec<_> = pods.map(|pod| (pod.uid, pod.ready)).collect();
    let progress = [
        &status["currentVersion"],
        &status["operationLock"]["holder"],
        &status["upgrade"]["currentPartition"],
        &status["blueGreen"]["phase"],
    ];
    format!(
        "{progress:?} {sets:?} {pods:?} {:?} {:?}",
        truth.members, truth.active
    )
}

/// The number of ticks after which each new state is reached.
fn steps(cluster: &Cluster) -> Vec<u32> {
    let mut steps = vec![0];
    let mut last = state(cluster);
    for tick in 1.. {
        cluster.wait(TICK);
        let now = state(cluster);
        if now != last {
            steps.push(tick);
            last = now;
        } else if steps.last().is_some_and(|step| tick - step > QUIET_TICKS) {
            break;
        }
    }
    steps
}

/// Which suggested command the test runs to recover the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Choice {
    /// The first command that `status` prints.
    Recommended,
    /// The rollback or abort command that `status` prints, if any.
    Undo,
}

struct Sweep<'a> {
    /// Returns a cluster whose operator is about to take its first step.
    start: &'a (dyn Fn() -> Cluster + Sync),
    choice: Choice,
    operator_keeps_running: bool,
    /// The flags that a user would add when preflight or the prompt asks for them.
    flags: &'a str,
}

impl Sweep<'_> {
    /// Returns the number of states that were recovered.
    fn run(&self) -> usize {
        let mut problems = Vec::new();
        let mut recovered = 0;
        for step in steps(&(self.start)()) {
            let mut cluster = (self.start)();
            cluster.wait(TICK * step);
            if !self.operator_keeps_running {
                cluster.stop_operator();
            }
            let before = state(&cluster);
            let Some(found) = self.recover(&mut cluster) else {
                continue;
            };
            recovered += 1;
            problems.extend(found.into_iter().map(|it| {
                format!(
                    "tick {step}, {before}\n   {it}\n   now: {} {}",
                    state(&cluster),
                    cluster.object(RESOURCE)["status"]["blueGreen"]
                )
            }));
        }
        assert!(problems.is_empty(), "{}", problems.join("\n\n"));
        recovered
    }

    /// Runs the chosen command and returns the remaining problems, or `None` if `status` suggests
    /// no such command.
    fn recover(&self, cluster: &mut Cluster) -> Option<Vec<String>> {
        let from = cluster.scenario.cluster.version.to_string();
        let to = cluster.scenario.to.to_string();
        let status = cluster.status();
        let is_undo = |command: &str| command.contains(" rollback ") || command.contains(" abort ");
        let mut commands = status.next.iter();
        let command = match self.choice {
            Choice::Recommended => commands.next(),
            Choice::Undo => commands.find(|command| is_undo(command)),
        };
        let Some(command) = command else {
            let is_done = status.current_version == status.spec_version;
            let is_missing = self.choice == Choice::Recommended && !is_done;
            return is_missing.then(|| vec!["status prints no command".to_owned()]);
        };
        let is_rolling_back = status.colours.as_ref().is_some_and(|colours| colours.back);
        let version = if is_undo(command) || is_rolling_back {
            cluster.expect_rollback();
            from
        } else {
            to
        };
        // The sweep waives the snapshot, so that no state writes a file.
        let command = command.replace(" --snapshot prod.snap", "");
        Some(cluster.problems_after(&format!("{command} {}", self.flags), &version))
    }
}

fn declared(cluster: Cluster) -> Cluster {
    cluster.declare(&cluster.scenario.to.to_string());
    cluster
}

fn sweep(start: &(dyn Fn() -> Cluster + Sync), choice: Choice) -> Sweep<'_> {
    Sweep {
        start,
        choice,
        operator_keeps_running: false,
        flags: "",
    }
}

const ONE_WAY: (&str, &str) = (NEW, "2.7.2");
const ACCEPTED: &str = "--accept-one-way --allow-no-snapshot";

#[test]
#[ignore = "long"]
fn a_rolling_upgrade_is_finished_or_undone_from_each_step() {
    on_a_thread(|| {
        for shape in [ROLLING, "operator: since0.4, lock: january"] {
            let start = || declared(cluster(shape, None));
            assert!(sweep(&start, Choice::Recommended).run() >= 10, "{shape}");
            assert!(sweep(&start, Choice::Undo).run() >= 10, "{shape}");
        }
    });
}

#[test]
#[ignore = "long"]
fn a_blue_green_upgrade_is_finished_from_each_step() {
    on_a_thread(|| {
        let start = || declared(between("strategy: blueGreen, lock: january", ONE_WAY, None));
        let sweep = Sweep {
            flags: ACCEPTED,
            ..sweep(&start, Choice::Recommended)
        };
        assert!(sweep.run() >= 25);
    });
}

#[test]
#[ignore = "long"]
fn a_blue_green_upgrade_is_undone_from_each_step_before_cleanup() {
    on_a_thread(|| {
        let start = || declared(cluster(BLUE_GREEN, None));
        assert!(sweep(&start, Choice::Undo).run() >= 18);
    });
}

#[test]
#[ignore = "long"]
fn an_upgrade_can_be_taken_over_while_the_operator_is_running() {
    on_a_thread(|| {
        for shape in [ROLLING, BLUE_GREEN] {
            let start = || {
                let cluster = declared(cluster(shape, None));
                // Let the operator take the lock. Until then, `status` suggests a plain upgrade,
                // which would lose the race for it.
                cluster.wait(Duration::from_secs(1));
                cluster
            };
            let sweep = Sweep {
                operator_keeps_running: true,
                ..sweep(&start, Choice::Recommended)
            };
            assert!(sweep.run() >= 5, "{shape}");
        }
    });
}

#[test]
#[ignore = "long"]
fn the_operators_own_rollback_is_finished_from_each_step() {
    on_a_thread(|| {
        let start = || {
            let cluster = declared(cluster(BLUE_GREEN, None));
            cluster.wait_for_phase("DemotingBlue");
            cluster.wait(Duration::from_secs(20));
            let request =
                json!({ "metadata": { "annotations": { "openbao.org/force-rollback": "true" } } });
            cluster.patch(RESOURCE, request, "kubectl");
            cluster.wait_for_phase("RollingBack");
            cluster
        };
        // The operator retries the upgrade after its rollback, so stop at the `Idle` phase.
        let probe = start();
        let mut problems = Vec::new();
        let mut seconds = 0;
        while probe.phase() != "Idle" {
            let mut cluster = start();
            cluster.wait(Duration::from_secs(seconds));
            cluster.stop_operator();
            let command = cluster.status().next.remove(0);
            cluster.expect_rollback();
            problems.extend(cluster.problems_after(&command, OLD));
            probe.wait(Duration::from_secs(5));
            seconds += 5;
        }
        assert!(
            seconds >= 30 && problems.is_empty(),
            "{seconds}: {problems:#?}"
        );
    });
}
