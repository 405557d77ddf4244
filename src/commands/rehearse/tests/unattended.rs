//! `upgrade rolling --unattended` on a timer, with the printed Role.

use std::{fs, time::Duration};

use serde_json::json;

use super::{
    cluster::{Cluster, DONE, KILLED, REFUSED},
    cure::set_tag,
    everyday::{UPGRADE, append, object, pipeline, restarts, with_role},
};
use crate::{
    cli::trial::TrialArgs,
    model::{assessment::ProblemId, exit_code::ExitCode, rights::Purpose},
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
        repair::Scratch,
    },
    ui::document::ErrorBody,
};

const TIMER: &str = "baoctl upgrade rolling prod -n vault --unattended";
const DEBUG: &str = "log_level = \"debug\"";
const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);
const LEFT_ALONE: Ended<ExitCode> = Ended::With(ExitCode::Paused);

fn commit_tag(cluster: &Cluster, tag: &str) -> String {
    let image = set_tag(cluster, tag);
    cluster.wait(Duration::from_secs(2));
    image
}

/// Runs a command that must end with this code and restart nothing, and returns its error.
#[track_caller]
fn fails(cluster: &mut Cluster, line: &str, code: Ended<ExitCode>) -> ErrorBody {
    let before = cluster.uids();
    assert_eq!(cluster.paste(line), code, "{}", cluster.report());
    assert_eq!(cluster.replaced_since(&before), 0);
    cluster
        .refusal
        .clone()
        .or_else(|| cluster.result().error)
        .expect("an error")
}

fn printed(error: &ErrorBody) -> Vec<String> {
    let commands = error.next_steps.iter().filter_map(|it| it.command.as_ref());
    commands.map(ToString::to_string).collect()
}

fn files(directory: &Scratch) -> usize {
    directory.0.read_dir().expect("the directory").count()
}

#[test]
fn an_idle_cluster_needs_no_consent_and_gets_no_snapshot() {
    for replicas in [1, 2, 3] {
        let mut cluster = pipeline(replicas, "");
        let directory = Scratch::new();
        let line = format!("{TIMER} --snapshot {}", directory.0.display());
        assert_eq!((restarts(&mut cluster, &line), files(&directory)), (0, 0));
        assert_eq!(cluster.result().warnings, [""; 0]);
    }
}

#[test]
fn an_idle_command_fails_for_what_the_next_change_needs() {
    let mut cluster = pipeline(1, "");
    let error = fails(
        &mut cluster,
        &format!("{TIMER} --snapshot /nonexistent/"),
        REFUSED,
    );
    assert!(error.message.contains("/nonexistent"), "{error:?}");

    let mut reader = with_role(
        super::everyday::installed(3, ""),
        Purpose::Status,
        TrialArgs::default(),
    );
    assert_eq!(restarts(&mut reader, UPGRADE), 0);
    assert!(
        fails(&mut reader, TIMER, REFUSED)
            .message
            .contains("kube.permissions")
    );
}

#[test]
fn an_unapplied_configuration_fails_and_its_complete_command_applies_it() {
    let mut cluster = pipeline(1, "");
    append(&cluster, DEBUG);
    let error = fails(&mut cluster, TIMER, REFUSED);
    assert!(
        error
            .hint
            .as_ref()
            .is_some_and(|it| it.contains("already applied")),
        "{error:?}"
    );
    assert_eq!(
        printed(&error),
        [format!("{UPGRADE} --allow-downtime --unattended")]
    );
    assert_eq!(restarts(&mut cluster, &printed(&error)[0]), 1);
    assert_eq!(restarts(&mut cluster, TIMER), 0);
}

#[test]
fn a_configuration_that_the_role_cannot_compare_fails() {
    let mut cluster = with_role(
        super::everyday::installed(3, ""),
        Purpose::Rolling,
        TrialArgs::WAIVED,
    );
    append(&cluster, DEBUG);
    let error = fails(&mut cluster, TIMER, REFUSED);
    assert!(
        printed(&error).contains(&"baoctl rbac prod -n vault".to_owned()),
        "{error:?}"
    );
}

#[test]
fn a_configuration_that_arrives_during_the_run_is_applied_too() {
    let mut cluster = pipeline(1, "");
    append(&cluster, DEBUG);
    let old = cluster.uids();
    let mut map = object(&cluster, Kind::ConfigMap, "prod-config")["data"].take();
    for text in map.as_object_mut().expect("files").values_mut() {
        *text = json!(format!(
            "{}\ncache_size = 1\n",
            text.as_str().expect("text")
        ));
    }
    cluster.meanwhile = Some(Box::new(move |world| {
        let is_replaced = world
            .kubernetes
            .pods()
            .iter()
            .any(|it| it.ready && !old.contains(&it.uid));
        let key = Key::new(Kind::ConfigMap, "vault", "prod-config");
        let now = world.now();
        is_replaced
            && world
                .kubernetes
                .edit(&key, json!({ "data": map }), "helm", now)
    }));
    let line = format!("{TIMER} --allow-downtime");
    assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());
    assert_eq!(restarts(&mut cluster, &line), 0);
}

