//! The program with the wrong rules in it.

use std::{
    env, fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use super::sources;

/// Of the copy and its binary. Cargo tells what it has built by the package's name alone when
/// both are the root of their workspace: under baoctl's own, the next `cargo test` would take
/// the library with the wrong rules for baoctl's.
const NAME: &str = "baoctl-with-wrong-rules";

/// Builds it from a copy of the sources, and tells where it is. What baoctl depends on
/// is compiled already.
pub(crate) fn built() -> PathBuf {
    let (mut cargo, target) = prepare();
    let status = cargo.args(["--test", "bugs"]).status().expect("cargo runs");
    assert!(
        status.success(),
        "the program with the wrong rules does not build"
    );
    // Whatever this test was built as.
    target.join("debug").join(NAME)
}

/// Builds the library's test binary with the wrong rules, and returns its path.
pub(crate) fn library_tests() -> PathBuf {
    // Only a few cases run, so optimizing would take longer than it saves.
    let output = prepare()
        .0
        .args([
            "--lib",
            "--message-format=json-render-diagnostics",
            "--config",
        ])
        .arg(format!("profile.dev.package.{NAME}.opt-level=0"))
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
    let this = env::current_exe().expect("this program");
    // target/debug/deps/bugs-0123
    let profile = this.ancestors().nth(2).expect("a folder of a profile");
    let target = profile.parent().expect("the target folder");
    let copy = target.join("wrong-rules");
    // A file that became a folder, or has another name by now.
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
    // The manifest names them; with a test the dependencies are the ones that are there.
    for target in ["tests/bugs/main.rs", "tests/rehearsals/bench.rs"] {
        write(&copy.join(target), "//! Nothing.\nfn main() {}\n");
    }
    // The library's tests include files from these directories.
    for directory in ["docs", "examples", "tests/it"] {
        let _ = fs::remove_file(copy.join(directory));
        symlink(root.join(directory), copy.join(directory)).expect("a link");
    }
    let mut cargo = Command::new(env!("CARGO"));
    // What tells this test of its package would have some dependencies built anew.
    let of_package =
        |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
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

/// Leaves a file alone that is as it should be: cargo goes by its time.
fn write(file: &Path, text: &str) {
    if fs::read_to_string(file).is_ok_and(|found| found == text) {
        return;
    }
    let folder = file.parent().expect("a folder");
    fs::create_dir_all(folder).expect("the folder is made");
    fs::write(file, text).expect("the file is written");
}
