//! Reads a server configuration file, in HCL or JSON.
//!
//! OpenBao accepts HCL 1. The parser implements HCL 2, which covers the usual files, and
//! the rest is reported as unreadable.

use serde_json::{Map, Value};

use crate::model::server_config::{Listener, Plugin, ServerConfig};

/// The parser recurses, and real files nest four levels at most.
const MAX_DEPTH: usize = 32;
/// Each stray comma costs another pass over the file.
const MAX_COMMAS: usize = 200;

pub(super) type Body = Map<String, Value>;

/// Applies a file to `config` in the way the server merges several files.
///
/// # Errors
/// The position of a syntax error. The text is never quoted, because it can hold credentials.
pub(super) fn merge(text: &str, config: &mut ServerConfig) -> Result<(), String> {
    let file = parse(text)?;
    for (kind, body) in labelled(&file, "backend").chain(labelled(&file, "storage")) {
        config.storage = Some(kind.to_lowercase());
        config.path = text_of(body, "path");
        config.node_id = text_of(body, "node_id");
    }
    for (_, body) in labelled(&file, "ha_storage").filter(|(kind, _)| *kind == "raft") {
        config.path = text_of(body, "path");
        config.node_id = text_of(body, "node_id");
    }
    let seals = ["hsm", "seal", "kms"].into_iter();
    for (kind, body) in seals.flat_map(|block| labelled(&file, block)) {
        if is_true(body, "disabled") {
            config.disabled_seals.insert(kind.to_lowercase());
        } else {
            config.seal = Some(kind.to_lowercase());
        }
    }
    for (kind, names) in labelled(&file, "plugin") {
        let names = names
            .iter()
            .filter(|(_, body)| bodies(body).next().is_some());
        let plugins = names.map(|(name, _)| Plugin::new(kind, name));
        config.plugins.extend(plugins);
    }
    for body in file.get("plugin").into_iter().flat_map(bodies) {
        if let (Some(kind), Some(name)) = (text_of(body, "type"), text_of(body, "name")) {
            config.plugins.insert(Plugin { kind, name });
        }
    }
    for (_, body) in labelled(&file, "listener").filter(|(kind, _)| *kind == "tcp") {
        config.listeners.insert(Listener {
            address: text_of(body, "address").unwrap_or_else(|| "127.0.0.1:8200".to_owned()),
            tls: !is_true(body, "tls_disable"),
        });
    }
    if let Some((kind, _)) = labelled(&file, "service_registration").last() {
        config.service_registration = Some(kind.to_lowercase());
    }
    config.api_address = text_of(&file, "api_addr").or(config.api_address.take());
    config.cluster_address = text_of(&file, "cluster_addr").or(config.cluster_address.take());
    config.standby_reads_disabled |= is_true(&file, "disable_standby_reads");
    Ok(())
}

pub(crate) fn parse(text: &str) -> Result<Body, String> {
    let text = text.trim_start_matches('\u{feff}');
    let at = |line, column| format!("unsupported syntax at line {line}, column {column}");
    if text.trim_start().starts_with('{') {
        return serde_json::from_str(text).map_err(|error| at(error.line(), error.column()));
    }
    if depth(text) > MAX_DEPTH {
        return Err(format!("more than {MAX_DEPTH} levels of nesting"));
    }
    let mut text = text.to_owned();
    for _ in 0..MAX_COMMAS {
        let location = match hcl::from_str(&text) {
            Ok(body) => return Ok(body),
            Err(hcl::Error::Parse(error)) => error.location().clone(),
            Err(_) => break,
        };
        // HCL 1 ignores a comma after an attribute, and many values files have one.
        let unexpected = location.offset()..=location.offset();
        if text.get(unexpected.clone()) != Some(",") {
            return Err(at(location.line(), location.column()));
        }
        text.replace_range(unexpected, " ");
    }
    Err("unsupported syntax".to_owned())
}

fn depth(text: &str) -> usize {
    let depths = text.bytes().scan(0_usize, |depth, byte| {
        match byte {
            b'{' | b'[' | b'(' => *depth += 1,
            b'}' | b']' | b')' => *depth = depth.saturating_sub(1),
            _ => {}
        }
        Some(*depth)
    });
    depths.max().unwrap_or_default()
}

/// A block is an object, or a list of objects if it is repeated.
pub(super) fn bodies(value: &Value) -> impl Iterator<Item = &Body> {
    let values = value
        .as_array()
        .map_or(std::slice::from_ref(value), Vec::as_slice);
    values.iter().filter_map(Value::as_object)
}

