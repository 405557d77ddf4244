//! The same command after each ordinary commit to a chart cluster, with the printed Role.

use std::{env, fs, time::Duration};

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, DONE, KILLED, REFUSED},
    cure::set_tag,
};
use crate::{
    cli::trial::TrialArgs,
    commands::{
        rbac::{Account, for_cluster},
        rehearse::process::USER,
    },
    model::{assessment::ProblemId, check::remark, rights::Purpose},
    sim::{
        kubernetes::{Key, Kind},
        repair::Scratch,
    },
};

pub(super) const UPGRADE: &str = "baoctl upgrade rolling prod -n vault";
const FILE: &str = "extraconfig-from-values.hcl";
const DEBUG: &str = "log_level = \"debug\"";
const CHECK: &str = "--only config --only version --only workload --only chart";

pub(super) fn installed(replicas: u32, rest: &str) -> Cluster {
    let cluster = Cluster::new(&format!(
        "name: everyday\nto: 2.6.2\ncluster: {{ strategy: chart, replicas: {replicas}, leader: 0 \
         }}\n{rest}"
    ));
    cluster.wait(Duration::from_secs(5));
    cluster
}

pub(super) fn with_role(cluster: Cluster, purpose: Purpose, trial: TrialArgs) -> Cluster {
    let account = Account {
        omits_trial: trial.is_waived,
        holds_rollout: true,
        ..Account::default()
    };
    with_account(cluster, purpose, &account)
}

pub(super) fn with_account(mut cluster: Cluster, purpose: Purpose, account: &Account) -> Cluster {
    for role in for_cluster(&cluster.discovered(), purpose, account, &[]).roles {
        cluster.world.lock().kubernetes.bind_role(USER, role);
    }
    cluster
}

pub(super) fn with_printed_role(cluster: Cluster) -> Cluster {
    cluster.world.lock().repair.scans_volumes = true;
    with_role(cluster, Purpose::Rolling, TrialArgs::default())
}

pub(super) fn pipeline(replicas: u32, rest: &str) -> Cluster {
    with_printed_role(installed(replicas, rest))
}

pub(super) fn object(cluster: &Cluster, kind: Kind, name: &str) -> Value {
    let world = cluster.world.lock();
    world
        .kubernetes
        .object(&Key::new(kind, "vault", name))
        .expect(name)
        .clone()
}

/// Returns the earlier configuration.
pub(super) fn append(cluster: &Cluster, line: &str) -> String {
    let map = object(cluster, Kind::ConfigMap, "prod-config");
    let text = map["data"][FILE].as_str().expect("the file");
    cluster.wait(Duration::from_secs(2));
    cluster.configure(&format!("{text}\n{line}\n"));
    text.to_owned()
}

fn edit_template(cluster: &Cluster, template: &Value) {
    cluster.edit(
        Kind::StatefulSet,
        "prod",
        json!({ "spec": { "template": template } }),
    );
}

fn bump(cluster: &Cluster) {
    let label = json!({ "metadata": { "labels": { "helm.sh/chart": "openbao-0.30.0" } } });
    edit_template(cluster, &label);
    // Helm owns the label and the data, so the time of both moves.
    append(cluster, "");
    cluster.edit(Kind::ConfigMap, "prod-config", label);
}

/// Runs a command that must succeed, and returns the number of pods that it has replaced.
#[track_caller]
pub(super) fn restarts(cluster: &mut Cluster, line: &str) -> usize {
    let before = cluster.uids();
    assert_eq!(cluster.paste(line), DONE, "{}", cluster.report());
    cluster.wait(Duration::from_secs(2));
    cluster.replaced_since(&before)
}

/// Runs a command that must be refused and replace no pod, and returns the commands that it prints.
#[track_caller]
fn refused(cluster: &mut Cluster, line: &str) -> Vec<String> {
    let before = cluster.uids();
    assert_eq!(cluster.paste(line), REFUSED, "{}", cluster.report());
    assert_eq!(cluster.replaced_since(&before), 0);
    let steps = cluster.result().error.expect("an error").next_steps;
    let commands = steps.iter().filter_map(|it| it.command.as_ref());
    commands.map(ToString::to_string).collect()
}

fn updated_replicas(cluster: &Cluster) -> u64 {
    object(cluster, Kind::StatefulSet, "prod")["status"]["updatedReplicas"]
        .as_u64()
        .unwrap_or(0)
}

