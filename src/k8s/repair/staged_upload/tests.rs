//! Runs the script with a stand-in for `bao`, which stores what it receives.

use std::{
    fs,
    io::{BufRead as _, BufReader, Read as _, Write as _},
    os::unix::fs::PermissionsExt as _,
    process::{Command, Stdio},
};

use sha2::{Digest as _, Sha256};

use super::*;

const BAO: &str = r#"#!/bin/sh
[ "$1" != read ] || exec echo "{ $LEADER_FIELD }"
for file; do :; done
{ echo "$BAO_TOKEN"; cat "$file"; } >"$HOME/received"
"#;

/// Returns the script's last output, and what `bao` has received.
fn run(sent: &str, token: Option<&str>, is_leader: bool) -> (String, Option<String>) {
    let home = tempfile::tempdir().expect("a directory");
    let volume = tempfile::tempdir().expect("a directory");
    let bao = home.path().join("bao");
    fs::write(&bao, BAO).expect("a file");
    fs::set_permissions(&bao, fs::Permissions::from_mode(0o755)).expect("permissions");
    let mut child = Command::new("/bin/sh")
        .args(["-c", SCRIPT, "sh"])
        .arg(volume.path())
        .args(["8", &hex::encode(Sha256::digest("snapshot")), "false"])
        .env("PATH", format!("{}:/usr/bin:/bin", home.path().display()))
        .env("HOME", home.path())
        .env(
            "LEADER_FIELD",
            if is_leader { r#""is_self": true"# } else { "" },
        )
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("a shell");
    let mut input = child.stdin.take().expect("a pipe");
    let mut output = BufReader::new(child.stdout.take().expect("a pipe"));
    let mut text = String::new();
    input.write_all(sent.as_bytes()).expect("a write");
    output.read_line(&mut text).expect("a line");
    assert_eq!(fs::read_dir(volume.path()).expect("a list").count(), 0);
    if text == "verified\n" {
        text.clear();
        match token {
            Some(token) => writeln!(input, "{token}").expect("a write"),
            None => drop(input),
        }
        output.read_to_string(&mut text).expect("the output");
    }
    child.wait().expect("an exit");
    (text, fs::read_to_string(home.path().join("received")).ok())
}

#[cfg(target_os = "linux")]
#[test]
fn only_the_leader_receives_a_verified_copy_and_only_while_baoctl_is_connected() {
    let (text, received) = run("snapshot", Some("s.token"), true);
    assert_eq!(outcome(&text), Ok(()));
    assert_eq!(received.as_deref(), Some("s.token\nsnapshot"));

    let (text, received) = run("snapshot", Some("s.token"), false);
    assert!(matches!(outcome(&text), Err(PortError::Conflict { .. })));
    assert_eq!(received, None);

    let refused = |why: &str| (format!("{why}\n"), None);
    let damaged = run("snapsh0t", Some("s.token"), true);
    assert_eq!(damaged, refused("the copy has another checksum"));
    assert_eq!(run("snapshot", None, true), refused("no token has arrived"));
}

#[test]
fn only_a_client_error_counts_as_a_refusal() {
    let failed = |code| {
        outcome(&format!(
            "Error installing the snapshot: Error making API request.\n\nCode: {code}. \
             Errors:\n\n* why\n"
        ))
    };
    assert!(matches!(failed(400), Err(PortError::Invalid(it)) if it.contains("why")));
    assert!(matches!(failed(500), Err(PortError::NoAnswer(_))));
    assert!(matches!(outcome(""), Err(PortError::NoAnswer(_))));
}
