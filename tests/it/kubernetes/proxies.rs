//! The API server behind a proxy, or without TLS.

use std::{
    fs,
    io::{Read, Write},
    net::{SocketAddr, TcpListener},
    process::{Command, Output, Stdio},
    thread::{self, JoinHandle},
};

use crate::support::mock_api::{MockApi, Reply};

/// Writes a kubeconfig for `server` to a per-test directory and returns its path.
fn kubeconfig(name: &str, server: &str) -> String {
    let folder = format!("{}/{name}", env!("CARGO_TARGET_TMPDIR"));
    fs::create_dir_all(&folder).expect("a folder");
    let file = format!("{folder}/config");
    let text = format!(
        "apiVersion: v1\nkind: Config\ncurrent-context: c\nclusters: [{{name: c, cluster: \
         {server}}}]\ncontexts: [{{name: c, context: {{cluster: c, user: u}}}}]\nusers: [{{name: \
         u, user: {{token: none}}}}]\n"
    );
    fs::write(&file, text).expect("written");
    file
}

fn status(kubeconfig: &str, proxy: &[(&str, String)]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_baoctl"));
    for name in ["HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"] {
        command.env_remove(name);
    }
    command
        .envs(proxy.iter().map(|(name, value)| (name, value)))
        .args(["status", "prod", "-n", "vault", "--request-timeout", "60s"])
        .args(["--kubeconfig", kubeconfig])
        .stdin(Stdio::null())
        .output()
        .expect("the binary runs")
}

/// Starts a proxy that rejects its first request. The thread returns that request's first line.
fn proxy() -> (SocketAddr, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    let asked = thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("somebody");
        let mut first = [0; 64];
        let read = stream.read(&mut first).expect("a request");
        let _ = stream.write_all(b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n");
        let text = String::from_utf8_lossy(&first[..read]);
        text.lines().next().unwrap_or_default().to_owned()
    });
    (address, asked)
}

#[test]
fn the_proxy_from_https_proxy_or_the_kubeconfig_is_used() {
    let asked_for = "CONNECT kube.example:6443 HTTP/1.1";
    let server = "server: 'https://kube.example:6443'";
    let (address, asked) = proxy();
    let file = kubeconfig("environment", &format!("{{{server}}}"));
    let output = status(&file, &[("HTTPS_PROXY", format!("http://{address}"))]);
    assert_eq!(output.status.code(), Some(10));
    assert_eq!(asked.join().expect("asked"), asked_for);

    let (address, asked) = proxy();
    let by_file = format!("{{{server}, proxy-url: 'http://{address}'}}");
    let output = status(&kubeconfig("proxy-url", &by_file), &[]);
    assert_eq!(output.status.code(), Some(10));
    assert_eq!(asked.join().expect("asked"), asked_for);
}

/// `0.0.0.0` leads to the mock, but unlike a loopback address it is not exempt from the proxy.
fn behind_proxy(api: &MockApi, cluster: &str) -> String {
    api.kubeconfig("{}");
    let text = api.read("config").replace("127.0.0.1", "0.0.0.0");
    let text = text.replace("    tls-server", &format!("    {cluster}\n    tls-server"));
    api.write("config", text)
}

#[test]
fn no_proxy_is_matched_against_the_api_server_address() {
    let api = MockApi::start("no-proxy", |_| Reply::Status(403));
    let file = behind_proxy(&api, "");
    let variables = |proxy: SocketAddr, exempt: &str| {
        [
            ("HTTPS_PROXY", proxy.to_string()),
            ("NO_PROXY", exempt.to_owned()),
        ]
    };
    let (address, asked) = proxy();
    status(&file, &variables(address, "example.com, 0.0.0.0/32"));
    let direct = api.requests().len();
    assert!(direct > 0);
    status(&file, &variables(address, "127.0.0.1"));
    assert_eq!(api.requests().len(), direct);
    assert!(asked.join().expect("asked").starts_with("CONNECT 0.0.0.0:"));

    let (address, asked) = proxy();
    let file = behind_proxy(&api, &format!("proxy-url: 'http://{address}'"));
    status(&file, &[("NO_PROXY", "*".to_owned())]);
    assert_eq!(
        api.requests().len(),
        direct,
        "NO_PROXY does not override proxy-url"
    );
    assert!(asked.join().expect("asked").starts_with("CONNECT 0.0.0.0:"));
}

#[test]
fn a_remote_api_server_without_tls_is_rejected() {
    let file = kubeconfig("plain", "{server: 'http://kube.example:8080'}");
    let output = status(&file, &[]);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(10), "{stderr}");
    assert!(
        stderr.contains("http://kube.example:8080/ does not use TLS"),
        "{stderr}"
    );
}