#[test]
fn a_chart_bump_and_a_comment_restart_nothing() {
    let mut cluster = pipeline(1, "");
    append(&cluster, "  # HOSTNAME");
    bump(&cluster);
    assert_eq!(cluster.plan(UPGRADE).steps.len(), 1);
    assert_eq!(updated_replicas(&cluster), 0);
    for _ in 0..2 {
        assert_eq!(restarts(&mut cluster, UPGRADE), 0);
        assert_eq!(
            (updated_replicas(&cluster), cluster.result().warnings),
            (1, Vec::new())
        );
    }
    assert_eq!(
        object(&cluster, Kind::Pod, "prod-0")["metadata"]["labels"]["helm.sh/chart"],
        "openbao-0.30.0"
    );
    assert_eq!(cluster.status().next, [""; 0]);
}

#[test]
fn status_advises_against_a_drain_only_if_more_than_labels_differ() {
    let mut cluster = installed(3, "");
    let mut world = cluster.world.lock();
    let now = world.now();
    let cordon = json!({ "spec": { "unschedulable": true } });
    world.kubernetes.spread_pods("vault");
    world
        .kubernetes
        .edit(&Key::new(Kind::Node, "", "node-1"), cordon, "kubectl", now);
    drop(world);
    bump(&cluster);
    let notes = cluster.status_report(&mut None).assessment.notes.concat();
    assert!(
        notes.contains("only the chart's labels") && notes.contains("safe to drain"),
        "{notes}"
    );
    append(&cluster, DEBUG);
    let notes = cluster.status_report(&mut None).assessment.notes.concat();
    assert!(
        !notes.contains("labels") && notes.contains("do not drain"),
        "{notes}"
    );
}

#[test]
fn an_initialize_stanza_restarts_nothing() {
    let mut cluster = pipeline(1, "");
    append(
        &cluster,
        r#"initialize "auth" { request "enable" { path = "sys/auth/jwt" } }"#,
    );
    assert_eq!(
        restarts(&mut cluster, &format!("{UPGRADE} --allow-downtime")),
        0
    );
}

#[test]
fn a_chart_bump_restarts_nothing_while_a_standby_is_starting() {
    let mut cluster = pipeline(3, "");
    bump(&cluster);
    let old = cluster.uids();
    let mut world = cluster.world.lock();
    let now = world.now();
    world.kubernetes.delete_pod("vault", "prod-2", false, now);
    drop(world);
    let is_starting = (0..200).any(|_| {
        cluster.wait(Duration::from_millis(100));
        let pods = cluster.world.lock().kubernetes.pods();
        pods.iter().any(|it| !it.ready && !old.contains(&it.uid))
    });
    assert!(is_starting);
    restarts(&mut cluster, UPGRADE);
    assert_eq!(
        (&cluster.uids()[..2], updated_replicas(&cluster)),
        (&old[..2], 3)
    );
}

#[test]
fn a_chart_bump_ends_the_hold_without_a_restart() {
    let mut cluster = pipeline(3, "");
    cluster.world.lock().use_rolling_update(None);
    cluster.wait(Duration::from_secs(5));
    cluster.request_pause();
    bump(&cluster);
    let before = cluster.uids();
    restarts(&mut cluster, UPGRADE);
    cluster.wait(Duration::from_secs(30));
    assert_eq!(
        (cluster.uids(), cluster.discovered().pause_requested),
        (before, None)
    );
    assert!(
        cluster
            .status()
            .template
            .expect("a template")
            .rolls_by_itself
    );
}

#[test]
fn other_metadata_and_a_label_that_is_selected_need_a_restart() {
    let edits: [fn(&Cluster); 3] = [
        |it| edit_template(it, &json!({ "metadata": { "labels": { "team": "a" } } })),
        |it| {
            edit_template(
                it,
                &json!({ "metadata": { "annotations": { "helm.sh/chart": "a" } } }),
            );
        },
        |it| {
            it.edit(
                Kind::Service,
                "prod",
                json!({ "spec": { "selector": { "helm.sh/chart": "openbao-0.30.0" } } }),
            );
        },
    ];
    for edit in edits {
        let mut cluster = pipeline(1, "");
        bump(&cluster);
        edit(&cluster);
        assert_eq!(cluster.paste(UPGRADE), REFUSED);
        assert!(cluster.finding("workload.downtime").verdict.stops());
        assert_eq!(updated_replicas(&cluster), 0);
    }
}

#[test]
fn a_command_without_the_flags_for_a_new_configuration_fails_and_prints_them() {
    let mut cluster = pipeline(1, "");
    append(&cluster, DEBUG);
    assert_eq!(cluster.preflight("", None)[0], "workload.downtime");
    let complete = refused(&mut cluster, UPGRADE).remove(0);
    assert_eq!(complete, format!("{UPGRADE} --allow-downtime --yes"));
    assert_eq!(cluster.status().next, [UPGRADE]);
    assert_eq!(restarts(&mut cluster, &complete), 1);
    assert_eq!(restarts(&mut cluster, &complete), 0);
}

