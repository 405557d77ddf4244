//! Runs with the operator's upgrade role, whose tokens lack the `default` policy.

use std::{env, fs, process, time::Duration};

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE, REFUSED},
};
use crate::{
    model::{
        check::finding::Verdict, exit_code::ExitCode, run::halt::HaltReason, version::Version,
    },
    sim::{executor::Ended, servers::ServersShape},
};

const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);
const STRATEGIES: [(&str, &str); 2] = [("rolling", ""), ("bluegreen", "strategy: blueGreen")];

fn cluster(shape: &str) -> Cluster {
    let cluster = Cluster::new(&format!(
        "name: role\nto: 2.7.2\ncluster: {{ operator: '0.7', {shape} }}\n"
    ));
    cluster.wait(Duration::from_secs(1));
    cluster
}

fn upgrade(strategy: &str) -> String {
    format!(
        "baoctl upgrade {strategy} prod -n vault --to 2.7.2 --accept-one-way --allow-no-snapshot"
    )
}

impl Cluster {
    fn edit_role(&self, change: impl FnOnce(&mut ServersShape)) {
        change(self.world.lock().servers.shape_mut());
    }

    fn logins(&self) -> usize {
        let world = self.world.lock();
        world.servers.tokens(world.now()).len()
    }

    fn leader_version(&mut self) -> Option<Version> {
        let status = self.status();
        let leader = status.health?.leader?;
        status.pods.into_iter().find(|it| it.pod == leader)?.version
    }

    #[track_caller]
    fn exits(&mut self, line: &str, expected: Ended<ExitCode>) {
        let ended = self.paste(line);
        assert_eq!(ended, expected, "{line}: {}", self.report());
    }
}

#[test]
#[ignore = "long"]
fn an_upgrade_logs_in_once_even_if_the_cluster_is_idle() {
    on_a_thread(|| {
        for (strategy, shape) in STRATEGIES {
            for is_idle in [false, true] {
                let mut cluster = cluster(shape);
                if is_idle {
                    cluster.world.lock().servers.stop_writes();
                }
                cluster.exits(&upgrade(strategy), DONE);
                assert_eq!(cluster.logins(), 1, "{strategy}");
                let findings = cluster.result().findings;
                let is_reported = findings.iter().any(|it| it.id == "auth.capabilities");
                assert!(!is_reported, "the user cannot act on it: {findings:?}");
                assert_eq!(cluster.violations(), []);
            }
        }
    });
}

#[test]
fn repeated_health_checks_share_a_token_until_it_expires() {
    on_a_thread(|| {
        let mut cluster = cluster("");
        cluster.exits(&upgrade("rolling"), DONE);
        let mut token = None;
        for (minutes, logins) in [(0, 2), (30, 2), (31, 3), (1, 3)] {
            cluster.wait(Duration::from_secs(minutes * 60));
            assert_eq!(cluster.status_with(&mut token).unknown, [""; 0]);
            assert_eq!(cluster.logins(), logins, "after {minutes} min");
        }
    });
}

#[test]
#[ignore = "long"]
fn a_denied_step_down_halts_before_the_point_of_no_return() {
    on_a_thread(|| {
        for (strategy, shape) in STRATEGIES {
            for goes_back in [false, true] {
                let mut cluster = cluster(shape);
                cluster.edit_role(|it| it.rights.steps_down = false);
                cluster.exits(&upgrade(strategy), HALTED);
                let halt = cluster.result().halt.expect("a halt");
                assert_eq!(halt.reason, HaltReason::Denied);
                assert!(halt.message.contains(r#"path "sys/step-down""#), "{halt:?}");
                assert_eq!(cluster.logins(), 1);
                assert_eq!(cluster.leader_version(), Some(Version::new(2, 6, 2)));
                if goes_back {
                    cluster.world.lock().oracle.turn_back("2.6.2");
                    let mut steps = halt.next_steps.iter();
                    let back = steps.find(|it| it.description == "To roll back");
                    let back = back.and_then(|it| it.command.as_ref()).expect("a rollback");
                    cluster.exits(&back.to_string(), DONE);
                    assert_eq!(cluster.violations(), [], "{strategy}");
                } else {
                    cluster.edit_role(|it| it.rights.steps_down = true);
                    cluster.assert_resumes("");
                }
            }
        }
    });
}

#[test]
fn a_denied_snapshot_halts_before_any_pod_changes() {
    on_a_thread(|| {
        let file = env::temp_dir().join(format!("baoctl-denied-{}.snap", process::id()));
        for (strategy, shape) in STRATEGIES {
            let mut cluster = cluster(shape);
            cluster.edit_role(|it| it.rights.takes_snapshots = false);
            let before = cluster.status().pods.len();
            let flag = format!("--snapshot {}", file.display());
            let line = upgrade(strategy).replace("--allow-no-snapshot", &flag);
            cluster.exits(&line, HALTED);
            let halt = cluster.result().halt.expect("a halt");
            assert_eq!(halt.reason, HaltReason::SnapshotFailed);
            assert!(halt.message.contains("raft/snapshot\""), "{halt:?}");
            let pods = cluster.status().pods;
            assert_eq!(pods.len(), before);
            let old = Some(Version::new(2, 6, 2));
            assert!(pods.iter().all(|pod| pod.version == old));
            assert!(fs::metadata(&file).is_err());
        }
    });
}

#[test]
fn blue_green_is_refused_with_the_policy_for_rolling_upgrades() {
    on_a_thread(|| {
        let mut cluster = cluster("strategy: blueGreen");
        cluster.edit_role(|it| it.rights.changes_members = false);
        cluster.exits(&upgrade("bluegreen"), REFUSED);
        let finding = cluster.finding("auth.capabilities");
        for path in ["promote", "demote", "remove-peer"] {
            assert!(finding.message.contains(path), "{finding:?}");
        }
    });
}

#[test]
fn a_refused_login_is_reported_at_once_by_preflight_and_status() {
    type Change = fn(&mut ServersShape);
    let cases: [(Change, &str, &str); 2] = [
        (|it| it.role = "other".into(), "does not exist", "bao list"),
        (|it| it.mount = "jwt".into(), "is mounted", "bao auth list"),
    ];
    on_a_thread(move || {
        for (change, cause, command) in cases {
            let mut cluster = cluster("");
            cluster.edit_role(change);
            let began = cluster.world.lock().now();
            cluster.exits(&upgrade("rolling"), REFUSED);
            assert!(cluster.world.lock().now().since(began) < Duration::from_secs(5));
            let finding = cluster.finding("auth.login");
            assert!(finding.message.contains(cause), "{finding:?}");
            let remedy = finding.remedy.expect("a remedy");
            assert!(remedy.contains(command) && !remedy.contains("policy"));
            let status = cluster.status();
            assert!(status.unknown[0].contains(cause), "{status:?}");
            assert!(status.problems.is_empty() && status.next_steps.is_empty());
        }
    });
}

#[test]
fn a_given_token_without_the_default_policy_upgrades_a_chart_cluster() {
    on_a_thread(|| {
        let scenario = "name: given\nto: 2.7.2\ncluster: { strategy: chart, token: bare }\n";
        let mut cluster = Cluster::new(scenario);
        cluster.exits(&upgrade("rolling"), DONE);
        assert_eq!(cluster.finding("auth.lifetime").verdict, Verdict::Warn);
        assert_eq!(cluster.violations(), []);
    });
}
