//! How `upgrade` responds if it cannot connect to the servers or log in.

use std::{
    fs,
    sync::{
        Arc, Once,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use baoctl::sim::kubernetes::{Key, Kind};
use k8s_openapi::ByteString;
use rustls::{RootCertStore, ServerConfig, crypto::aws_lc_rs, server::WebPkiClientVerifier};
use serde_json::json;

use crate::support::{
    bao_fixtures::Scratch,
    bao_server::authority,
    mock_api::{self, Reply},
    port_forward::{Listener, Pods},
    served::Server,
};

const UPGRADE: &str =
    "upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --dry-run -v --snapshot prod.snap";
const REFUSED: &str = "error forwarding port 8200 to pod 1f0c, uid : failed to connect to \
                       localhost:8200: dial tcp4 127.0.0.1:8200: connect: connection refused";

/// An operator cluster whose servers are healthy, but deny every login.
struct Cluster {
    server: Arc<Server>,
    directory: Scratch,
}

fn set_secret(server: &Server, ca: &str) {
    let secret = Key::new(Kind::Secret, "vault", "prod-tls-ca");
    let patch = json!({ "data": { "ca.crt": ByteString(ca.into()) } });
    let now = server.world().now();
    assert!(server.world().kubernetes.edit(&secret, patch, "test", now));
}

fn respond(pod: &str, request: &mock_api::Request) -> Reply {
    match request.line.as_str() {
        "GET /v1/sys/health" | "GET /v1/sys/leader" => Reply::Json(json!({
            "initialized": true, "sealed": false, "standby": pod != "prod-0", "version": "2.6.2",
            "cluster_id": "id", "ha_enabled": true, "is_self": pod == "prod-0",
            "leader_address": "https://prod-0.prod.vault.svc:8200",
            "leader_cluster_address": "https://prod-0.prod.vault.svc:8201",
            "raft_applied_index": 1, "raft_committed_index": 1,
        })),
        "GET /v1/sys/internal/ui/mounts" => Reply::Json(json!({ "data": {} })),
        "GET /v1/sys/seal-status" => Reply::Json(json!({
            "type": "static", "initialized": true, "sealed": false, "storage_type": "raft",
        })),
        "POST /v1/auth/jwt-operator/login" => Reply::Json(json!({})),
        _ => Reply::Status(403),
    }
}

impl Cluster {
    fn new(name: &str, ca: &str) -> Self {
        let name = format!("connection-{name}");
        let server = Server::start(&name, "name: x\nto: 2.7.2\n");
        set_secret(&server, ca);
        let account = json!({
            "apiVersion": "v1", "kind": "ServiceAccount",
            "metadata": { "namespace": "vault", "name": "prod-upgrade-serviceaccount" },
        });
        let now = server.world().now();
        server.world().kubernetes.insert(account, "test", now);
        Self {
            server: Arc::new(server),
            directory: Scratch::new(&name),
        }
    }

    /// Returns the exit code, and the output on one line.
    fn run(
        &self,
        line: &str,
        listeners: impl Fn(&str) -> Listener + Send + Sync + 'static,
    ) -> (Option<i32>, String) {
        let pods = Pods {
            delay: Duration::ZERO,
            tls: mock_api::tls().0,
            script: Box::new(|pod, request| respond(pod, &request)),
        };
        let kubeconfig = pods.serve_with(self.server.address, Arc::new(listeners));
        fs::write(self.directory.0.join("kubeconfig"), kubeconfig).expect("written");
        let line = format!("{line} --tls-server-name localhost --kubeconfig kubeconfig");
        let mut command = self.server.command(&line);
        let output = command.current_dir(&self.directory.0).output();
        let output = output.expect("it runs");
        let text = String::from_utf8([output.stderr, output.stdout].concat()).expect("UTF-8");
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        (output.status.code(), text)
    }
}

#[track_caller]
fn assert_refused((code, text): (Option<i32>, String), cause: &str, retries: usize) {
    assert!(text.contains(cause), "{text}");
    let count = text.matches("could not be evaluated; retrying").count();
    assert_eq!((code, count), (Some(3), retries), "{text}");
}

#[test]
fn a_port_that_every_pod_refuses_is_not_retried() {
    let cluster = Cluster::new("port", &mock_api::tls().1);
    let result = cluster.run(UPGRADE, |_| Listener::Error(REFUSED));
    assert_refused(result, "connection refused on the pod's port 8200", 0);
}

#[test]
fn a_wrong_certificate_is_not_retried() {
    let cluster = Cluster::new("certificate", &mock_api::tls().1);
    let (other, _) = mock_api::tls();
    let result = cluster.run(UPGRADE, move |_| Listener::Tls(Arc::clone(&other)));
    assert_refused(result, "certificate failed verification", 0);
}

#[test]
fn a_server_without_tls_is_not_retried() {
    let cluster = Cluster::new("plain", &mock_api::tls().1);
    assert_refused(
        cluster.run(UPGRADE, |_| Listener::Plain),
        "does not use TLS",
        0,
    );
}

#[test]
fn a_required_client_certificate_is_not_retried() {
    let (tls, ca) = mock_api::tls();
    let mut roots = RootCertStore::empty();
    roots.add(authority().der().clone()).expect("a root");
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&provider));
    let tls = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_client_cert_verifier(verifier.build().expect("a verifier"))
        .with_cert_resolver(Arc::clone(&tls.cert_resolver));
    let tls = Arc::new(tls);
    let cluster = Cluster::new("client", &ca);
    let result = cluster.run(UPGRADE, move |_| Listener::Tls(Arc::clone(&tls)));
    assert_refused(result, "requires a client certificate", 0);
}

