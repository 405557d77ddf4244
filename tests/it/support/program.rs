//! The program as a test runs it: without what the surroundings would add, and with
//! the same signs on every machine.

use std::{
    ffi::OsString,
    process::{Command, Output, Stdio},
};

/// The optimised program, where `BAOCTL` names one: it rehearses ten times as fast.
pub(crate) fn optimised() -> Option<OsString> {
    std::env::var_os("BAOCTL")
}

/// A command line, not started yet.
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
    // It would otherwise read the developer's own cluster.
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

/// Runs it to its end.
pub(crate) fn baoctl(line: &str) -> Output {
    command(line).output().expect("the binary runs")
}
