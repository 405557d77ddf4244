//! Kubeconfigs that work in kubectl work in baoctl.

use std::fs;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use rustls_pki_types::{CertificateDer, pem::PemObject as _};

use crate::{
    commands::input_files::{assert_fails, encodings, huge_file},
    support::{
        bao_server::{authority, identity},
        mock_api::{MockApi, Reply, Request},
        program::{baoctl, command},
    },
};

fn api(name: &str) -> MockApi {
    MockApi::start(name, |_| Reply::Status(403))
}

/// The last request of a command that runs with this `$KUBECONFIG`.
#[track_caller]
fn request(api: &MockApi, kubeconfig: &str) -> Request {
    let before = api.requests().len();
    let output = command("status prod")
        .env("KUBECONFIG", kubeconfig)
        .output();
    let mut requests = api.requests().split_off(before);
    requests.pop().unwrap_or_else(|| panic!("{output:?}"))
}

fn pem(label: &str, der: &[u8]) -> String {
    let data = STANDARD.encode(der);
    format!("-----BEGIN {label}-----\n{data}\n-----END {label}-----\n")
}

#[test]
fn a_kubeconfig_list_skips_missing_files_and_empty_values() {
    let api = api("list");
    let config = api.kubeconfig("{token: second}");
    let first = "current-context: ''\nusers: [{name: u, user: {token: first, tokenFile: ''}}]\n";
    let first = api.write("first", first);
    let empty = api.write("empty", "");
    let missing = format!("{}/missing", api.directory);
    let list = format!("{missing}::{empty}:{first}:{config}");
    assert_eq!(request(&api, &list).authorization, "Bearer first");

    let mut status = command("status prod");
    let output = status
        .env("KUBECONFIG", format!("{missing}:{missing}2"))
        .output();
    assert_fails(
        &output.expect("it runs"),
        10,
        "none of the files in KUBECONFIG exists",
    );
    let output = baoctl(&format!("status prod --kubeconfig {missing}"));
    assert_fails(&output, 10, &format!("cannot read {missing}: No such file"));
}

