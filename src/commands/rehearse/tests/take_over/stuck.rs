//! Tests upgrades that the operator started and that are stuck on a bad image.

use std::time::Duration;

use serde_json::json;

use super::{BLUE_GREEN, Cluster, NEW, OLD, RESOURCE, ROLLING, between, cluster, image};
use crate::{
    commands::rehearse::tests::{blue_green::on_a_thread, cluster::REFUSED},
    model::{blue_green::status::Colour, exit_code::ExitCode},
    sim::{executor::Ended, kubernetes::Kind},
};

const BAD: &str = "2.6.9";
const FAULTS: [&str; 2] = ["imageMissing", "crashLoop"];

fn stuck(shape: &str, fault: &str) -> Cluster {
    let cluster = between(shape, (OLD, BAD), Some(fault));
    cluster.declare(BAD);
    cluster.wait(Duration::from_secs(120));
    cluster
}

#[test]
fn the_plan_of_a_blue_green_take_over_pauses_the_operator_before_it_takes_the_lock() {
    on_a_thread(|| {
        let mut cluster = cluster(BLUE_GREEN, None);
        cluster.declare(NEW);
        cluster.wait_for_green_pod();
        cluster.stop_operator();
        let command = "baoctl upgrade bluegreen prod -n vault --take-over";
        let first = cluster.plan(command).steps.remove(0).text;
        assert!(first.ends_with("take over its operation lock"), "{first}");
    });
}

#[test]
fn status_explains_a_stuck_rolling_upgrade_and_recommends_a_rollback() {
    on_a_thread(|| {
        for fault in FAULTS {
            let mut cluster = stuck(ROLLING, fault);
            let status = cluster.status();
            assert!(
                status.problems[0].contains("pod prod-2"),
                "{:?}",
                status.problems
            );
            assert_eq!(
                status.next[0],
                "baoctl upgrade rollback prod -n vault --take-over"
            );
            cluster.expect_rollback();
            cluster.assert_finishes(&status.next[0], OLD);
            assert_eq!(cluster.object(RESOURCE)["spec"]["image"], image(OLD));
        }
    });
}

#[test]
#[ignore = "long"]
fn a_stuck_rolling_upgrade_moves_to_a_corrected_version() {
    on_a_thread(|| {
        for (fault, is_declared) in [(FAULTS[0], false), (FAULTS[1], false), (FAULTS[0], true)] {
            let mut cluster = stuck(ROLLING, fault);
            cluster.world.lock().oracle.turn_forward(NEW, NEW);
            let command = if is_declared {
                cluster.declare(NEW);
                cluster.wait(Duration::from_secs(60));
                "baoctl resume prod -n vault --take-over".to_owned()
            } else {
                cluster.status().next[1].replace("VERSION", NEW)
            };
            cluster.assert_finishes(&command, NEW);
        }
    });
}

#[test]
fn a_stuck_upgrade_can_be_rolled_back_after_the_spec_is_reverted() {
    on_a_thread(|| {
        for (shape, is_gone) in [(ROLLING, false), (BLUE_GREEN, true), (BLUE_GREEN, false)] {
            let mut cluster = stuck(shape, FAULTS[0]);
            if is_gone {
                cluster.wait_for_green_pod();
                cluster.stop_operator();
            }
            cluster.declare(OLD);
            cluster.wait(Duration::from_secs(120));
            cluster.expect_rollback();
            let command = cluster.status().next.remove(0);
            cluster.assert_finishes(&command, OLD);
        }
    });
}

#[test]
fn a_bad_image_of_the_same_version_is_rolled_back() {
    on_a_thread(|| {
        let mut cluster = Cluster::new(&format!(
            "name: image\nto: {OLD}\nimage: mirror.example/openbao:{OLD}\ncluster: {{ version: \
             {OLD} }}\nfaults: [{{ when: {{ after: 0s }}, what: {{ imageMissing: {{}} }} }}]\n"
        ));
        cluster.wait(Duration::from_secs(1));
        let spec = json!({ "spec": { "image": format!("mirror.example/openbao:{OLD}") } });
        cluster.patch(RESOURCE, spec, "kubectl");
        cluster.wait(Duration::from_secs(120));
        cluster.expect_rollback();
        let command = cluster.status().next.remove(0);
        cluster.assert_finishes(&command, OLD);
        assert_eq!(cluster.object(RESOURCE)["spec"]["image"], image(OLD));
    });
}

#[test]
#[ignore = "long"]
fn status_shows_the_green_pod_that_fails() {
    on_a_thread(|| {
        for fault in FAULTS {
            let mut cluster = stuck(BLUE_GREEN, fault);
            cluster.wait_for_green_pod();
            cluster.stop_operator();
            cluster.wait(Duration::from_secs(30));
            let status = cluster.status();
            let green = status
                .pods
                .iter()
                .find(|pod| pod.colour == Some(Colour::Green));
            let green = green.expect("a green pod").pod.to_string();
            assert!(status.problems[0].contains(&green), "{:?}", status.problems);
            cluster.expect_rollback();
            cluster.assert_finishes(&status.next[0], OLD);
        }
    });
}

