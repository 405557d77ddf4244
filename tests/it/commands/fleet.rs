//! `baoctl fleet` and `baoctl rehearse fleet`. Upgrades of real fleets are in `tests/real`.

use std::{
    fs,
    os::unix::fs::PermissionsExt as _,
    path::Path,
    process::Command,
    sync::atomic::{AtomicBool, Ordering},
};

use baoctl::sim::kubernetes::{Key, Kind};
use serde_json::{Value, json};

use crate::{
    output::schemas::{fits, schema},
    support::{
        bao_fixtures::Scratch,
        mock_api::{MockApi, Reply},
        program::baoctl,
        served::Server,
    },
};

const HEAD: &str = "apiVersion: baoctl.openbao.org/v1\nkind: Fleet\nname: all\nto: 2.6.3\nwaves:\n";
const TWO_WAVES: &str = "\
- { name: first, soak: 10m, clusters: [{ namespace: a, name: one }] }
- name: second
  parallelism: 2
  clusters: [{ namespace: b, name: two }, { namespace: b, name: three, kind: statefulset }]
";

fn file(scratch: &Scratch, waves: &str) -> String {
    let path = scratch.0.join("fleet.yaml");
    fs::write(&path, format!("{HEAD}{waves}")).expect("written");
    path.display().to_string()
}

fn states(report: &Value) -> Vec<&str> {
    let clusters = report["clusters"].as_array().expect("clusters");
    clusters
        .iter()
        .filter_map(|it| it["state"].as_str())
        .collect()
}

#[test]
#[ignore = "long"]
fn a_rehearsal_soaks_between_waves_and_reports_each_cluster() {
    let scratch = Scratch::new("fleet-waves");
    let output = baoctl(&format!(
        "rehearse fleet {} -o ndjson",
        file(&scratch, TWO_WAVES)
    ));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let text = String::from_utf8(output.stdout).expect("UTF-8");
    let lines: Vec<Value> = text
        .lines()
        .map(|it| serde_json::from_str(it).expect(it))
        .collect();
    let schema = schema("fleet-event.json");
    for line in &lines {
        fits(&schema, line, "a line");
    }
    let kinds = lines.iter().filter_map(|it| it["type"].as_str());
    let kinds: Vec<&str> = kinds.filter(|it| *it != "clusterEvent").collect();
    assert_eq!(
        kinds.join(" "),
        "waveStarted clusterStarted clusterFinished soaking waveStarted clusterStarted \
         clusterStarted clusterFinished clusterFinished"
    );
    let report = &lines.last().expect("a result")["result"];
    assert_eq!(states(report), ["upgraded"; 3]);
    assert!(report["seconds"].as_u64() > Some(600), "{report}");
}

#[test]
fn a_halt_skips_the_next_wave_and_is_a_junit_failure() {
    let scratch = Scratch::new("fleet-halt");
    let junit = scratch.0.join("junit.xml");
    let fleet = file(&scratch, TWO_WAVES);
    let output = baoctl(&format!(
        "rehearse fleet {fleet} --fail a/one -o json --junit {}",
        junit.display()
    ));
    assert_eq!(output.status.code(), Some(5), "{output:?}");
    let report = serde_json::from_slice(&output.stdout).expect("JSON");
    fits(&schema("document.json"), &report, "the report");
    assert_eq!(states(&report), ["failed", "pending", "pending"]);
    let junit = fs::read_to_string(junit).expect("a report");
    assert_eq!(junit.matches("<failure").count(), 1, "{junit}");
    assert!(junit.contains("name=\"b/three\""), "{junit}");
}

/// The exit code and the report of a rehearsal.
fn rehearse(name: &str, waves: &str, flags: &str) -> (Option<i32>, Value) {
    let scratch = Scratch::new(name);
    let fleet = file(&scratch, waves);
    let output = baoctl(&format!("rehearse fleet {fleet} -o json {flags}"));
    let report = serde_json::from_slice(&output.stdout);
    let report = report.unwrap_or_else(|_| panic!("{output:?}"));
    (output.status.code(), report)
}

#[test]
#[ignore = "long"]
fn a_fault_with_a_context_affects_only_that_context() {
    let waves = "\
- { name: first, clusters: [{ context: near, namespace: a, name: one }] }
- { name: second, clusters: [{ context: far, namespace: a, name: one }] }
";
    let (_, report) = rehearse("fleet-context-fault", waves, "--fail far:a/one");
    assert_eq!(states(&report), ["upgraded", "failed"]);
}