#[test]
fn the_files_of_kind_eks_gke_and_aks_log_in() {
    let api = api("providers");
    let plugin = api.write("plugin", r#"echo '{"status":{"token":"from-plugin"}}'"#);
    let exec = |rest: &str| {
        format!(
            "{{exec: {{apiVersion: client.authentication.k8s.io/v1beta1, command: sh, args: \
             ['{plugin}'], {rest}}}}}"
        )
    };
    let [cert, key] = identity(&authority()).map(|it| STANDARD.encode(it));
    let pair = format!("client-certificate-data: {cert}, client-key-data: {key}");
    let from_plugin = "Bearer from-plugin";
    for (name, user, authorization) in [
        ("kind-dev", format!("{{{pair}}}"), ""),
        (
            "arn:aws:eks:eu-west-1:123456789012:cluster/prod",
            exec("env: null, interactiveMode: IfAvailable, provideClusterInfo: false"),
            from_plugin,
        ),
        (
            "gke_project_europe-west1_prod",
            exec("installHint: Install the plugin, provideClusterInfo: true"),
            from_plugin,
        ),
        (
            "clusterUser_group_prod",
            format!("{{{pair}, token: local}}"),
            "Bearer local",
        ),
    ] {
        let address = &api.address;
        let ca = STANDARD.encode(&api.ca);
        let text = format!(
            "apiVersion: v1\nkind: Config\npreferences: {{}}\ncurrent-context: {name}\ncontexts:\n- name: {name}\n  context:\n    cluster: {name}\n    user: {name}\nclusters:\n- name: {name}\n  cluster:\n    server: https://{address}\n    tls-server-name: localhost\n    certificate-authority-data: {ca}\nusers:\n- name: {name}\n  user: {user}\n"
        );
        let request = request(&api, &api.write("config", text));
        assert_eq!(request.authorization, authorization, "{name}");
        assert_eq!(
            request.certificate.is_some(),
            user.contains(&pair),
            "{name}"
        );
    }
}

#[test]
fn an_incomplete_entry_and_a_repeated_key_are_accepted() {
    let api = api("incomplete");
    let config = api.kubeconfig("{token: first, token: last}");
    let unused = "users: [{name: old, user: {auth-provider: {name: gcp, config: null}}}]\n";
    let list = format!("{}:{config}", api.write("unused", unused));
    assert_eq!(request(&api, &list).authorization, "Bearer last");
}

#[test]
fn all_files_are_read_in_every_encoding() {
    let api = api("encodings");
    let config = api.kubeconfig("{tokenFile: token, client-certificate: cert, client-key: key}");
    let [cert, key] = identity(&authority());
    let files = [
        ("config", api.read("config")),
        ("ca.pem", api.ca.clone()),
        ("token", "t\n".to_owned()),
        ("cert", cert),
        ("key", key),
    ];
    for encoding in 0..encodings("").len() {
        for (name, text) in &files {
            api.write(name, &encodings(text)[encoding]);
        }
        let request = request(&api, &config);
        assert_eq!(request.authorization, "Bearer t");
        assert!(request.certificate.is_some());
    }
}

#[test]
fn credentials_have_the_same_precedence_as_in_kubectl() {
    let api = api("precedence");
    api.write("token", "file");
    for (user, expected) in [
        ("{token: inline, tokenFile: token}", "Bearer file"),
        ("{token: inline, tokenFile: missing}", "Bearer inline"),
        ("{token: inline, exec: {command: 'false'}}", "Bearer inline"),
        ("{username: a, password: b}", "Basic YTpi"),
        (
            "{auth-provider: {name: gcp, config: {id-token: g}}}",
            "Bearer g",
        ),
    ] {
        assert_eq!(request(&api, &api.kubeconfig(user)).authorization, expected);
    }
}

#[test]
fn an_x509_v1_client_certificate_is_presented() {
    let api = api("x509-v1");
    let [cert, key] = identity(&authority());
    let mut der = CertificateDer::from_pem_slice(cert.as_bytes())
        .expect("PEM")
        .to_vec();
    let version = der.windows(5).position(|bytes| bytes == [0xa0, 3, 2, 1, 2]);
    der[version.expect("version 3") + 4] = 0;
    let cert = STANDARD.encode(pem("CERTIFICATE", &der));
    let key = STANDARD.encode(key);
    let user = format!("{{client-certificate-data: {cert}, client-key-data: {key}}}");
    assert_eq!(request(&api, &api.kubeconfig(&user)).certificate, Some(der));
}

#[test]
fn an_unusable_client_key_is_reported_with_the_cause() {
    let api = api("keys");
    let config = api.kubeconfig("{client-certificate: cert, client-key: key}");
    let [cert, _] = identity(&authority());
    let [_, other_key] = identity(&authority());
    api.write("cert", cert);
    let curve = [0xa0, 7, 6, 5, 0x2b, 0x81, 4, 0, 0x21];
    let p224 = [&[0x30, 0x2a, 2, 1, 1, 4, 0x1c][..], &[1; 28], &curve].concat();
    for (key, message) in [
        (pem("EC PRIVATE KEY", &p224), "has a type or size"),
        (
            pem("ENCRYPTED PRIVATE KEY", b"x"),
            "not an unencrypted PEM key",
        ),
        (other_key, "does not match its key"),
    ] {
        api.write("key", key);
        assert_fails(
            &baoctl(&format!("status prod --kubeconfig {config}")),
            10,
            message,
        );
    }
}

#[test]
fn oversized_files_are_refused() {
    let api = api("oversized");
    let huge = huge_file("huge-kubeconfig");
    let refused = |config: &str, limit: u32| {
        let output = baoctl(&format!("status prod --kubeconfig {config}"));
        assert_fails(&output, 10, &format!("larger than {limit} MiB"));
    };
    refused(&huge, 16);
    refused(&api.kubeconfig(&format!("{{tokenFile: '{huge}'}}")), 1);
    refused(&api.kubeconfig(&format!("{{client-key: '{huge}'}}")), 4);
    refused(
        &api.write("config", api.read("config").replace("ca.pem", &huge)),
        4,
    );
    fs::remove_file(huge).expect("removed");
}
