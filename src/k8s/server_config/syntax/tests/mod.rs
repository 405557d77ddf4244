//! The expected results were observed on OpenBao 2.6 and 2.7.

mod generated;
mod real_server;

use serde_json::json;

use super::*;

fn read(files: &[&str]) -> ServerConfig {
    let mut config = ServerConfig::default();
    for file in files {
        merge(file, &mut config).expect(file);
    }
    config
}

#[track_caller]
fn parsed(text: &str) -> Value {
    parse(text).expect(text).into()
}

#[track_caller]
fn error(text: &str) -> String {
    merge(text, &mut ServerConfig::default()).expect_err(text)
}

#[test]
fn every_spelling_gives_the_same_configuration() {
    let usual = "storage \"raft\" {\n  path = \"/data\"\n  retry_join {\n  }\n  retry_join {\n  \
                 }\n}\nseal \"awskms\" {}\nplugin \"kms\" \"awskms\" {\n}\nlistener \"tcp\" {\n  \
                 address = \"[::]:8200\"\n  tls_disable = 1\n}\ndisable_standby_reads = true\n";
    let wanted = read(&[usual]);
    assert_eq!(wanted.path.as_deref(), Some("/data"));
    assert_eq!(wanted.seal.as_deref(), Some("awskms"));
    assert!(wanted.declares("kms", "awskms") && wanted.standby_reads_disabled);
    assert_eq!(wanted.listeners.first().map(|one| one.tls), Some(false));
    let headers = "custom_response_headers {\n\"default\" = {\n\"X-A\" = [\"b\"],\n}\n}\n";
    for (old, new) in [
        ("\"raft\"", "RAFT"),
        ("\n", "\r\n"),
        ("\n", " "),
        (" {", "\n{"),
        ("/data\"", "/data\", # é"),
        ("/data", "\\x2fdata"),
        ("seal \"awskms\"", "\"KMS\" \"AwsKms\""),
        ("retry_join {", "retry_join = {"),
        ("= 1", "= 1.0"),
        ("= 1", "= 0x1,"),
        ("= 1", &format!("= \"true\"\n{headers}")),
        ("tls_disable", "tls_disable = 0 TLS_Disable"),
        ("path", "PATH = \"/a\" path = \"/b\" path"),
        ("disable_standby_reads", "Disable_Standby_Reads"),
        ("disable_s", "ui = true\nui = true\ndisable_s"),
        ("storage", "backend \"file\" {}\nstorage"),
        ("listener \"tcp\" {", "listener { type = \"TCP\""),
        ("listener \"tcp\" {", "Listener unix { Type = \"tcp\""),
        ("\"kms\" \"awskms\" {", "{ type = \"kms\" name = \"awskms\""),
        ("\"kms\" \"awskms\" {", "kms other { Name = \"awskms\""),
    ] {
        let other = usual.replace(old, new);
        assert!(other != usual && read(&[&other]) == wanted, "{other}");
    }
    let json = r#"{
        "Storage": { "raft": { "path": "/data", "node_id": null } },
        "seal": [{ "awskms": {} }],
        "plugin": [{ "kms": { "awskms": {} } }],
        "listener": { "tcp": { "address": "[::]:8200", "tls_disable": "true", }, },
        "disable_standby_reads": false, "disable_standby_reads": true,
    }"#;
    assert_eq!(read(&[json]), wanted);
}

#[test]
fn the_keys_of_storage_and_seal_blocks_are_case_sensitive() {
    let config = read(&["storage raft { Path = \"/a\" } seal transit { Disabled = true }"]);
    assert_eq!((config.path, config.seal), (None, Some("transit".into())));
    assert_eq!(
        parsed("Audit File Out { Options { Format = 1 } } listener tcp { Telemetry { A = 1 } }"),
        json!({
            "audit": { "File": { "Out": { "options": { "Format": 1 } } } },
            "listener": { "tcp": { "telemetry": { "a": 1 } } },
        })
    );
}

