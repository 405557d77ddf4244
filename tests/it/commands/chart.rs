//! Clusters installed with the Helm chart, which have no OpenBaoCluster.

use std::fs;

use baoctl::sim::kubernetes::{Key, Kind};
use serde_json::{Value, json};

use crate::{
    commands::idle_cluster::transcript,
    rehearse::scenarios::{assert_invariants_hold, play, rehearse},
    support::{bao_server::authority, golden, served::Server},
};

/// Creates the chart's StatefulSet in `namespace`, with one pod for each entry of `revisions`.
pub(crate) fn install(server: &Server, namespace: &str, revisions: [&str; 3]) {
    let file = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/it/fixtures/chart/statefulset.yaml"
    );
    let text = fs::read_to_string(file).expect("the fixture");
    let mut set: Value = serde_yaml::from_str(&text).expect("YAML");
    set["metadata"]["namespace"] = json!(namespace);
    let mut world = server.world();
    let now = world.now();
    for (ordinal, revision) in revisions.iter().enumerate() {
        let version = if *revision == "new" { "2.7.2" } else { "2.6.2" };
        let mut labels = set["spec"]["template"]["metadata"]["labels"].clone();
        labels["controller-revision-hash"] = json!(format!("bao-openbao-{revision}"));
        let image = format!("quay.io/openbao/openbao:{version}");
        let pod = json!({
            "kind": "Pod",
            "metadata": {
                "name": format!("bao-openbao-{ordinal}"), "namespace": namespace, "labels": labels,
                "ownerReferences": [{ "apiVersion": "apps/v1", "kind": "StatefulSet",
                    "name": "bao-openbao", "uid": set["metadata"]["uid"], "controller": true }],
            },
            "spec": { "containers": [{ "name": "openbao", "image": image,
                "ports": [{ "name": "http", "containerPort": 8200 }] }] },
            "status": {
                "phase": "Running", "podIP": format!("10.0.1.{ordinal}"),
                "conditions": [{ "type": "Ready", "status": "True" }],
                "containerStatuses": [{ "name": "openbao", "ready": true, "restartCount": 0,
                    "image": image, "imageID": "", "state": { "running": {} } }],
            },
        });
        world.kubernetes.insert(pod, "kube-controller-manager", now);
    }
    world.kubernetes.insert(set, "helm", now);
}

#[test]
fn status_shows_the_outdated_pods_after_a_helm_upgrade() {
    let server = Server::start("chart", "name: x\nto: 2.7.2\n");
    install(&server, "vault", ["old", "old", "new"]);
    let mut text = transcript(&server, "status bao-openbao -n vault");
    for refused in [
        "upgrade rolling bao-openbao -n vault --to 2.8.0 --yes",
        "upgrade rolling bao-openbao -n vault --image openbao:2.7.2 --yes",
        "upgrade bluegreen bao-openbao -n vault --to 2.7.2 --yes",
        "resume bao-openbao -n vault --yes",
    ] {
        text += &transcript(&server, refused);
    }
    golden::check("chart/behind.txt", &text);
}

#[test]
fn status_shows_no_pending_upgrade_if_every_pod_is_up_to_date() {
    let server = Server::start("chart-done", "name: x\nto: 2.7.2\n");
    install(&server, "bao", ["new", "new", "new"]);
    // The cluster name is optional if the namespace has only one cluster.
    golden::check("chart/done.txt", &transcript(&server, "status -n bao"));
}

/// Changes the server container in the template, as `helm upgrade` does.
fn upgrade(server: &Server, namespace: &str, container: &Value) {
    let patch = json!({ "spec": { "template": { "spec": { "containers": [container] } } },
        "status": { "observedGeneration": 2 } });
    let set = Key::new(Kind::StatefulSet, namespace, "bao-openbao");
    let mut world = server.world();
    let now = world.now();
    assert!(world.kubernetes.edit(&set, patch.clone(), "helm", now));
    let status = json!({ "status": patch["status"] });
    assert!(
        world
            .kubernetes
            .edit(&set, status, "kube-controller-manager", now)
    );
}

#[test]
fn the_error_for_a_helm_release_name_suggests_the_statefulset() {
    let server = Server::start("chart-release", "name: x\nto: 2.7.2\n");
    install(&server, "bao", ["new", "new", "new"]);
    let text = transcript(&server, "status bao -n bao");
    assert!(
        text.contains("has bao-openbao") && text.ends_with("10\n\n"),
        "{text}"
    );
}

#[test]
fn status_warns_that_a_rolled_back_template_downgrades_pods() {
    let server = Server::start("chart-rolled-back", "name: x\nto: 2.7.2\n");
    install(&server, "bao", ["new", "new", "new"]);
    let ports = json!([{ "name": "http", "containerPort": 8200 }]);
    let image = "quay.io/openbao/openbao:2.6.2";
    upgrade(
        &server,
        "bao",
        &json!({ "name": "openbao", "image": image, "ports": ports }),
    );
    let text = transcript(&server, "status -n bao");
    assert!(
        text.contains("is downgraded") && text.contains("back to 2.7.2"),
        "{text}"
    );
}

