//! Lists a configuration's settings, ports and destinations, without the values of the settings.

use serde_json::Value;

use super::syntax::{Body, bodies, is_true, labelled, text_of};
use crate::{
    k8s::client::errors::clean,
    model::{
        config::{
            audit_device::AuditDevice,
            destination::{Address, Destination, Purpose},
            server_config::ServerConfig,
            setting::Digest,
        },
        image,
        kubernetes::endpoint::DEFAULT_PORT,
    },
};

pub(super) fn merge(file: &Body, config: &mut ServerConfig) {
    for (key, value) in file {
        let labels = match key.as_str() {
            "audit" | "plugin" => 2,
            "telemetry" => 0,
            // A server that has data never runs these again.
            "initialize" => continue,
            _ => 1,
        };
        if bodies(value).next().is_some() {
            add_block(key, value, labels, config);
        } else {
            add_setting("", 0, key, value, config);
        }
    }
    for (_, body) in labelled(file, "listener") {
        let port = |key| text_of(body, key)?.rsplit_once(':')?.1.parse::<u16>().ok();
        let api = port("address").unwrap_or(DEFAULT_PORT);
        let cluster = port("cluster_address").unwrap_or(api.saturating_add(1));
        config.ports.extend([api, cluster]);
        if is_true(body, "tls_require_and_verify_client_cert") && !is_true(body, "tls_disable") {
            config.mutual_tls_ports.insert(api);
        }
    }
    config.destinations.extend(destinations(file));
}

fn add_block(name: &str, block: &Value, labels: u8, config: &mut ServerConfig) {
    if labels == 0 {
        config.settings.entry(clean(name)).or_default();
    }
    for (index, body) in bodies(block).enumerate() {
        for (key, value) in body {
            if labels > 0 && bodies(value).next().is_some() {
                add_block(&format!("{name} {key}"), value, labels - 1, config);
            } else {
                add_setting(name, index, key, value, config);
            }
        }
    }
}

/// The index tells repeated blocks apart, so that moving a setting to another listener is a change.
fn add_setting(block: &str, index: usize, key: &str, value: &Value, config: &mut ServerConfig) {
    let block = config.settings.entry(clean(block)).or_default();
    block
        .entry(clean(key))
        .or_default()
        .push(Digest::of(&format!("{index} {value}")));
}

/// The type, name and body of each block with two labels.
fn named<'a>(file: &'a Body, block: &str) -> impl Iterator<Item = (&'a str, &'a String, &'a Body)> {
    labelled(file, block).flat_map(|(kind, names)| {
        names
            .iter()
            .flat_map(move |(name, it)| bodies(it).map(move |body| (kind, name, body)))
    })
}

fn destinations(file: &Body) -> impl Iterator<Item = Destination> {
    let seals = ["hsm", "seal", "kms"]
        .into_iter()
        .flat_map(|it| labelled(file, it));
    let seals = seals
        .filter(|(_, it)| !is_true(it, "disabled"))
        .filter_map(|(_, body)| {
            let mut keys = ["address", "endpoint", "crypto_endpoint"].into_iter();
            Some((Purpose::Seal, keys.find_map(|it| text_of(body, it))?))
        });
    let registries = named(file, "plugin").filter_map(|(_, name, body)| {
        let reference = text_of(body, "image")?;
        let (host, _) = reference
            .split_once('/')
            .filter(|it| it.0.contains(['.', ':']))?;
        let version = text_of(body, "version");
        let version = version
            .as_deref()
            .or(image::tag(&reference))
            .unwrap_or_default();
        Some((
            Purpose::Plugin(clean(&format!("{name} {version}"))),
            format!("https://{host}"),
        ))
    });
    let sinks = named(file, "audit").filter_map(|(kind, path, body)| {
        let options = bodies(body.get("options")?).next()?;
        let is_tcp = text_of(options, "socket_type").is_none_or(|it| it.starts_with("tcp"));
        let key = match kind {
            "socket" if is_tcp => "address",
            "http" => "uri",
            _ => return None,
        };
        Some((
            Purpose::Audit(AuditDevice::named(&clean(path), kind).path),
            text_of(options, key)?,
        ))
    });
    seals
        .chain(registries)
        .chain(sinks)
        .filter_map(|(purpose, text)| {
            Some(Destination {
                purpose,
                address: Address::parse(&text)?,
            })
        })
}

#[cfg(test)]
mod tests {
    use super::{super::syntax::parse, *};

    #[test]
    fn the_inventory_has_every_tcp_destination_and_no_credential() {
        let text = r#"
            ui = true
            seal "transit" { address = "https://kms:8200", token = "hunter22" }
            plugin "kms" "aws" { image = "registry.example/aws:v1" }
            audit "http" "siem" { options { uri = "https://siem/hunter22" } }
            audit "socket" "udp" { options { address = "logs:514", socket_type = "udp" } }
        "#;
        let mut config = ServerConfig::default();
        merge(&parse(text).expect("a configuration"), &mut config);
        let destinations: Vec<_> = config
            .destinations
            .iter()
            .map(ToString::to_string)
            .collect();
        assert_eq!(
            destinations,
            [
                "kms:8200 (the seal)",
                "registry.example:443 (plugin aws v1)",
                "siem:443 (audit device siem/)"
            ]
        );
        assert!(config.settings["seal transit"].contains_key("token"));
        assert!(!format!("{config:?}").contains("hunter22"));
    }
}
