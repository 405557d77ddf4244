//! Whole upgrades of simulated clusters with non-default configurations.

use std::time::Duration;

use serde_json::{Value, json};

use super::cluster::{Cluster, DONE, REFUSED};
use crate::{
    commands::rehearse::command_line::Purpose,
    model::{
        blue_green::revision::Revision, check::finding::Verdict, exit_code::ExitCode,
        run::halt::HaltReason,
    },
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
    },
};

const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);
pub(super) const RAFT: &str =
    "storage \"raft\" {\npath = \"/bao/data\"\nnode_id = \"HOSTNAME\"\n}\nseal \"static\" {}\n";

/// A chart cluster on 2.6.2 whose template already has the new version.
pub(super) fn chart(to: &str) -> Cluster {
    Cluster::new(&format!(
        "name: x\nto: {to}\ncluster: {{ strategy: chart }}"
    ))
}

impl Cluster {
    pub(super) fn edit(&self, kind: Kind, name: &str, patch: Value) {
        let mut world = self.world.lock();
        let now = world.now();
        assert!(
            world
                .kubernetes
                .edit(&Key::new(kind, "vault", name), patch, "helm", now)
        );
        world.go_on_alone(now + Duration::from_secs(2));
    }

    pub(super) fn configure(&self, text: &str) {
        let data = json!({ "data": { "extraconfig-from-values.hcl": text } });
        self.edit(Kind::ConfigMap, "prod-config", data);
    }

    fn type_in(&mut self, line: &str) -> Ended<ExitCode> {
        self.run(line.split(' ').map(str::to_owned).collect())
    }

    pub(super) fn uids(&self) -> Vec<String> {
        let pods = self.world.lock().kubernetes.pods().into_iter();
        pods.map(|pod| pod.uid).collect()
    }

    pub(super) fn replaced_since(&self, before: &[String]) -> usize {
        self.uids()
            .iter()
            .filter(|uid| !before.contains(uid))
            .count()
    }

    #[track_caller]
    fn assert_refused_by(&mut self, id: &str) {
        let before = self.uids();
        assert_eq!(self.start(Purpose::Upgrade), REFUSED);
        assert!(self.finding(id).verdict.stops());
        assert_eq!(self.replaced_since(&before), 0);
    }
}

#[test]
fn a_dangerous_configuration_is_refused_before_any_pod_is_replaced() {
    for (config, id) in [
        (
            RAFT.replace("/bao/data", "/home/openbao"),
            "workload.storage",
        ),
        (RAFT.replace("\nnode_id", "; node_id"), "workload.storage"),
        (RAFT.replace("HOSTNAME", "new-HOSTNAME"), "raft.node-id"),
        (RAFT.replace("\"static\"", "awskms"), "version.removed-seal"),
    ] {
        let mut cluster = chart("2.7.2");
        cluster.configure(&config);
        cluster.assert_refused_by(id);
    }
}

#[test]
fn an_ldap_mount_blocks_only_an_upgrade_to_a_version_without_the_ldap_plugin() {
    let with_ldap = |to| {
        let cluster = chart(to);
        cluster
            .world
            .lock()
            .servers
            .mount("sys/auth", "corp/", "ldap");
        cluster
    };
    let mut cluster = with_ldap("2.7.2");
    cluster.assert_refused_by("version.removed-plugins");
    assert!(
        cluster
            .finding("version.removed-plugins")
            .message
            .contains("auth/corp/")
    );
    assert_eq!(with_ldap("2.6.3").start(Purpose::Upgrade), DONE);
}

#[test]
fn the_plugin_check_warns_and_suggests_a_policy_under_the_operators_openbao_role() {
    let mut cluster = Cluster::new("name: x\nto: 2.7.2");
    assert_eq!(cluster.start(Purpose::Upgrade), DONE);
    let finding = cluster.finding("version.removed-plugins");
    assert_eq!(finding.verdict, Verdict::Warn);
    assert!(
        finding
            .remedy
            .expect("a remedy")
            .contains("--openbao-policy")
    );
}

#[test]
fn a_target_version_with_a_vendor_suffix_works_with_the_chart_and_the_operator() {
    assert_eq!(chart("2.6.3-acme-1.0.0").start(Purpose::Upgrade), DONE);
    let mut cluster = Cluster::new("name: x\nto: 2.7.2-ubi");
    assert_eq!(cluster.start(Purpose::Upgrade), DONE);
    let world = cluster.world.lock();
    let resource = world
        .kubernetes
        .object(&Key::new(Kind::OpenBaoCluster, "vault", "prod"));
    let spec = &resource.expect("the resource")["spec"];
    assert_eq!(spec["version"], "2.7.2-ubi");
    assert!(
        spec["image"]
            .as_str()
            .is_some_and(|image| image.ends_with(":2.7.2-ubi"))
    );
}

