//! Upgrades of clusters whose seal service fails.

use super::cluster::{Cluster, DONE, REFUSED};
use crate::{
    model::config::seal_service::EVIDENCE_LASTS,
    sim::servers::{Release, scripted::Scripted},
};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --accept-one-way --allow-no-snapshot";
/// The ways in which the seal service fails: it denies the request, or hangs (`None`).
const FAILURES: [Option<&str>; 2] = [Some("AccessDenied"), None];

fn with_transit(replicas: u32) -> Cluster {
    let cluster = Cluster::new(&format!(
        "name: x\nto: 2.7.2\ncluster: {{ strategy: chart, replicas: {replicas}, leader: 0 }}"
    ));
    "transit".clone_into(&mut cluster.world.lock().servers.shape_mut().seal);
    cluster
}

fn fail(cluster: &Cluster, error: Option<&'static str>) {
    cluster.world.lock().servers.script(Some(Scripted {
        since: Release::two(0, 0),
        matches: |path, _| path.ends_with("challenge"),
        error,
    }));
}

#[test]
fn the_only_server_is_not_stopped_while_its_seal_fails() {
    for error in FAILURES {
        let mut cluster = with_transit(1);
        fail(&cluster, error);
        assert_eq!(
            cluster.paste(&format!("{UPGRADE} --allow-downtime")),
            REFUSED
        );
        assert!(cluster.finding("bao.seal-service").verdict.stops());
    }
}

#[test]
fn the_leader_does_not_step_down_while_the_seal_fails() {
    for error in FAILURES {
        let mut cluster = with_transit(3);
        cluster.paste(&format!("{UPGRADE} --until-point-of-no-return"));
        // Until then, the standby that has just unsealed shows that the seal works.
        cluster.wait(EVIDENCE_LASTS);
        fail(&cluster, error);
        cluster.resume("--accept-one-way");
        let result = cluster.result();
        assert!(
            result
                .halt
                .is_some_and(|it| it.message.contains("transit seal")),
            "{}",
            cluster.report()
        );
        assert_eq!(result.leader_moves, 0);
        assert_eq!(cluster.record().expect("a record")["newestActive"], "2.6.2");
        cluster.world.lock().servers.script(None);
        assert_eq!(cluster.follow_halt(), DONE, "{}", cluster.report());
    }
}
