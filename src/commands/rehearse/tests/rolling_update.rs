//! Chart clusters that use `RollingUpdate`.

use std::time::Duration;

use serde_json::{Value, json};

use super::cluster::{Cluster, DONE, KILLED, REFUSED};
use crate::{
    commands::{
        rbac::{Account, for_cluster},
        rehearse::{command_line::Purpose, process::USER},
    },
    model::{
        advice::next_step::NextStep, assessment::ProblemId, exit_code::ExitCode, rights,
        run::halt::HaltReason,
    },
    sim::{
        crash::Side,
        end_state::differences,
        executor::Ended,
        kubernetes::{Key, Kind},
    },
};

const SET: (Kind, &str) = (Kind::StatefulSet, "prod");
const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);
const MINUTE: Duration = Duration::from_secs(60);
const UPGRADE: &str = "baoctl upgrade rolling prod -n vault";

/// A cluster on 2.6.2. `shape` and `rest` are fields of a scenario file.
fn chart(to: &str, shape: &str, rest: &str) -> Cluster {
    Cluster::new(&format!(
        "name: rolling-update\nto: {to}\ncluster: {{ strategy: chart, version: 2.6.2, {shape} \
         }}\n{rest}"
    ))
}

/// A cluster after `baoctl pause` and a `helm upgrade` to 2.7.2.
fn held(shape: &str, rest: &str) -> Cluster {
    let cluster = chart("2.7.2", shape, rest);
    cluster
        .world
        .lock()
        .use_rolling_update((!cluster.scenario.set_image).then_some(USER));
    cluster
}

/// A cluster in which every pod matches the template.
fn idle(rest: &str) -> Cluster {
    let cluster = chart("2.6.2", "leader: 1", rest);
    cluster.world.lock().use_rolling_update(None);
    cluster.wait(MINUTE);
    cluster
}

fn fault(when: &str, what: &str) -> String {
    format!("faults: [{{ when: {{ {when} }}, what: {{ {what} }} }}]")
}

fn strategy(cluster: &Cluster) -> Value {
    let world = cluster.world.lock();
    let set = world.kubernetes.object(&Key::new(SET.0, "vault", SET.1));
    set.expect("the StatefulSet")["spec"]["updateStrategy"].clone()
}

fn pods(cluster: &Cluster) -> Vec<String> {
    let pods = cluster.world.lock().kubernetes.pods();
    pods.into_iter().map(|it| it.uid).collect()
}

/// Changes a pod template annotation, as the Reloader controller does after a certificate renewal.
fn reload(cluster: &Cluster) {
    let template = json!({ "metadata": { "annotations": { "certificate": "renewed" } } });
    cluster.patch(SET, json!({ "spec": { "template": template } }), "Reloader");
}

fn problems(cluster: &mut Cluster) -> Vec<ProblemId> {
    let problems = cluster.status_report(&mut None).assessment.problems;
    problems.iter().map(|it| it.id).collect()
}

/// Runs printed commands, each of which must succeed.
fn follow(cluster: &mut Cluster, steps: &[NextStep]) {
    for command in steps.iter().filter_map(|it| it.command.as_ref()) {
        match command.args.as_slice() {
            [first, ..] if first == "pause" => {
                cluster.request_pause();
                cluster.wait(MINUTE);
            }
            [.., patch] if command.program == "kubectl" => cluster.patch(
                SET,
                serde_json::from_str(patch).expect(patch),
                "kubectl-patch",
            ),
            _ => assert_eq!(
                cluster.paste(&command.to_string()),
                DONE,
                "{}",
                cluster.report()
            ),
        }
    }
}

#[track_caller]
fn assert_upgrades(cluster: &mut Cluster) {
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        DONE,
        "{}",
        cluster.report()
    );
    let violations = cluster.violations();
    assert!(violations.is_empty(), "{violations:#?}");
}

#[test]
#[ignore = "long"]
fn an_irreversible_upgrade_succeeds_for_each_leader_replica_count_and_seal() {
    for (shape, rest) in [
        ("leader: 0", ""),
        ("leader: 1", ""),
        ("leader: 2", ""),
        ("leader: 1", "setImage: true"),
        ("leader: 0, replicas: 5", ""),
        ("leader: 0, replicas: 1", "waivers: [allowDowntime]"),
        ("leader: 1, keysAfter: 8s", ""),
    ] {
        let mut cluster = held(shape, rest);
        assert_upgrades(&mut cluster);
        let planned: Vec<_> = cluster
            .shown_plan()
            .steps
            .into_iter()
            .filter_map(|it| it.pod)
            .collect();
        assert!(planned.iter().rev().is_sorted(), "{planned:?}");
    }
}