#[test]
#[ignore = "long"]
fn a_canary_that_keeps_restarting_fails_its_soak() {
    let (code, report) = rehearse("fleet-restarts", TWO_WAVES, "--fail a/one=restarts");
    assert_eq!(states(&report), ["unhealthy", "pending", "pending"]);
    assert_eq!(code, Some(5), "{report}");
    let message = report["clusters"][0]["message"].to_string();
    assert!(message.contains("during its soak"), "{message}");
}

#[test]
fn an_outage_in_the_last_wave_fails_the_fleet() {
    let waves = "- { name: only, clusters: [{ namespace: a, name: one }] }\n";
    let (code, report) = rehearse("fleet-outage", waves, "--fail a/one=outage");
    assert_eq!(states(&report), ["unhealthy"]);
    assert_eq!(code, Some(6), "{report}");
}

#[test]
fn a_pause_requested_by_the_same_user_after_planning_stops_the_fleet() {
    for kind in ["openbaocluster", "statefulset"] {
        let waves = format!(
            "- {{ name: first, clusters: [{{ namespace: a, name: one, kind: {kind} }}] }}\n- {{ \
             name: second, clusters: [{{ namespace: a, name: two }}] }}\n"
        );
        let (code, report) = rehearse("fleet-pause", &waves, "--fail a/one=pause");
        assert_eq!(states(&report), ["stopped", "pending"], "{report}");
        assert_eq!(code, Some(7), "{report}");
        let step = &report["clusters"][0]["nextSteps"][0];
        assert_eq!(step["description"], "To end the pause");
    }
}

#[test]
#[ignore = "long"]
fn a_rehearsal_checks_the_image_of_each_cluster() {
    for (tag, state) in [
        ("2.6.0", "blocked"),
        ("2.6.3", "upgraded"),
        ("stable", "upgraded"),
    ] {
        let waves = format!(
            "- {{ name: one, clusters: [{{ namespace: a, name: b, image: 'example.com/bao:{tag}' \
             }}] }}\n"
        );
        let (_, report) = rehearse("fleet-image", &waves, "");
        assert_eq!(states(&report), [state], "{report}");
        let mut findings = report["clusters"][0]["findings"]
            .as_array()
            .into_iter()
            .flatten();
        let is_refused =
            findings.any(|it| it["id"] == "version.image-tag" && it["verdict"] == "fail");
        assert_eq!(is_refused, state == "blocked", "{report}");
    }
}

#[test]
fn an_irreversible_upgrade_needs_its_waiver_in_the_file() {
    let scratch = Scratch::new("fleet-waiver");
    let fleet = file(&scratch, "- { name: one, clusters: [{ selector: a=b }] }\n");
    fs::write(
        &fleet,
        fs::read_to_string(&fleet)
            .expect("read")
            .replace("2.6.3", "2.7.2"),
    )
    .expect("written");
    let output = baoctl(&format!("rehearse fleet {fleet}"));
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(text.matches("version.one-way-pair").count(), 1, "{text}");
    assert!(text.contains("3 blocked"), "{text}");
}

#[test]
fn a_bad_file_is_refused_before_the_kubeconfig_is_read() {
    let scratch = Scratch::new("fleet-bad");
    let fleet = file(&scratch, "- name: one\n  clusters:\n  - { name: a }\n");
    for command in ["plan", "upgrade --yes", "manifests --image baoctl"] {
        let output = baoctl(&format!(
            "fleet {command} {fleet} --kubeconfig /nonexistent"
        ));
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("line 8"),
            "{output:?}"
        );
    }
}

#[test]
fn a_cluster_that_a_selector_and_a_name_both_match_is_an_error() {
    let scratch = Scratch::new("fleet-twice");
    let server = Server::start("fleet-twice", "name: x\nto: 2.6.3\n");
    let fleet = file(
        &scratch,
        "- { name: one, clusters: [{ namespace: vault, name: prod }] }\n- { name: two, clusters: \
         [{ selector: '!absent' }] }\n",
    );
    let output = server.run(&format!("fleet plan {fleet}"));
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("also matched on line 6"),
        "{output:?}"
    );
}

