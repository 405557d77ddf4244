//! Derives the configurations of a trial from the real one.
//!
//! An empty server with the real configuration joins the cluster and runs its `initialize` stanzas
//! (`docs/facts/openbao.md` O49). So each derived configuration is an allowlist.

use std::path::Path;

use k8s_openapi::api::core::v1::{Container, Volume};
use serde_json::Value;

use super::{
    Generated, RenderedObjects,
    decode::{decode, for_each_block},
    environment::Environment,
    hcl::{self, Items, Node},
    launch::{self, CHART_COPY},
    settings,
    sources::Source,
    syntax::is_true,
    volumes,
};
use crate::model::{
    config::{audit_device::AuditDevice, seal_service},
    kubernetes::endpoint::DEFAULT_PORT,
    text::redact::is_sensitive,
    trial::PORT,
};

const SEALS: [&str; 3] = ["seal", "hsm", "kms"];
const LOCAL_STORAGE: [&str; 3] = ["raft", "file", "pebbledb"];

/// One `-config` argument of the server.
pub(in crate::k8s) struct ConfigInput {
    /// The file or directory in the container.
    pub(in crate::k8s) path: String,
    /// The names and contents of its files, if the pod does not have them.
    pub(in crate::k8s) files: Option<Vec<(String, String)>>,
    /// The proposed objects that those files come from.
    pub(in crate::k8s) sources: Vec<Source>,
    /// Whether the chart's start script replaces its placeholders.
    pub(in crate::k8s) has_placeholders: bool,
}

/// The configuration that the chart's start script passes to the server.
pub(in crate::k8s) fn chart_inputs(
    server: &Container,
    volumes: &[Volume],
    proposed: Option<&RenderedObjects>,
) -> Vec<ConfigInput> {
    let env = Environment::of(server, "", None, |_| None);
    let input = |path: String| {
        let has_placeholders = path == CHART_COPY;
        let path = if has_placeholders {
            format!("/openbao/config/{}", Generated::Chart.key())
        } else {
            path
        };
        let (projections, within) = volumes::projected(&path, server, volumes).unwrap_or_default();
        let mut files = Vec::new();
        let mut sources = Vec::new();
        for projection in &projections {
            let Some(data) = proposed.and_then(|it| it.sources.get(&projection.source)) else {
                continue;
            };
            sources.push(projection.source.clone());
            let is_loaded = |key: &str| {
                projection
                    .path_of(key)
                    .is_some_and(|it| launch::is_loaded(it, &within))
            };
            let loaded = data.iter().filter(|(key, _)| is_loaded(key));
            files.extend(loaded.map(|(key, text)| (key.clone(), text.clone())));
        }
        // A volume that mixes proposed and existing objects is read in the pod.
        let is_proposed = !sources.is_empty() && sources.len() == projections.len();
        ConfigInput {
            path,
            files: is_proposed.then_some(files),
            sources: if is_proposed { sources } else { Vec::new() },
            has_placeholders,
        }
    };
    launch::config_paths(server, &env)
        .into_iter()
        .map(input)
        .collect()
}

/// A block at the top level of a file.
struct Block {
    kind: String,
    labels: Vec<String>,
    body: Items,
}

/// The merged files of a server. Not `Debug`, because they can hold credentials.
#[derive(Default)]
pub(in crate::k8s) struct RealConfig {
    settings: Items,
    blocks: Vec<Block>,
}

impl Block {
    fn text(&self, key: &str) -> Option<&str> {
        self.body.iter().rev().find_map(|(name, node)| match node {
            Node::Scalar(value) if name.eq_ignore_ascii_case(key) => value.as_str(),
            _ => None,
        })
    }

    fn label(&self) -> String {
        let label = self.labels.first().map(String::as_str);
        self.text("type")
            .or(label)
            .unwrap_or_default()
            .to_lowercase()
    }

    fn has(&self, flag: &str) -> bool {
        is_true(&decode(self.body.clone()), flag)
    }

