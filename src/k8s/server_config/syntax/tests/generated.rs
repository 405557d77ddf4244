//! Property tests of the parser with generated configuration files.

use proptest::{
    collection::vec,
    prelude::*,
    sample::{Index, select},
    test_runner::TestRunner,
};

use super::{merge, parse};
use crate::model::config::server_config::ServerConfig;

/// No key is a setting of OpenBao, so the server rejects a file only for its syntax.
const KEYS: &[&str] = &["s3cret", "\"s3cret key\"", "_a-b.c", "Größe", "null"];
const JSON_KEYS: &[&str] = &["\"s3cret\"", "\"\"", "\"\\u00e9\""];
const JSON_SCALARS: &[&str] = &[
    "\"s3cret\"",
    "\"${\"",
    "\"\\x41\\n\"",
    "0",
    "-12",
    "1.5e-3",
    "true",
];
const SCALARS: &[&str] = &[
    "\"s3cret\"",
    "\"${a:-\"s3cret\"} %{\"",
    "\"\\x41\\101\\U000000e9\\\\\"",
    "\"# /* {\"",
    "<<E\ns3cret }\nE\n",
    "<<-E\r\n  s3cret\r\n  E\r\n",
    "0x1F",
    "-017",
    "2.",
    "1.5e-3",
    "false",
];
const GAPS: &[&str] = &[" ", " ", "\n", "\r\n", "\t", " # }\n", "// \"\n", "/* { */"];
const DAMAGE: &[&str] = &[
    "", "", "", "{", "}", "[", "]", "\"", ",", "=", ":", "\n", "\\", "#", "/", "/*", "${", "<<E\n",
    "-", "'", "(", ";", " 019", " true ", " null ", "\0", "\u{a0}", "\u{1b}",
];

fn pick(options: &'static [&'static str]) -> impl Strategy<Value = String> {
    select(options).prop_map(str::to_owned)
}

/// Joins up to three elements. The last one can also be followed by the separator.
fn joined(
    element: impl Strategy<Value = String>,
    separators: &'static [&'static str],
) -> impl Strategy<Value = String> {
    (vec(element, 0..4), select(separators), any::<bool>()).prop_map(
        |(mut all, between, trails)| {
            all.extend(trails.then(String::new));
            all.join(between)
        },
    )
}

fn native_items(value: BoxedStrategy<String>) -> impl Strategy<Value = String> {
    let item = (pick(KEYS), vec(pick(KEYS), 0..3), value, pick(GAPS));
    let item = item.prop_map(|(key, labels, value, gap)| {
        if value.starts_with('{') && labels.len() != 1 {
            format!("{key} {}{gap}{value}{gap}", labels.join(&gap))
        } else {
            format!("{key}{gap}={gap}{value}{gap}")
        }
    });
    joined(item, &["", ","])
}

fn json_object(value: BoxedStrategy<String>) -> impl Strategy<Value = String> {
    let member = (pick(JSON_KEYS), value).prop_map(|(key, value)| format!("{key}: {value}"));
    joined(member, &[",", ",\r\n"]).prop_map(|members| format!("{{{members}}}"))
}

fn list(value: BoxedStrategy<String>) -> impl Strategy<Value = String> {
    joined(value, &[", ", ",\n"]).prop_map(|elements| format!("[{elements}]"))
}

/// A file with valid syntax, in either dialect.
pub(super) fn valid_file() -> impl Strategy<Value = String> {
    let native = pick(SCALARS).prop_recursive(3, 16, 3, |value| {
        let object = native_items(value.clone()).prop_map(|items| format!("{{{items}}}"));
        prop_oneof![2 => object, 1 => list(value)]
    });
    let json = pick(JSON_SCALARS).prop_recursive(3, 16, 3, |value| {
        // HCL's JSON dialect has no nested lists.
        let element = prop_oneof![pick(JSON_SCALARS), json_object(value.clone())];
        prop_oneof![json_object(value), list(element.boxed())]
    });
    prop_oneof![2 => native_items(native.boxed()), 1 => json_object(json.boxed())]
}

