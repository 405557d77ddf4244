//! Compares the parser with `bao operator validate-config`, which only parses a file.
//!
//! `.ci/full config` runs these tests. `BAOCTL_BAO` names the binary, and `BAOCTL_CASES` sets the
//! number of files for each generated comparison.

use std::{
    env,
    io::Write as _,
    process::{Command, Stdio},
};

use proptest::{
    prop_oneof,
    strategy::{Strategy, ValueTree as _},
    test_runner::TestRunner,
};
use serde_json::Value;

use super::{
    generated::{damaged_file, file_with_role, valid_file},
    is_true, labelled, parse, text_of,
};

/// The server's error message, if it rejects the file.
fn validate(text: &str) -> Result<(), String> {
    let bao = env::var_os("BAOCTL_BAO").expect("BAOCTL_BAO names the bao binary");
    let mut child = Command::new(bao)
        .args(["operator", "validate-config"])
        .args(["-format=json", "-config=/dev/stdin"])
        .env_clear()
        .env("HOME", "/nonexistent")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("bao starts");
    let stdin = child.stdin.take();
    let written = stdin.expect("a pipe").write_all(text.as_bytes());
    written.expect("bao reads the file");
    let output = child.wait_with_output().expect("bao exits");
    let stderr = String::from_utf8_lossy(&output.stderr);
    if stderr.starts_with("panic:") {
        return Err(stderr.into_owned());
    }
    let report: Value = serde_json::from_slice(&output.stdout).expect(&stderr);
    // An unknown setting is only a warning, with exit code 2.
    match output.status.code() {
        Some(0 | 2) => Ok(()),
        _ => Err(messages(&report)),
    }
}

fn messages(report: &Value) -> String {
    let children = report["children"].as_array().into_iter().flatten();
    let own = report["message"].as_str().unwrap_or_default().to_owned();
    children.map(messages).chain([own]).collect()
}

/// Generates files with a fixed seed, so that every run tests the same ones.
fn files(strategy: impl Strategy<Value = String>) -> impl Iterator<Item = String> {
    let count = env::var("BAOCTL_CASES").map_or(300, |count| count.parse().expect("a number"));
    let mut runner = TestRunner::deterministic();
    (0..count).map(move |_| strategy.new_tree(&mut runner).expect("a file").current())
}

#[test]
#[ignore = "requires a bao binary"]
fn the_parser_and_openbao_accept_the_same_files() {
    let mut differences = Vec::new();
    let mut accepted = 0;
    let mut rejected = 0;
    for text in files(prop_oneof![1 => valid_file(), 4 => damaged_file()]) {
        match (validate(&text), parse(&text)) {
            (Ok(()), Ok(_)) => accepted += 1,
            (Err(_), Err(_)) => rejected += 1,
            (server, ours) => differences.push((text, server.err(), ours.err())),
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
    assert!(accepted > 0 && rejected > 0, "{accepted}, {rejected}");
}

/// The server quotes a role that it does not know, which shows the value that it has read.
#[test]
#[ignore = "requires a bao binary"]
fn the_parser_and_openbao_read_the_same_value() {
    for text in files(file_with_role()) {
        let error = validate(&text).expect_err(&text);
        let (_, quoted) = error
            .split_once("unsupported listener role ")
            .expect(&error);
        let role: String = serde_json::from_str(quoted.trim_end_matches('.')).expect(quoted);
        let file = parse(&text).expect(&text);
        let listeners = labelled(&file, "listener").map(|(kind, it)| (kind, text_of(it, "role")));
        assert_eq!(
            listeners.collect::<Vec<_>>(),
            [("tcp", Some(role))],
            "{text}"
        );
    }
}

#[test]
#[ignore = "requires a bao binary"]
fn the_parser_and_openbao_treat_storage_and_seal_keys_the_same() {
    for (block, key) in [("Storage", "disable_clustering"), ("SEAL", "disabled")] {
        for body in [
            "key = \"bad\"",
            "KEY = \"bad\"",
            "key = \"bad\" key = \"true\"",
            "key = \"true\" key = \"bad\"",
            "key = \"true\" KEY = \"bad\"",
        ] {
            let body = body.replace("key", key).replace("KEY", &key.to_uppercase());
            let text = format!("{block} Kind {{ {body} }}");
            let file = parse(&text).expect(&text);
            let (_, body) = labelled(&file, &block.to_lowercase()).next().expect(&text);
            let is_valid = !body.contains_key(key) || is_true(body, key);
            assert_eq!(validate(&text).is_ok(), is_valid, "{text}");
        }
    }
}

/// The server's error for an invalid setting starts with the block and its type.
#[test]
#[ignore = "requires a bao binary"]
fn the_parser_and_openbao_find_the_same_block_label() {
    for text in [
        r#"seal a b { disabled = "bad" }"#,
        r#"seal = { disabled = "bad" a = {} }"#,
        r#"{"seal": {"a": {"disabled": "bad"}}}"#,
        r#"{"seal": [{"a": {"b": {"disabled": "bad"}}}]}"#,
        r#"{"seal": {"a": [{"disabled": "bad"}]}}"#,
        r#"{"seal": {"a": {}, "disabled": "bad"}}"#,
    ] {
        let file = parse(text).expect(text);
        let (kind, _) = labelled(&file, "seal").next().expect(text);
        let error = validate(text).expect_err(text);
        assert!(error.contains(&format!("seal.{kind}:")), "{text}: {error}");
    }
}
