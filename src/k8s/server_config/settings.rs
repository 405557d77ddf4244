//! Reads from a server's configuration the API listeners, the Raft join settings,
//! the audit devices, and the settings that identify the seal's key.

use std::{collections::BTreeMap, time::Duration};

use k8s_openapi::api::core::v1::{Container, Volume};
use serde_json::Value;

use super::{
    environment::Environment,
    sources::Source,
    syntax::{Body, bodies, is_true, labelled, text_of},
    volumes,
};
use crate::{
    k8s::client::errors::clean,
    model::config::{
        audit_device::AuditDevice,
        server_config::ServerConfig,
        setting::{ApiListener, Demand, Digest, Interface, SealSetting},
    },
};

/// The kind of value that a seal setting holds.
#[derive(Clone, Copy)]
enum Kind {
    Name,
    Location,
    /// The key material itself, or an `env://` or `file://` reference to it.
    Key,
}

/// The settings that identify a key, for any type of seal, including plugins.
const SEAL_SETTINGS: &[(&str, Kind)] = &[
    ("current_key_id", Kind::Name),
    ("previous_key_id", Kind::Name),
    ("current_key", Kind::Key),
    ("previous_key", Kind::Key),
    ("kms_key_id", Kind::Name),
    ("kms_id", Kind::Name),
    ("key_id", Kind::Name),
    ("key_name", Kind::Name),
    ("key_label", Kind::Name),
    ("token_label", Kind::Name),
    ("key_ring", Kind::Name),
    ("crypto_key", Kind::Name),
    ("project", Kind::Name),
    ("vault_name", Kind::Name),
    ("mount_path", Kind::Name),
    ("namespace", Kind::Name),
    ("address", Kind::Location),
    ("endpoint", Kind::Location),
    ("crypto_endpoint", Kind::Location),
    ("region", Kind::Location),
    ("slot", Kind::Location),
];

/// The environment variables that override seal settings. Each row has the seal type, the variable
/// and the setting. Most variables also take a `BAO_` or `VAULT_` prefix.
#[rustfmt::skip] // One row a line.
const SEAL_VARIABLES: &[(&str, &str, &str)] = &[
    ("static", "STATIC_SEAL_CURRENT_KEY_ID", "current_key_id"),
    ("static", "STATIC_SEAL_PREVIOUS_KEY_ID", "previous_key_id"),
    ("static", "STATIC_SEAL_CURRENT_KEY", "current_key"),
    ("static", "STATIC_SEAL_PREVIOUS_KEY", "previous_key"),
    ("transit", "TRANSIT_SEAL_KEY_NAME", "key_name"),
    ("transit", "TRANSIT_SEAL_MOUNT_PATH", "mount_path"),
    ("awskms", "AWSKMS_SEAL_KEY_ID", "kms_key_id"),
    ("alicloudkms", "ALICLOUDKMS_SEAL_KEY_ID", "kms_key_id"),
    ("azurekeyvault", "AZUREKEYVAULT_VAULT_NAME", "vault_name"),
    ("azurekeyvault", "AZUREKEYVAULT_KEY_NAME", "key_name"),
    ("gcpckms", "GOOGLE_PROJECT", "project"),
    ("gcpckms", "GCPCKMS_SEAL_KEY_RING", "key_ring"),
    ("gcpckms", "GCPCKMS_SEAL_CRYPTO_KEY", "crypto_key"),
    ("kmip", "KMIP_WRAPPER_KEY_ID", "kms_key_id"),
    ("ocikms", "OCIKMS_SEAL_KEY_ID", "key_id"),
    ("ovhcloud", "OVHCLOUDKMS_KEY_ID", "key_id"),
    ("pkcs11", "HSM_KEY_LABEL", "key_label"),
    ("pkcs11", "HSM_KEY_ID", "key_id"),
    ("pkcs11", "HSM_TOKEN_LABEL", "token_label"),
    ("tcloudpublic", "TCLOUDPUBLIC_KMS_KEY_ID", "key_id"),
];

