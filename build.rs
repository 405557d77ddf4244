//! Finds the commit that `baoctl version` prints.

use std::{env, fs, path::Path, process::Command};

fn main() {
    println!("cargo::rerun-if-env-changed=BAOCTL_COMMIT");
    let given = env::var("BAOCTL_COMMIT").ok().filter(|it| !it.is_empty());
    // In other profiles, every commit would cause a rebuild. Cargo reports a custom profile only
    // through the output directory, PROFILE/build/CRATE/HASH/out.
    let out = env::var_os("OUT_DIR").unwrap_or_default();
    let profile = Path::new(&out).ancestors().nth(4);
    let is_dist = profile.is_some_and(|it| it.ends_with("dist"));
    let commit = given.or_else(|| is_dist.then(|| packaged().or_else(checked_out)).flatten());
    let suffix = commit.as_ref().map(|it| format!(" ({it})"));
    println!(
        "cargo::rustc-env=BAOCTL_COMMIT={}",
        commit.unwrap_or_default()
    );
    println!(
        "cargo::rustc-env=BAOCTL_VERSION_SUFFIX={}",
        suffix.unwrap_or_default()
    );
}

/// The commit that `cargo package` recorded.
fn packaged() -> Option<String> {
    let text = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    let hash = text.split_once("\"sha1\"")?.1.split('"').nth(1)?.get(..7)?;
    let dirty = if text.contains("\"dirty\": true") {
        "-dirty"
    } else {
        ""
    };
    Some(format!("{hash}{dirty}"))
}

fn checked_out() -> Option<String> {
    // Without this, sources inside another project's repository would get that project's commit.
    fs::metadata(".git").ok()?;
    let git = |arguments: &[&str]| {
        let output = Command::new("git").args(arguments).output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        output.status.success().then(|| text.trim().to_owned())
    };
    println!("cargo::rerun-if-changed=src");
    println!(
        "cargo::rerun-if-changed={}",
        git(&["rev-parse", "--git-path", "logs/HEAD"])?
    );
    git(&["describe", "--always", "--dirty", "--exclude=*"])
}