#[test]
fn a_configuration_that_cannot_start_is_refused_with_its_cause() {
    let url = "listener \"tcp\" { cluster_address = \"https://HOSTNAME:8201\" }";
    for (line, cause) in [
        ("}", "invalid syntax"),
        (url, "cluster_address is a URL"),
        ("log_level = \"verbose\"", "log_level"),
    ] {
        let mut cluster = pipeline(1, "");
        let before = append(&cluster, line);
        assert_eq!(cluster.paste(UPGRADE), REFUSED);
        assert!(cluster.finding("config.changes").message.contains(cause));
        assert!(
            !json!(cluster.result())
                .to_string()
                .contains("--ignore-check")
        );
        cluster.configure(&before);
        assert_eq!(restarts(&mut cluster, UPGRADE), 0);
    }
}

#[test]
fn a_killed_run_for_the_configuration_follows_the_present_one() {
    for (is_reverted, expected) in [(false, 2), (true, 1)] {
        let mut cluster = pipeline(
            3,
            "faults: [{ when: { event: podReady }, what: { crash: {} } }]",
        );
        let before = append(&cluster, DEBUG);
        assert_eq!(cluster.paste(UPGRADE), KILLED, "{}", cluster.report());
        if is_reverted {
            cluster.configure(&before);
        }
        assert_eq!(restarts(&mut cluster, UPGRADE), expected);
        assert_eq!(restarts(&mut cluster, UPGRADE), 0);
    }
}

#[test]
fn a_role_that_cannot_compare_restarts_only_for_a_new_template_or_on_request() {
    let mut cluster = with_role(installed(3, ""), Purpose::Rolling, TrialArgs::WAIVED);
    append(&cluster, DEBUG);
    let next = refused(&mut cluster, &format!("{UPGRADE} --to 2.6.2"));
    assert_eq!(next[0], "baoctl rbac prod -n vault");
    assert_eq!(cluster.preflight("", None), ["config.changes"]);
    let waived = format!("{UPGRADE} --ignore-check config.changes");
    assert_eq!(restarts(&mut cluster, &waived), 0);
    assert_eq!(restarts(&mut cluster, &next[1]), 3);
    bump(&cluster);
    assert_eq!(restarts(&mut cluster, UPGRADE), 3);
    assert_eq!(cluster.result().next, next[..1]);
}

#[test]
fn an_unknown_configuration_starts_neither_a_restart_nor_an_update_in_place() {
    let mut cluster = installed(3, "");
    let mut roles = for_cluster(
        &cluster.discovered(),
        Purpose::Rolling,
        &Account::default(),
        &[],
    )
    .roles;
    roles[0].rules.retain(|it| it.resource != "pods/exec");
    cluster
        .world
        .lock()
        .kubernetes
        .bind_role(USER, roles.remove(0));
    bump(&cluster);
    let restart = refused(&mut cluster, UPGRADE).remove(1);
    assert_eq!(updated_replicas(&cluster), 0);
    assert_eq!(
        (restarts(&mut cluster, &restart), updated_replicas(&cluster)),
        (3, 3)
    );
}

#[test]
fn the_read_only_check_says_what_a_proposal_restarts() {
    let mut cluster = with_role(installed(1, ""), Purpose::Status, TrialArgs::default());
    append(&cluster, "# PLACE");
    let live = format!(
        "{}\n---\n{}",
        object(&cluster, Kind::StatefulSet, "prod"),
        object(&cluster, Kind::ConfigMap, "prod-config")
    );
    for (from, to, expected) in [
        (
            "OnDelete",
            "RollingUpdate",
            "no server; their pod template and configuration stay the same",
        ),
        (
            "0.29.2",
            "0.30.0",
            "no server; the running pods get the new label helm.sh/chart",
        ),
        (
            "# PLACE",
            "cache_size = 1",
            "the only server, with downtime; changes: config cache_size; the servers may not run \
             the live ConfigMap yet, so a revert can need fewer restarts; the upgrade needs \
             --allow-downtime",
        ),
    ] {
        let findings = cluster.preflight_findings(CHECK, Some(&live.replace(from, to)));
        assert_eq!(findings.iter().find(|it| it.verdict.stops()), None);
        assert_eq!(
            remark::answer(&findings).collect::<Vec<_>>().join("; "),
            format!("the upgrade restarts {expected}")
        );
    }
    assert_eq!(
        cluster.preflight(CHECK, Some(&live.replace("2.6.2", "2.7.2"))),
        ["version.one-way-pair"]
    );
}

