//! Every command finds the same problems, and a wait without progress shows them.

use std::{cell::Cell, rc::Rc, time::Duration};

use http::Method;
use serde_json::json;

use super::{
    cluster::{Cluster, DONE},
    configurations::{RAFT, chart},
    cure::set_tag,
};
use crate::{
    commands::rehearse::process::USER,
    decide::{assessment::assess, fleet},
    engine::{StopReason, examine::Occasion},
    model::{
        assessment::{Assessment, ProblemId},
        exit_code::ExitCode,
        version::Version,
    },
    ports::Inspection,
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
        world::World,
    },
};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --to 2.6.3";

fn operator() -> Cluster {
    Cluster::new("name: x\nto: 2.6.3")
}

fn strike(world: &mut World, fault: &str) {
    world.strike(&crate::model::text::yaml::read(fault).expect(fault));
}

fn delete_headless_service(world: &mut World) {
    assert!(world.by_somebody(
        Method::DELETE,
        "/api/v1/namespaces/vault/services/prod",
        Vec::new()
    ));
}

fn mount_read_only(cluster: &Cluster) {
    let key = Key::new(Kind::StatefulSet, "vault", "prod");
    let mut spec = cluster
        .world
        .lock()
        .kubernetes
        .object(&key)
        .expect("the set")["spec"]["template"]["spec"]
        .clone();
    for mount in spec["containers"][0]["volumeMounts"]
        .as_array_mut()
        .expect("mounts")
    {
        mount["readOnly"] = json!(true);
    }
    cluster.edit(
        Kind::StatefulSet,
        "prod",
        json!({ "spec": { "template": { "spec": spec } } }),
    );
}

#[test]
fn every_occasion_reads_the_evidence_of_the_same_problems() {
    type Damage = fn(&Cluster);
    let lose_node: Damage = |it| {
        let mut world = it.world.lock();
        strike(&mut world, "loseNode: { on: leader, for: 7200s }");
        // The simulator has one Node, which stays Ready. A Role sees the loss in the pod's status.
        world.kubernetes.deny(USER, "get", "nodes");
    };
    let delete_claim: Damage = |it| {
        let mut world = it.world.lock();
        let now = world.now();
        world
            .kubernetes
            .delete_claim_in_use("vault", "data-prod-1", now);
    };
    let current = || chart("2.6.2");
    let cases: [(Cluster, ProblemId, Damage); 8] = [
        (current(), ProblemId::StorageChange, |it| {
            it.configure(&RAFT.replace("raft", "pebbledb"));
        }),
        (current(), ProblemId::SealChange, |it| {
            it.configure(&RAFT.replace("static", "transit"));
        }),
        (current(), ProblemId::TemplateCannotStart, mount_read_only),
        (current(), ProblemId::DeadEndpoint, lose_node),
        (current(), ProblemId::ClaimDeleting, delete_claim),
        (operator(), ProblemId::ClaimDeleting, delete_claim),
        (operator(), ProblemId::ServiceMissing, |it| {
            delete_headless_service(&mut it.world.lock());
        }),
        (current(), ProblemId::NoEndpoint, |it| {
            it.edit(
                Kind::Service,
                "prod",
                json!({ "spec": { "selector": { "component": "other" } } }),
            );
        }),
    ];
    let ids = |it: &Assessment| it.problems.iter().map(|it| it.id).collect::<Vec<_>>();
    for (mut cluster, id, damage) in cases {
        cluster.wait(Duration::from_secs(5));
        damage(&cluster);
        cluster.wait(Duration::from_secs(60));
        let mut report = cluster.status_report(&mut None);
        report.check();
        let expected = ids(&report.assessment);
        assert_eq!(expected.first(), Some(&id), "{expected:?}");
        for occasion in [
            Occasion::Report,
            Occasion::Run(None),
            Occasion::Repair(None, Inspection::Containers),
        ] {
            let (observed, evidence) = cluster.examined(occasion);
            assert_eq!(ids(&assess(&observed, &evidence)), expected);
            let gate = fleet::health(&observed, &evidence, &Version::new(2, 6, 2));
            assert_eq!(
                gate.err().map(|it| it.code),
                Some(report.status.exit_code),
                "{id:?}"
            );
        }
        for flags in ["prod --to 2.6.2", "prod --to 2.6.3"] {
            assert!(!cluster.preflight(flags, None).is_empty(), "{id:?} {flags}");
        }
    }
}

#[test]
fn status_suggests_no_upgrade_while_the_storage_would_change() {
    let mut cluster = chart("2.6.2");
    set_tag(&cluster, "2.7.2");
    for (storage, id) in [
        ("pebbledb", ProblemId::StorageChange),
        ("raft", ProblemId::PendingIrreversible),
    ] {
        cluster.configure(&RAFT.replace("raft", storage));
        cluster.wait(Duration::from_secs(5));
        let problems = cluster.status_report(&mut None).assessment.problems;
        let ids: Vec<_> = problems.iter().map(|it| it.id).collect();
        assert_eq!(ids, [id]);
    }
}

