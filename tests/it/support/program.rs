//! Runs baoctl with a clean environment and a fixed locale, so that its output is the same on every
//! machine.

use std::{
    ffi::OsString,
    process::{Command, Output, Stdio},
};

/// The path of an optimized binary, if `BAOCTL` is set. It runs rehearsals ten times as fast.
pub(crate) fn optimised() -> Option<OsString> {
    std::env::var_os("BAOCTL")
}

/// Builds a baoctl command from whitespace-separated arguments.
pub(crate) fn command(line: &str) -> Command {
    let program = optimised().unwrap_or_else(|| env!("CARGO_BIN_EXE_baoctl").into());
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if ["BAOCTL_", "BAO_", "VAULT_"]
            .iter()
            .any(|it| text.starts_with(it))
        {
            command.env_remove(name);
        }
    }
    // `baoctl rbac` would otherwise read the developer's own cluster.
    if line.starts_with("rbac") {
        command.env("KUBECONFIG", "/nonexistent");
    }
    command
        .args(line.split_whitespace())
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .env("BAO_TOKEN_PATH", "/nonexistent")
        .env("BAO_CONFIG_PATH", "/nonexistent")
        .env("LC_ALL", "C.UTF-8")
        .stdin(Stdio::null());
    command
}

/// Runs baoctl and waits for it to exit.
pub(crate) fn baoctl(line: &str) -> Output {
    command(line).output().expect("the binary runs")
}
