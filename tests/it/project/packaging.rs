//! Packaging: the kubectl plugin, package file lists and the container image.

use std::{fs, path::Path};
#[cfg(target_os = "linux")]
use std::{path::PathBuf, process::Command};

use serde_json::Value;

fn read(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[cfg(target_os = "linux")]
fn binary() -> PathBuf {
    PathBuf::from(env!("CARGO_BIN_EXE_baoctl"))
}

/// Runs baoctl as a kubectl plugin, under the name of the symlink that Krew creates.
#[cfg(target_os = "linux")]
fn plugin(name: &str, line: &str) -> String {
    use std::os::unix::process::CommandExt as _;
    let called = format!("/opt/krew/bin/kubectl-{}", name.replace('-', "_"));
    let output = Command::new(binary())
        .arg0(called)
        .args(line.split_whitespace())
        .output()
        .expect("the binary runs");
    let text = [output.stdout, output.stderr].concat();
    String::from_utf8(text).expect("UTF-8")
}

#[cfg(target_os = "linux")]
#[test]
fn plugin_help_and_usage_show_the_kubectl_command_name() {
    let name = "openbao-upgrade";
    let typed = format!("kubectl {name}");
    assert!(read("README.md").contains(&format!("`{typed}`")));
    for (line, usage) in [
        ("--help", "[OPTIONS] <COMMAND>"),
        ("status --nope", "status"),
        ("upgrade rolling --help", "upgrade rolling"),
    ] {
        let text = plugin(name, line);
        assert!(text.contains(&format!("Usage: {typed} {usage}")), "{text}");
        let is_command = |line: &&str| {
            let line = line.trim();
            let verbs = [
                "preflight",
                "upgrade",
                "status",
                "pause",
                "resume",
                "rehearse",
            ];
            verbs
                .iter()
                .any(|verb| line.starts_with(&format!("baoctl {verb} ")))
        };
        assert_eq!(text.lines().find(is_command), None, "{text}");
    }
}

#[test]
fn every_packaged_file_listed_in_cargo_toml_exists() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let manifest = read("Cargo.toml");
    let quoted: Vec<&str> = manifest.split('"').skip(1).step_by(2).collect();
    let sources = quoted
        .iter()
        .filter(|text| text.starts_with("completions/") || text.starts_with("docs/"));
    let mut found = 0;
    for source in sources {
        let folder = source.strip_suffix("/*.1").unwrap_or(source);
        assert!(root.join(folder).exists(), "{source}");
        found += 1;
    }
    assert_eq!(found, 8, "four of each kind");
}

#[test]
fn the_image_user_and_entrypoint_match_the_example_job() {
    let image = read("docs/packaging/Containerfile");
    let job = serde_yaml::from_multiple::<Value>(&read("examples/job.yaml"))
        .expect("YAML documents")
        .into_iter()
        .find(|manifest| manifest["kind"] == "Job")
        .expect("a Job");
    let pod = &job["spec"]["template"]["spec"];
    let user = &pod["securityContext"]["runAsUser"];
    let group = &pod["securityContext"]["runAsGroup"];
    let command = &pod["containers"][0]["command"];
    for line in [
        format!("USER {user}:{group}"),
        format!("ENTRYPOINT {command}"),
    ] {
        assert!(image.lines().any(|known| known == line), "{line}");
    }
}

fn pipeline(name: &str) -> Value {
    serde_yaml::from_str(&read(&format!("examples/pipelines/{name}.yaml"))).expect("YAML")
}

/// The image has baoctl as its entrypoint, an unprivileged user and no bash.
#[test]
fn the_pipelines_override_the_entrypoint_shell_and_user_for_the_image() {
    for (name, job) in [("gitlab-ci", "default"), ("helm-gitlab-ci", "upgrade")] {
        assert_eq!(pipeline(name)[job]["image"]["entrypoint"][0], "", "{name}");
    }
    let workflow = pipeline("github-actions");
    assert_eq!(workflow["defaults"]["run"]["shell"], "sh");
    for job in ["preflight", "upgrade"] {
        assert_eq!(workflow["jobs"][job]["container"]["options"], "--user 0");
    }
}

#[test]
fn each_pipeline_passes_the_flags_required_for_its_cluster_type() {
    for (name, required) in [
        ("helm-gitlab-ci", "--ca-cert"),
        ("helm-gitlab-ci", "helm repo add"),
    ] {
        let text = read(&format!("examples/pipelines/{name}.yaml"));
        let mut lines = text.lines().filter(|line| !line.trim().starts_with('#'));
        assert!(lines.any(|line| line.contains(required)), "{name}");
    }
}