#[test]
fn the_manifests_have_an_indexed_job_and_a_resolved_file_for_each_wave() {
    let scratch = Scratch::new("fleet-jobs");
    let server = Server::start("fleet-jobs", "name: x\nto: 2.6.3\n");
    let fleet = file(
        &scratch,
        "- { name: one, clusters: [{ selector: '!absent' }] }\n- { name: two, parallelism: 2, \
         clusters: [{ context: far, namespace: a, name: b }] }\n",
    );
    let line = format!("fleet manifests {fleet} -n upgrades --image baoctl:1");
    for incomplete in [line.clone(), format!("{line} --snapshot-claim snapshots")] {
        assert_eq!(
            server.run(&incomplete).status.code(),
            Some(2),
            "{incomplete}"
        );
    }
    let output = server.run(&format!(
        "{line} --snapshot-claim snapshots --secret access"
    ));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let objects: Vec<Value> =
        serde_yaml::from_multiple(&String::from_utf8_lossy(&output.stdout)).expect("YAML");
    let of_kind = |kind: &'static str| objects.iter().filter(move |it| it["kind"] == kind);
    assert_eq!(of_kind("Job").count(), 2);
    for job in of_kind("Job") {
        serde_json::from_value::<k8s_openapi::api::batch::v1::Job>(job.clone()).expect("a Job");
        assert_eq!(job["spec"]["completionMode"], "Indexed");
        assert!(job["spec"].get("maxFailedIndexes").is_none());
    }
    // The second wave's Role has read-only access to the first wave's cluster.
    let mut roles = of_kind("Role").filter(|it| it["metadata"]["namespace"] == "vault");
    let observer = roles.find(|it| {
        it["metadata"]["name"]
            .as_str()
            .is_some_and(|name| name.contains("two"))
    });
    let granted = observer.expect("a Role")["rules"].to_string();
    assert!(
        !granted.contains("patch") && !granted.contains("eviction"),
        "{granted}"
    );
    let resolved = of_kind("ConfigMap").next().expect("a ConfigMap")["data"]["fleet.yaml"]
        .as_str()
        .expect("a file");
    assert!(
        resolved.contains("name: prod") && !resolved.contains("selector"),
        "{resolved}"
    );
    fs::write(&fleet, resolved).expect("written");
    let beyond = server.run(&format!("fleet job {fleet} --wave one --index 1"));
    assert!(
        String::from_utf8_lossy(&beyond.stderr).contains("no index 1"),
        "{beyond:?}"
    );
}

#[test]
fn a_blank_context_is_refused() {
    let scratch = Scratch::new("fleet-blank");
    let waves = "- name: one\n  clusters:\n  - context: \n    namespace: a\n    name: b\n";
    let fleet = file(&scratch, waves);
    let output = baoctl(&format!(
        "fleet upgrade --yes {fleet} --kubeconfig /nonexistent"
    ));
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        error.contains("line 8, waves[0].clusters[0].context"),
        "{error}"
    );
}

#[test]
fn the_plan_shows_the_default_context_for_an_entry_without_one() {
    let scratch = Scratch::new("fleet-context");
    let server = Server::start("fleet-context", "name: x\nto: 2.6.3\n");
    let fleet = file(
        &scratch,
        "- { name: one, clusters: [{ namespace: vault, name: gone }] }\n",
    );
    for (flags, context) in [("", "c"), ("--context other", "other")] {
        let output = server.run(&format!("fleet plan {fleet} {flags}"));
        let text = String::from_utf8_lossy(&output.stdout);
        let row = text.lines().nth(1).unwrap_or_default().split_whitespace();
        assert!(row.take(3).eq(["one", context, "vault"]), "{output:?}");
    }
    let output = server.run(&format!("fleet plan {fleet} -o json"));
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!(report["clusters"][0]["cluster"]["context"], "c");
}

#[test]
#[ignore = "long"]
fn a_cluster_outside_the_given_namespace_is_refused() {
    let scratch = Scratch::new("fleet-namespace");
    let server = Server::start("fleet-namespace", "name: x\nto: 2.6.3\n");
    let assert_refused = |command: &mut Command| {
        let output = command.output().expect("the binary runs");
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains("vault/prod, which is outside"), "{error}");
    };
    for entry in [
        "selector: '!absent'",
        "selector: '!absent', namespace: vault",
        "name: prod, namespace: vault",
    ] {
        let fleet = file(
            &scratch,
            &format!("- {{ name: one, clusters: [{{ {entry} }}] }}\n"),
        );
        for command in ["plan", "upgrade --yes"] {
            assert_refused(&mut server.command(&format!("fleet {command} {fleet} -n staging")));
        }
        let mut plan = server.command(&format!("fleet plan {fleet}"));
        assert_refused(plan.env("BAOCTL_NAMESPACE", "staging"));
    }
    let fleet = file(
        &scratch,
        "- { name: one, clusters: [{ namespace: vault, name: prod }] }\n",
    );
    assert_refused(&mut server.command(&format!("rehearse fleet {fleet} -n staging")));
    let output = server.run(&format!("fleet plan {fleet} -n vault -o json"));
    let report: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!(report["clusters"][0]["cluster"]["name"], "prod");
}

