//! Why no port-forward is opened: a proxy without WebSockets, missing rights, or
//! a pod that is gone.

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
async fn a_proxy_that_passes_no_websockets_is_not_a_server_that_is_down() {
    for status in [200, 400, 426] {
        let PortError::NoAnswer(text) = refused(status).await else {
            panic!("{status}")
        };
        assert!(text.contains("cannot open a WebSocket"), "{text}");
        assert!(text.contains("--connect direct"), "{text}");
    }
}

#[tokio::test]
async fn missing_rights_a_pod_that_is_gone_and_a_dead_kubelet_are_told_as_such() {
    assert!(matches!(refused(404).await, PortError::NotFound(_)));
    assert!(matches!(refused(403).await, PortError::Forbidden(_)));
    let PortError::NoAnswer(text) = refused(502).await else {
        panic!("502")
    };
    assert!(!text.contains("WebSocket"), "{text}");
}