#[test]
fn an_ambiguous_image_tag_is_refused_unless_the_target_version_is_specified() {
    const UPGRADE: &str = "baoctl upgrade rolling prod -n vault";
    let mut cluster = chart("2.6.3-dev");
    let before = cluster.uids();
    assert_eq!(cluster.type_in(UPGRADE), REFUSED);
    assert_eq!(cluster.replaced_since(&before), 0);
    assert_eq!(cluster.type_in(&format!("{UPGRADE} --to 2.6.3")), DONE);
    let beta = chart("2.6.3-beta1").type_in(&format!("{UPGRADE} --to 2.6.3"));
    assert_eq!(beta, REFUSED);
}

#[test]
fn a_new_pod_that_no_longer_matches_a_service_selector_halts_the_run() {
    let mut cluster = chart("2.6.3");
    let label = json!({ "team": "a" });
    for pod in ["prod-0", "prod-1", "prod-2"] {
        cluster.edit(Kind::Pod, pod, json!({ "metadata": { "labels": label } }));
    }
    cluster.edit(
        Kind::Service,
        "prod",
        json!({ "spec": { "selector": label } }),
    );
    let before = cluster.uids();
    assert_eq!(cluster.start(Purpose::Upgrade), HALTED);
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(halt.reason, HaltReason::ServiceMismatch);
    assert_eq!(cluster.resume(""), HALTED);
    assert_eq!(cluster.replaced_since(&before), 1);
    cluster.edit(
        Kind::Service,
        "prod",
        json!({ "spec": { "selector": { "team": null } } }),
    );
    cluster.assert_resumes("");
}

#[test]
#[ignore = "long"]
fn blue_is_kept_while_a_service_does_not_reach_green() {
    let mut cluster = Cluster::new("name: x\nto: 2.6.3\ncluster: { strategy: blueGreen }");
    let mut world = cluster.world.lock();
    let public = Key::new(Kind::Service, "vault", "prod-public");
    let pinned = world.kubernetes.object(&public).expect("a Service")["spec"].clone();
    let mut spec = pinned.clone();
    let selector = spec["selector"].as_object_mut().expect("a selector");
    selector.retain(|label, _| ![Revision::LABEL, Revision::CONTROLLER_LABEL].contains(&&**label));
    let metadata = json!({ "name": "clients", "namespace": "vault" });
    let service = json!({ "kind": "Service", "metadata": metadata, "spec": spec });
    let now = world.now();
    world.kubernetes.insert(service, "kubectl", now);
    world.go_on_alone(now + Duration::from_secs(2));
    drop(world);
    // Preflight refuses a Service that selects blue, so the selector changes during the run.
    cluster.meanwhile = Some(Box::new(move |world| {
        let (key, now) = (Key::new(Kind::Service, "vault", "clients"), world.now());
        let has_green = world.kubernetes.pods().len() > 3;
        has_green
            && world
                .kubernetes
                .edit(&key, json!({ "spec": pinned }), "kubectl", now)
    }));
    let blue = cluster.uids();
    assert_eq!(cluster.start(Purpose::Upgrade), HALTED);
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(halt.reason, HaltReason::ServiceMismatch);
    assert!(blue.iter().all(|uid| cluster.uids().contains(uid)));
    cluster.assert_resumes("--ignore-check service.selectors");
}

#[test]
fn a_template_older_than_the_servers_is_refused_as_a_downgrade() {
    let mut cluster = chart("2.6.1");
    cluster.assert_refused_by("version.no-downgrade");
    let remedy = cluster
        .finding("version.no-downgrade")
        .remedy
        .expect("a remedy");
    assert!(remedy.contains("back to 2.6.2"), "{remedy}");
}

#[test]
fn a_cluster_with_a_permanent_non_voter_upgrades_on_both_platforms() {
    for strategy in ["chart", "rollingUpdate"] {
        let mut cluster = Cluster::new(&format!(
            "name: x\nto: 2.7.2\ncluster: {{ strategy: {strategy}, replicas: 5, leader: 2 \
             }}\nfaults: [{{ when: {{ write: 1 }}, what: {{ demote: {{ on: prod-4 }} }} }}]"
        ));
        let ended = cluster.start(Purpose::Upgrade);
        assert_eq!(ended, DONE, "{}", cluster.report());
        let violations = cluster.violations();
        assert!(violations.is_empty(), "{strategy}: {violations:#?}");
    }
}