    fn is_storage(&self) -> bool {
        ["storage", "backend"].contains(&self.kind.as_str())
    }

    fn is_active_seal(&self) -> bool {
        SEALS.contains(&self.kind.as_str()) && !self.has("disabled")
    }

    fn node(&self, body: Items) -> (String, Node) {
        let labelled = |node, label: &String| Node::Labels(vec![(label.clone(), node)]);
        let node = self.labels.iter().rev().fold(Node::Object(body), labelled);
        (self.kind.clone(), node)
    }

    fn whole(&self) -> (String, Node) {
        self.node(self.body.clone())
    }

    fn audit_device(&self) -> Option<AuditDevice> {
        settings::audit_devices(&decode(vec![self.whole()])).pop()
    }

    /// The only telemetry setting with which a server can fail to start. Its port becomes the discard port.
    fn without_metrics(&self) -> Option<Items> {
        const KEY: &str = "dogstatsd_addr";
        let address = self.text(KEY).filter(|it| !it.contains("://"))?;
        let address = match address.rsplit_once(':') {
            Some((host, port)) if port.parse::<u16>().is_ok() => format!("{host}:9"),
            _ => address.to_owned(),
        };
        Some(vec![(KEY.to_owned(), Node::Scalar(address.into()))])
    }

    /// The path of an audit device's URI, where a collector can expect its token.
    fn uri_path(&self) -> Option<String> {
        let config = Value::from(decode(self.body.clone()));
        let (_, rest) = config["options"]["uri"].as_str()?.split_once("://")?;
        Some(rest.split_once('/')?.1.split('?').next()?.to_owned())
    }

    fn port(&self) -> u16 {
        let port = self
            .text("address")
            .and_then(|it| it.rsplit_once(':')?.1.parse().ok());
        port.unwrap_or(DEFAULT_PORT)
    }

    /// Like `on_loopback`, on another port.
    fn moved_to(&self, port: u16) -> (String, Node) {
        let mut body = self.on_loopback();
        body.retain(|(key, _)| {
            !["address", "cluster_address"].contains(&key.to_lowercase().as_str())
        });
        body.push((
            "address".to_owned(),
            Node::Scalar(format!("127.0.0.1:{port}").into()),
        ));
        self.node(body)
    }

    /// A listener that only the pod can reach, and that requests no certificate through ACME.
    fn on_loopback(&self) -> Items {
        let mut body = self.body.clone();
        if self.label() != "tcp" {
            return body;
        }
        body.retain(|(key, _)| !key.to_lowercase().starts_with("tls_acme"));
        for (key, node) in &mut body {
            if let Node::Scalar(Value::String(address)) = node
                && ["address", "cluster_address"].contains(&key.to_lowercase().as_str())
                && let Some((host, port)) = address.rsplit_once(':')
            {
                // The pod's own address must not conflict with a loopback listener on the same port.
                *address = match host {
                    "" | "0.0.0.0" | "[::]" | "localhost" | "127.0.0.1" => {
                        format!("127.0.0.1:{port}")
                    }
                    "[::1]" => format!("127.0.0.3:{port}"),
                    _ => format!("127.0.0.2:{port}"),
                };
            }
        }
        let uses_acme = self
            .body
            .iter()
            .any(|(key, _)| key.to_lowercase().starts_with("tls_acme"));
        if uses_acme || self.text("tls_cert_file").is_none() {
            body.retain(|(key, _)| !key.to_lowercase().starts_with("tls_"));
            body.push(("tls_disable".to_owned(), Node::Scalar(true.into())));
        }
        body
    }
}

impl RealConfig {
    pub(in crate::k8s) fn merge(&mut self, text: &str) -> Result<(), String> {
        for (key, node) in hcl::parse(text)? {
            let kind = key.to_lowercase();
            if let Node::Scalar(_) = node {
                self.settings.retain(|(known, _)| *known != kind);
                self.settings.push((kind, node));
                continue;
            }
            for_each_block(node, &mut Vec::new(), &mut |labels, body| {
                let kind = kind.clone();
                let labels = labels.to_vec();
                self.blocks.push(Block { kind, labels, body });
            });
        }
        Ok(())
    }

