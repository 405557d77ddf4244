//! Tests the Kubernetes adapter's calls for Leases, login tokens, pod diagnostics and Jobs.

use std::time::Duration;

use serde_json::Value;

use super::{
    adapter::{adapter, cluster, locked_world, voters},
    world::{Shared, World},
};
use crate::{
    k8s,
    model::names::PodName,
    ports::{
        Checkpoints, Clock, Freshness, Leases, PortError, Workloads,
        WriteMode::{DryRun, Real},
        repair::RepairKube as _,
    },
    sim::kubernetes::{Caller, Key, Kind, Lock, OPERATOR, fixture::Fixture},
};

#[tokio::test]
async fn a_lease_is_created_and_renewed_and_competing_writes_conflict() {
    let shared = locked_world();
    let kube = adapter(&shared);
    assert_eq!(kube.lease().await, Ok(None));
    let life = Duration::from_secs(15);
    kube.write_lease(None, Some("a"), life, shared.wall(), DryRun)
        .await
        .expect("a dry run");
    let first = kube
        .write_lease(None, Some("a"), life, shared.wall(), Real)
        .await
        .expect("made");
    shared.pass(5000);
    let second = kube
        .write_lease(Some(&first), Some("a"), life, shared.wall(), Real)
        .await
        .expect("renewed");
    let late = kube
        .write_lease(Some(&first), Some("b"), life, shared.wall(), Real)
        .await;
    assert!(matches!(late, Err(PortError::Conflict { .. })), "{late:?}");
    let also = kube
        .write_lease(None, Some("b"), life, shared.wall(), Real)
        .await;
    assert!(matches!(also, Err(PortError::Conflict { .. })), "{also:?}");
    assert_eq!(kube.lease().await, Ok(Some(second)));
}

#[tokio::test]
async fn the_adapter_fetches_config_ca_version_schema_login_token_and_identities() {
    let shared = locked_world();
    let kube = adapter(&shared);
    let seen = cluster(&kube).await;
    assert!(kube.config(&seen).await.expect("a config").contains("raft"));
    assert_eq!(kube.ca_bundle().await, Ok(b"ca".to_vec()));
    let (version, skew) = kube.server().await.expect("a version");
    assert_eq!(version, "1.37");
    assert_eq!(skew, crate::model::fact::Fact::Known(0));
    let schema = kube.schema().await.expect("a schema");
    assert!(schema.last_error && !schema.failure && !schema.executor_image);
    kube.allow_account_creation();
    kube.login_token("openbao-internal").await.expect("a token");
    let key = Key::new(Kind::ServiceAccount, "vault", "prod-upgrade-serviceaccount");
    assert!(
        shared
            .world()
            .kube
            .object(&key)
            .is_some_and(Value::is_object)
    );
    let client = shared.client(Caller::admin("jane"));
    assert_eq!(k8s::user(&client).await, Ok("jane".to_owned()));
    let account = k8s::find_operator(&client).await.expect("the operator");
    assert_eq!(account.user(), OPERATOR);
}

#[tokio::test]
async fn the_evidence_for_a_pod_with_a_missing_image_includes_the_pull_failure_event() {
    let shared = locked_world();
    let kube = adapter(&shared);
    let bad = "bad:1".to_owned();
    shared
        .world()
        .kube
        .faults()
        .missing_images
        .insert(bad.clone());
    let set = voters(&kube, Freshness::Fresh).await;
    kube.set_image(&set, &bad, Real).await.expect("changed");
    shared.pass(5000);
    let set = voters(&kube, Freshness::Fresh).await;
    let evidence = kube.evidence(&set.pods[2], None).await;
    let told = evidence
        .events
        .iter()
        .any(|event| event.message.contains("Failed to pull image"));
    assert!(told, "{evidence:?}");
}

#[tokio::test]
async fn a_step_down_job_succeeds_and_leaves_no_active_job() {
    let shared = locked_world();
    let kube = adapter(&shared);
    kube.allow_account_creation();
    let seen = cluster(&kube).await;
    let leader = PodName("prod-0".to_owned());
    kube.step_down_job(&seen, &leader).await.expect("it ran");
    let done = shared.world().kube.take_finished_jobs();
    assert_eq!(done.len(), 1);
    assert_eq!(
        (done[0].run_id.as_str(), done[0].succeeded),
        ("prod-0", true)
    );
    assert_eq!(kube.active_jobs(&seen).await, Ok(Vec::new()));
}

#[tokio::test]
async fn a_repair_creates_a_missing_claim_only_with_the_identity_that_passes_the_lock() {
    let fixture = Fixture {
        lock: Lock::Since0_4,
        ..Fixture::new("2.6.2")
    };
    let claim = Key::new(Kind::PersistentVolumeClaim, "vault", "data-prod-3");
    for operator in [None, Some(Caller::operator())] {
        let shared = Shared::new(World::at_rest(&fixture));
        let passes = operator.is_some();
        let kube = shared.adapter(Caller::admin("jane"), operator);
        let set = voters(&kube, Freshness::Fresh).await;
        let created = kube
            .create_server(&set, &PodName::of("prod", 3), Real)
            .await;
        assert_eq!(created.is_ok(), passes, "{created:?}");
        assert_eq!(shared.world().kube.object(&claim).is_some(), passes);
    }
}
