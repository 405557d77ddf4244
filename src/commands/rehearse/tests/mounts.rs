//! Runs whose new servers cannot load a mount.

use super::cluster::{Cluster, DONE};
use crate::{
    commands::rehearse::command_line::Purpose,
    model::{exit_code::ExitCode, run::halt::HaltReason},
    sim::executor::Ended,
    ui::document::PodRole,
};

const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);

/// Runs an upgrade until it halts because the new version lacks a mount's plugin. Preflight cannot
/// detect this case.
fn halted(strategy: &str) -> Cluster {
    let scenario = format!("name: x\nto: 2.7.2\ncluster: {{ strategy: {strategy} }}");
    let mut cluster = Cluster::new(&scenario);
    let mut world = cluster.world.lock();
    world.servers.allow_mount_reads();
    world.servers.mount("sys/auth", "corp/", "acme");
    drop(world);
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        HALTED,
        "{}",
        cluster.report()
    );
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(halt.reason, HaltReason::CannotLead);
    let mut commands = halt.next_steps.iter().filter_map(|it| it.command.as_ref());
    assert!(
        !commands.any(|it| it.args.contains(&"delete".to_owned())),
        "{halt:?}"
    );
    assert!(halt.message.ends_with("serves: auth/corp/"), "{halt:?}");
    cluster
}

#[test]
#[ignore = "long"]
fn a_missing_plugin_halts_while_a_rollback_is_possible() {
    for strategy in ["chart", "rollingUpdate", "blueGreen"] {
        let mut cluster = halted(strategy);
        assert_eq!(cluster.resume(""), HALTED, "{strategy}");
        let pods = cluster.status().pods;
        let leader = pods.iter().find(|pod| pod.role == PodRole::Leader);
        assert_eq!(
            leader
                .and_then(|it| it.version.clone())
                .map(|it| it.to_string())
                .as_deref(),
            Some("2.6.2")
        );
    }
    let mut cluster = halted("rollingUpdate");
    let rollback = cluster.paste("baoctl upgrade rollback prod -n vault");
    assert_eq!(rollback, DONE, "{}", cluster.report());
}

#[test]
fn ignoring_the_plugin_check_finishes_the_upgrade_and_warns_about_the_mount() {
    let mut cluster = halted("chart");
    cluster.assert_resumes("--ignore-check version.removed-plugins");
    let warnings = cluster.result().warnings.join("\n");
    assert!(warnings.contains("serves: auth/corp/"), "{warnings}");
}

#[test]
fn a_mount_that_keeps_returning_errors_halts_the_run() {
    let mut cluster = Cluster::new("name: x\nto: 2.7.2\ncluster: { strategy: chart }");
    cluster
        .world
        .lock()
        .servers
        .mount("sys/mounts", "db/", "unstable");
    assert_eq!(cluster.start(Purpose::Upgrade), HALTED);
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(halt.reason, HaltReason::Unobservable);
    assert!(halt.message.contains("an error for db/"), "{halt:?}");
}

#[test]
fn status_shows_the_last_halt_of_a_chart_cluster() {
    let degraded = halted("chart").status().degraded.expect("the halt");
    assert_eq!(degraded.reason, "CannotLead");
    assert!(degraded.message.contains("auth/corp/"), "{degraded:?}");
}

#[test]
fn a_single_server_halts_at_the_end_only_for_a_mount_that_worked_at_the_start() {
    for (from, expected) in [("2.6.2", Some(HaltReason::CannotLead)), ("2.7.1", None)] {
        let mut cluster = Cluster::new(&format!(
            "name: x\nto: 2.7.2\ncluster: {{ strategy: chart, replicas: 1, leader: 0, version: \
             {from} }}"
        ));
        cluster
            .world
            .lock()
            .servers
            .mount("sys/auth", "corp/", "acme");
        // Another process finishes the run, so it must read the initial mount state from the run
        // record.
        cluster.terminate_after = Some(std::time::Duration::from_secs(4));
        cluster.paste(
            "baoctl upgrade rolling prod -n vault --accept-one-way --allow-no-snapshot \
             --allow-downtime",
        );
        assert!(cluster.record().is_some(), "{}", cluster.report());
        cluster.terminate_after = None;
        let ended = cluster.resume("");
        assert_eq!(cluster.result().halt.map(|it| it.reason), expected);
        assert_eq!(ended == DONE, expected.is_none());
    }
}

#[test]
fn a_mount_that_fails_to_load_on_the_former_leader_halts_the_run() {
    let mut cluster = Cluster::new("name: x\nto: 2.7.2\ncluster: { strategy: chart, leader: 0 }");
    cluster
        .world
        .lock()
        .servers
        .mount("sys/mounts", "app/", "flaky");
    assert_eq!(cluster.start(Purpose::Upgrade), HALTED);
    let halt = cluster.result().halt.expect("a halt");
    assert!(
        halt.message.starts_with("prod-0 failed to load"),
        "{halt:?}"
    );
}
