//! Responses of an API server that is overloaded or broken.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use serde_json::json;

use crate::{
    kubernetes::login::{PATIENT, client, send},
    support::{
        mock_api::{MockApi, Reply},
        program::baoctl,
    },
};

#[tokio::test]
async fn a_read_is_repeated_after_retry_after() {
    let is_first = AtomicBool::new(true);
    let api = MockApi::start("retry-read", move |_| {
        if is_first.swap(false, Ordering::Relaxed) {
            Reply::RetryAfter(503, 1)
        } else {
            Reply::Json(json!({}))
        }
    });
    let client = client(&api.kubeconfig("{}"), PATIENT).await;
    send(&client, "GET /x").await.expect("the second attempt");
    assert_eq!(api.requests().len(), 2);
}

#[tokio::test]
async fn a_throttled_request_other_than_an_eviction_is_not_resent_before_retry_after() {
    let api = MockApi::start("retry-later", |_| Reply::RetryAfter(429, 3600));
    let client = client(&api.kubeconfig("{}"), Duration::from_secs(10)).await;
    for line in ["GET /x", "PUT /x", "GET /y", "POST /x/eviction"] {
        for _ in 0..2 {
            send(&client, line).await.expect_err("throttled");
        }
    }
    let sent: Vec<_> = api.requests().into_iter().map(|it| it.line).collect();
    let eviction = "POST /x/eviction";
    assert_eq!(sent, ["GET /x", "PUT /x", "GET /y", eviction, eviction]);
}

#[tokio::test]
async fn a_write_is_never_repeated_after_a_server_error() {
    let api = MockApi::start("retry-write", |_| Reply::RetryAfter(503, 1));
    let client = client(&api.kubeconfig("{}"), PATIENT).await;
    send(&client, "PATCH /x").await.expect_err("unavailable");
    assert_eq!(api.requests().len(), 1);
}

#[tokio::test]
async fn a_response_larger_than_64_mib_is_rejected() {
    let api = MockApi::start("endless", |_| Reply::Endless);
    let client = client(&api.kubeconfig("{}"), Duration::from_secs(600)).await;
    let error = send(&client, "GET /x").await.expect_err("endless");
    assert!(error.contains("larger than 64 MiB"), "{error}");
}

#[test]
fn a_chart_cluster_that_cannot_be_read_is_not_reported_as_missing() {
    let api = MockApi::start("unread-chart", |request| {
        Reply::Status(if request.line.contains("/statefulsets") {
            504
        } else {
            404
        })
    });
    let output = baoctl(&format!(
        "status prod -n vault --kubeconfig {}",
        api.kubeconfig("{}")
    ));
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(10), "{error}");
    assert!(!error.contains("has no cluster"), "{error}");
}
