//! Status writes that race with the paused operator, which reacts to each with its own write.

use baoctl::ports::{Checkpoints, PortError, Progress, WriteMode::Real};
use serde_json::{Value, json};

use super::api::{Api, cluster, stored};

fn progress() -> Progress {
    Progress {
        from: "2.6.2".to_owned(),
        target: "2.7.2".to_owned(),
        started_at: "2026-11-23T10:00:00Z".parse().expect("a time"),
        current_partition: 2,
        completed_pods: vec![2],
    }
}

/// Returns the OpenBaoCluster after the upgrade progress has been stored.
fn published(version: &str, change: impl FnOnce(&mut Value)) -> Value {
    stored("at-rest-2.6.2", version, |object| {
        object["status"]["upgrade"] = json!({
            "fromVersion": "2.6.2", "targetVersion": "2.7.2", "startedAt": "2026-11-23T10:00:00Z",
            "currentPartition": 2, "completedPods": [2],
        });
        change(object);
    })
}

const OUTDATED: &str = "the object has been modified";

#[tokio::test]
async fn a_status_write_is_retried_after_a_conflict_with_the_operator() {
    let api = Api::default();
    let kube = api.kube();
    let cluster = cluster(&api, &kube, "at-rest-2.6.2").await;
    api.answer(200, published("9001", |_| {}))
        .refuse(409, OUTDATED)
        .answer(200, published("9002", |_| {}))
        .answer(200, published("9003", |_| {}));
    let done = kube.publish(&cluster, &progress(), Real).await;
    done.expect("published");
    let asked = api.asked();
    assert_eq!(asked.len(), 4, "{asked:#?}");
    assert_eq!(asked[3].body["metadata"]["resourceVersion"], "9002");
    assert_eq!(asked[3].body["status"]["phase"], "Upgrading");
}

#[tokio::test]
async fn publishing_progress_succeeds_even_if_the_conditions_write_keeps_conflicting() {
    let api = Api::default();
    let kube = api.kube();
    let cluster = cluster(&api, &kube, "at-rest-2.6.2").await;
    api.answer(200, published("9001", |_| {}));
    for _ in 0..3 {
        api.refuse(409, OUTDATED)
            .answer(200, published("9002", |_| {}));
    }
    let done = kube.publish(&cluster, &progress(), Real).await;
    done.expect("what is stored counts");
    assert_eq!(api.asked().len(), 7, "three tries and no more");
}

#[tokio::test]
async fn a_concurrent_change_to_progress_lock_or_pause_is_not_overwritten() {
    let api = Api::default();
    let kube = api.kube();
    let cluster = cluster(&api, &kube, "at-rest-2.6.2").await;
    let others: [fn(&mut Value); 3] = [
        |object| object["status"]["upgrade"]["currentPartition"] = json!(1),
        |object| object["status"]["operationLock"] = json!({ "holder": "somebody" }),
        |object| object["spec"]["paused"] = json!(false),
    ];
    for other in others {
        api.answer(200, published("9001", |_| {}))
            .refuse(409, OUTDATED)
            .answer(200, published("9002", other));
        let done = kube.publish(&cluster, &progress(), Real).await;
        assert!(matches!(done, Err(PortError::Conflict { .. })), "{done:?}");
        assert_eq!(api.asked().len(), 3);
    }
}