/// Runs the timer for one commit, and commits this tag once a pod is gone.
fn with_second_commit(replicas: u32, tag: &str) -> (Cluster, Ended<ExitCode>) {
    let mut cluster = pipeline(replicas, "");
    let image = commit_tag(&cluster, "2.6.3").replace("2.6.3", tag);
    let mut template = object(&cluster, Kind::StatefulSet, "prod")["spec"]["template"].take();
    template["spec"]["containers"][0]["image"] = json!(image);
    let old = cluster.uids();
    cluster.meanwhile = Some(Box::new(move |world| {
        let key = Key::new(Kind::StatefulSet, "vault", "prod");
        let now = world.now();
        let patch = json!({ "spec": { "template": template } });
        let has_new_pod = world
            .kubernetes
            .pods()
            .iter()
            .any(|it| !old.contains(&it.uid));
        has_new_pod && world.kubernetes.edit(&key, patch, "helm", now)
    }));
    let ended = cluster.paste(&format!("{TIMER} --allow-downtime"));
    (cluster, ended)
}

#[test]
fn a_template_that_arrives_during_the_run_is_applied_unless_it_is_refused() {
    for replicas in [1, 3] {
        let (mut cluster, ended) = with_second_commit(replicas, "2.6.4");
        assert_eq!(ended, DONE, "{}", cluster.report());
        let result = cluster.result();
        assert_eq!((result.halt, result.next), (None, Vec::new()));
        assert_eq!(result.to.expect("a version").to_string(), "2.6.4");
        assert_eq!(restarts(&mut cluster, TIMER), 0);
    }
    let (cluster, ended) = with_second_commit(3, "2.7.2");
    assert_eq!(ended, HALTED, "{}", cluster.report());
    assert!(cluster.report().contains("version.one-way-pair"));
}

#[test]
fn a_listener_that_would_lock_baoctl_out_is_refused() {
    const PROXY: &str = "proxy_protocol_behavior = \"deny_unauthorized\"";
    const FORWARDED: &str = "x_forwarded_for_authorized_addrs = \"10.0.0.0/8\"";
    let strict = format!("{FORWARDED}\nx_forwarded_for_reject_not_present = true");
    for (setting, is_refused) in [(PROXY, true), (FORWARDED, false), (&*strict, true)] {
        let mut cluster = pipeline(3, "");
        let mut map = object(&cluster, Kind::ConfigMap, "prod-config")["data"].take();
        for text in map.as_object_mut().expect("files").values_mut() {
            let listener = "listener \"tcp\" {";
            let old = text.as_str().expect("text");
            *text = json!(old.replace(listener, &format!("{listener}\n{setting}\n")));
        }
        cluster.edit(Kind::ConfigMap, "prod-config", json!({ "data": map }));
        if is_refused {
            let error = fails(&mut cluster, TIMER, REFUSED);
            assert!(error.message.contains("could not reach"), "{error:?}");
        } else {
            assert_eq!(restarts(&mut cluster, TIMER), 3);
        }
    }
}

#[test]
fn a_pod_that_only_starts_gets_no_run() {
    let mut cluster = pipeline(3, "");
    let directory = Scratch::new();
    let now = cluster.world.lock().now();
    cluster
        .world
        .lock()
        .kubernetes
        .delete_pod("vault", "prod-2", false, now);
    let line = format!("{TIMER} --snapshot {}", directory.0.display());
    assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());
    assert_eq!((cluster.result().run, files(&directory)), (None, 0));
}

fn halted() -> (Cluster, String) {
    let mut cluster = pipeline(3, "");
    let image = commit_tag(&cluster, "2.6.3");
    cluster.world.lock().kubernetes.faults().crashing = [(image, 1)].into();
    assert_eq!(cluster.paste(TIMER), HALTED, "{}", cluster.report());
    cluster.wait(Duration::from_secs(60));
    let record = cluster.record();
    let error = fails(&mut cluster, TIMER, HALTED);
    assert!(
        error.message.contains("stays halted, CrashLoop"),
        "{error:?}"
    );
    assert_eq!(cluster.record(), record);
    (cluster, printed(&error).remove(0))
}

#[test]
fn a_halt_stays_until_the_template_changes() {
    let mut cluster = halted().0;
    commit_tag(&cluster, "2.6.2");
    assert_eq!(restarts(&mut cluster, TIMER), 1);
}

