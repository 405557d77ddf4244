//! Builds a copy of baoctl that contains the injected bugs.

use std::{
    env, fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use super::sources;

/// The package and binary name of the copy. Cargo identifies the artifacts of a workspace root by
/// package name only. With the name `baoctl`, the next `cargo test` would reuse the library that
/// contains the bugs.
const NAME: &str = "baoctl-with-wrong-rules";

/// Builds baoctl with the injected bugs, and returns the binary's path. Reuses the compiled
/// dependencies.
pub(crate) fn built() -> PathBuf {
    let (mut cargo, target) = prepare();
    let status = cargo.args(["--test", "bugs"]).status().expect("cargo runs");
    assert!(
        status.success(),
        "the program with the wrong rules does not build"
    );
    // The copy always uses the debug profile, regardless of this test's profile.
    target.join("debug").join(NAME)
}

/// Builds the library's test binary with the injected bugs, and returns its path.
pub(crate) fn library_tests() -> PathBuf {
    // Only a few cases run, so optimizing would take longer than it saves.
    let output = prepare()
        .0
        .args([
            "--lib",
            "--message-format=json-render-diagnostics",
            "--config",
        ])
        .arg(format!("profile.test.package.{NAME}.opt-level=0"))
        .stderr(Stdio::inherit())
        .output()
        .expect("cargo runs");
    let messages =
        serde_json::Deserializer::from_slice(&output.stdout).into_iter::<serde_json::Value>();
    messages
        .map_while(Result::ok)
        .find_map(|it| it["executable"].as_str().map(PathBuf::from))
        .expect("the tests with the wrong rules build")
}

/// Copies the sources. Returns the command that builds them, and its target directory.
fn prepare() -> (Command, PathBuf) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let sources = sources::with_wrong_rules(root).unwrap_or_else(|why| panic!("{why}"));
    let target = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .parent()
        .expect("the target folder");
    let copy = target.join("wrong-rules");
    // Remove stale copies of source files that were renamed or became directories.
    for (file, _) in sources::below(&copy, Path::new("src")).unwrap_or_default() {
        if !sources.contains_key(&file) {
            fs::remove_file(copy.join(file)).expect("it goes");
        }
    }
    for (file, text) in &sources {
        write(&copy.join(file), text);
    }
    let read = |file: &str| fs::read_to_string(root.join(file)).expect("a file of the repository");
    let renamed = |text: &str, before: &str| {
        let own = format!("{before}name = \"baoctl\"");
        assert!(text.contains(&own), "there is no {own}");
        text.replacen(&own, &format!("{before}name = \"{NAME}\""), 1)
    };
    let manifest = renamed(&read("Cargo.toml"), "[package]\n");
    let manifest = renamed(&manifest, "[[bin]]\n") + "\n[workspace]\n";
    write(&copy.join("Cargo.toml"), &manifest);
    let lock = renamed(&read("Cargo.lock"), "[[package]]\n");
    write(&copy.join("Cargo.lock"), &lock);
    // Create stubs for the targets that the manifest lists. Building a test target lets Cargo reuse
    // the compiled dependencies.
    for target in ["tests/bugs/main.rs", "tests/rehearsals/bench.rs"] {
        write(&copy.join(target), "//! Nothing.\nfn main() {}\n");
    }
    // The library's tests include files from these directories.
    for directory in ["docs", "examples", "tests/it"] {
        let _ = fs::remove_file(copy.join(directory));
        symlink(root.join(directory), copy.join(directory)).expect("a link");
    }
    let mut cargo = Command::new(env!("CARGO"));
    // Inheriting this test's package variables would make Cargo rebuild some dependencies.
    let of_package = |name: &str| {
        name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") || name == "OUT_DIR"
    };
    for (name, _) in env::vars().filter(|(name, _)| of_package(name)) {
        cargo.env_remove(name);
    }
    cargo
        .args(["test", "--locked", "--no-run", "--manifest-path"])
        .arg(copy.join("Cargo.toml"))
        .arg("--target-dir")
        .arg(target);
    (cargo, target.to_owned())
}

/// Writes a file only if its content differs, because a new modification time triggers a rebuild.
fn write(file: &Path, text: &str) {
    if fs::read_to_string(file).is_ok_and(|found| found == text) {
        return;
    }
    let folder = file.parent().expect("a folder");
    fs::create_dir_all(folder).expect("the folder is made");
    fs::write(file, text).expect("the file is written");
}
