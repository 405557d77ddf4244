//! Tests the operator after a halted baoctl run: which status fields it overwrites, and how it
//! treats a retry request that it has already handled. Uses baoctl's Kubernetes adapter.

use std::{rc::Rc, sync::Arc, time::Duration};

use serde_json::json;

use super::{at, edit, said, wait, world};
use crate::{
    k8s::{Access, Kube, RequestCounts},
    model::{
        names::ClusterRef,
        run::{
            halt::{Halt, HaltReason},
            pause::PauseRequest,
        },
    },
    ports::{Checkpoints, Clock as _, Freshness, Progress, WriteMode::Real},
    sim::{
        api,
        clock::VirtualClock,
        executor::{Ended, Executor, Pace},
        kubernetes::{Caller, Key, Kind},
        scenario::OperatorState,
        world::{Shared, World},
    },
};

/// Simulates a run that pauses the cluster, publishes its progress and halts. It publishes the halt
/// twice, as baoctl does if the operator overwrites it.
async fn halted(shared: &Shared) {
    let clock = VirtualClock::start(shared);
    let counts = RequestCounts::default();
    let reference = ClusterRef {
        namespace: "vault".to_owned(),
        name: "prod".to_owned(),
    };
    let access = Access {
        own: api::client(
            shared,
            Caller::admin("jane"),
            "vault",
            &counts,
            &crate::k8s::SharedReads::default(),
            Duration::from_secs(10),
        ),
        locked: None,
        maintenance_override: false,
    };
    let kube = Kube::new(reference, access, Rc::new(clock.clone())).expect("valid names");
    let look = async || kube.cluster(Freshness::Fresh).await.expect("a cluster");
    let began = "2026-11-23T10:00:00Z".parse().expect("a time");
    let pause = PauseRequest {
        by: "jane".to_owned(),
        at: began,
        reason: None,
        paused_before: None,
    };
    let done = kube.request_pause(&look().await, &pause).await;
    done.expect("paused");
    let image = "docker.io/openbao/openbao:2.7.2";
    let done = kube
        .declare(&look().await, "2.7.2", Some(image), Real)
        .await;
    done.expect("declared");
    let progress = Progress {
        from: "2.6.2".to_owned(),
        target: "2.7.2".to_owned(),
        started_at: began,
        current_partition: 3,
        completed_pods: Vec::new(),
    };
    let done = kube.publish(&look().await, &progress, Real).await;
    done.expect("published");
    let halt = Halt::new(HaltReason::CrashLoop, "prod-2 exits with 1");
    for _ in 0..2 {
        let done = kube.publish_halt(&look().await, &halt, began).await;
        done.expect("published");
        clock.sleep(Duration::from_secs(5)).await;
    }
}

#[test]
fn a_paused_operator_does_not_overwrite_a_republished_halt_condition() {
    for state in [OperatorState::Before0_4, OperatorState::Since0_4] {
        let shared = Shared::new(world(state, |_| {}));
        let stage = Executor::new(shared.clone(), Pace::Max, Arc::default()).expect("a stage");
        let ended = stage.play(halted(&shared));
        assert!(matches!(ended, Ended::With(())));
        assert_eq!(
            said(&shared.lock(), "Degraded"),
            "True/CrashLoop",
            "{state:?}"
        );
    }
}

fn pods(world: &World) -> Vec<String> {
    let pods = world.kubernetes.pods();
    pods.iter().map(|pod| pod.uid.clone()).collect()
}

#[test]
fn unpausing_after_a_halt_does_not_repeat_an_already_handled_retry_request() {
    let shared = Shared::new(world(OperatorState::Since0_4, |_| {}));
    let stage = Executor::new(shared.clone(), Pace::Max, Arc::default()).expect("a stage");
    let ended = stage.play(halted(&shared));
    assert!(matches!(ended, Ended::With(())));
    let mut world = shared.lock();
    let before = pods(&world);
    let set = Key::new(Kind::StatefulSet, "vault", "prod");
    let held = json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": 3 } } } });
    let now = world.now();
    assert!(world.kubernetes.edit(&set, held, "somebody", now));
    let unpaused = json!({ "spec": { "paused": null } });
    edit(&mut world, unpaused);
    wait(&mut world, 120);
    assert_eq!(at(&world, "/status/upgrade/failure/reason"), "CrashLoop");
    assert_eq!(pods(&world), before, "no pod was replaced");

    // A new retry request does resume the upgrade.
    let asked = json!({ "spec": { "upgrade": { "requests": { "retry": "now" } } } });
    edit(&mut world, asked);
    wait(&mut world, 600);
    assert!(at(&world, "/status/upgrade").is_null());
    assert_ne!(pods(&world), before);
}
