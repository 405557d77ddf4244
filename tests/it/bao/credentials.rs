//! Which token and CA a command chooses, and the errors for missing flags.

use std::{fs, os::unix::fs::PermissionsExt as _};

use serde_json::Value;

use crate::support::{bao_fixtures::Scratch, bao_server::authority, served::Server};

const CANARY: &str = "s.canary";
const CHART: &str = "name: x\nto: 2.7.2\ncluster: { strategy: chart }\n";

struct Shell {
    server: Server,
    home: Scratch,
}

impl Shell {
    /// Creates a home directory with a stored token, as `bao login` leaves it.
    fn new(name: &str, scenario: &str) -> Self {
        let shell = Self {
            server: Server::start(name, scenario),
            home: Scratch::new(name),
        };
        shell.write(".vault-token", CANARY);
        shell.write("ca.pem", &authority().pem());
        shell
    }

    fn write(&self, name: &str, text: &str) -> String {
        let path = self.home.0.join(name);
        fs::write(&path, text).expect("written");
        path.display().to_string()
    }

    fn stderr(&self, flags: &str, variables: &[(&str, &str)]) -> String {
        let mut command = self
            .server
            .command(&format!("status prod -n vault {flags}"));
        command
            .current_dir(&self.home.0)
            .env("HOME", &self.home.0)
            .env("VAULT_CACERT", "ca.pem");
        command
            .env_remove("BAO_TOKEN_PATH")
            .env_remove("BAO_CONFIG_PATH");
        let output = command
            .envs(variables.iter().copied())
            .output()
            .expect("it runs");
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!text.contains(CANARY), "{text}");
        text
    }

    #[track_caller]
    fn says(&self, flags: &str, variables: &[(&str, &str)], expected: &str) {
        let text = self.stderr(flags, variables);
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_chart_cluster_uses_the_same_token_and_ca_as_the_bao_cli() {
    let shell = Shell::new("credentials-chart", CHART);
    shell.says("", &[], ".vault-token; CA: VAULT_CACERT");
    shell.says(
        "",
        &[("VAULT_TOKEN", CANARY), ("BAO_CACERT", "ca.pem")],
        "token: VAULT_TOKEN; CA: BAO_CACERT",
    );
    shell.says(
        "",
        &[("VAULT_TOKEN", CANARY), ("BAO_TOKEN", CANARY)],
        "token: BAO_TOKEN",
    );
    let helper = shell.write("helper", "#!/bin/sh\n[ \"$1\" = get ] && echo s.canary\n");
    fs::set_permissions(&helper, fs::Permissions::from_mode(0o755)).expect("executable");
    shell.write(".bao", &format!("token_helper = \"{helper}\"\n"));
    shell.says("", &[], "token: the token helper");
}

#[test]
fn an_operator_cluster_prefers_jwt_login_and_the_ca_secret() {
    let shell = Shell::new("credentials-operator", "name: x\nto: 2.7.2\n");
    let text = shell.stderr(
        "-v",
        &[
            ("VAULT_TOKEN", CANARY),
            ("BAO_CLIENT_CERT", "gone"),
            ("BAO_CLIENT_KEY", "gone"),
        ],
    );
    assert!(
        text.contains("token: TokenRequest for prod-upgrade-serviceaccount"),
        "{text}"
    );
    assert!(text.contains("CA: Secret prod-tls-ca"), "{text}");
    shell.says("", &[("BAO_TOKEN", CANARY)], "token: BAO_TOKEN");
}

#[test]
fn chart_login_flags_are_used_and_incomplete_or_unused_ones_are_reported() {
    let shell = Shell::new("credentials-login", CHART);
    let login = "--auth-role ci --service-account runner";
    shell.says(
        login,
        &[("BAO_TOKEN", CANARY)],
        "TokenRequest for runner, login at auth/kubernetes as ci",
    );
    shell.says(
        "--auth-role ci --jwt-file id --auth-mount jwt-operator",
        &[],
        "the JWT in id, login at auth/jwt-operator",
    );
    shell.says("--auth-role ci", &[], "requires --service-account");
    shell.says("--service-account runner", &[], "requires --auth-role");
    shell.says("--auth-mount kubernetes", &[], "--auth-mount is not used");
    shell.says(
        &format!("{login} --token-file .vault-token"),
        &[],
        "--auth-role is not used",
    );
}

#[test]
fn a_refused_upgrade_suggests_a_command_with_every_missing_flag() {
    let server = Server::start("credentials-missing", "name: x\nto: 2.7.2\n");
    crate::commands::chart::install(&server, "bao", ["old"; 3]);
    let output = server.run("upgrade rolling -n bao --yes -o json");
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let result: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let hint = result["error"]["hint"].as_str().expect("a hint");
    let complete = hint
        .lines()
        .find(|it| it.contains("The complete command"))
        .expect(hint);
    for flag in ["--token-file FILE", "--accept-one-way", "--snapshot "] {
        assert!(complete.contains(flag), "{complete}");
    }
    assert!(!complete.contains("--allow-plain-http"), "{complete}");
}
