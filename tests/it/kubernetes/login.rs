//! Credentials for the API server are obtained once, and again when the server rejects them.

use std::{fs, time::Duration};

use baoctl::k8s::{Client, Connection, RequestDeadline, Target};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use rustls_pki_types::{CertificateDer, pem::PemObject as _};
use serde_json::{Value, json};

use crate::{
    commands::input_files::assert_fails,
    support::{
        bao_server::{authority, identity},
        mock_api::{MockApi, Reply},
        program::baoctl,
    },
};

pub(crate) async fn client(kubeconfig: &str, limit: Duration) -> Client {
    let target = Target {
        kubeconfig: Some(kubeconfig.into()),
        ..Target::default()
    };
    let deadline = RequestDeadline::new(limit, |limit| Box::pin(tokio::time::sleep(limit)));
    let connection = Connection::open(&target, deadline).await;
    connection.expect("valid").client().expect("a client")
}

pub(crate) const PATIENT: Duration = Duration::from_secs(30);

/// Sends a request such as `GET /version`.
pub(crate) async fn send(client: &Client, line: &str) -> Result<String, String> {
    let (method, path) = line.split_once(' ').expect("a method and a path");
    let request = http::Request::builder().method(method).uri(path);
    let response = client.request_text(request.body(b"body".to_vec()).expect("valid"));
    response.await.map_err(|error| error.to_string())
}

/// An API server that accepts one token.
fn accepting(name: &str, token: &str) -> MockApi {
    let expected = format!("Bearer {token}");
    MockApi::start(name, move |request| {
        if request.authorization == expected {
            Reply::Json(json!({}))
        } else {
            Reply::Status(401)
        }
    })
}

/// A kubeconfig whose plugin appends its input to the file `runs`, and then runs the script.
fn plugin(api: &MockApi, settings: &str, script: &str) -> String {
    let directory = &api.directory;
    let script = format!("cd '{directory}'\necho \"$KUBERNETES_EXEC_INFO\" >> runs\n{script}\n");
    let script = api.write("plugin", script);
    api.kubeconfig(&format!(
        "{{exec: {{apiVersion: client.authentication.k8s.io/v1, command: sh, args: ['{script}'], \
         {settings}}}}}"
    ))
}

/// A kubeconfig whose plugin prints these statuses, one per run.
fn plugin_printing(api: &MockApi, statuses: &[Value]) -> String {
    for (run, status) in (1..).zip(statuses) {
        api.write(
            &format!("run{run}"),
            json!({ "status": status }).to_string(),
        );
    }
    plugin(api, "", "cat run$(grep -c . runs)")
}

#[tokio::test]
async fn concurrent_rejected_writes_share_one_new_token() {
    let api = accepting("exec-renewal", "new");
    let far = "2999-01-01T00:00:00Z";
    let old = json!({ "token": "old", "expirationTimestamp": far });
    let client = client(
        &plugin_printing(&api, &[old, json!({ "token": "new" })]),
        PATIENT,
    )
    .await;
    let write = || send(&client, "POST /x");
    futures::try_join!(write(), write(), write()).expect("accepted");
    assert_eq!(api.read("runs").lines().count(), 2);
    assert!(api.requests().iter().all(|request| request.body == "body"));
}

#[tokio::test]
async fn a_renewed_client_certificate_is_presented_on_a_new_connection() {
    let [old, new] = [identity(&authority()), identity(&authority())];
    let accepted = CertificateDer::from_pem_slice(new[0].as_bytes()).expect("PEM");
    let api = MockApi::start("exec-certificate", move |request| {
        if request.certificate.as_deref() == Some(&accepted) {
            Reply::Json(json!({}))
        } else {
            Reply::Status(401)
        }
    });
    let statuses = [old, new]
        .map(|[cert, key]| json!({ "clientCertificateData": cert, "clientKeyData": key }));
    let client = client(&plugin_printing(&api, &statuses), PATIENT).await;
    send(&client, "GET /x").await.expect("accepted");
    assert_eq!(api.requests().len(), 2);
}

#[tokio::test]
async fn a_rotated_token_file_is_read_after_a_401() {
    let api = accepting("token-rotation", "new");
    api.write("token", "old\n");
    let client = client(&api.kubeconfig("{tokenFile: token}"), PATIENT).await;
    let response = send(&client, "GET /x").await;
    response.expect_err("the old token is rejected");
    assert_eq!(api.authorizations(), ["Bearer old"]);
    api.write("token", "new\n");
    send(&client, "GET /x").await.expect("accepted");
}

#[test]
fn an_exec_plugin_runs_once_in_non_interactive_mode() {
    let api = MockApi::start("exec-once", |_| Reply::Status(403));
    let config = plugin(
        &api,
        "provideClusterInfo: true",
        "echo 'status: {token: t}'",
    );
    baoctl(&format!("status prod --kubeconfig {config}"));
    assert_eq!(api.authorizations()[0], "Bearer t");
    let info: Value = serde_json::from_str(&api.read("runs")).expect("one run");
    assert_eq!(info["spec"]["interactive"], false);
    assert_eq!(info["spec"]["cluster"]["tls-server-name"], "localhost");
    assert!(info["spec"]["cluster"]["certificate-authority-data"].is_string());
}