#[test]
#[ignore = "long"]
fn a_new_configuration_gets_one_more_attempt() {
    let mut cluster = halted().0;
    append(&cluster, DEBUG);
    assert_eq!(cluster.paste(TIMER), HALTED);
    assert!(cluster.refusal.is_none(), "{}", cluster.report());
    assert!(
        fails(&mut cluster, TIMER, HALTED)
            .message
            .contains("stays halted")
    );
}

#[test]
#[ignore = "long"]
fn a_halt_ends_once_a_person_has_resumed() {
    let (mut cluster, resume) = halted();
    cluster.world.lock().kubernetes.faults().crashing.clear();
    // The kubelet starts the container again only after its back-off.
    cluster.wait(Duration::from_secs(400));
    cluster.terminate_after = Some(Duration::from_secs(10));
    assert_eq!(
        cluster.paste(&resume),
        Ended::With(ExitCode::Terminated),
        "{}",
        cluster.report()
    );
    cluster.terminate_after = None;
    cluster.wait(Duration::from_secs(300));
    restarts(&mut cluster, TIMER);
    assert_eq!(cluster.record(), None);
}

#[test]
fn a_halt_ends_once_the_cluster_has_recovered() {
    let mut cluster = halted().0;
    cluster.world.lock().kubernetes.faults().crashing.clear();
    cluster.wait(Duration::from_secs(600));
    assert_eq!(restarts(&mut cluster, TIMER), 2);
}

#[test]
fn a_killed_run_continues() {
    let mut cluster = pipeline(
        3,
        "faults: [{ when: { event: podReady }, what: { crash: {} } }]",
    );
    append(&cluster, DEBUG);
    assert_eq!(cluster.paste(TIMER), KILLED);
    assert_eq!(restarts(&mut cluster, TIMER), 2);
}

#[test]
fn a_pause_stays_until_its_printed_command_ends_it() {
    let mut cluster = pipeline(1, "");
    cluster.request_pause();
    append(&cluster, DEBUG);
    let line = format!("{TIMER} --allow-downtime");
    let error = fails(&mut cluster, &line, LEFT_ALONE);
    assert_eq!(restarts(&mut cluster, &printed(&error)[0]), 0);
    assert_eq!(restarts(&mut cluster, &line), 1);
}

#[test]
fn the_hold_of_a_pipeline_ends() {
    let mut cluster = pipeline(3, "");
    cluster.world.lock().use_rolling_update(None);
    cluster.wait(Duration::from_secs(5));
    cluster.request_pause();
    assert_eq!(restarts(&mut cluster, TIMER), 0);
    assert_eq!(cluster.discovered().pause_requested, None);
}

#[test]
fn a_run_that_a_person_has_stopped_before_its_irreversible_step_stays_there() {
    let mut cluster = pipeline(3, "");
    commit_tag(&cluster, "2.7.2");
    let consent = "--accept-one-way=2.7 --allow-no-snapshot";
    assert_eq!(
        cluster.paste(&format!("{UPGRADE} {consent} --until-point-of-no-return")),
        LEFT_ALONE
    );
    let error = fails(&mut cluster, &format!("{TIMER} {consent}"), LEFT_ALONE);
    assert_eq!(restarts(&mut cluster, &printed(&error)[0]), 1);
}

#[test]
fn half_of_a_release_is_not_rolled_out() {
    let mut cluster = pipeline(3, "");
    let label = json!({ "metadata": { "labels": { "helm.sh/chart": "openbao-0.30.0" } } });
    append(&cluster, DEBUG);
    cluster.edit(Kind::ConfigMap, "prod-config", label.clone());
    assert!(
        fails(&mut cluster, TIMER, REFUSED)
            .message
            .contains("only a part of the release")
    );
    cluster.edit(
        Kind::StatefulSet,
        "prod",
        json!({ "spec": { "template": label } }),
    );
    assert_eq!(restarts(&mut cluster, TIMER), 3);
}

#[test]
fn an_upgrade_beyond_the_limit_gets_one_snapshot_and_waits_for_consent() {
    let mut cluster = pipeline(1, "");
    let directory = Scratch::new();
    commit_tag(&cluster, "2.7.2");
    let assessment = cluster.status_report(&mut None).assessment;
    assert!(assessment.problem(ProblemId::PendingIrreversible).is_some());
    let line = format!(
        "{TIMER} --allow-downtime --accept-one-way=2.6 --snapshot {}",
        directory.0.display()
    );
    fails(&mut cluster, &line, REFUSED);
    let error = fails(&mut cluster, &line, REFUSED);
    assert_eq!(files(&directory), 1, "{error:?}");
    assert!(
        error
            .hint
            .as_ref()
            .is_some_and(|it| it.contains("restarts starts 2.7.2")),
        "{error:?}"
    );
    let saved = directory
        .0
        .read_dir()
        .expect("the directory")
        .flatten()
        .next()
        .expect("a file");
    assert!(fs::metadata(saved.path()).expect("its size").len() > 0);
    assert_eq!(restarts(&mut cluster, &printed(&error)[0]), 1);
}