#[test]
#[ignore = "long"]
fn the_plan_names_every_cluster_that_a_token_goes_to() {
    let scratch = Scratch::new("fleet-destinations");
    let server = Server::start("fleet-destinations", "name: x\nto: 2.6.3\n");
    let waves = "- { name: one, access: { tokenFile: /missing }, clusters: [{ namespace: vault, \
                 name: prod }] }\n";
    let fleet = file(&scratch, waves);
    let output = server.run(&format!("fleet plan {fleet}"));
    let text = String::from_utf8_lossy(&output.stdout);
    let destination = "the OpenBao token in /missing:\n  c:vault/prod\n";
    assert!(text.contains(destination), "{output:?}");
    let expected = json!([{ "type": "tokenFile", "file": "/missing",
        "clusters": [{ "context": "c", "namespace": "vault", "name": "prod" }] }]);
    for (format, pointer) in [("json", ""), ("yaml", ""), ("ndjson", "/result")] {
        let output = server.run(&format!("fleet plan {fleet} -o {format}"));
        let text = String::from_utf8_lossy(&output.stdout);
        let last = text.lines().last().filter(|_| format == "ndjson");
        let value: Value = serde_yaml::from_str(last.unwrap_or(&text)).expect(&text);
        let report = value.pointer(pointer).expect("a report");
        fits(&schema("document.json"), report, format);
        assert_eq!(report["credentials"], expected, "{format}");
    }
    // A list of problems is cut to five clusters, but the clusters that receive a token are all
    // listed.
    let clusters = [1, 2, 3, 4, 5, 6]
        .map(|it| format!("{{ namespace: a, name: n{it} }}"))
        .join(", ");
    let fleet = file(
        &scratch,
        &waves.replace("{ namespace: vault, name: prod }", &clusters),
    );
    let line = format!("rehearse fleet {fleet} --from 2.7.2");
    let text = String::from_utf8(baoctl(&line).stdout).expect("UTF-8");
    assert!(text.contains("\n  a/n6\n"), "{text}");
}

#[test]
fn a_token_from_a_file_does_not_go_to_the_matches_of_a_selector() {
    let scratch = Scratch::new("fleet-selected");
    let server = Server::start("fleet-selected", "name: x\nto: 2.6.3\n");
    for wave in [
        "access: { tokenFile: /t }, clusters: [{ selector: '!absent' }]",
        "clusters: [{ selector: '!absent', namespace: vault, access: { jwtFile: /t } }]",
    ] {
        let fleet = file(&scratch, &format!("- {{ name: one, {wave} }}\n"));
        for command in ["plan", "upgrade --yes", "manifests --image i:1 -n jobs"] {
            let output = server.run(&format!("fleet {command} {fleet}"));
            assert_eq!(output.status.code(), Some(2), "{output:?}");
            let text = String::from_utf8_lossy(&output.stderr);
            assert!(
                text.contains("the token in /t would go") && text.contains("vault/prod"),
                "{text}"
            );
        }
    }
}

#[test]
fn the_snapshots_of_a_fleet_stay_out_of_a_git_work_tree() {
    let tree = Scratch::new("fleet-tree");
    let state = Scratch::new("fleet-state");
    let server = Server::start("fleet-tree", "name: x\nto: 2.6.3\n");
    fs::create_dir(tree.0.join(".git")).expect("created");
    let fleet = file(
        &tree,
        "- { name: one, clusters: [{ namespace: vault, name: prod }] }\n",
    );
    let plan = |flags: &str, state: &Path| {
        let mut command = server.command(&format!("fleet plan {fleet} {flags}"));
        command.current_dir(&tree.0).env("XDG_STATE_HOME", state);
        command.output().expect("it runs")
    };
    let directory = state.0.join("baoctl/all");
    plan("--snapshot-dir .", &state.0);
    assert!(!directory.exists());
    plan("", &state.0);
    let mode = fs::metadata(&directory)
        .expect("a directory")
        .permissions()
        .mode();
    assert_eq!(mode & 0o777, 0o700);

    let output = plan("", Path::new(&fleet));
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("--snapshot-dir"));
}

