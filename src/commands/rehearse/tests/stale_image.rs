//! Clusters whose spec or tag names a version that the servers do not run.

use serde_json::json;

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE, REFUSED},
};
use crate::sim::kubernetes::Kind;

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --to 2.7.2";

fn stale() -> Cluster {
    let cluster = Cluster::new("name: stale\nto: 2.7.2\ncluster: { operator: absent }\n");
    for patch in [
        json!({ "spec": { "version": "2.7.2" } }),
        json!({ "status": { "currentVersion": "2.7.2" } }),
    ] {
        cluster.patch((Kind::OpenBaoCluster, "prod"), patch, "kubectl");
    }
    cluster
}

#[test]
fn an_operator_cluster_is_upgraded_from_the_version_that_its_servers_run() {
    on_a_thread(|| {
        let mut cluster = stale();
        assert_eq!(cluster.status().current_version.as_deref(), Some("2.6.2"));
        assert_eq!(cluster.paste(UPGRADE), REFUSED, "{}", cluster.report());
        assert!(cluster.report().contains("prod-0 runs 2.6.2"));

        let line = format!("{UPGRADE} --image docker.io/openbao/openbao:2.7.2");
        assert_eq!(cluster.paste(&line), REFUSED);
        assert!(cluster.finding("version.one-way-pair").verdict.stops());
        let line = format!("{line} --accept-one-way --allow-no-snapshot");
        assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());
        assert_eq!(cluster.result().pods.len(), 3);
        assert_eq!(cluster.paste(UPGRADE), DONE, "{}", cluster.report());
    });
}

#[test]
fn status_reports_the_servers_version_while_one_is_down() {
    on_a_thread(|| {
        let mut cluster = stale();
        let path = "/api/v1/namespaces/vault/pods/prod-2";
        let mut world = cluster.world.lock();
        assert!(world.by_somebody(http::Method::DELETE, path, b"{}".to_vec()));
        drop(world);
        cluster.wait(std::time::Duration::from_millis(1500));
        assert_eq!(cluster.status().current_version.as_deref(), Some("2.6.2"));
    });
}

#[test]
fn taking_over_after_a_stale_image_is_corrected_requires_accept_one_way() {
    on_a_thread(|| {
        let mut cluster = stale();
        let spec = json!({ "spec": { "image": "docker.io/openbao/openbao:2.7.2" } });
        cluster.patch((Kind::OpenBaoCluster, "prod"), spec, "kubectl");
        assert_eq!(cluster.resume("--take-over"), REFUSED);
        assert!(cluster.finding("version.one-way-pair").verdict.stops());
        let ended = cluster.resume("--take-over --accept-one-way --allow-no-snapshot");
        assert_eq!(ended, DONE, "{}", cluster.report());
        assert_eq!(cluster.result().pods.len(), 3);
    });
}
