//! Runs the helper's script on a directory.

use std::{fs, path::Path, process::Command};

use super::*;

pub(super) struct Scratch(pub(super) std::path::PathBuf);

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// A Raft path with the files of a server.
fn volume(name: &str) -> Scratch {
    let root = Scratch(std::env::temp_dir().join(format!("baoctl-{name}-{}", std::process::id())));
    fs::create_dir_all(root.0.join("raft")).expect("a directory");
    for name in ["vault.db", "raft/raft.db", "node-id", "audit.log"] {
        fs::write(root.0.join(name), name).expect("a file");
    }
    root
}

const FAR_FUTURE: &str = "99999999999";
/// Ends the script before the command that would exceed `$LEFT` changes to the files.
pub(super) const KILLER: &str = r#"
spend() { [ "$LEFT" -gt 0 ] || exit 137; LEFT=$((LEFT - 1)); }
for name in mv mkdir rmdir cp; do eval "$name() { spend; command $name \"\$@\"; }"; done
sync() { spend; }
"#;

/// Runs at most this many of an operation's commands, and returns whether it succeeded.
fn attempt(root: &Path, operation: &str, commands: u32, deadline: &str) -> bool {
    let output = Command::new("sh")
        .args(["-c", &format!("{KILLER}{SCRIPT}"), "sh", operation])
        .arg(root)
        .args(["old", "[$(peers)]", deadline])
        .env("LEFT", commands.to_string())
        .env("RESULT", root.join(".result"))
        .output();
    output.expect("a shell").status.success()
}

/// Runs each operation twice, as a resumed repair can.
fn run(root: &Path, operations: &[&str]) {
    for operation in operations.iter().flat_map(|it| [it, it]) {
        assert!(attempt(root, operation, 100, FAR_FUTURE), "{operation}");
    }
}

fn read(root: &Path, name: &str) -> Option<String> {
    fs::read_to_string(root.join(name)).ok()
}

#[test]
fn a_blocked_server_keeps_its_files_and_then_starts_empty() {
    let volume = volume("blocked");
    let root = &volume.0;
    run(root, &["inspect", "set-aside"]);
    assert!(read(root, ".result").is_some_and(|it| it.ends_with(" node-id\n")));
    assert!(root.join("vault.db").is_dir());
    fs::create_dir(root.join("raft")).expect("what a starting server leaves");
    run(root, &["inspect", "unblock"]);
    for name in ["vault.db", "raft/raft.db", "node-id"] {
        assert_eq!(read(&root.join("old"), name).as_deref(), Some(name));
        assert!(!root.join(name).exists(), "{name}");
    }
    assert!(!root.join("raft").exists() && root.join("audit.log").exists());
    fs::write(root.join("vault.db"), "new").expect("a file");
    run(root, &["unblock"]);
    assert_eq!(read(root, "vault.db").as_deref(), Some("new"));
}

#[test]
fn the_original_files_return_after_an_unfinished_restore() {
    let volume = volume("put-back");
    let root = &volume.0;
    run(root, &["set-aside", "unblock"]);
    fs::write(root.join("vault.db"), "temporary").expect("a file");
    run(root, &["discard", "put-back"]);
    for name in ["vault.db", "raft/raft.db", "node-id"] {
        assert_eq!(read(root, name).as_deref(), Some(name));
    }
    let kept = read(root, "old-unfinished/vault.db");
    assert_eq!(kept.as_deref(), Some("temporary"));
}

#[test]
fn a_survivor_gets_its_peers_file_only_once() {
    let volume = volume("survivor");
    let root = &volume.0;
    run(root, &["recover"]);
    assert_eq!(
        read(root, "raft/peers.json").as_deref(),
        Some("[$(peers)]\n")
    );
    assert!(read(root, "old/raft/raft.db").is_some() && read(root, "vault.db").is_some());
    run(root, &["withdraw", "recover"]);
    assert_eq!(read(root, "raft/peers.json"), None);
}

/// Creates the files that a starting server creates in its Raft path.
fn start_server(root: &Path) {
    if !root.join("vault.db").exists() {
        fs::write(root.join("vault.db"), "empty").expect("a file");
    }
    if root.join("vault.db").is_file() {
        fs::create_dir_all(root.join("raft")).expect("a directory");
    }
}

#[test]
#[ignore = "long"]
fn the_data_returns_after_a_kill_before_any_command() {
    let rows: [(&[&str], &str, &[&str]); 6] = [
        (&[], "set-aside", &["put-back"]),
        (&[], "set-aside", &["set-aside", "put-back"]),
        (&["set-aside"], "put-back", &["put-back"]),
        (&["set-aside"], "unblock", &["discard", "put-back"]),
        (
            &["set-aside", "unblock"],
            "discard",
            &["discard", "put-back"],
        ),
        (&[], "recover", &["recover", "withdraw"]),
    ];
    for (before, killed, after) in rows {
        for does_server_start in [false, true] {
            for commands in 0.. {
                let volume = volume("killed");
                let root = &volume.0;
                run(root, before);
                start_server(root);
                let has_finished = attempt(root, killed, commands, FAR_FUTURE);
                if does_server_start {
                    start_server(root);
                }
                run(root, after);
                for name in ["vault.db", "raft/raft.db", "node-id"] {
                    assert_eq!(
                        read(root, name).as_deref(),
                        Some(name),
                        "{killed} after {commands} commands"
                    );
                }
                if has_finished {
                    assert!(commands > 1, "{killed} was never killed");
                    break;
                }
            }
        }
    }
}

#[test]
fn a_helper_that_starts_after_its_deadline_changes_nothing() {
    let volume = volume("late");
    assert!(!attempt(&volume.0, "set-aside", 100, "1"));
    assert!(volume.0.join("vault.db").is_file() && !volume.0.join("old").exists());
}

#[test]
fn withdrawing_peers_json_reports_whether_the_server_has_read_it() {
    for is_read in [false, true] {
        let volume = volume("withdrawn");
        run(&volume.0, &["recover"]);
        if is_read {
            fs::remove_file(volume.0.join("raft/peers.json")).expect("the file");
        }
        run(&volume.0, &["withdraw"]);
        assert_eq!(
            read(&volume.0, ".result").as_deref(),
            (!is_read).then_some("unread\n")
        );
    }
}

#[test]
fn a_helper_gets_the_selinux_level_of_the_server_and_a_probe_mounts_nothing() {
    let volume = json!({ "pod": "prod-0", "claim": "data", "directory": "", "path": "/data", "hasData": true });
    let spec = |operation| {
        let task = HelperTask {
            statefulset: "prod",
            volume: &serde_json::from_value(volume.clone()).expect("a volume"),
            directory: "old",
            operation,
            image: None,
            labels: &[],
            selinux_level: Some("s0:c1,c2"),
        };
        let server = PodSpec::default();
        manifest(&task, &server, &server, Timestamp::UNIX_EPOCH)["spec"].take()
    };
    let inspection = spec(&FileOperation::Inspect);
    assert_eq!(
        inspection["securityContext"]["seLinuxOptions"],
        json!({ "level": "s0:c1,c2" })
    );
    assert_eq!(
        inspection["securityContext"]["seLinuxChangePolicy"],
        "Recursive"
    );
    assert!(
        inspection["volumes"].is_array() && spec(&FileOperation::ProbeNode)["volumes"].is_null()
    );
}