/// A valid file in which one or two characters were inserted, replaced or deleted.
pub(super) fn damaged_file() -> impl Strategy<Value = String> {
    let edits = vec((any::<Index>(), select(DAMAGE), any::<bool>()), 1..3);
    (valid_file(), edits).prop_map(|(text, edits)| {
        let mut text: Vec<char> = text.chars().collect();
        for (index, damage, replaces) in edits {
            let start = index.index(text.len() + 1);
            let end = text.len().min(start + usize::from(replaces));
            text.splice(start..end, damage.chars());
        }
        text.into_iter().collect()
    })
}

/// A file with a listener whose `role` is spelled in many ways and can be repeated.
pub(super) fn file_with_role() -> impl Strategy<Value = String> {
    const BLOCKS: &[&str] = &["listener", "Listener", "LI\u{17f}TENER"];
    const ROLES: &[&str] = &["role", "Role", "ROLE"];
    const PARTS: &[&str] = &[
        "a",
        " ",
        "é",
        "$",
        "%{",
        "}",
        "#",
        "//",
        "\\\\",
        "\\\"",
        "\\t",
        "\\x41",
        "\\101",
        "\\u00e9",
        "${b}",
        "${b\\t{}}",
    ];
    const LINES: &[&str] = &["a\n", "  b\n", "\tc\n", "   \\n ${\r\n", "\n", "  E2\n"];
    let string = || vec(select(PARTS), 0..5).prop_map(|parts| format!("\"x{}\"", parts.concat()));
    let ends = select(&[("", ""), ("", " "), ("-", " "), ("-", "  ")][..]);
    let heredoc = (vec(select(LINES), 0..3), ends).prop_map(|(lines, (dash, indent))| {
        format!("<<{dash}E\n  x\n{}{indent}E\n", lines.concat())
    });
    let attribute = (select(ROLES), prop_oneof![string(), heredoc], pick(GAPS));
    let attribute = attribute.prop_map(|(key, value, gap)| format!("{key} = {value}{gap}"));
    let heads = select(
        &[
            "tcp {",
            "\"TCP\"\n{",
            "{ type = \"tcp\"",
            "unix { Type = \"Tcp\",",
        ][..],
    );
    let native = (select(BLOCKS), heads, vec(attribute, 1..4))
        .prop_map(|(block, head, body)| format!("{block} {head} {}}}", body.concat()));
    let member = (select(ROLES), string()).prop_map(|(key, value)| format!("\"{key}\": {value}"));
    let shapes = select(
        &[
            ("{\"tcp\": {", "}}"),
            ("[{\"TCP\": {", ",}},]"),
            ("[{\"type\": \"tcp\",", "}]"),
        ][..],
    );
    let json =
        (select(BLOCKS), shapes, vec(member, 1..4)).prop_map(|(block, (open, close), body)| {
            format!("{{\"{block}\": {open}{}{close}}}", body.join(","))
        });
    prop_oneof![2 => native, 1 => json]
}

#[test]
fn every_valid_file_is_read() {
    let files = prop_oneof![valid_file(), file_with_role()];
    let result = TestRunner::deterministic().run(&files, |text| {
        prop_assert_eq!(parse(&text).err(), None);
        Ok(())
    });
    result.expect("no failure");
}

#[test]
fn a_damaged_file_never_panics_and_is_never_quoted() {
    let files = prop_oneof![4 => damaged_file(), 1 => vec(any::<char>(), 0..20).prop_map(String::from_iter)];
    let result = TestRunner::deterministic().run(&files, |text| {
        if let Err(error) = merge(&text, &mut ServerConfig::default()) {
            prop_assert!(error.starts_with("invalid syntax at line "), "{}", error);
            prop_assert!(!error.contains("s3cret"), "{}", error);
        }
        Ok(())
    });
    result.expect("no failure");
}
