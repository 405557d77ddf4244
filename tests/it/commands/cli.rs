//! General command-line behavior: help, usage errors, version and output streams.

use std::process::{Command, Stdio};

use baoctl::{
    cli::{self, Cli},
    decide::facts::limits::START_TIMEOUT,
    model::exit_code::ExitCode,
};
use serde_json::Value;

use crate::support::program::baoctl;

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("UTF-8")
}

#[track_caller]
fn usage_error(line: &str, expected: &str) {
    let output = baoctl(line);
    let stderr = text(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{line}: {stderr}");
    assert!(output.stdout.is_empty(), "{line}: stdout is not empty");
    assert!(stderr.contains(expected), "{line}: {stderr}");
}

#[test]
fn each_command_prints_help_without_escape_codes() {
    for (line, expected) in [
        ("--help", "baoctl upgrade rolling -n vault --to 2.7.2"),
        ("--help", "baoctl repair quorum"),
        ("upgrade rolling -h", "--allow-downtime"),
        ("upgrade rolling -h", "--unattended"),
        ("status -h", "    --check"),
        ("preflight --help", "--only <ID>"),
        ("upgrade --help", "rolling"),
        ("upgrade rolling --help", "--accept-one-way"),
        ("status --help", "baoctl status -n vault"),
        ("pause --help", "--reason <TEXT>"),
        ("resume --help", "--take-over"),
        ("rehearse rolling --help", "--seeds <A..B>"),
        ("rbac --help", "| kubectl apply -f -"),
        ("completions --help", "baoctl completions bash"),
    ] {
        let output = baoctl(line);
        let stdout = text(&output.stdout);
        assert_eq!(output.status.code(), Some(0), "{line}");
        assert!(stdout.contains(expected), "{line}: {stdout}");
        assert!(!stdout.contains('\u{1b}'), "{line}: an escape code");
        assert!(output.stderr.is_empty(), "{line}");
    }
}

#[test]
fn help_lists_every_exit_code() {
    for line in ["--help", "upgrade rolling --help", "resume --help"] {
        let help = text(&baoctl(line).stdout);
        for code in ExitCode::ALL {
            let row = format!("{:>3}  {}", code.number(), code.meaning());
            assert!(help.contains(&row), "{line}: {row}");
        }
    }
}

#[test]
fn a_usage_error_exits_with_2_and_shows_the_correct_usage() {
    usage_error("", "Usage: baoctl");
    usage_error("upgrade rolling prod --set-image", "--to <VERSION>");
    usage_error("upgrade bluegreen prod --to 2.7", "--to <VERSION>");
    usage_error("upgrade rolling prod --to 2.7", "MAJOR.MINOR.PATCH");
    usage_error("upgrade rolling prod --to 2.7.2 --timeout 30", "30s");
    usage_error("upgrade roling prod", "rolling");
    usage_error("preflight prod --to 2.7.2 --fail-on nothing", "warn, fail");
    usage_error("resume prod --as-operator=openbao --yes", "NAMESPACE/NAME");
    usage_error(
        "resume prod --as-operator --maintenance-override",
        "cannot be used with",
    );
    usage_error("status prod --nope", "--nope");
    usage_error("status vault/prod -n bank", "conflicting namespaces");
    usage_error("upgrade rolling prod --to 2.7.2 --image image!", "registry");
    usage_error(
        "rehearse rolling --to 2.7.2 --seeds 0..2 --speed 3",
        "--seeds",
    );
}

#[test]
fn a_usage_error_is_printed_in_the_requested_output_format() {
    let output = baoctl("-o json upgrade rolling prod --set-image");
    assert_eq!(output.status.code(), Some(2));
    let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
    assert_eq!(document["apiVersion"], "baoctl.openbao.org/v1");
    assert_eq!(document["outcome"], "usage");
    assert_eq!(document["exitCode"], 2);
    assert_eq!(document["kind"], "UpgradeResult");
    let message = document["error"]["message"].as_str().expect("a message");
    assert!(message.ends_with("--to <VERSION>"), "{message}");

    for (line, kind) in [
        ("preflight prod --to 2 -o json", "PreflightReport"),
        ("-o json status prod --nope", "UpgradeStatus"),
        ("upgrade bluegreen --to x --dry-run -o json", "UpgradePlan"),
        ("status vault/prod -n bank -o json", "UpgradeStatus"),
    ] {
        let output = baoctl(line);
        assert_eq!(output.status.code(), Some(2), "{line}");
        let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
        assert_eq!(document["kind"], kind, "{line}");
    }

    let output = baoctl("upgrade bluegreen prod --to x -o yaml");
    let document: Value = serde_yaml::from_str(&text(&output.stdout)).expect("one YAML document");
    assert_eq!(document["exitCode"], 2);

    let output = baoctl("upgrade bluegreen prod --to x -o ndjson");
    let stdout = text(&output.stdout);
    let lines: Vec<Value> = stdout
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    assert_eq!(lines[0]["schema"], "baoctl.openbao.org/events/v1");
    assert_eq!(lines[1]["result"]["exitCode"], 2);
    assert_eq!(lines.len(), 2);
}

#[test]
fn the_version_flag_prints_the_package_version() {
    let output = baoctl("--version");
    assert_eq!(
        text(&output.stdout),
        format!("baoctl {}\n", env!("CARGO_PKG_VERSION"))
    );
}

#[test]
fn the_version_command_lists_the_tested_versions() {
    let output = baoctl("version");
    let stdout = text(&output.stdout);
    let first = format!("baoctl {}\n", env!("CARGO_PKG_VERSION"));
    assert!(stdout.starts_with(&first), "{stdout}");
    assert!(stdout.contains(", 2.6.2, "), "{stdout}");
    assert!(stdout.contains("version data as of 20"), "{stdout}");

    let output = baoctl("version -o json");
    let document: Value = serde_json::from_slice(&output.stdout).expect("one JSON document");
    assert_eq!(document["kind"], "VersionInfo");
    assert_eq!(document["version"], env!("CARGO_PKG_VERSION"));
    assert_eq!(document["exitCode"], 0);
    let commit = option_env!("BAOCTL_COMMIT").filter(|commit| !commit.is_empty());
    assert_eq!(document["commit"].as_str(), commit);
}

#[test]
fn completions_are_printed_for_each_shell() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let output = baoctl(&format!("completions {shell}"));
        assert_eq!(output.status.code(), Some(0), "{shell}");
        assert!(text(&output.stdout).contains("baoctl"), "{shell}");
    }
    assert_eq!(baoctl("completion bash"), baoctl("completions bash"));
}