#[test]
fn a_plugin_that_hangs_is_killed_at_the_timeout() {
    let api = MockApi::start("exec-hangs", |_| Reply::Status(403));
    let config = plugin(&api, "", "echo $$ > pid; exec sleep 600");
    let output = baoctl(&format!("resume prod --timeout 2s --kubeconfig {config}"));
    assert_fails(&output, 124, "did not finish within 2 s");
    // On an overloaded machine, the plugin can be killed before it writes the file.
    let pid = fs::read_to_string(format!("{}/pid", api.directory)).unwrap_or_default();
    if let Some(pid) = pid
        .trim()
        .parse()
        .ok()
        .and_then(rustix::process::Pid::from_raw)
    {
        assert!(rustix::process::test_kill_process(pid).is_err());
    }
}

#[test]
fn a_failed_login_names_the_cause_and_no_secret() {
    let api = MockApi::start("exec-fails", |_| Reply::Status(403));
    for (settings, script, message) in [
        ("", "echo s3cret; exit 3", "failed (exit status: 3)"),
        ("", "echo session expired >&2; exit 1", "session expired"),
        ("", "echo 'status: [s3cret'", "did not print a valid"),
        ("", "echo 'status: {}'", "neither a token nor"),
        ("", "exec yes s3cret", "larger than 1 MiB"),
        ("interactiveMode: Always", "", "is not a terminal"),
    ] {
        let config = plugin(&api, settings, script);
        let output = baoctl(&format!("status prod --kubeconfig {config}"));
        assert_fails(&output, 10, message);
        assert!(!String::from_utf8_lossy(&output.stderr).contains("s3cret"));
    }
    let config = api.kubeconfig("{exec: {command: ./absent, installHint: see the wiki}}");
    let output = baoctl(&format!("status prod --kubeconfig {config}"));
    assert_fails(&output, 10, "is not installed: see the wiki");
    assert!(api.requests().is_empty());
}

fn jwt(expires: u64) -> String {
    let claims = URL_SAFE_NO_PAD.encode(json!({ "exp": expires }).to_string());
    format!("e30.{claims}.signature")
}

const FUTURE: u64 = 32_000_000_000;

/// An identity provider that rotates the refresh token `r1`, and a kubeconfig that uses it.
fn oidc(api: &MockApi, name: &str, id_token: &str, refresh_token: &str) -> (MockApi, String) {
    let tokens = MockApi::start(name, |request| {
        if request.body.contains("refresh_token=r1") && request.body.contains("client_id=cli") {
            Reply::Json(json!({ "id_token": jwt(FUTURE), "refresh_token": "r2" }))
        } else {
            Reply::Status(400)
        }
    });
    let endpoint = format!("https://{}/token", tokens.address);
    let issuer = MockApi::start(&format!("{name}-issuer"), move |_| {
        Reply::Json(json!({ "token_endpoint": endpoint }))
    });
    let ca = api.write("idp.pem", [issuer.ca.as_str(), &tokens.ca].concat());
    let config = api.kubeconfig(&format!(
        "{{auth-provider: {{name: oidc, config: {{client-id: cli, id-token: {id_token}, \
         refresh-token: {refresh_token}, idp-issuer-url: 'https://{}', \
         idp-certificate-authority: '{ca}'}}}}}}",
        issuer.address
    ));
    (tokens, config)
}

#[tokio::test]
async fn an_expired_oidc_token_is_refreshed_and_stored_for_kubectl() {
    let api = accepting("oidc", &jwt(FUTURE));
    let (provider, config) = oidc(&api, "oidc-provider", &jwt(1), "r1");
    let expected = api.read("config").replace(": r1,", ": \"r2\",");
    let expected = expected.replace(&jwt(1), &format!("\"{}\"", jwt(FUTURE)));
    send(&client(&config, PATIENT).await, "GET /x")
        .await
        .expect("accepted");
    assert_eq!(api.requests().len(), 1, "the expired token is not sent");
    assert_eq!(api.read("config"), expected);
    let refreshes = provider.requests().len();
    send(&client(&config, PATIENT).await, "GET /x")
        .await
        .expect("accepted");
    assert_eq!(provider.requests().len(), refreshes);
}

#[tokio::test]
async fn a_rejected_oidc_token_is_refreshed_with_the_latest_refresh_token() {
    let api = accepting("oidc-rejected", &jwt(FUTURE));
    let (_provider, config) = oidc(&api, "oidc-rejected-provider", &jwt(FUTURE + 1), "r0");
    let client = client(&config, PATIENT).await;
    api.write("config", api.read("config").replace(": r0,", ": r1,"));
    send(&client, "GET /x").await.expect("accepted");
}

#[test]
fn a_revoked_refresh_token_is_reported() {
    let api = accepting("oidc-revoked", "none");
    let (_provider, config) = oidc(&api, "oidc-revoked-provider", &jwt(1), "revoked");
    let output = baoctl(&format!("status prod --kubeconfig {config}"));
    assert_fails(&output, 10, "did not return an ID token (400 Bad Request)");
}