#[test]
fn jobs_log_in_with_a_token_that_the_kubernetes_api_does_not_accept() {
    let scratch = Scratch::new("fleet-audience");
    let scenario = "name: x\nto: 2.6.3\ncluster: { strategy: chart }\n";
    let server = Server::start("fleet-audience", scenario);
    let manifests = |access: &str| {
        let waves = format!(
            "- {{ name: one, clusters: [{{ namespace: vault, name: prod, access: {{ {access} }} \
             }}] }}\n- {{ name: two, clusters: [{{ context: far, namespace: a, name: b }}] }}\n"
        );
        let flags = "-n vault --image baoctl:1 --snapshot-claim s --secret s";
        let output = server.run(&format!(
            "fleet manifests {} {flags}",
            file(&scratch, &waves)
        ));
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        let text = String::from_utf8_lossy(&output.stdout);
        let objects: Vec<Value> = serde_yaml::from_multiple(&text).expect("YAML");
        let resolved = objects[0]["data"]["fleet.yaml"].as_str().expect("a file");
        let resolved: Value = serde_yaml::from_str(resolved).expect("YAML");
        let access = resolved["waves"][0]["clusters"][0]["access"].clone();
        (objects, access)
    };
    for (access, audience) in [
        ("authRole: upgrade", "baoctl:vault/prod"),
        ("authRole: upgrade, jwtAudience: bao", "bao"),
    ] {
        let (objects, access) = manifests(access);
        assert_eq!(access["jwtFile"], "/var/run/secrets/baoctl/vault_prod");
        // The second wave's Job also needs the token, to check the health of the first wave's
        // cluster.
        let jobs = objects.iter().filter(|it| it["kind"] == "Job");
        let tokens = jobs.map(|job| &job["spec"]["template"]["spec"]["volumes"][2]["projected"]);
        let token = json!({ "sources": [{
            "serviceAccountToken": { "path": "vault_prod", "audience": audience } }] });
        assert_eq!(tokens.collect::<Vec<_>>(), [&token, &token]);
    }
    let (_, access) = manifests("authRole: upgrade, serviceAccount: baoctl-all-one");
    assert_eq!(access["jwtAudience"], "baoctl:vault/prod");
}

#[test]
fn the_manifests_show_the_default_context_for_an_entry_without_one() {
    let scratch = Scratch::new("fleet-jobs-context");
    let server = Server::start("fleet-jobs-context", "name: x\nto: 2.6.3\n");
    let fleet = file(
        &scratch,
        "- { name: one, clusters: [{ selector: '!absent' }] }\n",
    );
    let output = server.run(&format!(
        "fleet manifests {fleet} --image baoctl:1 --snapshot-claim s"
    ));
    let [text, notices] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(notices.contains("in context c,"), "{output:?}");
    assert!(
        text.contains("# wave one upgrades:\n#   c:vault/prod\n"),
        "{text}"
    );
    // The Jobs use their own ServiceAccount, and need no kubeconfig.
    assert!(
        !text.contains("context:") && !text.contains("kubeconfig"),
        "{text}"
    );
}

#[test]
#[ignore = "long"]
fn a_jwt_file_with_the_token_of_the_kubeconfig_is_refused() {
    let scratch = Scratch::new("fleet-own-token");
    let server = Server::start("fleet-own-token", "name: x\nto: 2.6.3\n");
    let fleet = file(
        &scratch,
        "- name: one\n  access: { authRole: r, jwtFile: ci.jwt }\n  clusters: [{ namespace: \
         vault, name: prod }, { namespace: vault, name: gone }]\n",
    );
    // The kubeconfig's token is "none".
    for (token, is_refused) in [("none\n", true), ("other\n", false)] {
        fs::write(scratch.0.join("ci.jwt"), token).expect("written");
        let output = server.run(&format!("fleet plan {fleet} -o json"));
        let text = String::from_utf8_lossy(&output.stdout);
        assert_eq!(text.contains("No token was sent"), is_refused, "{output:?}");
    }
}

