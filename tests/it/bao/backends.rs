//! The requests that read a cluster's mounts and its storage type.

use baoctl::ports::BaoNodes;
use serde_json::{Value, json};

use crate::support::bao_fixtures::{
    Reply, Script, answer, by_token, denied, errors, pod, recorded,
};

fn data(data: &Value) -> Reply {
    answer(200, &json!({ "data": data }).to_string())
}

#[tokio::test]
async fn mounts_are_read_in_every_namespace_and_denials_are_recorded() {
    let script = Script::default();
    let ldap = |sha256| json!({ "corp/": { "type": "ldap", "running_sha256": sha256 } });
    script
        .then([recorded("2.7.2", "jwt-lookup-self")])
        .then([data(&ldap("abc")), data(&json!({}))])
        .then([data(&json!({ "keys": ["sealed/", "a?b/"] }))])
        .then([data(&ldap(""))])
        .then(denied())
        .then([answer(404, r#"{"errors":[]}"#)])
        .then([errors(503, "namespace is sealed")])
        .then([data(&json!({ "detailed": [
            { "type": "auth", "name": "ldap", "version": "v2.6.2+builtin.bao", "builtin": true },
            { "type": "auth", "name": "ldap", "version": "v1.0.0", "builtin": false },
        ] }))]);
    let found = by_token(&script).backends(&pod(0)).await.expect("mounts");
    let mounts = found
        .mounted
        .iter()
        .map(|it| (it.path.as_str(), it.external));
    assert!(
        mounts.eq([("auth/corp/", true), ("a%3Fb/auth/corp/", false)]),
        "{found:?}"
    );
    assert_eq!(
        found.denied,
        [("+/sys/mounts".to_owned(), "read".to_owned())]
    );
    assert_eq!(found.unavailable[0].0, "sealed/");
    assert_eq!(found.registered.len(), 1);
    assert!(script.seen()[4].contains("GET /v1/a%3Fb/sys/auth"));
}

#[tokio::test]
async fn a_server_without_a_raft_index_is_asked_for_its_storage() {
    let script = Script::default();
    let seal = json!({ "type": "shamir", "t": 3, "progress": 0, "storage_type": "file" });
    script.then([
        recorded("2.6.2", "leader-health"),
        answer(200, r#"{"ha_enabled":false}"#),
        answer(200, &seal.to_string()),
    ]);
    let view = by_token(&script).probe(&pod(0)).await;
    let health = view.health.known().expect("a response");
    assert_eq!(
        (health.storage.as_deref(), health.keys),
        (Some("file"), None)
    );
}

#[tokio::test]
async fn listing_mounts_is_retried_after_a_rate_limit() {
    let script = Script::default();
    let limited = || errors(429, "request path \"sys/auth\": rate limit quota exceeded");
    script
        .then([recorded("2.7.2", "jwt-lookup-self"), limited(), limited()])
        .then([
            data(&json!({ "corp/": { "type": "ldap" } })),
            data(&json!({})),
        ])
        .then([answer(404, r#"{"errors":[]}"#), data(&json!({}))]);
    let found = by_token(&script).backends(&pod(0)).await.expect("mounts");
    assert_eq!(found.mounted[0].path, "auth/corp/");
}

#[tokio::test]
async fn plain_http_to_a_tls_listener_names_the_cause() {
    let script = Script::default();
    let refusal = || answer(400, "Client sent an HTTP request to an HTTPS server.\n");
    script.then([refusal(), refusal()]);
    let view = by_token(&script).probe(&pod(0)).await;
    let why = view.health.unknown().expect("no health");
    assert!(why.contains("the server requires TLS"), "{why}");
}
