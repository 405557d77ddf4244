//! The scripts that start the server in each stage of a trial.

use k8s_openapi::api::core::v1::Container;

use super::{manifest::DIRECTORY, shell::word};
use crate::{k8s::server_config::Generated, model::trial::Stage, ports::trial::END_OF_FILES};

const ENTRYPOINT: &str = "/usr/local/bin/docker-entrypoint.sh";
/// The variables that would add a file to every stage, or reject the trial's own files.
const NEVER: &str = "CONFIG_PATH LOCAL_CONFIG ENABLE_FILE_PERMISSIONS_CHECK";
/// The variables that override the storage, the addresses or the log of the leading server.
const ONLY_TO_VERIFY: &str = "RAFT_PATH RAFT_NODE_ID RAFT_RETRY_JOIN_AS_NON_VOTER API_ADDR \
                              ADVERTISE_ADDR CLUSTER_ADDR CLUSTER_INTERFACE REDIRECT_ADDR \
                              REDIRECT_INTERFACE LOG_LEVEL LOG_FORMAT";

/// The operator's wrapper puts an IPv6 address into brackets, and the trial has no wrapper.
const ADD_BRACKETS: &str = r#"case $BAO_API_ADDR in *]*) ;; *://*:*:*)
    rest=${BAO_API_ADDR#*://}; BAO_API_ADDR="${BAO_API_ADDR%%://*}://[${rest%:*}]:${rest##*:}" ;; esac
"#;

/// How the template starts the server.
#[derive(Debug, Default)]
pub(super) struct Launcher {
    /// The official image's entrypoint, which drops the privileges of root.
    uses_entrypoint: bool,
    uses_wrapper: bool,
    /// The arguments of `bao server`, except `-config`.
    arguments: Vec<String>,
}

pub(super) fn file(stage: Stage) -> String {
    format!("{DIRECTORY}/{stage:?}.hcl").to_lowercase()
}

pub(super) fn real_file(number: usize) -> String {
    format!("{DIRECTORY}/real-{number}.hcl")
}

impl Launcher {
    pub(super) fn of(server: &Container, generated: Generated) -> Self {
        let words = server.command.iter().chain(&server.args).flatten();
        let script = words.map(String::as_str).collect::<Vec<_>>().join(" ");
        let (Generated::Chart, Some((before, rest))) =
            (generated, script.rsplit_once("bao server "))
        else {
            return Self {
                uses_wrapper: matches!(generated, Generated::Operator),
                ..Self::default()
            };
        };
        let command = rest
            .split(['\n', ';', '&', '|', '>'])
            .next()
            .unwrap_or_default();
        let mut words = shlex::split(command).unwrap_or_default().into_iter();
        let mut arguments = Vec::new();
        while let Some(word) = words.next() {
            match word.trim_start_matches('-').strip_prefix("config") {
                Some("") => drop(words.next()),
                Some(rest) if rest.starts_with('=') => {}
                _ => arguments.push(word),
            }
        }
        // Only the start script knows the value of a variable.
        if arguments.iter().any(|it| it.contains(['$', '`', '\\'])) {
            arguments.clear();
        }
        Self {
            uses_entrypoint: before.contains(ENTRYPOINT),
            uses_wrapper: false,
            arguments,
        }
    }

    /// `real_files` is the number of real files, and `join_files` must be readable.
    pub(super) fn script(&self, stage: Stage, real_files: usize, join_files: &[String]) -> String {
        let unset = |names: &str| {
            let names = names
                .split_whitespace()
                .map(|it| format!(" BAO_{it} VAULT_{it}"));
            format!("unset{}\n", names.collect::<Vec<_>>().concat())
        };
        let mut script = unset(NEVER);
        if self.uses_wrapper {
            script.push_str(ADD_BRACKETS);
        }
        let arguments = match stage {
            // The server loads its files in order, and exits at the one that does not exist.
            Stage::Design | Stage::Pod | Stage::Parse => {
                let files = (0..real_files)
                    .map(real_file)
                    .chain([format!("{DIRECTORY}/{END_OF_FILES}")]);
                let files = files.map(|it| format!("-config={it}"));
                files
                    .chain(self.arguments.iter().map(|it| word(it)))
                    .collect::<Vec<_>>()
                    .join(" ")
            }
            Stage::Verify => {
                script.extend(
                    join_files
                        .iter()
                        .map(|it| format!("cat {} >/dev/null || exit 1\n", word(it))),
                );
                format!("-config={} -test-verify-only", file(stage))
            }
            Stage::Lead | Stage::Load => {
                script.push_str(&unset(ONLY_TO_VERIFY));
                format!(
                    "-config={} -log-level=info -log-format=standard",
                    file(Stage::Lead)
                )
            }
        };
        let entrypoint = if self.uses_entrypoint { ENTRYPOINT } else { "" };
        format!("{script}{entrypoint} bao server {arguments}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_templates_other_arguments_reach_only_the_stage_that_cannot_start_a_server() {
        let script = format!(
            "cp a b;\n{ENTRYPOINT} bao server -config=/tmp/a -dev --config /b -log-level 'x y'\n"
        );
        let server = Container {
            args: Some(vec![script]),
            ..Container::default()
        };
        let launcher = Launcher::of(&server, Generated::Chart);
        let parse = launcher.script(Stage::Parse, 1, &[]);
        let expected = "real-0.hcl -config=/baoctl-trial/end-of-files '-dev' '-log-level' 'x y'";
        assert!(
            parse.contains(ENTRYPOINT) && parse.ends_with(expected),
            "{parse}"
        );
        for stage in [Stage::Verify, Stage::Lead] {
            let script = launcher.script(stage, 1, &[]);
            assert!(
                !script.contains("-dev") && !script.contains("real-"),
                "{script}"
            );
        }
    }

    #[test]
    fn an_ipv6_address_gets_brackets_only_where_a_real_pod_adds_them() {
        for (generated, host, expected) in [
            (Generated::Operator, "fd00::1", "[fd00::1]"),
            (Generated::Operator, "[fd00::1]", "[fd00::1]"),
            (Generated::Operator, "192.0.2.1", "192.0.2.1"),
            (Generated::Chart, "fd00::1", "fd00::1"),
        ] {
            let script =
                Launcher::of(&Container::default(), generated).script(Stage::Verify, 1, &[]);
            let output = std::process::Command::new("sh")
                .args(["-c", &format!("bao() {{ echo $BAO_API_ADDR; }}\n{script}")])
                .env("BAO_API_ADDR", format!("https://{host}:8200"))
                .output();
            assert_eq!(
                output.expect("a shell").stdout,
                format!("https://{expected}:8200\n").as_bytes()
            );
        }
    }
}