#[test]
fn the_start_timeout_flag_defaults_to_the_start_timeout_constant() {
    let typed = ["baoctl", "resume"].map(Into::into);
    let Ok(cli::Command::Resume(arguments)) = Cli::of(&typed).map(|cli| cli.command) else {
        panic!("it can be resumed")
    };
    assert_eq!(arguments.change.run.start_timeout, START_TIMEOUT);
}

#[test]
fn a_step_down_timeout_that_a_normal_step_down_could_exceed_is_rejected() {
    let parse =
        |value| Cli::of(&["baoctl", "resume", "--step-down-timeout", value].map(Into::into));
    assert!(parse("14s").is_err());
    assert!(parse("15s").is_ok());
}

#[test]
fn a_closed_stdout_pipe_does_not_cause_a_panic() {
    let mut child = Command::new(env!("CARGO_BIN_EXE_baoctl"))
        .args(["completions", "zsh"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary runs");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(0));
    assert!(output.stderr.is_empty(), "{}", text(&output.stderr));
}

#[cfg(target_os = "linux")]
#[test]
fn writing_output_to_a_full_device_exits_with_1() {
    let full = std::fs::OpenOptions::new().write(true).open("/dev/full");
    let output = Command::new(env!("CARGO_BIN_EXE_baoctl"))
        .arg("version")
        .stdout(full.expect("the device"))
        .output()
        .expect("the binary runs");
    assert_eq!(output.status.code(), Some(1));
    let told = text(&output.stderr);
    assert!(told.contains("No space left"), "{told}");
}

/// The logging library panics if color is requested but was not compiled in. Other tests miss this,
/// because they write to pipes, for which color is off.
#[test]
fn colored_logging_does_not_panic() {
    let output = baoctl("--color always -vv status prod --kubeconfig no-such-file");
    let stderr = text(&output.stderr);
    assert_eq!(output.status.code(), Some(10), "{stderr}");
    assert!(!stderr.contains("panicked"), "{stderr}");
    assert!(stderr.contains("no-such-file"), "{stderr}");
}

#[cfg(target_os = "linux")]
#[test]
fn core_dumps_are_disabled_at_startup() {
    use std::io::{BufRead, BufReader};

    let mut process = Command::new(env!("CARGO_BIN_EXE_baoctl"))
        .args(["rehearse", "rolling", "--to", "2.7.2", "--speed", "1"])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary runs");
    let stderr = process.stderr.take().expect("piped");
    // baoctl disables core dumps before it prints anything, so wait for the first line.
    let first = BufReader::new(stderr).lines().next();
    let limits = std::fs::read_to_string(format!("/proc/{}/limits", process.id()));
    process.kill().expect("killed");
    process.wait().expect("ended");
    assert!(first.is_some_and(|line| line.is_ok()), "it said nothing");
    let limits = limits.expect("readable");
    let core = limits
        .lines()
        .find(|line| line.starts_with("Max core file size"))
        .expect("listed");
    let values: Vec<&str> = core.split_whitespace().skip(4).take(2).collect();
    assert_eq!(values, ["0", "0"], "{core}");
}
