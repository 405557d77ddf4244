//! Tests the calls of a whole upgrade, made by baoctl's Kubernetes adapter through a real client
//! against the simulated API server.

use super::world::{Shared, World};
use crate::{
    k8s::Kube,
    model::{
        cluster::Cluster,
        kubernetes::workload::Workload,
        names::{PodRef, Pool},
        run::{
            action::Hold,
            record::{PinnedTarget, RunRecord},
        },
        version::Version,
    },
    ports::{
        Checkpoints, Clock, Freshness, PortError, Progress, Workloads,
        WriteMode::{DryRun, Real},
    },
    sim::kubernetes::{Caller, Key, Kind, Lock, fixture::Fixture},
};

const IMAGE: &str = "docker.io/openbao/openbao:2.7.2";

pub(super) fn locked_world() -> Shared {
    let fixture = Fixture {
        lock: Lock::Before0_4,
        ca: b"ca".to_vec(),
        ..Fixture::new("2.6.2")
    };
    Shared::new(World::at_rest(&fixture))
}

pub(super) fn adapter(shared: &Shared) -> Kube<Shared> {
    shared.adapter(Caller::admin("jane"), Some(Caller::operator()))
}

pub(super) async fn cluster(kube: &Kube<Shared>) -> Cluster {
    kube.cluster(Freshness::Fresh).await.expect("a cluster")
}

pub(super) async fn voters(kube: &Kube<Shared>, freshness: Freshness) -> Workload {
    let cluster = cluster(kube).await;
    let found = kube.workload(&cluster, Pool::Voters, freshness).await;
    found.expect("an answer").expect("voters")
}

fn record(cluster: &Cluster) -> RunRecord {
    RunRecord {
        ..RunRecord::new(
            "r1".to_owned(),
            "jane".to_owned(),
            "2026-11-23T10:00:00Z".parse().expect("a time"),
            Version::new(2, 6, 2),
            PinnedTarget {
                version: Version::new(2, 7, 2),
                image: IMAGE.to_owned(),
                admitted_image: None,
                config_written_at: None,
                revision: None,
                replicas: 3,
                cluster_uid: cluster.uid.clone(),
                cluster_id: None,
            },
        )
    }
}

fn managers(shared: &Shared) -> Vec<String> {
    let key = Key::new(Kind::OpenBaoCluster, "vault", "prod");
    let world = shared.world();
    let object = world.kube.object(&key).expect("the cluster");
    let entries = object["metadata"]["managedFields"].as_array().cloned();
    entries
        .unwrap_or_default()
        .iter()
        .map(|entry| {
            let text = |key: &str| entry[key].as_str().unwrap_or_default().to_owned();
            format!("{} {}", text("manager"), text("operation"))
        })
        .collect()
}

#[tokio::test]
async fn a_complete_leader_last_upgrade_leaves_only_the_original_field_managers() {
    let shared = locked_world();
    let kube = adapter(&shared);
    let at_rest = managers(&shared);
    kube.start_watches();

    let seen = cluster(&kube).await;
    kube.take_lock(&seen, "baoctl/jane/r1", "upgrade", DryRun)
        .await
        .expect("a dry run");
    kube.take_lock(&seen, "baoctl/jane/r1", "upgrade", Real)
        .await
        .expect("locked");
    let stale = kube.take_lock(&seen, "x/y/z", "again", Real).await;
    assert!(
        matches!(stale, Err(PortError::Conflict { .. })),
        "{stale:?}"
    );
    let seen = cluster(&kube).await;
    kube.begin(&seen, &record(&seen), None, Real)
        .await
        .expect("begun");
    let seen = cluster(&kube).await;
    assert_eq!(
        seen.operator().expect("an operator").spec.paused,
        Some(true)
    );
    assert_eq!(
        seen.lock().map(|l| l.holder.as_str()),
        Some("baoctl/jane/r1")
    );
    kube.declare(&seen, "2.7.2", Some(IMAGE), Real)
        .await
        .expect("declared");
    let seen = cluster(&kube).await;
    let progress = Progress {
        from: "2.6.2".to_owned(),
        target: "2.7.2".to_owned(),
        started_at: shared.wall(),
        current_partition: 3,
        completed_pods: Vec::new(),
    };
    kube.publish(&seen, &progress, Real)
        .await
        .expect("published");

    let set = voters(&kube, Freshness::Fresh).await;
    kube.hold(&set, Hold::OnDelete, DryRun)
        .await
        .expect("a dry run");
    kube.hold(&set, Hold::OnDelete, Real).await.expect("held");
    shared.pass(50);
    let set = voters(&kube, Freshness::Watched).await;
    assert_eq!(set.observed_generation, set.generation);
    kube.set_image(&set, IMAGE, Real).await.expect("changed");
    shared.pass(50);
    replace_all(&shared, &kube).await;
    let set = voters(&kube, Freshness::Watched).await;
    kube.unhold(&set, Hold::Partition(0), Real)
        .await
        .expect("released");
    shared.pass(100);
    let set = voters(&kube, Freshness::Watched).await;
    assert_eq!(set.current_revision, set.update_revision);

    let seen = cluster(&kube).await;
    kube.complete(&seen, "2.7.2", Real).await.expect("complete");
    let seen = cluster(&kube).await;
    assert_eq!(seen.operator().expect("an operator").status.upgrade, None);
    assert_eq!(
        seen.operator().expect("an operator").status.operation_lock,
        None
    );
    kube.relinquish(&seen, None, Real)
        .await
        .expect("relinquished");
    let seen = cluster(&kube).await;
    assert_eq!(seen.operator().expect("an operator").spec.paused, None);
    assert_eq!(seen.current_version.as_deref(), Some("2.7.2"));
    assert_eq!(
        seen.operator().expect("an operator").foreign_managers,
        Vec::<String>::new()
    );
    let mut left = managers(&shared);
    let mut before = at_rest;
    left.sort();
    before.sort();
    assert_eq!(left, before);
}