#[test]
fn an_unknown_minor_version_needs_consent_too() {
    let mut cluster = pipeline(3, "");
    commit_tag(&cluster, "2.7.2");
    let line = format!("{TIMER} --allow-no-snapshot");
    let accepted = printed(&fails(&mut cluster, &line, REFUSED)).remove(0);
    assert!(accepted.contains(" --accept-one-way=2.7 "), "{accepted}");
    assert_eq!(restarts(&mut cluster, &accepted), 3);
    commit_tag(&cluster, "2.99.0");
    for line in [&accepted, &line] {
        let command = printed(&fails(&mut cluster, line, REFUSED)).remove(0);
        assert!(command.contains(" --accept-one-way=2.99 "), "{command}");
    }
    let command = printed(&fails(&mut cluster, &line, REFUSED)).remove(0);
    assert_eq!(restarts(&mut cluster, &command), 3);
}

#[test]
fn the_complete_command_of_any_pipeline_accepts_only_one_minor_version() {
    let mut cluster = pipeline(3, "");
    commit_tag(&cluster, "2.7.2");
    for flags in ["--yes", "--accept-one-way --unattended"] {
        let error = fails(&mut cluster, &format!("{UPGRADE} {flags}"), REFUSED);
        let command = printed(&error).remove(0);
        assert!(command.contains(" --accept-one-way=2.7 "), "{command}");
        assert_eq!(command.matches("--accept-one-way").count(), 1, "{command}");
    }
}

const OPERATED: &str = "baoctl upgrade rolling prod -n vault --unattended --as-operator";

fn operated() -> Cluster {
    let cluster = Cluster::new("name: operated\nto: 2.6.2\ncluster: { version: 2.6.1 }\n");
    cluster.wait(Duration::from_secs(2));
    cluster
}

/// Does what a sync does before the upgrade, and returns the image.
fn sync(cluster: &mut Cluster, version: &str) -> String {
    cluster.request_pause();
    let spec = object(cluster, Kind::OpenBaoCluster, "prod")["spec"].take();
    let old = spec["version"].as_str().expect("a version");
    let image = spec["image"]
        .as_str()
        .expect("an image")
        .replace(old, version);
    let patch = json!({ "spec": { "version": version, "image": image } });
    cluster.patch((Kind::OpenBaoCluster, "prod"), patch, "argocd-controller");
    cluster.wait(Duration::from_secs(5));
    image
}

#[test]
fn a_pause_in_the_spec_stays_until_its_person_ends_it() {
    let mut cluster = operated();
    let set_paused = |cluster: &Cluster, paused: bool| {
        let patch = json!({ "spec": { "paused": paused } });
        cluster.patch((Kind::OpenBaoCluster, "prod"), patch, "kubectl-patch");
    };
    set_paused(&cluster, true);
    fails(&mut cluster, OPERATED, LEFT_ALONE);
    sync(&mut cluster, "2.6.1");
    let error = fails(&mut cluster, OPERATED, LEFT_ALONE);
    assert!(
        matches!(&printed(&error)[..], [it] if it.contains("\"paused\":false")),
        "{error:?}"
    );
    set_paused(&cluster, false);
    assert_eq!(restarts(&mut cluster, OPERATED), 0);
    assert_eq!(cluster.discovered().paused(), Some(false));

    set_paused(&cluster, true);
    sync(&mut cluster, "2.6.2");
    let error = fails(&mut cluster, OPERATED, LEFT_ALONE);
    assert!(
        printed(&error)[0].starts_with("baoctl upgrade vault/prod"),
        "{error:?}"
    );
}

#[test]
fn a_halt_outlasts_the_operators_reset_of_its_condition() {
    let mut cluster = operated();
    let image = sync(&mut cluster, "2.6.2");
    cluster.world.lock().kubernetes.faults().crashing = [(image, 1)].into();
    assert_eq!(cluster.paste(OPERATED), HALTED, "{}", cluster.report());
    sync(&mut cluster, "2.6.2");
    let status = cluster
        .discovered()
        .operator()
        .expect("an operator")
        .status
        .clone();
    assert_eq!(
        status.condition("Degraded").expect("a condition").status,
        "False"
    );
    let error = fails(&mut cluster, OPERATED, HALTED);
    assert!(
        error.message.contains("stays halted, CrashLoop"),
        "{error:?}"
    );
}