/// The blocks of one type, each with its first label.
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
mod tests {
    use proptest::{
        collection::vec, prop_assert, sample::select, strategy::Strategy, test_runner::TestRunner,
    };
    use serde_json::json;

    use super::*;

    fn read(files: &[&str]) -> ServerConfig {
        let mut config = ServerConfig::default();
        for file in files {
            merge(file, &mut config).expect(file);
        }
        config
    }

    #[test]
    fn every_spelling_gives_the_same_configuration() {
        let usual = "storage \"raft\" {\n  path = \"/data\"\n  retry_join {\n  }\n  retry_join {\n  }\n}\n\
            seal \"awskms\" {}\nplugin \"kms\" \"awskms\" {\n}\n\
            listener \"tcp\" {\n  address = \"[::]:8200\"\n  tls_disable = 1\n}\n\
            disable_standby_reads = true\n";
        let wanted = read(&[usual]);
        assert_eq!(wanted.path.as_deref(), Some("/data"));
        assert_eq!(wanted.seal.as_deref(), Some("awskms"));
        assert!(wanted.declares("kms", "awskms") && wanted.standby_reads_disabled);
        assert_eq!(wanted.listeners.first().map(|one| one.tls), Some(false));
        let json = json!({
            "storage": { "raft": { "path": "/data" } },
            "seal": [{ "awskms": [{}] }],
            "plugin": [{ "kms": { "awskms": {} } }],
            "listener": [{ "tcp": { "address": "[::]:8200", "tls_disable": "true" } }],
            "disable_standby_reads": "1",
        });
        for other in [
            usual
                .replace("\"raft\"", "raft")
                .replace("\"awskms\"", "awskms"),
            format!("\u{feff}{}", usual.replace('\n', "\r\n")),
            usual
                .replace("/data\"", "/data\", # é")
                .replace("= 1", "= 1,")
                .replace("= true", "= true,"),
            usual.replace("seal ", "kms "),
            usual.replace("= 1", "= 1.0"),
            usual.trim_end().to_owned(),
            usual.replace(
                "plugin \"kms\" \"awskms\" {",
                "plugin {\ntype = \"kms\"\nname = \"awskms\"",
            ),
            usual.replace("seal \"awskms\" {}", "seal = { awskms = {} }"),
            format!("{json:#}"),
        ] {
            assert_eq!(read(&[&other]), wanted, "{other}");
        }
    }

    #[test]
    fn comments_and_strings_are_not_configuration() {
        let config = read(&[
            "/*\nseal \"awskms\" {}\n*/\n# seal \"a\" {}\n// seal \"b\" {}\n\
            note = <<EOT\nseal \"c\" {}\ndisable_standby_reads = true\nEOT\n",
        ]);
        assert_eq!(config, ServerConfig::default());
    }

    #[test]
    fn a_later_file_replaces_the_storage_and_adds_seals() {
        let config = read(&[
            "storage \"raft\" {\npath = \"/a\"\nnode_id = \"a\"\n}\nseal \"transit\" {}",
            "storage \"raft\" { path = \"/b\" }\nseal \"awskms\" { disabled = \"true\" }",
        ]);
        assert_eq!((config.path.as_deref(), config.node_id), (Some("/b"), None));
        assert_eq!(config.seal.as_deref(), Some("transit"));
        assert!(config.disabled_seals.contains("awskms"));
    }

    #[test]
    fn random_text_never_panics_and_is_never_quoted() {
        const PARTS: &[&str] = &[
            "seal", "plugin", "storage", " ", "\"", "\"x\"", "s3cret", " {", "}", "\n", " = ", "#",
            "${", "[", "]", "<<A\n", "\u{1b}", "1e999",
        ];
        let texts = vec(select(PARTS), 0..30).prop_map(|parts| parts.concat());
        let result = TestRunner::deterministic().run(&texts, |text| {
            let error = merge(&text, &mut ServerConfig::default())
                .err()
                .unwrap_or_default();
            prop_assert!(!error.contains("s3cret"));
            Ok(())
        });
        result.expect("no failure");
    }

    #[test]
    fn an_error_gives_the_position_and_not_the_text() {
        let error = |text: &str| merge(text, &mut ServerConfig::default()).expect_err(text);
        for text in [
            "\nseal \"transit\" { token = \"s.secret\", address = \"a\" }",
            "{\n\"token\": s.secret }",
        ] {
            let error = error(text);
            assert!(
                error.contains("line 2") && !error.contains("secret"),
                "{error}"
            );
        }
        assert!(error(&format!("a = {}", "[".repeat(100_000))).contains("nesting"));
    }
}