    fn last(&self, is_wanted: impl Fn(&Block) -> bool) -> Option<&Block> {
        self.blocks.iter().rfind(|it| is_wanted(it))
    }

    pub(in crate::k8s) fn has_local_storage(&self) -> bool {
        let storage = self.last(Block::is_storage);
        storage.is_none_or(|it| LOCAL_STORAGE.contains(&it.label().as_str()))
            && self.last(|it| it.kind.starts_with("ha_")).is_none()
    }

    pub(in crate::k8s) fn has_external_seal(&self) -> bool {
        let seal = self.last(Block::is_active_seal);
        seal.is_some_and(|it| seal_service::is_external(&it.label()))
    }

    pub(in crate::k8s) fn downloads_plugins(&self) -> bool {
        self.last(|it| it.kind == "plugin" && it.text("image").is_some())
            .is_some()
    }

    /// The directories that the server expects to exist.
    pub(in crate::k8s) fn directories(&self) -> Vec<String> {
        let plugins = self.settings.iter().find_map(|(key, node)| match node {
            Node::Scalar(value) if key == "plugin_directory" => value.as_str(),
            _ => None,
        });
        let storage = self.last(Block::is_storage).and_then(|it| it.text("path"));
        let logs = self.blocks.iter().filter_map(|it| {
            Some(
                Path::new(&it.audit_device()?.file?)
                    .parent()?
                    .to_str()?
                    .to_owned(),
            )
        });
        plugins
            .into_iter()
            .chain(storage)
            .map(str::to_owned)
            .chain(logs)
            .collect()
    }

    /// The certificates and keys of `retry_join`, without which a server exits.
    pub(in crate::k8s) fn join_files(&self) -> Vec<String> {
        let mut files = Vec::new();
        let items = self
            .last(Block::is_storage)
            .into_iter()
            .flat_map(|it| &it.body);
        for (_, node) in items.filter(|(key, _)| key == "retry_join") {
            for_each_block(node.clone(), &mut Vec::new(), &mut |_, body| {
                files.extend(body.into_iter().filter_map(|(key, node)| match node {
                    Node::Scalar(Value::String(file)) if key.ends_with("_file") => Some(file),
                    _ => None,
                }));
            });
        }
        files.retain(|it| !it.is_empty());
        files
    }

    /// The credentials of the seal and the audit devices. A server quotes a key that it mistakes for a file name.
    pub(in crate::k8s) fn credentials(&self) -> Vec<String> {
        const SHORTEST: usize = 8;
        let seals = self
            .blocks
            .iter()
            .filter(|it| SEALS.contains(&it.kind.as_str()));
        let values = seals
            .flat_map(|it| &it.body)
            .filter_map(|(key, node)| match node {
                Node::Scalar(Value::String(value))
                    if is_sensitive(key) || key.ends_with("_key") =>
                {
                    let is_reference = value.starts_with("env://") || value.contains("file:///");
                    (!is_reference).then_some(value.trim_start_matches("file://").trim())
                }
                _ => None,
            });
        values
            .filter(|it| it.len() >= SHORTEST && !it.starts_with('/'))
            .map(str::to_owned)
            .chain(
                self.blocks
                    .iter()
                    .filter_map(Block::uri_path)
                    .filter(|it| it.len() >= SHORTEST),
            )
            .collect()
    }

