//! Port-forward errors: a proxy without WebSocket support, missing permissions or a deleted pod.

use baoctl::{
    k8s::PortForward,
    ports::{Dial, PortError},
};
use serde_json::json;

use super::api::Api;
use crate::support::bao_fixtures::pod;

async fn refused(status: u16) -> PortError {
    let api = Api::default();
    api.answer(status, json!("<html>"));
    let forward = PortForward::new(api.client(), "vault");
    let Err(error) = forward.dial(&pod(1)).await else {
        panic!("no port-forward is there")
    };
    error
}

#[tokio::test]
async fn a_proxy_without_websocket_support_is_reported_with_a_workaround() {
    for status in [200, 400, 426] {
        let PortError::NoAnswer(text) = refused(status).await else {
            panic!("{status}")
        };
        assert!(text.contains("cannot open a WebSocket"), "{text}");
        assert!(text.contains("--connect direct"), "{text}");
    }
}

#[tokio::test]
async fn a_missing_pod_a_denial_and_a_kubelet_failure_have_distinct_errors() {
    assert!(matches!(refused(404).await, PortError::NotFound(_)));
    assert!(matches!(refused(403).await, PortError::Forbidden(_)));
    let PortError::NoAnswer(text) = refused(502).await else {
        panic!("502")
    };
    assert!(!text.contains("WebSocket"), "{text}");
}