#[test]
fn a_crash_halfway_ends_in_the_same_state() {
    assert_same_state_after_crashes(|writes| writes / 2..=writes / 2);
}

#[test]
#[ignore = "long"]
fn a_crash_at_any_write_ends_in_the_same_state() {
    assert_same_state_after_crashes(|writes| 1..=writes);
}

fn assert_same_state_after_crashes(select: fn(u64) -> std::ops::RangeInclusive<u64>) {
    let mut undisturbed = held("leader: 1", "");
    assert_upgrades(&mut undisturbed);
    let writes = undisturbed.world.lock().crash().writes();
    let expected = undisturbed.world.lock().end_state();
    for (write, side) in select(writes).flat_map(|it| Side::ALL.map(|side| (it, side))) {
        let crash = fault(
            &format!("write: {write}"),
            &format!("crash: {{ side: {} }}", json!(side)),
        );
        let mut cluster = held("leader: 1", &crash);
        assert_eq!(cluster.start(Purpose::Upgrade), KILLED, "{crash}");
        // If Helm reapplies the update strategy, only the pod that baoctl was already replacing may
        // restart.
        let before = pods(&cluster);
        cluster.patch(
            SET,
            json!({ "spec": { "updateStrategy": { "type": "RollingUpdate" } } }),
            "helm",
        );
        cluster.wait(MINUTE);
        assert!(
            pods(&cluster)
                .iter()
                .filter(|it| !before.contains(it))
                .count()
                <= 1,
            "{crash}"
        );
        assert_upgrades(&mut cluster);
        assert_eq!(
            differences(&expected, &cluster.world.lock().end_state()),
            [""; 0],
            "{crash}"
        );
    }
}

#[test]
fn a_pause_does_not_end_while_a_rollout_is_pending() {
    let mut cluster = idle("");
    let before = pods(&cluster);
    cluster.request_pause();
    reload(&cluster);
    assert_eq!(cluster.resume("--end-pause"), REFUSED);
    let steps = cluster.refusal.clone().expect("a refusal").next_steps;
    cluster.wait(MINUTE);
    assert_eq!(pods(&cluster), before);
    assert_eq!(problems(&mut cluster), [ProblemId::RolloutHeld]);
    follow(&mut cluster, &steps);
    assert!(pods(&cluster).iter().all(|it| !before.contains(it)));
    assert_eq!(problems(&mut cluster), []);
}

#[test]
fn ending_a_pause_restores_the_original_update_strategy() {
    let own = json!({ "type": "RollingUpdate", "rollingUpdate": { "partition": 1, "maxUnavailable": 2 } });
    for command in [
        UPGRADE,
        "baoctl resume prod -n vault",
        &format!("{UPGRADE} --restart"),
    ] {
        let mut cluster = idle("");
        cluster.patch(
            SET,
            json!({ "spec": { "updateStrategy": own } }),
            "kubectl-patch",
        );
        cluster.request_pause();
        cluster.request_pause();
        assert_ne!(strategy(&cluster), own);
        assert_eq!(cluster.paste(command), DONE, "{}", cluster.report());
        assert_eq!(strategy(&cluster), own);
        assert_eq!(cluster.discovered().pause_requested, None);
    }
}

#[test]
fn rerunning_a_killed_pause_command_blocks_the_rollout() {
    let mut cluster = idle(&fault(
        "write: 2",
        &format!("crash: {{ side: {} }}", json!(Side::ALL[0])),
    ));
    assert!(cluster.request_pause().is_none());
    assert_eq!(problems(&mut cluster), []);
    cluster.request_pause();
    assert_eq!(problems(&mut cluster), [ProblemId::RolloutHeld]);
}

#[test]
fn pause_warns_and_keeps_a_partition_that_gitops_manages() {
    let mut cluster = idle("");
    cluster.patch(
        SET,
        json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": 0 } } } }),
        "argocd-controller",
    );
    assert_eq!(cluster.request_pause().expect("a result").warnings.len(), 1);
    assert_eq!(strategy(&cluster)["rollingUpdate"]["partition"], 0);
    assert_eq!(
        cluster.preflight("--to 2.6.3 --only chart", None),
        ["chart.strategy"]
    );
}