    /// The configuration for `-test-verify-only`, which sets up the seal, the storage and the
    /// listeners, and exits before it serves or registers anything.
    pub(in crate::k8s) fn to_verify(&self) -> String {
        let mut items = self.settings.clone();
        for block in &self.blocks {
            items.extend(match block.kind.as_str() {
                "seal" | "hsm" | "kms" | "plugin" => Some(block.whole()),
                "telemetry" => block.without_metrics().map(|it| block.node(it)),
                "listener" => Some(block.node(block.on_loopback())),
                _ => None,
            });
        }
        // A later file replaces these blocks.
        items.extend(
            self.last(|it| it.kind == "service_registration")
                .map(Block::whole),
        );
        items.extend(self.last(Block::is_storage).map(|storage| {
            let body = storage
                .body
                .iter()
                .filter(|(key, _)| !key.starts_with("retry_join"));
            storage.node(body.cloned().collect())
        }));
        hcl::write(&items)
    }

    /// Each TCP listener with its port in the leading server. The next port is its cluster port.
    fn moved_listeners(&self) -> impl Iterator<Item = (&Block, u16)> {
        let listeners = self
            .blocks
            .iter()
            .filter(|it| it.kind == "listener" && it.label() == "tcp");
        listeners.zip((PORT + 2..u16::MAX).step_by(2))
    }

    pub(in crate::k8s) fn moved_ports(&self) -> Vec<(u16, u16)> {
        self.moved_listeners()
            .map(|(it, port)| (it.port(), port))
            .collect()
    }