#[test]
fn a_rollback_of_a_finished_upgrade_is_refused_with_restore_instructions() {
    for (mut cluster, command) in [
        (chart("2.7.2"), "--reinitialize"),
        (Cluster::new("name: x\nto: 2.7.2"), "restore NEW"),
    ] {
        assert_eq!(cluster.start(Purpose::Upgrade), DONE);
        assert_eq!(
            cluster.paste("baoctl upgrade rollback prod -n vault"),
            REFUSED
        );
        let report = cluster.report();
        assert!(report.contains(command), "{report}");
    }
}

#[test]
fn preflight_checks_a_version_that_is_not_yet_in_the_pod_template() {
    let mut cluster = chart("2.6.3");
    assert_eq!(cluster.start(Purpose::Upgrade), DONE);
    cluster.wait(Duration::from_secs(10));
    cluster
        .world
        .lock()
        .servers
        .mount("sys/auth", "corp/", "ldap");
    assert_eq!(cluster.preflight("--to 2.6.6", None), [""; 0]);
    assert_eq!(
        cluster.preflight("--to 2.6.1", None),
        ["version.no-downgrade"]
    );
    for target in ["--to 2.7.2", "--image mirror.example/openbao:2.7.2"] {
        assert_eq!(
            cluster.preflight(
                &format!("{target} --accept-one-way --allow-no-snapshot"),
                None
            ),
            ["version.removed-plugins"]
        );
    }
}

#[test]
fn rendered_manifests_are_checked_without_being_applied() {
    let mut cluster = chart("2.6.3");
    assert_eq!(cluster.start(Purpose::Upgrade), DONE);
    cluster.wait(Duration::from_secs(10));
    let object = |cluster: &Cluster| {
        cluster
            .world
            .lock()
            .kubernetes
            .object(&Key::new(Kind::StatefulSet, "vault", "prod"))
            .expect("the StatefulSet")
            .to_string()
    };
    let before = object(&cluster);
    let pods = cluster.uids();
    let config = json!({ "kind": "ConfigMap", "metadata": { "name": "prod-config" }, "data": { "extraconfig-from-values.hcl": RAFT } });
    let manifests = format!("{before}\n---\n{config}").replace("2.6.3", "2.7.2");
    let flags = "--only workload --only chart --only version --accept-one-way";
    assert_eq!(cluster.preflight(flags, Some(&manifests)), [""; 0]);
    for (from, to, id) in [
        ("static", "awskms", "version.removed-seal"),
        ("/bao/data\\", "/bao/data/new\\", "workload.storage"),
        ("OnDelete", "RollingUpdate", "chart.strategy"),
        ("\"replicas\":3", "\"replicas\":1", "workload.statefulset"),
    ] {
        assert_eq!(
            cluster.preflight(flags, Some(&manifests.replace(from, to))),
            [id]
        );
    }
    assert_eq!((object(&cluster), cluster.uids()), (before, pods));
}

#[test]
fn the_plan_treats_an_unknown_minor_version_as_possibly_irreversible() {
    for (to, is_unknown) in [("2.7.99", false), ("2.99.0", true)] {
        let mut cluster = Cluster::new("name: x\nto: 2.7.3\ncluster: { version: 2.7.2 }");
        let plan = cluster.plan(&format!(
            "baoctl upgrade rolling prod -n vault --to {to} --accept-one-way --allow-no-snapshot"
        ));
        let first = format!("{:?}", plan.steps[0]);
        assert_eq!(
            first.contains("possibly irreversible"),
            is_unknown,
            "{first}"
        );
    }
}

#[test]
fn ignoring_a_change_of_the_seal_still_needs_consent_and_a_snapshot() {
    let mut cluster = chart("2.6.3");
    cluster.configure(&super::everyday::append(&cluster, "").replace("static", "transit"));
    let ignored = "--ignore-check config.seal";
    assert_eq!(
        cluster.preflight(ignored, None),
        ["version.one-way-pair", "backup.snapshot"]
    );
    assert_eq!(
        cluster.preflight(
            &format!("{ignored} --accept-one-way --allow-no-snapshot"),
            None
        ),
        [""; 0]
    );
}

#[test]
fn a_waiver_of_the_storage_check_does_not_accept_a_syntax_error() {
    let mut cluster = chart("2.6.3");
    cluster.configure(&format!("{RAFT}listener \"tcp\" {{\n"));
    let waiver = "--ignore-check workload.storage";
    assert!(
        cluster
            .preflight(waiver, None)
            .contains(&"config.changes".to_owned())
    );
    let both = format!("{waiver} --ignore-check config.changes");
    assert!(
        !cluster
            .preflight(&both, None)
            .contains(&"config.changes".to_owned())
    );
}