#[test]
fn repeated_blocks_and_lists_are_all_kept() {
    for joins in [
        "retry_join { a = 1 } retry_join { A = 2 }",
        "retry_join = { a = 1 } retry_join = { a = 2 }",
        "retry_join = [{ a = 1 }] retry_join = [{ a = 2 }]",
        "retry_join = <<E\n[{\"a\": 1}, {\"A\": 2}]\nE\n",
    ] {
        let file = parsed(&format!("storage raft {{ {joins} }}"));
        let joins = &file["storage"]["raft"]["retry_join"];
        assert_eq!(*joins, json!([{ "a": 1 }, { "a": 2 }]));
    }
    let json =
        r#"{"listener": {"tcp": {"address": "a"}}, "listener": [{"tcp": {}}, {"unix": {}}]}"#;
    assert_eq!(read(&[json]).listeners.len(), 2);
    assert_eq!(
        error("storage raft {}\nStorage file {}"),
        "OpenBao accepts only one storage block in a file"
    );
}

#[test]
fn a_nested_object_is_a_label_only_in_json() {
    for (text, kind) in [
        ("storage = { raft = {} }", "storage"),
        (r#"{"storage": {"raft": [{}]}}"#, "storage"),
        (r#"{"storage": [{"raft": {}}]}"#, "raft"),
    ] {
        assert_eq!(read(&[text]).storage.as_deref(), Some(kind), "{text}");
    }
}

#[test]
fn literals_have_the_values_of_hcl_1() {
    for (literal, value) in [
        (r#""${A:-"x"} %{ $${b}""#, json!("${A:-\"x\"} %{ $${b}")),
        (r#""\x41\101\u00e9\xc3\xa9\t${\t}""#, json!("AAéé\t${\\t}")),
        ("<<E\n a\n E2\nE\n", json!(" a\n E2\n")),
        ("<<-E\n   a\n  b\n  E\n", json!(" a\nb\n")),
        ("<<-E\n   a\n b\n  E\n", json!("   a\n b\n")),
        ("[0x1F, -010, 1e3, .5,, 0]", json!([31, -8, 1000.0, 0.5, 0])),
        ("99999999999999999999", json!("99999999999999999999")),
    ] {
        assert_eq!(parsed(&format!("a = {literal}"))["a"], value, "{literal}");
    }
}

#[test]
fn json_ends_at_a_missing_comma() {
    assert_eq!(parsed(r#"{"a": 1 "b": 2}"#), json!({ "a": 1 }));
}

#[test]
fn comments_and_strings_are_not_configuration() {
    let config = read(&[
        "/*\nseal \"awskms\" {}\n*/\n# seal \"a\" {}\n// seal \"b\" {}\nnote = <<EOT\nseal \"c\" \
         {}\ndisable_standby_reads = true\nEOT\n",
        &format!("# {0}\nnote = \"{0}\"", "{[(".repeat(100)),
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
fn a_top_level_address_overrides_the_one_in_the_storage_block() {
    let config = read(&[
        "api_addr = \"top\"",
        "storage raft { redirect_addr = \"a\" cluster_addr = \"c\" }",
    ]);
    assert_eq!(config.api_address.as_deref(), Some("top"));
    assert_eq!(config.cluster_address.as_deref(), Some("c"));
}

#[test]
fn an_error_gives_the_position_and_not_the_text() {
    for (text, expected) in [
        ("\ntoken = s.secret", "line 2, column 9: expected a value"),
        (
            "{\r\n\"é\": s.secret }",
            "line 2, column 6: expected a value",
        ),
        ("a = \"secret\nb = 1", "line 1, column 5: the string has no"),
        ("a = <<secret\nb\n", "line 1, column 5: the heredoc has no"),
        ("a = \"\\secret\"", "invalid escape sequence"),
        ("secret {", "expected '}'"),
        ("\u{feff}secret = 1", "byte order mark"),
    ] {
        let error = error(text);
        assert!(error.contains(expected), "{error}");
        assert!(!error.contains("secret"), "{error}");
    }
}

#[test]
fn nesting_and_keys_are_limited() {
    for (start, level) in [
        ("a = ", "["),
        ("", "a {"),
        ("", "a "),
        ("{", "\"a\": {"),
        ("{", "\"a\": [{"),
        ("{", "\"a\" "),
    ] {
        let error = error(&format!("{start}{}", level.repeat(100_000)));
        assert!(error.contains("nesting"), "{level}: {error}");
    }
    assert!(error(&format!("{} {{}}", "a".repeat(2000))).contains("too long"));
}

#[test]
fn the_number_of_commas_and_blocks_is_not_limited() {
    let file = parsed(&"listener tcp { a = 1, },\n".repeat(10_000));
    assert_eq!(bodies(&file["listener"]["tcp"]).count(), 10_000);
}