#[test]
fn the_plan_shows_an_unfinished_run_and_blocks_a_rollback() {
    let scratch = Scratch::new("fleet-rollback");
    let server = Server::start("fleet-rollback", "name: x\nto: 2.6.3\n");
    let fleet = file(
        &scratch,
        "- { name: one, clusters: [{ namespace: vault, name: prod }] }\n",
    );
    let plan = |to: &str, abandoned: Option<&str>| {
        let record = json!({
            "v": 1, "id": "run", "user": "other", "startedAt": "2026-01-01T00:00:00Z",
            "from": "2.6.2", "order": "leader-last", "abandoned": abandoned,
            "target": { "version": to, "image": format!("openbao/openbao:{to}"),
                "replicas": 3, "clusterUid": "uid" },
        });
        let patch = json!({ "metadata": { "annotations": { "baoctl.openbao.org/run": record.to_string() } } });
        {
            let mut world = server.world();
            let key = Key::new(Kind::OpenBaoCluster, "vault", "prod");
            let now = world.now();
            assert!(world.kubernetes.edit(&key, patch, "test", now));
        }
        let output = server.run(&format!("fleet plan {fleet}"));
        (
            output.status.code(),
            String::from_utf8(output.stdout).expect("UTF-8"),
        )
    };
    let (_, text) = plan("2.6.3", None);
    assert!(text.contains("an upgrade to 2.6.3 is unfinished"), "{text}");
    let (code, text) = plan("2.6.2", Some("2.6.3"));
    assert_eq!(code, Some(3), "{text}");
    for expected in ["1 blocked", "rolled back from 2.6.3", "baoctl resume prod"] {
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_long_context_does_not_make_the_snapshot_name_too_long() {
    let context = "上海生产集群".repeat(5);
    let waves =
        format!("- {{ name: one, clusters: [{{ context: {context}, namespace: a, name: b }}] }}\n");
    let (code, report) = rehearse("fleet-long-context", &waves, "");
    assert_eq!(states(&report), ["upgraded"], "{report}");
    assert_eq!(code, Some(0));
}

#[test]
fn only_fleet_commands_reject_an_empty_context_or_namespace_variable() {
    let server = Server::start("fleet-blank-variable", "name: x\nto: 2.6.3\n");
    for (variable, flag) in [
        ("BAOCTL_CONTEXT", "--context c"),
        ("BAOCTL_NAMESPACE", "-n vault"),
    ] {
        let run = |line: &str| {
            server
                .command(line)
                .env(variable, "")
                .output()
                .expect("the binary runs")
        };
        for command in [
            "fleet plan",
            "fleet upgrade",
            "fleet manifests --image i",
            "rehearse fleet",
        ] {
            for (flag, cause) in [("", variable), (flag, "cannot read the fleet file")] {
                let output = run(&format!("{command} /missing {flag}"));
                assert_eq!(output.status.code(), Some(2), "{output:?}");
                assert!(
                    String::from_utf8_lossy(&output.stderr).contains(cause),
                    "{output:?}"
                );
            }
        }
        assert_eq!(run("status -A").status.code(), Some(0));
    }
}

#[test]
fn the_manifests_command_reports_login_settings_that_would_fail_in_a_job() {
    let scratch = Scratch::new("fleet-jobs-login");
    let scenario = "name: x\nto: 2.6.3\ncluster: { strategy: chart }\n";
    let server = Server::start("fleet-jobs-login", scenario);
    let api = "authRole: r, jwtAudience: 'https://kubernetes.default.svc'";
    let own_account = format!("{api}, serviceAccount: baoctl-all-one");
    for (local, remote, code, cause) in [
        (api, "", 2, "accepts the audience"),
        (&own_account, "", 2, "accepts the audience"),
        ("", "access: { authRole: r }", 0, "`authRole` alone"),
        (
            "",
            "access: { authRole: r }, kind: StatefulSet",
            2,
            "`authRole` alone",
        ),
    ] {
        let waves = format!(
            "- {{ name: one, clusters: [{{ namespace: vault, name: prod, access: {{ {local} }} \
             }}] }}\n- {{ name: two, clusters: [{{ context: far, namespace: a, name: b, {remote} \
             }}] }}\n"
        );
        let flags = "-n vault --image baoctl:1 --snapshot-claim s --secret s";
        let output = server.run(&format!(
            "fleet manifests {} {flags}",
            file(&scratch, &waves)
        ));
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        assert!(
            String::from_utf8_lossy(&output.stderr).contains(cause),
            "{output:?}"
        );
    }
}

#[test]
fn a_fault_on_a_cluster_that_is_not_upgraded_is_refused() {
    for flags in ["--from 2.6.3 --fail a/one=outage", "--fail a/typo"] {
        let (code, report) = rehearse("fleet-unused-fault", TWO_WAVES, flags);
        assert_eq!(code, Some(2), "{report}");
        let message = report["error"]["message"].to_string();
        assert!(message.contains("names no cluster"), "{report}");
    }
}

/// Parses NDJSON output. Asserts that it has one header line and matches the fleet event schema.
fn stream(output: &std::process::Output) -> Vec<Value> {
    let text = String::from_utf8_lossy(&output.stdout);
    let lines: Vec<Value> = text
        .lines()
        .map(|it| serde_json::from_str(it).expect(it))
        .collect();
    let schema = schema("fleet-event.json");
    for line in &lines {
        fits(&schema, line, "a line");
    }
    assert_eq!(
        lines.iter().filter(|it| it["schema"].is_string()).count(),
        1,
        "{output:?}"
    );
    lines
}

#[test]
fn a_usage_error_is_printed_as_a_valid_fleet_event_stream() {
    let scratch = Scratch::new("fleet-early");
    let invalid = file(&scratch, "- {}");
    for line in [
        format!("fleet plan {invalid}"),
        format!("fleet upgrade {invalid} --nope"),
        format!("fleet manifests {invalid} --image i"),
        format!("fleet job {invalid} --wave a --index 0"),
        format!("rehearse fleet {invalid}.missing"),
    ] {
        let lines = stream(&baoctl(&format!("{line} -o ndjson")));
        assert_eq!(lines[1]["result"]["exitCode"], 2, "{line}");
    }
}

#[test]
fn a_job_that_fails_after_an_event_prints_the_stream_header_only_once() {
    static WAS_READ: AtomicBool = AtomicBool::new(false);
    let scratch = Scratch::new("fleet-job-stream");
    // The Job of the previous wave is running at first, and has failed at the next read.
    let api = MockApi::start("fleet-job-stream", |request| {
        if !request.line.contains("/jobs/baoctl-all-first") {
            return Reply::Status(404);
        }
        let failed = if WAS_READ.swap(true, Ordering::SeqCst) {
            "True"
        } else {
            "False"
        };
        Reply::Json(json!({
            "apiVersion": "batch/v1", "kind": "Job",
            "metadata": { "name": "baoctl-all-first", "creationTimestamp": "2026-01-01T00:00:00Z" },
            "status": { "conditions": [{ "type": "Failed", "status": failed }] },
        }))
    });
    let line = format!(
        "fleet job {} --wave second --index 0 -o ndjson",
        file(&scratch, TWO_WAVES)
    );
    let mut job = crate::support::program::command(&line);
    let output = job.env("KUBECONFIG", api.kubeconfig("{token: t}")).output();
    let lines = stream(&output.expect("it runs"));
    assert_eq!(lines[1]["type"], "awaitingWave");
    assert_eq!(lines[2]["result"]["exitCode"], 3);
}

#[test]
#[ignore = "long"]
fn each_failed_cluster_shows_its_evidence_and_next_steps() {
    let scratch = Scratch::new("fleet-evidence");
    let fleet = file(&scratch, TWO_WAVES);
    let junit = scratch.0.join("junit.xml");
    let line = format!("rehearse fleet {fleet} --fail b/two --fail b/three");
    let lines = stream(&baoctl(&format!("{line} -o ndjson")));
    let failures = &lines.last().expect("a result")["result"]["failures"];
    assert_eq!(failures.as_array().map(Vec::len), Some(2), "{failures}");
    let output = baoctl(&format!("{line} --junit {}", junit.display()));
    let text = String::from_utf8_lossy(&output.stdout);
    for section in ["Evidence:", "Cluster state:", "Progress:"] {
        assert_eq!(text.matches(section).count(), 2, "{text}");
    }
    let junit = fs::read_to_string(junit).expect("a report");
    for command in ["baoctl resume two -n b", "baoctl resume three -n b"] {
        assert!(
            text.contains(command) && junit.contains(command),
            "{text}\n{junit}"
        );
    }

    let output = baoctl(&format!("rehearse fleet {fleet} --fail a/one=outage"));
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("baoctl status one -n a"), "{text}");
}
