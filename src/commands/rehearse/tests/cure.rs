//! A pod restarts into a bad commit, and the next commit corrects it.

use std::time::Duration;

use serde_json::json;

use super::{
    cluster::{Cluster, REFUSED},
    everyday::{UPGRADE, object, pipeline, restarts},
};
use crate::{
    engine::StopReason,
    model::exit_code::ExitCode,
    sim::{executor::Ended, kubernetes::Kind},
};

pub(super) fn set_tag(cluster: &Cluster, tag: &str) -> String {
    let mut spec = object(cluster, Kind::StatefulSet, "prod")["spec"]["template"]["spec"].take();
    let (repository, _) = spec["containers"][0]["image"]
        .as_str()
        .and_then(|it| it.rsplit_once(':'))
        .expect("an image");
    let image = format!("{repository}:{tag}");
    spec["containers"][0]["image"] = json!(image);
    cluster.edit(
        Kind::StatefulSet,
        "prod",
        json!({ "spec": { "template": { "spec": spec } } }),
    );
    image
}

/// Commits a tag that crashes.
pub(super) fn crash_on(cluster: &Cluster, tag: &str) {
    let image = set_tag(cluster, tag);
    cluster
        .world
        .lock()
        .kubernetes
        .faults()
        .crashing
        .insert(image, 1);
}

pub(super) fn restart(cluster: &Cluster, pod: &str) {
    let path = format!("/api/v1/namespaces/vault/pods/{pod}");
    assert!(
        cluster
            .world
            .lock()
            .by_somebody(http::Method::DELETE, &path, Vec::new())
    );
}

/// The servers of these pods have restarted with a tag that crashes.
pub(super) fn crashing(replicas: u32, tag: &str, pods: &[&str], rest: &str) -> Cluster {
    let cluster = pipeline(replicas, rest);
    crash_on(&cluster, tag);
    for pod in pods {
        restart(&cluster, pod);
    }
    cluster.wait(Duration::from_secs(90));
    cluster
}

#[test]
fn the_printed_step_cures_a_revert_without_any_flag() {
    for (replicas, pods) in [
        (1, &["prod-0"][..]),
        (3, &["prod-1"]),
        (3, &["prod-2", "prod-1"]),
    ] {
        let mut cluster = crashing(replicas, "2.7.2", pods, "");
        let broken = object(&cluster, Kind::StatefulSet, "prod").to_string();
        assert_eq!(
            cluster.preflight("", Some(&broken.replace("2.7.2", "2.6.2"))),
            [""; 0]
        );
        set_tag(&cluster, "2.6.2");
        let problems = cluster.status_report(&mut None).assessment.problems;
        let mut commands = problems
            .iter()
            .flat_map(|it| &it.next_steps)
            .filter_map(|it| it.command.as_ref());
        assert!(
            commands.any(|it| it.to_string() == UPGRADE),
            "{problems:#?}"
        );
        let steps = cluster.plan(UPGRADE).steps;
        assert!(steps.iter().any(|it| it.pod.is_some()), "{steps:?}");
        assert!((1..=pods.len()).contains(&restarts(&mut cluster, UPGRADE)));
        assert_eq!(cluster.status_report(&mut None).assessment.problems, []);
        assert_eq!(restarts(&mut cluster, UPGRADE), 0);
    }
}

#[test]
fn a_correction_replaces_the_broken_server_before_the_others() {
    let mut cluster = crashing(3, "2.6.3", &["prod-1"], "");
    set_tag(&cluster, "2.6.4");
    assert_eq!(restarts(&mut cluster, UPGRADE), 3);
    assert!(cluster.result().warnings[0].starts_with("prod-1 did not serve"));
}