#[test]
fn pause_warns_if_the_role_does_not_allow_blocking_the_rollout() {
    for holds_rollout in [false, true] {
        let mut cluster = idle("");
        let account = Account {
            holds_rollout,
            ..Account::default()
        };
        let mut grants = for_cluster(&cluster.discovered(), rights::Purpose::Pause, &account, &[]);
        cluster
            .world
            .lock()
            .kubernetes
            .bind_role(USER, grants.roles.remove(0));
        let result = cluster.request_pause().expect("a result");
        assert_eq!(result.warnings.is_empty(), holds_rollout);
        assert_eq!(
            strategy(&cluster)["rollingUpdate"].is_object(),
            holds_rollout
        );
        assert!(cluster.discovered().pause_requested.is_some());
    }
}

#[test]
fn a_restart_moves_the_leader_once() {
    let mut cluster = idle("restart: true");
    assert_upgrades(&mut cluster);
    assert_eq!(cluster.result().leader_moves, 1);
}

#[test]
fn status_offers_to_take_over_a_rollout() {
    let mut cluster = idle("");
    reload(&cluster);
    cluster.wait(Duration::from_secs(1));
    assert_eq!(cluster.paste(UPGRADE), REFUSED);
    let found = cluster.status_report(&mut None).assessment.problems;
    let problem = found.iter().find(|it| it.id == ProblemId::RolloutUnchecked);
    follow(&mut cluster, &problem.expect("a problem").next_steps);
    assert_eq!(problems(&mut cluster), []);
}

#[test]
fn a_second_template_change_is_checked_and_applied_by_the_same_command() {
    let mut cluster = held(
        "leader: 0",
        &fault("event: podReady, pod: prod-1", "restartRollout: {}"),
    );
    assert_eq!(cluster.start(Purpose::Upgrade), DONE);
    assert_eq!(cluster.violations(), []);
    let before = pods(&cluster);
    cluster.wait(MINUTE);
    assert_eq!(cluster.paste(UPGRADE), DONE, "{}", cluster.report());
    assert_eq!(pods(&cluster), before);
}

#[test]
fn a_helm_rollback_during_a_stopped_run_replaces_no_pod_until_resume() {
    let mut cluster = held("leader: 0", "until: pointOfNoReturn");
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        Ended::With(ExitCode::Paused)
    );
    let before = pods(&cluster);
    cluster.world.lock().turn_back(&cluster.scenario);
    cluster.wait(MINUTE);
    assert_eq!(pods(&cluster), before);
    cluster.assert_resumes("");
}

#[test]
fn a_pod_that_a_scale_up_adds_gets_the_previous_template() {
    let cluster = held("leader: 0", "");
    cluster.patch(SET, json!({ "spec": { "replicas": 4 } }), "helm");
    cluster.wait(MINUTE);
    let pods = cluster.world.lock().kubernetes.pods();
    assert_eq!(
        pods.iter()
            .filter(|it| it.image.ends_with(":2.6.2"))
            .count(),
        4
    );
}

#[test]
fn an_old_leader_between_new_and_old_pods_is_not_stepped_down() {
    let mut cluster = held("leader: 1", "");
    cluster.patch(
        SET,
        json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": 2 } } } }),
        "baoctl",
    );
    cluster.wait(MINUTE);
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        HALTED,
        "{}",
        cluster.report()
    );
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(
        (halt.reason, cluster.result().leader_moves),
        (HaltReason::LeaderNotFirst, 0)
    );
    follow(&mut cluster, &halt.next_steps[..2]);
    let violations = cluster.violations();
    assert!(violations.is_empty(), "{violations:#?}");
}

#[test]
fn a_new_leader_that_returns_on_the_old_version_is_upgraded_again() {
    for when in ["event: leaderChanged", "event: podReplaced, pod: prod-0"] {
        let mut cluster = held("leader: 0", &fault(when, "deletePod: { on: leader }"));
        assert_upgrades(&mut cluster);
        assert_eq!(cluster.world.lock().strikes().len(), 1, "{when}");
    }
}

#[test]
fn status_reports_when_another_client_removes_the_pause_partition_or_annotation() {
    let mut cluster = idle("");
    cluster.request_pause();
    cluster.patch(
        SET,
        json!({ "spec": { "updateStrategy": { "rollingUpdate": null } } }),
        "drift",
    );
    cluster.wait(MINUTE);
    assert_eq!(problems(&mut cluster), [ProblemId::RolloutUnchecked]);
    cluster.request_pause();
    cluster.patch(
        SET,
        json!({ "metadata": { "annotations": { "baoctl.openbao.org/update-strategy": null } } }),
        "drift",
    );
    cluster.wait(MINUTE);
    assert_eq!(problems(&mut cluster), [ProblemId::RolloutHeld]);
    assert_eq!(cluster.paste(UPGRADE), DONE, "{}", cluster.report());
    assert_eq!(strategy(&cluster), json!({ "type": "RollingUpdate" }));
}