#[test]
fn a_pending_downgrade_is_a_problem_and_its_printed_waiver_works() {
    let mut cluster = super::configurations::chart("2.6.1");
    cluster.wait(Duration::from_secs(2));
    let assessment = cluster.status_report(&mut None).assessment;
    assert!(assessment.problem(ProblemId::PendingDowngrade).is_some());
    assert_eq!(cluster.paste(UPGRADE), REFUSED);
    let waiver = "--ignore-check version.no-downgrade";
    assert!(
        cluster
            .finding("version.no-downgrade")
            .remedy
            .expect("a remedy")
            .contains(waiver)
    );
    assert_eq!(restarts(&mut cluster, &format!("{UPGRADE} {waiver}")), 3);
}

#[test]
fn status_prints_the_command_that_finishes_a_waived_downgrade() {
    let crash = "faults: [{ when: { event: podReady }, what: { crash: {} } }]";
    let mut cluster = pipeline(3, crash);
    set_tag(&cluster, "2.6.1");
    let line = format!("{UPGRADE} --ignore-check version.no-downgrade");
    assert_eq!(cluster.paste(&line), KILLED, "{}", cluster.report());
    cluster.wait(Duration::from_secs(60));
    let resume = "baoctl resume prod -n vault";
    assert_eq!(cluster.status().next, [resume]);
    assert_eq!(restarts(&mut cluster, resume), 2);
}

#[test]
fn a_directory_gets_a_new_snapshot_for_each_run_that_restarts_a_server() {
    let directory = env::temp_dir().join(format!("baoctl-snapshots-{}", std::process::id()));
    fs::create_dir(&directory).expect("a directory");
    let line = format!(
        "{UPGRADE} --allow-downtime --snapshot {}",
        directory.display()
    );
    let mut cluster = pipeline(1, "");
    for (text, files) in [(DEBUG, 1), ("# comment", 1), ("cache_size = 1", 2)] {
        append(&cluster, text);
        restarts(&mut cluster, &line);
        assert_eq!(directory.read_dir().expect("the directory").count(), files);
    }
    fs::remove_dir_all(directory).expect("removed");
}

#[test]
fn an_existing_snapshot_file_stays_and_does_not_keep_a_configuration_unapplied() {
    let directory = Scratch::new();
    let file = directory.0.join("prod.snap");
    fs::write(&file, "old").expect("written");
    let flags = format!("--allow-downtime --snapshot {}", file.display());
    let mut cluster = pipeline(1, "");
    append(&cluster, DEBUG);
    assert_eq!(cluster.preflight(&flags, None), [""; 0]);
    assert_eq!(restarts(&mut cluster, &format!("{UPGRADE} {flags}")), 1);
    assert_eq!(fs::read(&file).expect("the old file"), b"old");
    assert!(directory.0.join("prod.snap.2").exists());
}

#[test]
fn a_proposal_needs_a_held_rollout_unless_the_role_may_only_read() {
    let mut cluster = installed(3, "");
    cluster.world.lock().use_rolling_update(None);
    cluster.wait(Duration::from_secs(5));
    let bumped = object(&cluster, Kind::StatefulSet, "prod")
        .to_string()
        .replace("0.29.2", "0.30.0");
    assert_eq!(cluster.preflight(CHECK, Some(&bumped)), ["chart.strategy"]);
    cluster.request_pause();
    assert_eq!(cluster.preflight(CHECK, Some(&bumped)), [""; 0]);
    assert_eq!(cluster.resume(""), DONE, "{}", cluster.report());
    let mut reader = with_role(cluster, Purpose::Status, TrialArgs::default());
    let findings = reader.preflight_findings("", Some(&bumped));
    assert!(
        !findings.iter().any(|it| it.verdict.stops()),
        "{findings:?}"
    );
    assert!(remark::answer(&findings).any(|it| it.contains("Kubernetes restarts")));
}

#[test]
fn a_configuration_that_arrives_during_the_run_is_applied_too() {
    let mut cluster = pipeline(3, "");
    append(&cluster, DEBUG);
    let old = cluster.uids();
    let text = object(&cluster, Kind::ConfigMap, "prod-config")["data"][FILE].take();
    let text = text.as_str().expect("the file").replace("debug", "warn");
    cluster.meanwhile = Some(Box::new(move |world| {
        let pods = world.kubernetes.pods();
        let key = Key::new(Kind::ConfigMap, "vault", "prod-config");
        let now = world.now();
        pods.iter().any(|it| it.ready && !old.contains(&it.uid))
            && (world.kubernetes).edit(&key, json!({ "data": { FILE: text } }), "helm", now)
    }));
    assert_eq!(restarts(&mut cluster, UPGRADE), 3);
    assert_eq!(restarts(&mut cluster, UPGRADE), 0);
}
