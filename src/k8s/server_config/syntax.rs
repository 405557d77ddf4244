//! Reads the settings that affect an upgrade from a server configuration file.

use serde_json::Value;

pub(super) use super::decode::Body;
use super::{decode::decode, hcl};
use crate::model::config::server_config::{Listener, Plugin, ServerConfig};

/// Merges the settings of one file into `config`, in the same way as OpenBao merges its
/// configuration files.
///
/// # Errors
/// OpenBao would reject the file. The error never quotes the file, which can hold credentials.
pub(super) fn merge(text: &str, config: &mut ServerConfig) -> Result<(), String> {
    let file = parse(text)?;
    let storage = only_block(&file, &["storage", "backend"])?;
    let ha_storage = only_block(&file, &["ha_storage", "ha_backend"])?;
    if let Some((kind, _)) = storage {
        config.storage = Some(kind.to_owned());
    }
    if let Some((_, body)) = ha_storage.filter(|(kind, _)| *kind == "raft").or(storage) {
        config.path = text_of(body, "path");
        config.node_id = text_of(body, "node_id");
    }
    let seals = ["hsm", "seal", "kms"].into_iter();
    for (kind, body) in seals.flat_map(|block| labelled(&file, block)) {
        if is_true(body, "disabled") {
            config.disabled_seals.insert(kind.to_owned());
        } else {
            config.seal = Some(kind.to_owned());
        }
    }
    for (kind, names) in labelled(&file, "plugin") {
        let plugins = names.keys().map(|name| Plugin::new(kind, name));
        config.plugins.extend(plugins);
    }
    for (_, body) in labelled(&file, "listener").filter(|(kind, _)| *kind == "tcp") {
        config.listeners.insert(Listener {
            address: text_of(body, "address").unwrap_or_else(|| "127.0.0.1:8200".to_owned()),
            tls: !is_true(body, "tls_disable"),
        });
    }
    if let Some((kind, _)) = only_block(&file, &["service_registration"])? {
        config.service_registration = Some(kind.to_owned());
    }
    // A top-level address in any file takes precedence over one in a storage block.
    let in_storage = |key| text_of(ha_storage.or(storage)?.1, key);
    config.api_address = text_of(&file, "api_addr")
        .or(config.api_address.take())
        .or_else(|| in_storage("redirect_addr").or_else(|| in_storage("advertise_addr")));
    config.cluster_address = text_of(&file, "cluster_addr")
        .or(config.cluster_address.take())
        .or_else(|| in_storage("cluster_addr"));
    config.standby_reads_disabled |= is_true(&file, "disable_standby_reads");
    Ok(())
}

/// Parses a file in HCL 1 or its JSON dialect. See [`super::decode`] for the form of the result.
pub(crate) fn parse(text: &str) -> Result<Body, String> {
    hcl::parse(text).map(decode)
}

/// Returns the label and body of a block that may appear only once, and fails if it is repeated.
/// `names` are alternative names for the block, in order of preference.
fn only_block<'a>(file: &'a Body, names: &[&str]) -> Result<Option<(&'a str, &'a Body)>, String> {
    let Some(name) = names.iter().find(|name| file.contains_key(**name)) else {
        return Ok(None);
    };
    let mut blocks = labelled(file, name);
    match (blocks.next(), blocks.next()) {
        (block, None) => Ok(block),
        _ => Err(format!("OpenBao accepts only one {name} block in a file")),
    }
}

/// Iterates over the bodies of a parsed block. `value` is an object if the block appears once, and
/// a list of objects if it is repeated.
pub(super) fn bodies(value: &Value) -> impl Iterator<Item = &Body> {
    let values = value
        .as_array()
        .map_or(std::slice::from_ref(value), Vec::as_slice);
    values.iter().filter_map(Value::as_object)
}

/// Returns the first label and the body of each block of type `block`. For `listener "tcp" {}`, the
/// type is `listener` and the label is `tcp`.
pub(super) fn labelled<'a>(
    file: &'a Body,
    block: &str,
) -> impl Iterator<Item = (&'a str, &'a Body)> {
    let labels = file.get(block).into_iter().flat_map(bodies).flatten();
    labels.flat_map(|(label, value)| bodies(value).map(move |body| (label.as_str(), body)))
}

pub(super) fn text_of(body: &Body, key: &str) -> Option<String> {
    let text = match body.get(key)? {
        Value::String(text) => text.clone(),
        value @ (Value::Number(_) | Value::Bool(_)) => value.to_string(),
        _ => return None,
    };
    Some(text).filter(|text| !text.is_empty())
}

pub(super) fn is_true(body: &Body, key: &str) -> bool {
    match body.get(key).and_then(Value::as_f64) {
        Some(number) => number != 0.0,
        None => {
            text_of(body, key).is_some_and(|it| matches!(&*it.to_lowercase(), "true" | "t" | "1"))
        }
    }
}

#[cfg(test)]
mod tests;
