//! What the operator would do beside a blue/green upgrade, if it were not paused.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Cluster, DONE, REFUSED, STOPPED, TO_2_7, cluster, crossing, on_a_thread};
use crate::{
    commands::{
        rbac::{Account, for_cluster},
        rehearse::process::USER,
    },
    model::{
        check::finding::Verdict,
        rights::{Purpose, Rule},
    },
    sim::kubernetes::{Key, Kind},
};

const UPGRADE: &str = "baoctl upgrade bluegreen prod -n vault --to 2.6.2";
const SELECTORS: &str = "service.selectors";

fn blue_green(shape: &str) -> Cluster {
    let shape = format!("strategy: blueGreen, {shape}");
    cluster("0.7", ("2.6.1", "2.6.2"), &shape)
}

/// A cluster with the operator's metrics Service, which selects the leader.
fn with_metrics() -> Cluster {
    let cluster = blue_green("");
    cluster.world.lock().start_registration();
    cluster.copy_public_service("prod-metrics", |it| {
        it["spec"]["selector"] = json!({ "openbao.org/cluster": "prod", "openbao-active": "true" });
    });
    cluster
}

impl Cluster {
    fn copy_public_service(&self, name: &str, edit: impl FnOnce(&mut Value)) {
        let public = self.stored(Kind::Service, "prod-public");
        let mut copy = json!({ "apiVersion": "v1", "kind": "Service", "spec": public["spec"] });
        for field in ["namespace", "labels", "ownerReferences"] {
            copy["metadata"][field] = public["metadata"][field].clone();
        }
        copy["metadata"]["name"] = json!(name);
        edit(&mut copy);
        let mut world = self.world.lock();
        let now = world.now();
        world.kubernetes.insert(copy, "openbao-operator", now);
        drop(world);
        self.wait(Duration::from_secs(1));
    }

    /// Whether a Service has endpoints, and all of them are pods of this StatefulSet.
    fn routes_to(&self, service: &str, set: &str) -> bool {
        let world = self.world.lock();
        let pods = world
            .kubernetes
            .endpoints(&Key::new(Kind::Service, "vault", service));
        !pods.is_empty() && pods.iter().all(|it| it.starts_with(set))
    }

    /// Limits the user to the printed Role, with only the rules that `keeps` selects.
    fn bind_printed_role(&mut self, keeps: fn(&Rule) -> bool) {
        self.bind_role_for(Purpose::BlueGreen, keeps);
    }

    fn bind_role_for(&mut self, purpose: Purpose, keeps: fn(&Rule) -> bool) {
        let account = Account::default();
        for mut role in for_cluster(&self.discovered(), purpose, &account, &[]).roles {
            role.rules.retain(keeps);
            self.world.lock().kubernetes.bind_role(USER, role);
        }
    }
}

/// The Role of baoctl 0.9.0, and one whose user may change Roles but lacks a permission of this one.
const INCOMPLETE_ROLES: [fn(&Rule) -> bool; 2] = [
    |it| it.resource != "roles",
    |it| it.resource != "podregistrations",
];

#[test]
fn a_service_that_selects_the_leader_reaches_green_with_the_printed_role() {
    on_a_thread(|| {
        let mut cluster = with_metrics();
        cluster.bind_printed_role(|_| true);
        cluster.ends(UPGRADE, DONE);
        assert!(cluster.routes_to("prod-metrics", &cluster.world_voters()));
        let role = cluster.stored(Kind::Role, "prod-serviceaccount-role");
        assert!(role["metadata"]["annotations"]["openbao.org/maintenance"].is_null());
        cluster.assert_at_rest("2.6.2");
    });
}

#[test]
#[ignore = "long"]
fn impersonation_needs_no_permission_of_its_own_on_the_servers_role() {
    on_a_thread(|| {
        let mut cluster = with_metrics();
        cluster.world.lock().kubernetes.deny(USER, "*", "roles");
        cluster.ends(&format!("{UPGRADE} --as-operator"), DONE);
        assert!(cluster.routes_to("prod-metrics", &cluster.world_voters()));
    });
}

#[test]
fn an_upgrade_is_refused_if_a_service_needs_labels_that_green_cannot_set() {
    on_a_thread(|| {
        for keeps in INCOMPLETE_ROLES {
            let mut cluster = with_metrics();
            cluster.bind_printed_role(keeps);
            cluster.ends(UPGRADE, REFUSED);
            let finding = cluster.finding(SELECTORS);
            assert_eq!(finding.verdict, Verdict::Fail);
            assert!(finding.message.contains("prod-metrics"), "{finding:?}");
            assert_eq!(cluster.record(), None);
        }
    });
}

#[test]
#[ignore = "long"]
fn an_earlier_role_still_upgrades_a_cluster_whose_services_need_no_labels() {
    on_a_thread(|| {
        for keeps in INCOMPLETE_ROLES {
            let mut cluster = blue_green("");
            cluster.bind_printed_role(keeps);
            cluster.ends(UPGRADE, DONE);
            assert_eq!(cluster.finding(SELECTORS).verdict, Verdict::Warn);
            cluster.assert_at_rest("2.6.2");
        }
    });
}