/// Adds one parsed file to `config` and `seal`, in the way that the server merges several files.
pub(super) fn merge(file: &Body, config: &mut ServerConfig, seal: &mut SealValues) {
    let listeners = labelled(file, "listener").filter(|(kind, _)| kind.eq_ignore_ascii_case("tcp"));
    let has_raft = labelled(file, "storage").any(|(kind, _)| kind == "raft");
    for (_, body) in listeners {
        let is_url = |key| {
            text_of(body, key)
                .is_some_and(|it| it.starts_with("http://") || it.starts_with("https://"))
        };
        if is_url("address") {
            config.invalid_setting = Some("a listener's address is a URL, but must be HOST:PORT");
        } else if has_raft && is_url("cluster_address") {
            config.invalid_setting =
                Some("a listener's cluster_address is a URL, but must be HOST:PORT");
        }
        config.files.extend(files(body));
        if let Some(listener) = api_listener(body) {
            config.api_listeners.push(listener);
            config.read_timeout = config.read_timeout.max(Some(read_timeout(body)));
        }
    }
    if let Some(level) = text_of(file, "log_level").filter(|it| !it.is_empty()) {
        let known = [
            "trace", "debug", "notice", "info", "warn", "warning", "err", "error",
        ];
        // A start script can replace a placeholder.
        config.has_unknown_log_level =
            level.bytes().all(|it| it.is_ascii_lowercase()) && !known.contains(&level.as_str());
    }
    let joins = || labelled(file, "storage").filter_map(|(_, body)| body.get("retry_join"));
    config.joins_itself |= joins().next().is_some();
    let authorities = joins()
        .flat_map(bodies)
        .filter_map(|it| text_of(it, "leader_ca_cert_file"));
    config.authorities.extend(authorities);
    config
        .files
        .extend(joins().flat_map(bodies).flat_map(files));
    config.audit.extend(audit_devices(file));
    let seals = ["hsm", "seal", "kms"]
        .into_iter()
        .flat_map(|block| labelled(file, block));
    for (_, body) in seals.filter(|(_, body)| !is_true(body, "disabled")) {
        let value = |(name, _): &(&'static str, _)| Some((*name, text_of(body, name)?));
        seal.0 = SEAL_SETTINGS.iter().filter_map(value).collect();
        config.files.extend(files(body));
        let keys = ["current_key", "previous_key"]
            .into_iter()
            .filter_map(|it| text_of(body, it));
        config.key_references = keys
            .filter(|it| it.starts_with("file:///") || it.starts_with("env://"))
            .collect();
    }
    let ha_storage = ["ha_storage", "ha_backend"]
        .into_iter()
        .find(|it| labelled(file, it).next().is_some());
    let unclustered = Some("disable_clustering").filter(|it| is_true(file, it));
    config.raft_conflict = config.raft_conflict.or(ha_storage).or(unclustered);
    super::inventory::merge(file, config);
    super::plugins::merge(file, &mut config.plugin_settings);
    config.initializes_itself |= labelled(file, "initialize").next().is_some();
    let devices = labelled(file, "audit")
        .flat_map(|(_, paths)| paths.values())
        .flat_map(bodies);
    let options = devices.filter_map(|it| it.get("options")).flat_map(bodies);
    config
        .audit_formats
        .extend(options.filter_map(|it| Some(clean(&text_of(it, "format")?))));
}

/// The files that the settings of a block name. A key in Base64 can start with a slash too.
fn files(body: &Body) -> impl Iterator<Item = String> {
    body.iter().filter_map(|(key, value)| {
        let value = value.as_str()?;
        let is_secret = ["current_key", "previous_key", "token", "pin"].contains(&key.as_str());
        let path = value
            .strip_prefix("file://")
            .or((!is_secret).then_some(value))?;
        path.starts_with('/').then(|| path.to_owned())
    })
}

pub(super) fn audit_devices(file: &Body) -> Vec<AuditDevice> {
    let mut devices = Vec::new();
    for (kind, paths) in labelled(file, "audit") {
        for (path, body) in paths
            .iter()
            .flat_map(|(path, it)| bodies(it).map(move |it| (path, it)))
        {
            let options = body.get("options").into_iter().flat_map(bodies).flatten();
            let options = options.map(|(name, value)| match value {
                Value::String(text) => (clean(name), text.clone()),
                other => (clean(name), other.to_string()),
            });
            let description = text_of(body, "description").unwrap_or_default();
            let device = AuditDevice::named(&clean(path), &clean(kind));
            devices.push(device.with_settings(
                &description,
                is_true(body, "local"),
                &options.collect(),
            ));
        }
    }
    devices
}

/// The Secrets and ConfigMaps from which a container gets the keys of a static seal.
pub(in crate::k8s) fn key_sources(
    config: &ServerConfig,
    container: &Container,
    volumes: &[Volume],
) -> Vec<Source> {
    let references = &config.key_references;
    let files = references
        .iter()
        .filter_map(|it| volumes::projected(it.strip_prefix("file://")?, container, volumes));
    let is_key = |name: &str| {
        name.ends_with("STATIC_SEAL_CURRENT_KEY") || references.contains(&format!("env://{name}"))
    };
    let variables = container.env.iter().flatten().filter(|it| is_key(&it.name));
    let secrets = variables.filter_map(|it| it.value_from.as_ref()?.secret_key_ref.as_ref());
    let of_files = files.flat_map(|(all, _)| all).map(|it| it.source);
    of_files
        .chain(secrets.map(|it| Source::Secret(it.name.clone())))
        .collect()
}

/// The seal's settings from the configuration files, before environment variables override them.
/// Not `Debug`, because they can include a key.
#[derive(Default)]
pub(super) struct SealValues(BTreeMap<&'static str, String>);

/// Where a container gets its variables and files.
pub(super) struct Origins<'a> {
    pub(super) env: &'a Environment,
    pub(super) container: &'a Container,
    pub(super) volumes: &'a [Volume],
}

impl Origins<'_> {
    /// Returns the settings that identify the key of a seal of type `kind`. Environment variables
    /// override the `values` from the files.
    pub(super) fn seal(
        &self,
        kind: &str,
        values: &SealValues,
    ) -> BTreeMap<&'static str, SealSetting> {
        let setting = |&(name, meaning): &(&'static str, Kind)| {
            let variable = SEAL_VARIABLES
                .iter()
                .find(|it| (it.0, it.2) == (kind, name));
            let overridden = variable.and_then(|(_, variable, _)| {
                let mut prefixes = ["BAO_", "VAULT_", ""].into_iter();
                prefixes
                    .find_map(|prefix| self.variable(&format!("{prefix}{variable}"), name, meaning))
            });
            Some((
                name,
                overridden.or_else(|| Some(self.setting(values.0.get(name)?, name, meaning)))?,
            ))
        };
        SEAL_SETTINGS.iter().filter_map(setting).collect()
    }

    fn setting(&self, value: &str, name: &str, meaning: Kind) -> SealSetting {
        match (meaning, value.split_once("://")) {
            (Kind::Name, _) if name == "mount_path" || name == "namespace" => {
                SealSetting::Name(clean(value.trim_matches('/')))
            }
            (Kind::Name, _) => SealSetting::Name(clean(value)),
            (Kind::Key, None) => SealSetting::Material(digest(value)),
            (Kind::Key, Some(("env", variable))) => match self.env.get(variable) {
                Some(key) => SealSetting::Material(digest(key)),
                None => SealSetting::Location(digest(
                    &self.reference(variable).unwrap_or_else(|| value.to_owned()),
                )),
            },
            (Kind::Key, Some(("file", path))) => SealSetting::Location(digest(&self.file(path))),
            _ => SealSetting::Location(digest(value)),
        }
    }

    fn variable(&self, variable: &str, name: &str, meaning: Kind) -> Option<SealSetting> {
        match self.env.get(variable) {
            Some(value) => Some(self.setting(value, name, meaning)),
            None => Some(SealSetting::Location(digest(&self.reference(variable)?))),
        }
    }

    /// Describes the Secret or ConfigMap key that a variable refers to, as in `Secret NAME/KEY`.
    fn reference(&self, variable: &str) -> Option<String> {
        let from = self
            .container
            .env
            .iter()
            .flatten()
            .rfind(|it| it.name == variable)?
            .value_from
            .as_ref()?;
        let secret = from
            .secret_key_ref
            .as_ref()
            .map(|it| format!("Secret {}/{}", it.name, it.key));
        secret.or_else(|| {
            from.config_map_key_ref
                .as_ref()
                .map(|it| format!("ConfigMap {}/{}", it.name, it.key))
        })
    }

    /// Describes where a file comes from: the keys of the ConfigMaps or Secrets that provide it, or
    /// else its path.
    fn file(&self, path: &str) -> String {
        match volumes::projected(path, self.container, self.volumes) {
            Some((all, within)) => all
                .iter()
                .map(|it| format!("{}/{}", it.source, it.key_of(&within)))
                .collect::<Vec<_>>()
                .join(" "),
            None => path.to_owned(),
        }
    }
}

