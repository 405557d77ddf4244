//! What dashboards read in the OpenBaoCluster's status during a run.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE},
};
use crate::{
    engine::StopReason,
    model::exit_code::ExitCode,
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
    },
};

fn status(cluster: &Cluster) -> Value {
    cluster.wait(Duration::from_secs(5));
    let world = cluster.world.lock();
    world
        .kubernetes
        .object(&Key::new(Kind::OpenBaoCluster, "vault", "prod"))
        .expect("the cluster")["status"]
        .clone()
}

#[test]
#[ignore = "long"]
fn a_paused_run_shows_upgrading_and_every_pod_that_it_has_printed() {
    on_a_thread(|| {
        for (strategy, subcommand, completed) in [
            ("rollingUpdate", "rolling", json!([2])),
            ("blueGreen", "bluegreen", Value::Null),
        ] {
            let mut cluster = Cluster::new(&format!(
                "name: x\nto: 2.6.2\ncluster: {{ version: 2.6.1, leader: 0, strategy: {strategy} \
                 }}"
            ));
            (cluster.terminate_after, cluster.terminated_by) =
                (Some(Duration::from_secs(6)), StopReason::Paused);
            let ended = cluster.paste(&format!(
                "baoctl upgrade {subcommand} prod -n vault --to 2.6.2"
            ));
            assert_eq!(ended, Ended::With(ExitCode::Paused), "{}", cluster.report());
            let paused = status(&cluster);
            assert_eq!(
                (&paused["phase"], &paused["upgrade"]["completedPods"]),
                (&json!("Upgrading"), &completed)
            );
            cluster.terminate_after = None;
            cluster.assert_resumes("");
            assert_eq!(status(&cluster)["phase"], "Running");
        }
    });
}

#[test]
fn one_printed_command_finishes_an_upgrade_whose_image_was_not_raised() {
    on_a_thread(|| {
        let mut cluster =
            Cluster::new("name: x\nto: 2.6.2\ncluster: { version: 2.6.1, replicas: 1, leader: 0 }");
        cluster.patch(
            (Kind::OpenBaoCluster, "prod"),
            json!({ "spec": { "version": "2.6.2" } }),
            "kubectl",
        );
        cluster.wait(Duration::from_secs(20));
        let command = cluster
            .status()
            .next_steps
            .into_iter()
            .find_map(|it| it.command)
            .expect("a command");
        assert_eq!(
            cluster.paste(&command.to_string()),
            DONE,
            "{command}: {}",
            cluster.report()
        );
        assert_eq!(cluster.status().pods[0].version, "2.6.2".parse().ok());
    });
}
