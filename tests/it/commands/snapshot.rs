//! `baoctl snapshot verify`, and what `snapshot save` refuses before it contacts a server.

use std::{
    fs,
    process::{Command, Stdio},
};

use serde_json::Value;
use sha2::{Digest as _, Sha256};

use crate::{
    bao::archive::recorded_snapshot,
    support::{bao_fixtures::Scratch, program},
};

/// Returns the exit code and the JSON result of a command in this directory.
fn run(directory: &Scratch, line: &str) -> (Option<i32>, Value) {
    let mut command = program::command(&format!("snapshot {line} -o json"));
    let output = command.current_dir(&directory.0).output().expect("it runs");
    (
        output.status.code(),
        serde_json::from_slice(&output.stdout).expect("JSON"),
    )
}

#[test]
fn verify_reports_a_complete_file_and_refuses_any_other() {
    let directory = Scratch::new("snapshot-verify");
    let whole = recorded_snapshot("2.7.2");
    let write =
        |name: &str, content: &[u8]| fs::write(directory.0.join(name), content).expect("written");
    write("whole.snap", &whole);
    let (code, result) = run(&directory, "verify whole.snap");
    assert_eq!(
        (code, &result["snapshot"]["bytes"]),
        (Some(0), &whole.len().into())
    );
    let digest = result["snapshot"]["sha256"].as_str().expect("a digest");
    assert!(digest.starts_with(&format!("{:02x}", Sha256::digest(&whole)[0])));
    let summary = format!("Raft index {}, ", result["snapshot"]["index"]);
    assert!(
        result["message"]
            .as_str()
            .is_some_and(|it| it.contains(&summary)),
        "{result}"
    );

    for damaged in [&whole[..whole.len() - 1], b"", b"<html>"] {
        write("damaged.snap", damaged);
        let (code, result) = run(&directory, "verify damaged.snap");
        assert_eq!(
            (code, &result["snapshot"]),
            (Some(3), &Value::Null),
            "{result}"
        );
    }
    for unreadable in ["missing.snap", "."] {
        assert_eq!(run(&directory, &format!("verify {unreadable}")).0, Some(2));
    }
}

#[test]
fn save_refuses_a_path_that_it_cannot_use() {
    let directory = Scratch::new("snapshot-save");
    fs::write(directory.0.join("kept.snap"), "kept").expect("written");
    for (arguments, why) in [
        ("kept.snap", "already exists"),
        ("vault/prod kept.snap", "already exists"),
        ("prod -n vault kept.snap", "already exists"),
        ("prod /dev/null --force", "not a regular file"),
        ("prod absent/new.snap", "does not exist"),
        ("prod -", "standard output"),
        ("vault/prod new.snap -n other", "conflicting namespaces"),
    ] {
        let (code, result) = run(&directory, &format!("save {arguments} --kubeconfig absent"));
        let message = result["error"]["message"].as_str().unwrap_or_default();
        assert!(
            code == Some(2) && message.contains(why),
            "{arguments}: {result}"
        );
    }
    assert_eq!(
        fs::read(directory.0.join("kept.snap")).expect("a file"),
        b"kept"
    );
}

#[test]
fn the_suggested_command_converts_a_repackaged_snapshot_to_a_valid_one() {
    for program in ["gzip", "gunzip"] {
        let directory = Scratch::new(&format!("snapshot-{program}"));
        let shell = |args: &[&str]| {
            Command::new("sh")
                .args(args)
                .current_dir(&directory.0)
                .output()
                .expect("a shell")
                .status
                .success()
        };
        fs::write(directory.0.join("whole"), recorded_snapshot("2.7.2")).expect("written");
        assert!(shell(&[
            "-c",
            &format!("{program} <whole >other; head -c 3000 other >cut")
        ]));
        let (code, result) = run(&directory, "verify other");
        assert_eq!(code, Some(3));
        let args = result["error"]["nextSteps"][0]["command"]["args"]
            .as_array()
            .expect("a command");
        let args: Vec<&str> = args.iter().filter_map(Value::as_str).collect();
        assert!(shell(&args));
        assert!(!shell(&args), "it overwrote a file");
        assert_eq!(run(&directory, "verify other.converted.snap").0, Some(0));
        assert!(
            run(&directory, "verify cut")
                .1
                .to_string()
                .contains("Do not rely")
        );
    }
}

#[test]
fn verify_names_what_a_pipe_held_instead_of_a_snapshot() {
    let directory = Scratch::new("snapshot-pipes");
    fs::write(directory.0.join("whole"), recorded_snapshot("2.7.2")).expect("written");
    for (source, code, words) in [
        ("true", 3, "is empty"),
        ("echo '<Error/>'", 3, "XML"),
        ("base64 <whole", 3, "Base64"),
        ("tar cf - whole", 3, "tar archive"),
        ("gzip <whole", 3, "through gunzip"),
        ("gzip <whole | gunzip", 0, "verified"),
        ("gunzip <whole", 3, "through gzip"),
        ("gunzip <whole | gzip", 0, "verified"),
    ] {
        let mut source = Command::new("sh")
            .args(["-c", source])
            .current_dir(&directory.0)
            .stdout(Stdio::piped())
            .spawn()
            .expect("a shell");
        let output = program::command("snapshot verify - -o json")
            .stdin(source.stdout.take().expect("a pipe"))
            .output()
            .expect("it runs");
        source.wait().expect("it ends");
        let printed = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), Some(code), "{printed}");
        assert!(printed.contains(words), "{printed}");
    }
}

#[test]
fn verify_reads_standard_input() {
    let directory = Scratch::new("snapshot-stdin");
    let file = directory.0.join("input");
    for (content, code, words) in [
        (recorded_snapshot("2.7.2"), 0, "verified"),
        (b"H4sIAAAA".to_vec(), 3, "Base64"),
    ] {
        fs::write(&file, content).expect("written");
        let output = program::command("snapshot verify - -o json")
            .stdin(fs::File::open(&file).expect("a file"))
            .output()
            .expect("it runs");
        assert_eq!(output.status.code(), Some(code));
        assert!(String::from_utf8_lossy(&output.stdout).contains(words));
    }
}