fn digest(value: &str) -> Digest {
    Digest::of(value.trim())
}

/// A listener's `http_read_timeout`, which is a duration or a number of seconds or days.
fn read_timeout(body: &Body) -> Duration {
    let text = text_of(body, "http_read_timeout").unwrap_or_default();
    let days = text.strip_suffix('d').and_then(|it| it.parse::<u32>().ok());
    let seconds = text.parse().ok().or(days.map(|it| u64::from(it) * 86_400));
    let duration = text.parse().ok().map(jiff::SignedDuration::unsigned_abs);
    let given = seconds.map(Duration::from_secs).or(duration);
    given
        .filter(|it| !it.is_zero())
        .unwrap_or(ServerConfig::DEFAULT_READ_TIMEOUT)
}

fn api_listener(body: &Body) -> Option<ApiListener> {
    let telemetry = body.get("telemetry").into_iter().flat_map(bodies);
    if telemetry.into_iter().any(|it| is_true(it, "metrics_only"))
        || text_of(body, "role").is_some_and(|role| role == "metrics_only")
    {
        return None;
    }
    let address = text_of(body, "address").unwrap_or_else(|| "127.0.0.1:8200".to_owned());
    let (host, port) = address.rsplit_once(':')?;
    Some(ApiListener {
        interface: match host {
            "" | "0.0.0.0" | "[::]" => Interface::All,
            "127.0.0.1" | "localhost" | "[::1]" => Interface::Loopback,
            _ => Interface::Pod,
        },
        port: port.parse().ok()?,
        is_plain: is_true(body, "tls_disable"),
        certificate_file: text_of(body, "tls_cert_file"),
        demands: demands(body),
    })
}

