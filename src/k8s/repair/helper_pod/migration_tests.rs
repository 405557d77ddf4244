//! Runs the migration's script on a directory. The real scenarios run it with the real `bao`.

use std::{collections::BTreeMap, fs, process::Command};

use super::{
    tests::{KILLER, Scratch},
    *,
};
use crate::model::{config::store::Store, repair::Scan};

/// A stub of `bao operator migrate`. It locks its source like the real command, and writes the list
/// of source files as its database.
const BAO: &str = r#"
bao() {
    [ "$4" != -reset ] || { rm -f source/core/_migration; return 0; }
    [ ! -e source/core/_migration ] || return 2
    : >source/core/_migration
    mkdir raft/raft
    rm source/core/_migration
    (cd source && find . -type f | sort) >raft/vault.db
    eval "$ENDING"
}
"#;
/// More than the changes that a migration makes to the files.
const CHANGES: u32 = 30;
const SUCCESS: &str = "echo Success";
const KEYS: &str = "./core/_keyring\n./core/versions/_2.10.0\n./core/versions/_2.6.2\n./logical/a \
                    b/_c\n./other/_key\n";

fn write(root: &Scratch, file: &str, text: &str) {
    let path = root.0.join(file);
    fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
    fs::write(path, text).expect("a file");
}

/// A `file` store beside unrelated files and a blocked Raft directory.
fn blocked(name: &str) -> Scratch {
    let root =
        Scratch(std::env::temp_dir().join(format!("baoctl-migrate-{name}-{}", std::process::id())));
    for file in KEYS.lines().chain([
        "audit.log",
        "pebbledb/LOCK",
        "pebbledb/000002.log",
        "backup/core/_keyring",
    ]) {
        write(&root, file, "");
    }
    assert!(run(&root, &FileOperation::SetAside, 99, "").is_some());
    root
}