/// Evicts the pods one at a time, waiting for each replacement to become Ready.
async fn replace_all(shared: &Shared, kube: &Kube<Shared>) {
    for ordinal in [2, 1, 0] {
        let set = voters(kube, Freshness::Watched).await;
        let old = pod(&set, ordinal);
        kube.evict(&old, Real).await.expect("evicted");
        shared.pass(100);
        let other = pod(&set, (ordinal + 1) % 3);
        let second = kube.evict(&other, Real).await;
        assert!(
            matches!(second, Err(PortError::TooManyRequests(_))),
            "{second:?}"
        );
        shared.pass(10_000);
        let set = voters(kube, Freshness::Watched).await;
        let new = set
            .pods
            .iter()
            .find(|pod| pod.ordinal == ordinal)
            .expect("it");
        assert_ne!(new.pod.uid, old.uid);
        assert!(new.ready && new.revision == set.update_revision, "{new:?}");
        assert_eq!(new.image.as_deref(), Some(IMAGE));
        assert_eq!(
            kube.budget(&cluster(kube).await)
                .await
                .map(|it| it.map(|budget| budget.allowed)),
            Ok(Some(1))
        );
    }
}

fn pod(set: &Workload, ordinal: u32) -> PodRef {
    let found = set.pods.iter().find(|pod| pod.ordinal == ordinal);
    found.expect("the pod").pod.clone()
}

#[tokio::test]
async fn setting_the_partition_needs_the_operator_identity_and_limits_the_rollout() {
    let shared = locked_world();
    let plain = shared.adapter(Caller::admin("jane"), None);
    let set = voters(&plain, Freshness::Fresh).await;
    let denied = plain.hold(&set, Hold::Partition(3), DryRun).await;
    assert!(
        matches!(&denied, Err(PortError::Denied { policy: Some(policy), .. })
            if policy == "lock-managed-resource-mutations"),
        "{denied:?}"
    );
    let kube = adapter(&shared);
    kube.hold(&set, Hold::Partition(3), Real)
        .await
        .expect("held");
    let stale = kube.set_image(&set, IMAGE, Real).await;
    assert!(
        matches!(stale, Err(PortError::Conflict { .. })),
        "{stale:?}"
    );
    let set = voters(&kube, Freshness::Fresh).await;
    kube.set_image(&set, IMAGE, Real).await.expect("changed");
    shared.pass(3000);
    let set = voters(&kube, Freshness::Fresh).await;
    assert!(
        set.pods
            .iter()
            .all(|pod| pod.revision == set.current_revision)
    );
    kube.set_partition(&set, 2, Real).await.expect("lowered");
    shared.pass(10_000);
    let set = voters(&kube, Freshness::Fresh).await;
    let new: Vec<bool> = set
        .pods
        .iter()
        .map(|p| p.revision == set.update_revision)
        .collect();
    assert_eq!(new, [false, false, true]);
    assert!(set.pods.iter().all(|pod| pod.ready));
}

#[tokio::test]
async fn the_adapter_rejects_an_eviction_with_a_stale_uid_without_consuming_the_pdb() {
    let shared = locked_world();
    let kube = adapter(&shared);
    let set = voters(&kube, Freshness::Fresh).await;
    let mut wrong = pod(&set, 2);
    wrong.uid = "another".to_owned();
    let refused = kube.evict(&wrong, Real).await;
    assert!(
        matches!(refused, Err(PortError::Conflict { .. })),
        "{refused:?}"
    );
    kube.evict(&pod(&set, 2), DryRun).await.expect("a dry run");
    kube.evict(&pod(&set, 2), Real)
        .await
        .expect("the budget is untouched");
}