#[test]
fn the_operators_other_services_move_at_the_cutover_and_back_in_a_rollback() {
    on_a_thread(|| {
        let mut cluster = blue_green("");
        let blue = cluster.world_voters();
        cluster.copy_public_service("prod-acme", |_| ());
        cluster.ends(&format!("{UPGRADE} --as-operator --until cutover"), STOPPED);
        let green = &cluster.resource()["status"]["blueGreen"]["greenRevision"];
        let green = format!("prod-{}", green.as_str().expect("a revision"));
        assert!(cluster.routes_to("prod-acme", &green));
        cluster.world.lock().turn_back(&cluster.scenario);
        cluster.ends("baoctl upgrade rollback prod -n vault --as-operator", DONE);
        assert!(cluster.routes_to("prod-acme", &blue));
    });
}

#[test]
fn an_upgrade_is_refused_if_a_users_service_selects_blue() {
    on_a_thread(|| {
        let mut cluster = blue_green("");
        cluster.copy_public_service("clients", |it| {
            it["metadata"]["ownerReferences"] = json!([]);
        });
        cluster.ends(&format!("{UPGRADE} --as-operator"), REFUSED);
        assert_eq!(cluster.record(), None);
        let mut steps = cluster.finding(SELECTORS).next_steps.into_iter();
        let command = steps.find_map(|it| it.command).expect("a command");
        let patch = command.args.last().expect("a patch");
        let patch = serde_json::from_str(patch).expect("JSON");
        cluster.patch((Kind::Service, "clients"), patch, "kubectl");
        cluster.ends(&format!("{UPGRADE} --as-operator"), DONE);
        assert!(cluster.routes_to("clients", &cluster.world_voters()));
    });
}

/// Runs the command, and asserts that the operator then accepts the read replicas' template, with
/// which baoctl has replaced their pods.
#[track_caller]
fn assert_operator_keeps_replicas(cluster: &mut Cluster, line: &str, version: &str) {
    cluster.world.lock().operator.set_running(false);
    cluster.ends(line, DONE);
    let set = cluster.stored(Kind::StatefulSet, "prod-read");
    assert_eq!(set["status"]["updatedReplicas"], set["spec"]["replicas"]);
    assert!(!cluster.has_pending_rollout());
    let rendered = cluster.stored(Kind::StatefulSet, "prod-read");
    assert_eq!(rendered["spec"]["template"], set["spec"]["template"]);
    let generation = &rendered["metadata"]["annotations"]["openbao.org/cluster-generation"];
    assert_eq!(
        *generation,
        cluster.resource()["metadata"]["generation"].to_string()
    );
    cluster.assert_at_rest(version);
}

#[test]
fn the_operator_does_not_replace_a_read_replica_again_after_an_upgrade_to_2_7() {
    on_a_thread(|| {
        let mut cluster = crossing("0.7", "strategy: blueGreen, readReplicas: 1");
        let line = TO_2_7.replace("rolling", "bluegreen");
        assert_operator_keeps_replicas(&mut cluster, &line, "2.7.2");
    });
}

#[test]
#[ignore = "long"]
fn the_operator_does_not_replace_read_replicas_again_after_an_abort_or_a_rollback() {
    on_a_thread(|| {
        for (stage, way_back) in [("ready", "abort"), ("cutover", "rollback")] {
            let mut cluster = blue_green("readReplicas: 2");
            let before = cluster.pods();
            cluster.ends(&format!("{UPGRADE} --as-operator --until {stage}"), STOPPED);
            cluster.world.lock().turn_back(&cluster.scenario);
            let line = format!("baoctl upgrade {way_back} prod -n vault --as-operator");
            assert_operator_keeps_replicas(&mut cluster, &line, "2.6.1");
            assert_eq!(cluster.pods() == before, way_back == "abort");
        }
    });
}

#[test]
fn an_upgrade_ends_only_when_the_operator_has_applied_the_spec_to_green() {
    on_a_thread(|| {
        let mut cluster = blue_green("");
        cluster.world.lock().operator.kill();
        cluster.ends(&format!("{UPGRADE} --as-operator"), DONE);
        let warnings = cluster.result().warnings;
        assert!(
            warnings.iter().any(|it| it.contains("has not responded")),
            "{warnings:?}"
        );
    });
}

#[test]
fn a_restart_gives_the_pods_the_template_that_the_operator_rendered_after_the_upgrade() {
    on_a_thread(|| {
        for flag in ["--as-operator", "--maintenance-override"] {
            let mut cluster = blue_green("");
            cluster.ends(&format!("{UPGRADE} --as-operator"), DONE);
            if flag == "--maintenance-override" {
                cluster.bind_role_for(Purpose::Rolling, |_| true);
            }
            let voters = |it: &Cluster| it.stored(Kind::StatefulSet, &it.world_voters());
            cluster.wait(Duration::from_secs(60));
            let before = voters(&cluster)["status"].take();
            assert_ne!(before["currentRevision"], before["updateRevision"]);
            cluster.world.lock().operator.kill();
            let restart = format!("baoctl upgrade rolling prod -n vault --restart {flag}");
            cluster.ends(&restart, DONE);
            let set = voters(&cluster);
            assert_eq!(set["status"]["currentRevision"], before["updateRevision"]);
            assert_eq!(set["status"]["currentReplicas"], 3);
            assert_eq!(set["spec"]["updateStrategy"], json!({ "type": "OnDelete" }));
        }
    });
}

#[test]
fn status_prints_the_flag_that_the_users_role_allows() {
    on_a_thread(|| {
        let mut cluster = blue_green("");
        cluster.bind_printed_role(|_| true);
        let line = format!("{UPGRADE} --until cutover");
        cluster.ends(&line, STOPPED);
        let steps = cluster.status().next_steps;
        let command = steps.into_iter().find_map(|it| it.command);
        cluster.ends(&command.expect("a command").to_string(), DONE);
    });
}
