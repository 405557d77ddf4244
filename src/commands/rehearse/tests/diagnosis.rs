//! A halt and `status` report the same cause, and the commands that they print work.

use std::time::Duration;

use serde_json::json;

use super::cluster::{Cluster, DONE, KILLED, REFUSED};
use crate::{
    commands::rehearse::command_line::Purpose,
    model::advice::{command::Command, evidence_line::EvidenceLine, next_step::NextStep},
    sim::{fault::Fault, kubernetes::Kind, repair::Scratch},
    ui::document::Document,
};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault";

/// Each fault lasts longer than any wait of a run.
const FAULTS: [&str; 46] = [
    "crash: {}",
    "suspend: { for: 60s }",
    "secondDriver: {}",
    "answer: { status: 403 }",
    "loseRequests: {}",
    "loseReplies: {}",
    "repeatWrites: {}",
    "staleWatches: { for: 60s }",
    "apiDown: { for: 20s }",
    "revokeTokens: {}",
    "unschedulable: {}",
    "imageMissing: {}",
    "crashLoop: {}",
    "crashLoop: { log: 'Error configuring seal \"transit\": connection refused' }",
    "crashLoop: { log: 'error initializing storage: invalid database' }",
    "slowStart: { by: 7200s }",
    "stuckTerminating: { on: standby, for: 7200s }",
    "deletePod: { on: leader }",
    "drain: { on: standby }",
    "controllerStalled: { for: 7200s }",
    "setPartition: { to: 0 }",
    "unpause: {}",
    "requestPause: {}",
    "commit: { to: config }",
    "setVersion: { to: 2.6.3 }",
    "sealed: { on: standby }",
    "cannotLead: {}",
    "addVoter: { id: stranger }",
    "demote: { on: standby }",
    "hookFails: { times: 1 }",
    "refusePods: {}",
    "holdVolume: { on: standby }",
    "failInit: {}",
    "holdSidecar: {}",
    "loseNode: { on: standby, for: 7200s }",
    "restartRollout: {}",
    "refuseTransfer: { times: 50 }",
    "ignoreStepDowns: { on: leader }",
    "stepDown: {}",
    "killNode: { on: standby }",
    "freezeNode: { on: standby, for: 7200s }",
    "cutNode: { on: standby, for: 7200s }",
    "slowReplication: { on: standby, for: 7200s }",
    "holdDownload: { on: leader, for: 60s }",
    "cutOff: { for: 60s }",
    "cutConnections: { for: 60s }",
];

fn commands(steps: &[NextStep]) -> impl Iterator<Item = &Command> {
    steps.iter().filter_map(|it| it.command.as_ref())
}

#[test]
fn a_command_that_replaces_a_refused_one_keeps_its_protections_but_not_its_consent() {
    let mut cluster = super::configurations::chart("2.6.3");
    let flags = "--dry-run --snapshot r.snap --verify true --accept-one-way";
    for command in ["rolling --restart", "bluegreen --to 2.6.3"] {
        let ended = cluster.paste(&format!("baoctl upgrade {command} prod -n vault {flags}"));
        assert_eq!(ended, REFUSED, "{}", cluster.report());
        let error = cluster.refusal.clone().expect("an error");
        let printed = commands(&error.next_steps).next().expect("a command");
        let expected = format!("{UPGRADE} --dry-run --snapshot r.snap --verify COMMAND");
        assert_eq!(printed.to_string(), expected);
        let pasted = expected.replace("COMMAND", "true");
        assert_eq!(cluster.paste(&pasted), DONE, "{}", cluster.report());
    }
}

#[test]
fn the_list_has_every_simulated_fault() {
    let error = serde_json::from_value::<Fault>(json!({ "none": {} })).expect_err("no such fault");
    let error = error.to_string();
    let names: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
    assert!(names.len() > 30, "{error}");
    for name in names {
        assert!(
            FAULTS.iter().any(|it| it.starts_with(&format!("{name}:"))),
            "{name}"
        );
    }
}

#[test]
#[ignore = "long"]
fn a_halt_and_status_agree_on_each_simulated_fault() {
    let mut compared = 0;
    for fault in FAULTS {
        let shape = if fault.starts_with("hookFails") {
            ", strategy: blueGreen, prePromotionHook: true"
        } else {
            ""
        };
        let mut cluster = Cluster::new(&format!(
            "name: agree\nto: 2.6.2\ncluster: {{ version: 2.6.1{shape} }}\nfaults:\n  - {{ when: \
             {{ event: podDone }}, what: {{ {fault} }} }}"
        ));
        if cluster.start(Purpose::Upgrade) == KILLED {
            continue;
        }
        let Some(halt) = cluster.result().halt else {
            continue;
        };
        let problems = cluster.status_report(&mut None).assessment.problems;
        for problem in problems
            .iter()
            .filter(|it| halt.pod.iter().any(|pod| it.pods.contains(pod)))
        {
            if let Some((_, cause)) = problem.logged {
                assert!(halt.message.contains(cause), "{fault}: {halt:#?}");
            }
            for command in commands(&problem.next_steps) {
                let mut printed = commands(&halt.next_steps);
                assert!(
                    printed.any(|it| it == command),
                    "{fault}: {command} is not in {halt:#?}"
                );
            }
            let is_in_message = |it: &EvidenceLine| halt.message.contains(it.content());
            assert!(
                problem.evidence.iter().all(is_in_message) || !halt.evidence.is_empty(),
                "{fault}: {halt:#?}"
            );
            compared += 1;
        }
    }
    assert!(compared >= 12, "{compared}");
}