/// Returns the output if the operation succeeds within this many changes to the files.
fn run(root: &Scratch, operation: &FileOperation, changes: u32, ending: &str) -> Option<String> {
    let directory = if *operation == FileOperation::Scan {
        ""
    } else {
        "raft"
    };
    let volume = Volume {
        pod: crate::model::names::PodName::of("prod", 0),
        claim: String::new(),
        claim_uid: None,
        bound_to: None,
        directory: directory.to_owned(),
        path: format!("/data/{directory}"),
        node_id: None,
        has_data: false,
    };
    let mut words = command(
        operation,
        &volume,
        &root.0.join(directory).to_string_lossy(),
        "baoctl-1",
    );
    words[2] = format!("{KILLER}{BAO}{}", words[2]);
    let output = Command::new("sh")
        .args(&words[1..])
        .env("LEFT", changes.to_string())
        .env("ENDING", ending)
        .output()
        .expect("a shell");
    output
        .status
        .success()
        .then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn source() -> Store {
    "file:/data".parse().expect("a store")
}

fn locked(store: Store) -> MountedStore {
    MountedStore {
        store,
        mount: "/data".to_owned(),
        since: Timestamp::UNIX_EPOCH,
    }
}

fn is_locked(root: &Scratch) -> bool {
    root.0.join("core/_migration").exists()
}

fn scan(root: &Scratch) -> Scan {
    let output = run(root, &FileOperation::Scan, 0, "").expect("a scan");
    // Like the output of a pod, which loses repeated spaces.
    Scan::parse(&clean(&output), "/data").expect("stores")
}

fn migrate(root: &Scratch, changes: u32, ending: &str) -> bool {
    run(
        root,
        &FileOperation::Migrate {
            source: Box::new(locked(source())),
            node_id: None,
            cluster_address: String::new(),
        },
        changes,
        ending,
    )
    .is_some()
}

#[test]
fn a_migration_that_is_killed_at_any_change_finishes_when_repeated() {
    for changes in 0..CHANGES {
        let root = blocked("killed");
        let has_finished = migrate(&root, changes, SUCCESS);
        assert!(has_finished || changes < CHANGES - 1);
        assert!(
            is_locked(&root) || root.0.join("raft/vault.db").is_dir(),
            "{changes}"
        );
        if !root.0.join("raft/vault.db").exists() {
            write(&root, "raft/vault.db", "created by a starting server");
        }
        assert!(migrate(&root, 99, SUCCESS), "{changes}");
        assert_eq!(
            fs::read_to_string(root.0.join("raft/vault.db")).expect("a database"),
            KEYS
        );
        assert!(root.0.join("raft/raft").is_dir() && !root.0.join("raft/baoctl-1-work").exists());
    }
}

#[test]
fn an_incomplete_or_outdated_copy_leaves_the_server_blocked() {
    for ending in [
        "echo shutdown triggered",
        "false",
        "echo new >../../core/_keyring; echo Success",
    ] {
        let root = blocked("incomplete");
        assert!(!migrate(&root, 99, ending), "{ending}");
        assert!(root.0.join("raft/vault.db").is_dir(), "{ending}");
    }
}

#[test]
fn a_finished_copy_is_never_replaced_and_later_writes_to_the_source_are_detected() {
    let root = blocked("finished");
    let is_unchanged = || {
        run(&root, &FileOperation::CheckSource(locked(source())), 99, "").expect("a check")
            == "unchanged"
    };
    write(&root, "audit/1/_salt", "");
    assert!(migrate(&root, 99, SUCCESS));
    write(&root, "raft/vault.db", "new writes");
    write(&root, "audit.log", "a request");
    write(&root, "audit/audit.log", "a request");
    assert!(migrate(&root, 99, SUCCESS) && is_unchanged());
    assert_eq!(
        fs::read_to_string(root.0.join("raft/vault.db")).expect("a database"),
        "new writes"
    );
    write(&root, "logical/_later", "");
    assert!(!is_unchanged());
}

#[test]
fn a_scan_lists_only_initialized_stores() {
    let root = blocked("scan");
    let scan = || -> Vec<String> {
        let output = run(&root, &FileOperation::Scan, 0, "").expect("a scan");
        assert_eq!(Scan::parse(&output[..output.len() - 1], "/data"), None);
        let stores = Scan::parse(&output, "/data")
            .expect("valid output")
            .stores
            .into_iter();
        stores
            .map(|it| it.store.argument() + &it.version.map_or_default(|it| format!(" {it}")))
            .collect()
    };
    write(&root, "raft-2/vault.db", "empty");
    write(&root, "namespaces/1/core/_keyring", "");
    assert_eq!(scan(), ["file:/data/backup", "file:/data 2.10.0"]);
    write(
        &root,
        "raft-2/vault.db",
        "core/keyring\0core/versions/2.10.1\0core/versions/2.7.2\0",
    );
    write(&root, "pebbledb/000002.log", "an entry");
    assert_eq!(
        scan()[2..],
        ["pebbledb:/data/pebbledb", "raft:/data/raft-2 2.10.1"]
    );
}

#[test]
fn namespaces_and_a_custom_issuer_are_found_and_namespaces_stop_the_copy() {
    let root = blocked("namespaces");
    let features = || {
        let output = run(&root, &FileOperation::Scan, 99, "").expect("a scan");
        let stores = Scan::parse(&output, "/data").expect("stores").stores;
        let found = stores
            .iter()
            .find(|it| it.store == source())
            .expect("the source");
        (found.has_namespaces, found.has_issuer)
    };
    assert_eq!(features(), (false, false));
    write(&root, "logical/1/oidc_tokens/_config", "");
    assert_eq!(features(), (false, true));
    write(&root, "namespaces/1/core/_mounts", "");
    assert_eq!(features(), (true, true));
    assert!(!migrate(&root, 99, SUCCESS));
}

#[test]
fn a_half_written_key_is_not_copied() {
    let root = blocked("partial");
    write(&root, "sys/_partial.temp", "{\"Val");
    write(&root, "sys/_whole.temp", "{\"Value\":\"\"}\n");
    assert!(migrate(&root, 99, SUCCESS));
    let copied = fs::read_to_string(root.0.join("raft/vault.db")).expect("a database");
    assert_eq!(copied, format!("{KEYS}./sys/_whole.temp\n"));
    assert!(root.0.join("sys/_partial.temp").exists());
}

#[test]
#[ignore = "long"]
fn a_cancellation_unlocks_the_source_only_if_raft_cannot_have_served() {
    let mut outcomes = Vec::new();
    for changes in 0..CHANGES {
        let root = blocked("cancelled");
        run(&root, &FileOperation::Lock(locked(source())), 99, "").expect("a lock");
        migrate(&root, changes, SUCCESS);
        let has_copy = root.0.join("raft/vault.db").is_file();
        if !root.0.join("raft/vault.db").exists() {
            write(&root, "raft/vault.db", "created by a starting server");
        }
        let output = run(
            &root,
            &FileOperation::UnlockIfCurrent(locked(source())),
            99,
            "",
        )
        .expect("a result");
        assert_eq!(
            (is_locked(&root), output == "locked"),
            (has_copy, has_copy),
            "{changes}"
        );
        outcomes.push(has_copy);
    }
    assert!(outcomes.contains(&true) && outcomes.contains(&false));
}

#[test]
fn a_scan_shows_the_lock_and_the_store_that_was_chosen_last() {
    for store in [
        source(),
        "pebbledb:/data/pebbledb".parse().expect("a store"),
    ] {
        let root = blocked("chosen");
        write(&root, "pebbledb/000002.log", "an entry");
        let state = || {
            let scan = scan(&root);
            let current = scan.current().map(|it| it.store.kind.name());
            (scan.find(&store).expect("the store").is_locked, current)
        };
        assert_eq!(state(), (false, None));
        run(&root, &FileOperation::Lock(locked(store.clone())), 99, "").expect("a lock");
        // This is all that 0.3.0 leaves of a migration.
        write(&root, "raft-2/vault.db", "core/keyring");
        let checksum = fs::File::create(root.0.join("raft-2/.baoctl-0-checksum")).expect("a file");
        checksum
            .set_modified(std::time::UNIX_EPOCH)
            .expect("a time");
        assert_eq!(state(), (true, Some("raft")));
        run(&root, &FileOperation::Select(locked(store.clone())), 99, "").expect("no lock");
        assert_eq!(state(), (false, Some(store.kind.name())));
    }
}

fn unlocked(root: &Scratch) -> Vec<String> {
    let stores = scan(root).stores.into_iter().filter(|it| !it.is_locked);
    stores.map(|it| it.store.argument()).collect()
}

fn with_four_stores(name: &str) -> Scratch {
    let root = blocked(name);
    write(&root, "pebbledb/000002.log", "an entry");
    write(&root, "raft-2/vault.db", "core/keyring");
    write(&root, "raft-2/raft/snapshots/1/state.bin", "a snapshot");
    assert_eq!(unlocked(&root).len(), 4);
    root
}

#[test]
fn a_migration_locks_every_other_store() {
    let root = with_four_stores("others");
    assert!(migrate(
        &root,
        99,
        "echo core/keyring >>raft/vault.db; echo Success"
    ));
    assert_eq!(unlocked(&root), ["raft:/data/raft"]);
    let check = FileOperation::CheckSource(locked(source()));
    assert_eq!(run(&root, &check, 99, "").as_deref(), Some("unchanged"));
}

#[test]
fn the_default_paths_of_the_chart_are_locked_unless_they_hold_the_current_store() {
    let root = blocked("defaults");
    let locks = || {
        [
            "core/_migration",
            "raft/snapshots",
            "pebbledb/marker.locked-by-baoctl",
        ]
        .map(|it| root.0.join(it).is_file())
    };
    let remove = |directory| fs::remove_dir_all(root.0.join(directory)).expect(directory);
    let select = |store: &str| {
        let operation = FileOperation::Select(locked(store.parse().expect("a store")));
        run(&root, &operation, 99, "").expect(store);
    };
    remove("pebbledb");
    assert!(migrate(&root, 99, SUCCESS));
    assert_eq!(locks(), [true; 3]);
    assert_eq!(scan(&root).stores.len(), 2, "a lock alone is not a store");
    select("raft:/data");
    assert_eq!(locks(), [true, false, true]);
    select("file:/data");
    assert_eq!(locks(), [false, true, true]);
    remove("core");
    select("pebbledb:/data/pebbledb");
    assert_eq!(locks(), [true, true, false]);
    remove("core");
    write(&root, "core", "a core dump");
    select("raft:/data/raft");
    assert_eq!(locks(), [false, true, true]);
}

#[test]
#[ignore = "long"]
fn a_selection_that_is_killed_at_any_change_never_leaves_two_stores_unlocked() {
    let stores = ["file:/data", "raft:/data/raft-2", "pebbledb:/data/pebbledb"];
    let select = |store: &str| FileOperation::Select(locked(store.parse().expect("a store")));
    let root = with_four_stores("select");
    run(&root, &select(stores[2]), 99, "").expect("a selection");
    for store in stores {
        for changes in 0.. {
            let is_done = run(&root, &select(store), changes, "").is_some();
            assert!(unlocked(&root).len() <= 1, "{store} {changes}");
            if is_done {
                break;
            }
        }
        assert_eq!(unlocked(&root), [store]);
    }
    assert!(
        root.0
            .join("raft-2/raft/snapshots-baoctl-1/1/state.bin")
            .exists()
    );
}

#[test]
fn a_repair_does_not_move_the_lock_of_a_raft_directory() {
    let root = blocked("kept");
    assert!(migrate(
        &root,
        99,
        "echo core/keyring >>raft/vault.db; echo Success"
    ));
    run(&root, &FileOperation::Select(locked(source())), 99, "").expect("a selection");
    assert_eq!(run(&root, &FileOperation::SetAside, 99, ""), None);
    assert_eq!(unlocked(&root), ["file:/data"]);
}

#[test]
fn the_locks_of_a_released_migration_are_recognized_and_removed() {
    for release in ["651894f", "9ce86bd", "074166e", "6d7c0f8"] {
        assert_locks_are_removed(release);
    }
}

fn assert_locks_are_removed(release: &str) {
    let released = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/fixtures/released");
    let text = fs::read_to_string(format!("{released}/{release}/locked-volume.json"));
    let files: BTreeMap<String, String> =
        serde_json::from_str(&text.expect("a fixture")).expect("JSON");
    for store in ["file:/data", "raft:/data/raft-2", "pebbledb:/data/pebbledb"] {
        let root = Scratch(
            std::env::temp_dir().join(format!("baoctl-released-locks-{}", std::process::id())),
        );
        for (file, text) in &files {
            write(&root, file, text);
        }
        let current = scan(&root).current().map(|it| it.store.argument());
        assert_eq!(current.as_deref(), Some("raft:/data/raft"));
        assert_eq!(unlocked(&root), ["raft:/data/raft"]);
        let select = FileOperation::Select(locked(store.parse().expect("a store")));
        run(&root, &select, 99, "").expect(store);
        assert_eq!(unlocked(&root), [store]);
    }
}