#[test]
fn the_check_of_a_cluster_whose_only_pod_is_unschedulable_reports_the_outage() {
    let mut cluster =
        Cluster::new("name: x\nto: 2.6.2\ncluster: { strategy: chart, replicas: 1, leader: 0 }");
    for fault in ["unschedulable: {}", "deletePod: { on: leader }"] {
        strike(&mut cluster.world.lock(), fault);
    }
    cluster.wait(Duration::from_secs(60));
    let mut report = cluster.status_report(&mut None);
    report.check();
    assert_eq!(report.status.exit_code, ExitCode::HaltedAtRisk);
}

#[test]
fn a_role_that_cannot_list_services_passes_the_check_with_a_note() {
    let mut cluster = chart("2.6.2");
    cluster
        .world
        .lock()
        .kubernetes
        .deny(USER, "list", "services");
    let mut report = cluster.status_report(&mut None);
    report.check();
    assert_eq!(report.status.exit_code, ExitCode::Ok);
    assert!(report.assessment.notes[0].starts_with("baoctl could not check the Services"));
}

/// The pod that the run is replacing.
fn terminating(world: &World) -> Option<String> {
    world
        .kubernetes
        .pods()
        .into_iter()
        .find(|it| it.terminating)
        .map(|it| it.key.name)
}

#[test]
fn a_stalled_wait_and_its_timeout_show_the_cause() {
    let mut cluster = operator();
    let began = Rc::new(Cell::new(None));
    let struck = Rc::clone(&began);
    cluster.meanwhile = Some(Box::new(move |world| {
        let Some(pod) = terminating(world) else {
            return false;
        };
        delete_headless_service(world);
        strike(world, &format!("cutNode: {{ on: {pod}, for: 7200s }}"));
        struck.set(Some(world.now().wall()));
        true
    }));
    (cluster.terminate_after, cluster.terminated_by) =
        (Some(Duration::from_secs(90)), StopReason::TimedOut);
    assert_eq!(cluster.paste(UPGRADE), Ended::With(ExitCode::TimedOut));
    let warnings = cluster.told.borrow().warnings.clone();
    let about = |text| {
        warnings
            .iter()
            .filter(|it| it.1.contains(text))
            .collect::<Vec<_>>()
    };
    let [(at, cause)] = about("headless Service")[..] else {
        panic!("{warnings:#?}")
    };
    assert!(cause.contains("\nRestart no pod"), "{cause}");
    assert!(at.duration_since(began.get().expect("a fault")).as_secs() <= 30);
    assert_eq!(about("\n  kubectl -n vault logs").len(), 1, "{warnings:#?}");
    let result = cluster.result();
    assert!(
        result
            .message
            .expect("a message")
            .contains("headless Service")
    );
    assert_eq!(result.health.expect("the health").serving, 2);
}

#[test]
#[ignore = "long"]
fn a_slow_start_and_a_wait_for_keys_get_no_warning() {
    for (shape, faults, flags) in [
        (
            "{}",
            "[{ when: { after: 0s }, what: { slowStart: { by: 90s } } }]",
            "",
        ),
        (
            "{ strategy: chart, keysAfter: 90s }",
            "[]",
            "--wait-for-unseal",
        ),
    ] {
        let mut cluster = Cluster::new(&format!(
            "name: x\nto: 2.6.3\ncluster: {shape}\nfaults: {faults}"
        ));
        assert_eq!(
            cluster.paste(&format!("{UPGRADE} {flags}")),
            DONE,
            "{}",
            cluster.report()
        );
        assert_eq!(cluster.told.borrow().warnings, []);
    }
}

#[test]
fn a_server_that_flaps_does_not_restart_the_deadline() {
    let mut cluster = operator();
    let flapping = std::cell::OnceCell::new();
    let end = cluster.world.lock().now() + Duration::from_mins(20);
    cluster.meanwhile = Some(Box::new(move |world| {
        if let Some(pod) = terminating(world)
            && flapping.get().is_none()
        {
            strike(world, &format!("cutNode: {{ on: {pod}, for: 7200s }}"));
            flapping.get_or_init(|| pod);
        }
        if let Some(pod) = flapping.get() {
            world.flap(pod, Duration::from_secs(20));
        }
        world.now() > end
    }));
    let ended = cluster.paste(&format!("{UPGRADE} --start-timeout 2m"));
    assert_eq!(ended, Ended::With(ExitCode::Halted), "{}", cluster.report());
    assert!(
        cluster.world.lock().now() < end,
        "it halted only once the server stopped flapping"
    );
}