    /// The configuration of the server that leads, and the paths of its audit devices. Only a probe's
    /// command needs the real listeners.
    pub(in crate::k8s) fn to_lead(
        &self,
        storage: &str,
        keeps: impl Fn(&AuditDevice) -> bool,
        has_listeners: bool,
    ) -> (String, Vec<String>) {
        let is_kept = |key: &str| {
            key.starts_with("plugin_") || ["allow_audit_log_prefixing", "ui"].contains(&key)
        };
        let settings = self.settings.iter().filter(|(key, _)| is_kept(key));
        let mut items: Items = settings.cloned().collect();
        let mut devices = Vec::new();
        items.extend(self.last(Block::is_active_seal).map(Block::whole));
        for block in &self.blocks {
            if block.kind == "plugin" {
                items.push(block.whole());
            } else if let Some(device) = block.audit_device().filter(&keeps) {
                items.push(block.whole());
                devices.push(device.path);
            }
        }
        if has_listeners {
            items.extend(self.moved_listeners().map(|(it, port)| it.moved_to(port)));
        }
        let cluster_port = PORT + 1;
        let text = format!(
            r#"api_addr = "http://127.0.0.1:{PORT}"
cluster_addr = "https://127.0.0.1:{cluster_port}"
listener "tcp" {{
  address = "127.0.0.1:{PORT}"
  tls_disable = true
}}
storage "raft" {{
  path = "{storage}"
  performance_multiplier = "1"
}}
{}"#,
            hcl::write(&items)
        );
        (text, devices)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{super::syntax::parse, *};

    const DANGEROUS: &str = r#"
        ui = true
        plugin_directory = "/plugins"
        cluster_addr = "https://prod-0.prod-internal:8201"
        listener "tcp" { address = "[::]:8200" tls_cert_file = "/tls/crt" tls_key_file = "/tls/key" }
        listener "tcp" { address = "10.0.0.7:8443" tls_acme_domains = ["bao.example.com"] }
        Storage "raft" {
          path = "/data"
          retry_join { leader_api_addr = "https://prod-1:8200" leader_ca_cert_file = "/tls/ca" }
        }
        seal "transit" { token = "s3cret-t0ken" key_name = "a\"${b}" }
        seal "static" { disabled = "true" current_key = "file://c2VjcmV0LWtleQ" }
        plugin "auth" "ldap" { image = "registry/ldap" args = ["-a", "b"] }
        audit "file" "log" { options { file_path = "/audit/log" mode = 0600 } }
        audit "socket" "siem" { options { address = "siem:9000" } }
        initialize "setup" { request "r" { path = "db/rotate-root/pg" } }
        service_registration "kubernetes" {}
        audit "http" "hook" { options { uri = "https://siem/services/s3cret?a=b" } }
        telemetry { statsite_address = "statsite:8125" dogstatsd_addr = "agent:8125" }
        future "stanza" { address = "elsewhere:1" }
    "#;

    fn real(files: &[&str]) -> RealConfig {
        let mut config = RealConfig::default();
        for file in files {
            config.merge(file).expect(file);
        }
        config
    }

    #[test]
    fn the_leading_server_gets_only_the_seal_the_plugins_and_the_selected_audit_devices() {
        let (text, devices) = real(&[DANGEROUS]).to_lead("/trial", |it| !it.is_sink(), false);
        assert_eq!(devices, ["log/"]);
        let expected = json!({
            "ui": true,
            "api_addr": "http://127.0.0.1:28200",
            "cluster_addr": "https://127.0.0.1:28201",
            "listener": { "tcp": { "address": "127.0.0.1:28200", "tls_disable": true } },
            "storage": { "raft": { "path": "/trial", "performance_multiplier": "1" } },
            "plugin_directory": "/plugins",
            "seal": { "transit": { "token": "s3cret-t0ken", "key_name": "a\"${b}" } },
            "plugin": { "auth": { "ldap": { "image": "registry/ldap", "args": ["-a", "b"] } } },
            "audit": { "file": { "log": { "options": { "file_path": "/audit/log", "mode": 0o600 } } } },
        });
        assert_eq!(Value::from(parse(&text).expect(&text)), expected);
        assert!(text.contains("= 0600"), "{text}");
    }

    #[test]
    fn the_leading_server_has_no_real_port_even_with_the_real_listeners() {
        let config = real(&[DANGEROUS]);
        let text = config.to_lead("/trial", |_| false, true).0;
        let listeners = json!([
            { "address": "127.0.0.1:28200", "tls_disable": true },
            { "address": "127.0.0.1:28202", "tls_cert_file": "/tls/crt", "tls_key_file": "/tls/key" },
            { "address": "127.0.0.1:28204", "tls_disable": true },
        ]);
        assert_eq!(
            Value::from(parse(&text).expect(&text))["listener"]["tcp"],
            listeners
        );
        assert_eq!(config.moved_ports(), [(8200, 28202), (8443, 28204)]);
    }

    #[test]
    fn the_verifying_server_listens_on_loopback_and_has_nothing_to_join_or_report_to() {
        let text = real(&[DANGEROUS]).to_verify();
        let config = Value::from(parse(&text).expect(&text));
        let listeners = json!([
            { "address": "127.0.0.1:8200", "tls_cert_file": "/tls/crt", "tls_key_file": "/tls/key" },
            { "address": "127.0.0.2:8443", "tls_disable": true },
        ]);
        assert_eq!(config["listener"]["tcp"], listeners);
        assert_eq!(config["storage"], json!({ "raft": { "path": "/data" } }));
        assert_eq!(config["telemetry"], json!({ "dogstatsd_addr": "agent:9" }));
        for block in ["initialize", "audit", "future"] {
            assert!(config[block].is_null(), "{block}");
        }
    }

    #[test]
    fn a_later_file_replaces_the_storage_and_json_is_read_like_hcl() {
        let json = r#"{"storage": [{"postgresql": {"connection_url": "u"}}], "seal": {"static": {"current_key": "k"}}}"#;
        assert!(real(&[DANGEROUS]).has_local_storage() && real(&[DANGEROUS]).has_external_seal());
        let both = real(&[DANGEROUS, json]);
        assert!(!both.has_local_storage() && !both.has_external_seal());
        let text = both.to_lead("/trial", |_| false, false).0;
        assert!(
            !text.contains("connection_url") && !text.contains("transit"),
            "{text}"
        );
    }

    #[test]
    fn credentials_and_the_files_of_retry_join_are_found() {
        let config = real(&[DANGEROUS]);
        assert_eq!(
            config.credentials(),
            ["s3cret-t0ken", "c2VjcmV0LWtleQ", "services/s3cret"]
        );
        assert_eq!(config.directories(), ["/plugins", "/data", "/audit"]);
        assert_eq!(config.join_files(), ["/tls/ca"]);
    }
}