/// The operator creates green, deletes it when its pod fails, and starts over.
#[test]
#[ignore = "long"]
fn a_failing_green_is_aborted_at_each_point_of_the_operators_loop() {
    on_a_thread(|| {
        let mut aborts = 0;
        for (seconds, is_gone) in (0..16).step_by(2).flat_map(|it| [(it, false), (it, true)]) {
            let mut cluster = stuck(BLUE_GREEN, FAULTS[0]);
            cluster.wait(Duration::from_secs(seconds));
            if is_gone {
                cluster.stop_operator();
            }
            let abort = "baoctl upgrade abort prod -n vault --take-over";
            let next = cluster.status().next;
            // Until the new pod fails, `status` may recommend finishing the upgrade instead.
            aborts += usize::from(next[0] == abort);
            assert!(next.iter().any(|it| it == abort), "{seconds}: {next:?}");
            cluster.expect_rollback();
            cluster.assert_finishes(abort, OLD);
            assert_eq!(
                cluster.object(RESOURCE)["status"]["blueGreen"]["blueImage"],
                image(OLD)
            );
        }
        assert!(aborts >= 12, "{aborts}");
    });
}

#[test]
fn an_abort_replaces_a_blue_pod_that_restarted_with_the_new_image() {
    on_a_thread(|| {
        for fault in [Some(FAULTS[0]), None] {
            let mut cluster = cluster(BLUE_GREEN, fault);
            cluster.declare(NEW);
            cluster.wait_for_green_pod();
            cluster.stop_operator();
            cluster.delete(
                Kind::Pod,
                &format!("{}-2", cluster.scenario.cluster.voters()),
            );
            cluster.wait(Duration::from_secs(120));
            cluster.expect_rollback();
            cluster.assert_finishes("baoctl upgrade abort prod -n vault --take-over", OLD);
        }
    });
}

#[test]
fn commands_on_a_stuck_operator_upgrade_are_refused_and_suggest_take_over() {
    on_a_thread(|| {
        let blue_green = [
            "resume",
            "upgrade abort",
            "upgrade rollback",
            "upgrade promote",
            "upgrade bluegreen",
        ];
        let rolling = ["resume", "upgrade rollback", "upgrade rolling"];
        for (shape, commands) in [(ROLLING, &rolling[..]), (BLUE_GREEN, &blue_green)] {
            let mut cluster = stuck(shape, FAULTS[0]);
            for command in commands {
                assert_eq!(
                    cluster.paste(&format!("baoctl {command} prod -n vault")),
                    REFUSED,
                    "{command}"
                );
                let advice = match cluster.refusal.clone() {
                    Some(error) => error.hint,
                    None => cluster.finding("cluster.unfinished-upgrade").remedy,
                };
                assert!(
                    advice.is_some_and(|it| it.contains("--take-over")),
                    "{command}"
                );
                assert_eq!(cluster.record(), None);
            }
        }
    });
}

#[test]
#[ignore = "long"]
fn a_take_over_that_halts_on_the_bad_image_can_still_be_undone() {
    on_a_thread(|| {
        for (shape, undo) in [(ROLLING, "rollback"), (BLUE_GREEN, "abort")] {
            let mut cluster = stuck(shape, FAULTS[0]);
            assert_eq!(cluster.resume("--take-over"), Ended::With(ExitCode::Halted));
            let command = cluster.status().next.remove(0);
            assert_eq!(command, format!("baoctl upgrade {undo} prod -n vault"));
            cluster.expect_rollback();
            cluster.assert_finishes(&command, OLD);
        }
    });
}

#[test]
fn a_rollback_is_refused_after_the_operator_passed_the_point_of_no_return() {
    on_a_thread(|| {
        let mut cluster = between(BLUE_GREEN, (NEW, "2.7.2"), None);
        cluster.declare("2.7.2");
        cluster.wait_for_phase("DemotingBlue");
        let blue = cluster.scenario.cluster.voters();
        while cluster
            .world
            .lock()
            .servers
            .active_pod()
            .is_none_or(|pod| pod.starts_with(&blue))
        {
            cluster.wait(Duration::from_millis(200));
        }
        cluster.stop_operator();
        cluster.wait(Duration::from_secs(5));
        assert_eq!(
            cluster.status().next,
            ["baoctl resume prod -n vault --take-over"]
        );
        assert_eq!(
            cluster.paste("baoctl upgrade rollback prod -n vault --take-over"),
            REFUSED
        );
        assert!(cluster.finding("version.no-downgrade").verdict.stops());
        cluster.assert_finishes("baoctl resume prod -n vault --take-over", "2.7.2");
    });
}

#[test]
fn a_take_over_keeps_the_manual_promotion_gate() {
    on_a_thread(|| {
        let mut cluster = cluster("strategy: blueGreen, prePromotionHook: true", None);
        let manual = json!({ "spec": { "upgrade": { "blueGreen": { "autoPromote": false } } } });
        cluster.patch(RESOURCE, manual, "kubectl");
        cluster.declare(NEW);
        cluster.wait_for_phase("Syncing");
        let status = cluster.status();
        assert!(status.problems.iter().any(|it| it.contains("autoPromote")));
        assert_eq!(
            status.next[0],
            "baoctl upgrade promote prod -n vault --take-over"
        );
        assert_eq!(cluster.resume("--take-over"), Ended::With(ExitCode::Paused));
        assert_eq!(cluster.phase(), "Syncing");
        cluster.assert_finishes("baoctl upgrade promote prod -n vault", NEW);
    });
}