#[test]
fn a_refused_login_is_tried_three_times() {
    let (tls, ca) = mock_api::tls();
    let cluster = Cluster::new("login", &ca);
    let result = cluster.run(UPGRADE, move |_| Listener::Tls(Arc::clone(&tls)));
    assert_refused(result, "the login returned no token", 2);
}

#[test]
fn a_port_that_one_pod_refuses_is_retried() {
    let (tls, ca) = mock_api::tls();
    let dials = AtomicUsize::new(0);
    let (_, text) = Cluster::new("one-port", &ca).run(UPGRADE, move |pod| {
        if pod == "prod-1" && dials.fetch_add(1, Ordering::SeqCst) < 2 {
            Listener::Error(REFUSED)
        } else {
            Listener::Tls(Arc::clone(&tls))
        }
    });
    assert!(text.contains("the login returned no token"), "{text}");
    assert!(!text.contains("cannot reach"), "{text}");
}

/// Simulates a CA rotation: `prod-1` and `prod-2` use a new CA, which is passed to `publish` when
/// baoctl first connects. `prod-0` keeps the previous CA, and the first connection to it fails.
fn rotate(
    cluster: &Cluster,
    line: &str,
    previous: Arc<ServerConfig>,
    publish: impl Fn(&str) + Send + Sync + 'static,
) -> String {
    let (new, ca) = mock_api::tls();
    let published = Once::new();
    let dials = AtomicUsize::new(0);
    let listeners = move |pod: &str| {
        published.call_once(|| publish(&ca));
        match pod {
            "prod-0" if dials.fetch_add(1, Ordering::SeqCst) == 0 => Listener::Error("timeout"),
            "prod-0" => Listener::Tls(Arc::clone(&previous)),
            _ => Listener::Tls(Arc::clone(&new)),
        }
    };
    cluster.run(line, listeners).1
}

#[track_caller]
fn assert_rotated(text: &str, source: &str) {
    let notice = format!("the CA in {source} has changed");
    assert_eq!(text.matches(&notice).count(), 1, "{text}");
    assert!(text.contains("the login returned no token"), "{text}");
    assert!(!text.contains("failed verification"), "{text}");
}

#[test]
fn the_ca_secret_is_reloaded_after_a_rotation() {
    let (tls, ca) = mock_api::tls();
    let cluster = Cluster::new("rotated-secret", &ca);
    let server = Arc::clone(&cluster.server);
    let text = rotate(&cluster, UPGRADE, tls, move |ca| set_secret(&server, ca));
    assert_rotated(&text, "Secret prod-tls-ca");
}

#[test]
fn with_ca_cert_only_that_file_is_reloaded_after_a_rotation() {
    let (tls, ca) = mock_api::tls();
    let cluster = Cluster::new("rotated-file", &ca);
    let file = cluster.directory.0.join("ca.pem");
    fs::write(&file, &ca).expect("written");
    let line = format!("{UPGRADE} --ca-cert ca.pem");

    let server = Arc::clone(&cluster.server);
    let text = rotate(&cluster, &line, Arc::clone(&tls), move |ca| {
        set_secret(&server, ca);
    });
    assert!(
        text.contains("the current CA in --ca-cert does not verify it"),
        "{text}"
    );

    let text = rotate(&cluster, &line, tls, move |ca| {
        fs::write(&file, ca).expect("written");
    });
    assert_rotated(&text, "--ca-cert");
}

#[test]
fn a_failed_ca_reload_is_retried() {
    let cluster = Cluster::new("unreadable", &mock_api::tls().1);
    let server = Arc::clone(&cluster.server);
    let (tls, ca) = mock_api::tls();
    let dials = AtomicUsize::new(0);
    let (_, text) = cluster.run(UPGRADE, move |_| {
        let is_late = dials.fetch_add(1, Ordering::SeqCst) >= 6;
        set_secret(&server, if is_late { &ca } else { "incomplete" });
        Listener::Tls(Arc::clone(&tls))
    });
    assert_rotated(&text, "Secret prod-tls-ca");
}