#[test]
fn a_cure_is_no_way_around_a_downgrade_or_an_irreversible_upgrade() {
    for (replicas, tag, id) in [
        (1, "2.6.1", "version.no-downgrade"),
        (3, "2.6.1", "version.no-downgrade"),
        (1, "2.7.3", "version.one-way-pair"),
        (3, "2.7.3", "version.one-way-pair"),
    ] {
        let mut cluster = crashing(replicas, "2.7.2", &[&format!("prod-{}", replicas - 1)], "");
        set_tag(&cluster, tag);
        let before = cluster.uids();
        assert_eq!(cluster.paste(UPGRADE), REFUSED);
        assert!(cluster.finding(id).verdict.stops(), "{replicas} {tag}");
        assert_eq!(cluster.uids(), before);
    }
}

#[test]
fn a_cure_does_not_delete_a_pod_with_its_claim_or_move_its_data() {
    let harms: [fn(&Cluster); 2] = [
        |it| {
            let path = "/api/v1/namespaces/vault/persistentvolumeclaims/data-prod-1";
            assert!(
                it.world
                    .lock()
                    .by_somebody(http::Method::DELETE, path, Vec::new())
            );
        },
        |it| it.configure(&super::configurations::RAFT.replace("/bao/data", "/home/openbao")),
    ];
    for harm in harms {
        let mut cluster = crashing(3, "2.6.3", &["prod-1"], "");
        set_tag(&cluster, "2.6.2");
        harm(&cluster);
        let before = cluster.uids();
        assert_eq!(cluster.paste(UPGRADE), REFUSED);
        assert_eq!(cluster.uids(), before);
    }
}

#[test]
fn a_replacement_that_fails_too_is_no_success_and_is_not_repeated() {
    let mut cluster = crashing(1, "2.6.3", &["prod-0"], "");
    crash_on(&cluster, "2.6.4");
    let halted = Ended::With(ExitCode::HaltedAtRisk);
    assert_eq!(cluster.paste(UPGRADE), halted);
    let before = cluster.uids();
    assert_eq!(cluster.paste(UPGRADE), halted);
    assert_eq!(cluster.uids(), before);
}

#[test]
fn a_terminated_cure_is_finished_by_the_same_command() {
    let mut cluster = crashing(3, "2.6.3", &["prod-1"], "");
    set_tag(&cluster, "2.6.4");
    let before = cluster.uids();
    cluster.terminate_after = Some(Duration::from_secs(3));
    let terminated = Ended::With(StopReason::Terminated.exit_code());
    assert_eq!(cluster.paste(UPGRADE), terminated, "{}", cluster.report());
    cluster.terminate_after = None;
    assert_eq!(cluster.replaced_since(&before), 1);
    assert_eq!(restarts(&mut cluster, UPGRADE), 2);
}

#[test]
fn a_revert_passes_the_check_while_a_server_is_down_for_another_reason() {
    let mut cluster = crashing(3, "2.6.2", &["prod-1"], "");
    let running = object(&cluster, Kind::StatefulSet, "prod").to_string();
    set_tag(&cluster, "2.6.3");
    cluster.wait(Duration::from_secs(2));
    assert_eq!(cluster.preflight("", Some(&running)), [""; 0]);
}

#[test]
fn a_refused_version_in_the_history_is_no_consent_if_the_volume_is_unreadable() {
    let mut cluster = pipeline(1, "");
    cluster.world.lock().repair.scans_volumes = false;
    for tag in ["2.7.2", "2.7.3"] {
        let image = set_tag(&cluster, tag);
        cluster.wait(Duration::from_secs(2));
        cluster.world.lock().kubernetes.faults().crashing = [(image, 1)].into();
    }
    let now = cluster.world.lock().now();
    cluster
        .world
        .lock()
        .kubernetes
        .delete_pod("vault", "prod-0", false, now);
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.7.2");
    assert_eq!(cluster.paste(UPGRADE), REFUSED);
    assert!(cluster.finding("version.one-way-pair").verdict.stops());
    set_tag(&cluster, "2.6.2");
    assert_eq!(restarts(&mut cluster, UPGRADE), 1);
}