#[test]
fn turning_tls_on_takes_the_ca_from_the_environment() {
    let server = Server::start("chart-tls", "name: x\nto: 2.7.2\n");
    install(&server, "bao", ["old", "old", "old"]);
    let image = "quay.io/openbao/openbao:2.7.2";
    upgrade(
        &server,
        "bao",
        &json!({ "name": "openbao", "image": image }),
    );
    let ca = format!("{}/chart-ca.pem", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&ca, authority().pem()).expect("written");
    let status = |ca: &str| {
        let mut command = server.command("status -n bao -o json");
        let output = command
            .env("BAO_CACERT", ca)
            .env("VAULT_CACERT", "")
            .output();
        String::from_utf8(output.expect("baoctl runs").stdout).expect("UTF-8")
    };
    assert!(status("").contains("no CA certificate"));
    assert!(!status(&ca).contains("no CA certificate"));
    assert!(status("/no/such/file").contains("BAO_CACERT /no/such/file"));
}

/// A chart cluster has no OpenBaoCluster in which to store the pause request.
#[test]
fn a_pause_is_stored_on_the_lease_until_resume() {
    let server = Server::start(
        "chart-paused",
        "name: x\ncluster: { strategy: chart }\nto: 2.7.2\n",
    );
    let asked = || {
        let lease = Key::new(Kind::Lease, "vault", "baoctl-prod");
        let world = server.world();
        let lease = world.kubernetes.object(&lease)?;
        let asked = &lease["metadata"]["annotations"]["baoctl.openbao.org/pause-requested"];
        asked.as_str().map(str::to_owned)
    };
    for (line, says, stands) in [
        (
            "pause prod -n vault --reason storage",
            "other users cannot start an upgrade",
            true,
        ),
        ("pause prod -n vault", "already paused by", true),
        ("resume prod -n vault", "the pause has ended\n", false),
    ] {
        let text = transcript(&server, line);
        assert!(text.contains(says), "{text}");
        assert_eq!(
            asked().is_some_and(|asked| asked.contains("storage")),
            stands,
            "{text}"
        );
    }
}

/// Checks the full output of an upgrade after `helm upgrade`, and of one with `--set-image`.
#[test]
fn a_rolling_upgrade_updates_every_pod_to_the_template() {
    for (line, file) in [
        ("--chart --to 2.7.2", "chart/rolling.txt"),
        ("--chart --set-image --to 2.7.2", "chart/set-image.txt"),
    ] {
        let output = rehearse(line);
        let mut text = String::from_utf8(output.stderr).expect("UTF-8");
        text += &String::from_utf8(output.stdout).expect("UTF-8");
        assert_eq!(output.status.code(), Some(0), "{text}");
        golden::check(file, &text);
    }
}

#[test]
fn without_a_token_the_leader_is_evicted_without_a_step_down() {
    let output = rehearse("--chart --to 2.7.2 --no-token");
    let text = String::from_utf8(output.stderr).expect("UTF-8");
    assert_eq!(output.status.code(), Some(0), "{text}");
    for told in [
        "assumes that every pod is a voter",
        "become leader when prod-1 terminates",
        "replacing prod-1 by eviction",
        "leader change: prod-1 -> ",
    ] {
        assert!(text.contains(told), "{told}: {text}");
    }
    for untrue in [
        "asking prod-1 to step down",
        "unplanned leader",
        "no leader:",
    ] {
        assert!(!text.contains(untrue), "{untrue}: {text}");
    }
}

#[test]
#[ignore = "long"]
fn chart_upgrades_with_random_faults_keep_every_invariant() {
    assert_invariants_hold(
        "--chart --to 2.7.2 --faults all --any-cluster --seeds 0..20",
        20,
    );
    assert_invariants_hold(
        "--chart --set-image --to 2.7.2 --faults all --any-cluster --seeds 0..20",
        20,
    );
    // Another user sets a different image while baoctl is not running. baoctl must not overwrite
    // it.
    assert_invariants_hold(
        "--chart --set-image --to 2.7.2 --faults all --any-cluster --seeds 202..203",
        1,
    );
    // Seed 202: the template is reverted to an intermediate version while baoctl is not running.
    // Seed 1873: the template has no revision yet at baoctl's first observation.
    // Seed 1934: the template changes a millisecond after baoctl decides to evict a pod. That race
    // is unavoidable and is not a violation.
    for seed in [202, 1873, 1934] {
        let seeds = format!("{seed}..{}", seed + 1);
        let line = format!("--chart --to 2.7.2 --faults all --any-cluster --seeds {seeds}");
        assert_invariants_hold(&line, 1);
    }
}

#[test]
fn operator_only_options_are_rejected_for_a_chart_cluster() {
    for (flags, why) in [
        ("rolling --chart --to 2.7.2 --unpauses", "--unpauses"),
        ("bluegreen --chart --to 2.7.2", "requires an OpenBaoCluster"),
    ] {
        let (strategy, flags) = flags.split_once(' ').expect("a strategy");
        let output = play(strategy, flags);
        let told = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{told}");
        assert!(told.contains(why), "{told}");
    }
}