fn printed(cluster: &Cluster, description: &str) -> String {
    let Some(Document::UpgradePlan(plan)) = cluster.document() else {
        panic!("{}", cluster.report())
    };
    let mut steps = plan
        .error
        .iter()
        .flat_map(|it| &it.next_steps)
        .chain(&plan.next_steps);
    let step = steps.find(|it| it.description.starts_with(description));
    step.and_then(|it| it.command.as_ref())
        .expect(description)
        .to_string()
}

#[test]
fn the_complete_command_of_a_dry_run_is_a_dry_run_and_its_plan_keeps_every_flag() {
    let directory = Scratch::new();
    let file = directory.0.join("a.snap");
    let mut cluster = Cluster::new("name: flags\nto: 2.7.2");
    let flags = format!(
        "--snapshot {} --force --end-pause --timeout 7000s",
        file.display()
    );
    assert_eq!(
        cluster.paste(&format!("{UPGRADE} --to 2.7.2 {flags} --dry-run")),
        REFUSED
    );
    assert_eq!(
        cluster.paste(&printed(&cluster, "The complete command")),
        DONE
    );
    assert!(cluster.record().is_none() && !file.exists());
    let run = printed(&cluster, "To run this plan");
    for word in flags.split(' ').chain(["--accept-one-way=2.7"]) {
        assert!(run.split(' ').any(|it| it == word), "{word}: {run}");
    }
    assert_eq!(cluster.paste(&run), DONE);
    assert_eq!(cluster.status().current_version.as_deref(), Some("2.7.2"));
}

#[test]
fn an_existing_snapshot_file_is_refused_before_the_first_change() {
    let directory = Scratch::new();
    let file = directory.0.join("a.snap");
    std::fs::write(&file, "earlier").expect("a file");
    let mut cluster = Cluster::new("name: exists\nto: 2.6.2\ncluster: { version: 2.6.1 }");
    let flags = format!("--to 2.6.2 --snapshot {}", file.display());
    assert_eq!(
        cluster.preflight(&format!("prod {flags}"), None),
        ["backup.snapshot"]
    );
    assert_eq!(cluster.paste(&format!("{UPGRADE} {flags}")), REFUSED);
    assert_eq!(cluster.paste(&format!("{UPGRADE} {flags} --force")), DONE);
}

#[test]
fn status_prints_the_flag_that_ends_another_users_pause() {
    let mut cluster =
        Cluster::new("name: pause\nto: 2.6.2\ncluster: { strategy: chart, version: 2.6.1 }");
    cluster.world.lock().use_rolling_update(Some("pipeline"));
    let problems = cluster.status_report(&mut None).assessment.problems;
    let command = commands(&problems[0].next_steps)
        .next()
        .expect("a command")
        .to_string();
    assert_eq!(command, format!("{UPGRADE} --end-pause"));
    assert_eq!(cluster.paste(&command), DONE, "{}", cluster.report());
}

#[test]
fn status_does_not_recommend_a_held_downgrade() {
    let mut cluster =
        Cluster::new("name: back\nto: 2.7.2\ncluster: { strategy: chart, version: 2.7.2 }");
    cluster.world.lock().use_rolling_update(Some("pipeline"));
    let set_version = |cluster: &Cluster, version| {
        cluster.world.lock().set_version(version);
        cluster.wait(Duration::from_secs(5));
    };
    set_version(&cluster, "2.6.2");
    let problems = cluster.status_report(&mut None).assessment.problems;
    assert_eq!(commands(&problems[0].next_steps).count(), 0);
    let [step] = &problems[1].next_steps[..] else {
        panic!("{problems:#?}")
    };
    assert!(
        step.description.contains("Change the image to 2.7.2"),
        "{step}"
    );
    set_version(&cluster, "2.7.2");
    let command = step.command.as_ref().expect("a command").to_string();
    assert_eq!(cluster.paste(&command), DONE, "{}", cluster.report());
    assert_eq!(cluster.status_report(&mut None).assessment.problems, []);
}

#[test]
fn an_upgrade_waits_for_a_pod_that_is_starting() {
    let mut cluster =
        Cluster::new("name: start\nto: 2.6.2\ncluster: { strategy: chart, version: 2.6.2 }");
    {
        let mut world = cluster.world.lock();
        let now = world.now();
        world.kubernetes.delete_pod("vault", "prod-2", false, now);
    }
    cluster.wait(Duration::from_secs(2));
    let template = json!({ "metadata": { "annotations": { "restarted": "now" } } });
    cluster.patch(
        (Kind::StatefulSet, "prod"),
        json!({ "spec": { "template": template } }),
        "helm",
    );
    cluster.wait(Duration::from_secs(1));
    assert_eq!(cluster.paste(UPGRADE), DONE, "{}", cluster.report());
}