fn demands(body: &Body) -> Vec<Demand> {
    let admits_all = body
        .get("proxy_protocol_authorized_addrs")
        .is_some_and(|it| it.to_string().contains("/0"));
    let exchanges = body
        .get("tls_key_exchange_preferences")
        .and_then(Value::as_array);
    let is_unsupported = |it: &Value| it.as_str().is_some_and(|name| name.contains("521"));
    let all = [
        (
            Demand::KeyExchange,
            exchanges.is_some_and(|it| !it.is_empty() && it.iter().all(is_unsupported))
                && !is_true(body, "tls_disable"),
        ),
        (
            Demand::Certificate,
            is_true(body, "tls_require_and_verify_client_cert") && !is_true(body, "tls_disable"),
        ),
        (
            Demand::ProxyAddress,
            text_of(body, "proxy_protocol_behavior").is_some_and(|it| it == "deny_unauthorized")
                && !admits_all,
        ),
        (
            Demand::ProxyHeader,
            text_of(body, "proxy_protocol_behavior").is_some_and(|it| it == "use_always"),
        ),
        (
            Demand::ForwardedFor,
            body.contains_key("x_forwarded_for_authorized_addrs")
                && is_true(body, "x_forwarded_for_reject_not_present"),
        ),
    ];
    all.into_iter().filter(|it| it.1).map(|it| it.0).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::{super::syntax::parse, *};

    fn read(text: &str) -> ServerConfig {
        read_in(text, &json!([]), "seal")
    }

    /// Reads a file in a container with these variables, which mounts a Secret at `/seal`.
    fn read_in(text: &str, env: &Value, secret: &str) -> ServerConfig {
        let mounts = json!([{ "name": "seal", "mountPath": "/seal" }]);
        let container = json!({ "name": "openbao", "env": env, "volumeMounts": mounts });
        let container = &from_value(container).expect("a container");
        let volume = json!({ "name": "seal", "secret": { "secretName": secret } });
        let volumes = &[from_value(volume).expect("a volume")];
        let env = &Environment::of(container, "bao-0", None, |_| None);
        let mut config = ServerConfig::default();
        let mut values = SealValues::default();
        merge(&parse(text).expect(text), &mut config, &mut values);
        config.seal_settings = Origins {
            env,
            container,
            volumes,
        }
        .seal("static", &values);
        config
    }

    #[test]
    fn a_seal_key_is_identified_by_the_secret_or_value_that_it_references() {
        let (file, none) = (
            r#"seal "static" { current_key = "file:///seal/key" }"#,
            json!([]),
        );
        assert_eq!(read_in(file, &none, "a"), read_in(file, &none, "a"));
        assert_ne!(read_in(file, &none, "a"), read_in(file, &none, "b"));
        let variable = r#"seal "static" { current_key = "env://KEY" }"#;
        for name in ["KEY", "BAO_STATIC_SEAL_CURRENT_KEY_ID"] {
            let literal = |value| json!([{ "name": name, "value": value }]);
            let secret = |key| json!([{ "name": name, "valueFrom": { "secretKeyRef": { "name": "keys", "key": key } } }]);
            assert_ne!(
                read_in(variable, &literal("x"), "a"),
                read_in(variable, &literal("y"), "a")
            );
            assert_ne!(
                read_in(variable, &secret("x"), "a"),
                read_in(variable, &secret("y"), "a")
            );
        }
    }

    #[test]
    fn listeners_for_metrics_and_sockets_are_ignored() {
        let config = read(
            "listener \"unix\" {\naddress = \"/run/bao:1\"\n}\nlistener \"tcp\" {\naddress = \
             \":9101\"\ntelemetry {\nmetrics_only = true\n}\n}\nlistener \"tcp\" {\naddress = \
             \"[::]:8443\"\ntls_cert_file = \"/tls/a\"\n}\nlistener \"tcp\" {\ntls_disable = \
             1\n}\n",
        );
        let found = config.api_listeners.iter();
        let found: Vec<_> = found
            .map(|it| (it.interface, it.port, it.is_plain))
            .collect();
        assert_eq!(
            found,
            [
                (Interface::All, 8443, false),
                (Interface::Loopback, 8200, true)
            ]
        );
    }

    #[test]
    fn only_the_names_of_the_active_seal_are_kept_as_text() {
        let config = read(
            "seal \"static\" {\ncurrent_key_id = \"one\"\ncurrent_key = \"s3cret\"\n}\nseal \
             \"transit\" {\ndisabled = true\nkey_name = \"old\"\ntoken = \"s3cret\"\n}\n",
        );
        assert_eq!(
            format!("{:?}", config.seal_settings),
            r#"{"current_key": Material(Digest), "current_key_id": Name("one")}"#
        );
    }

    #[test]
    fn the_format_of_each_audit_device_is_read() {
        let config = read("audit \"file\" \"disk\" {\noptions {\nformat = \"jsonx\"\n}\n}\n");
        assert!(config.audit_formats.iter().eq(["jsonx"]));
    }
}
