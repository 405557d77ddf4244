//! Runs the kubeconfig's `exec` credential plugin.
//!
//! Errors never quote the plugin's arguments, environment or standard output.

use std::{
    io::{self, IsTerminal as _},
    process::{Child, Command, Stdio},
    time::Duration,
};

use jiff::Timestamp;
use kube::config::{ExecConfig, ExecInteractiveMode};
use serde::Deserialize;
use serde_json::json;
use tokio::{
    task::spawn_blocking,
    time::{sleep, timeout},
};

use super::credential::{Credential, bearer, identity};
use crate::{
    input::{self, Limit},
    k8s::client::errors::clean,
};

/// The plugin's time limit, which is long enough to complete a login in a browser.
const TIMEOUT: Duration = Duration::from_secs(300);
/// How long to keep relaying the plugin's standard error after the plugin exits. The wait is
/// limited because a child of the plugin, such as a browser, can keep the pipe open.
const LAST_MESSAGES: Duration = Duration::from_millis(200);
const EXIT_POLL: Duration = Duration::from_millis(5);

pub(super) struct ExecPlugin {
    config: ExecConfig,
    /// If true, the plugin gets no standard input and its standard error is discarded.
    pub(super) is_silent: bool,
}

#[derive(Deserialize)]
struct ExecCredential {
    status: Status,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<Timestamp>,
}

/// Kills the plugin's process when dropped, such as after a timeout.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        if self.0.kill().is_ok() {
            let _ = self.0.wait();
        }
    }
}

impl ExecPlugin {
    pub(super) const fn new(config: ExecConfig) -> Self {
        Self {
            config,
            is_silent: false,
        }
    }

    pub(super) async fn run(&self) -> Result<Credential, String> {
        let name = self.config.command.as_deref();
        let name = name.ok_or("the kubeconfig's login plugin has no command")?;
        let credential = async {
            let child = self.command(name)?.spawn();
            let child = Running(child.map_err(|error| self.cannot_start(&error))?);
            let output = timeout(TIMEOUT, output(child)).await;
            parse(&output.map_err(|_| format!("timed out after {} s", TIMEOUT.as_secs()))??)
        };
        let credential = credential.await;
        credential.map_err(|error| clean(&format!("the login plugin {name} {error}")))
    }

    fn command(&self, name: &str) -> Result<Command, String> {
        let has_terminal = !self.is_silent && io::stdin().is_terminal();
        let interactive = match self.config.interactive_mode {
            Some(ExecInteractiveMode::Never) => false,
            Some(ExecInteractiveMode::Always) if !has_terminal => {
                return Err(
                    "has interactiveMode Always, but standard input is not a terminal".into(),
                );
            }
            _ => has_terminal,
        };
        let mut info = json!({
            "apiVersion": self.config.api_version,
            "kind": "ExecCredential",
            "spec": { "interactive": interactive },
        });
        if let Some(cluster) = &self.config.cluster {
            info["spec"]["cluster"] = json!(cluster);
        }
        let variables = self.config.env.iter().flatten();
        let mut command = Command::new(name);
        command
            .args(self.config.args.iter().flatten())
            .envs(variables.filter_map(|it| it.get("name").zip(it.get("value"))))
            .env("KUBERNETES_EXEC_INFO", info.to_string())
            .stdout(Stdio::piped());
        if !interactive {
            command.stdin(Stdio::null());
        }
        if self.is_silent {
            command.stderr(Stdio::null());
        } else if !io::stderr().is_terminal() {
            // Relay standard error through a pipe. Otherwise, a process that the plugin leaves
            // running would inherit baoctl's standard error, and could keep a CI job from
            // finishing.
            command.stderr(Stdio::piped());
        }
        Ok(command)
    }

    fn cannot_start(&self, error: &io::Error) -> String {
        match &self.config.install_hint {
            Some(hint) if error.kind() == io::ErrorKind::NotFound => {
                format!("is not installed: {hint}")
            }
            _ => format!("cannot be started: {error}"),
        }
    }
}

async fn output(mut child: Running) -> Result<Vec<u8>, String> {
    let failed = |error: io::Error| format!("failed: cannot read its output: {error}");
    let messages = child.0.stderr.take();
    let relay = messages.map(|mut pipe| spawn_blocking(move || relay(&mut pipe)));
    let stdout = child.0.stdout.take().ok_or("has no standard output")?;
    let read = spawn_blocking(|| input::read_limited(stdout, Limit::LOGIN_RESPONSE)).await;
    let output = read
        .map_err(|error| failed(error.into()))?
        .map_err(failed)?;
    let status = loop {
        match child.0.try_wait().map_err(failed)? {
            Some(status) => break status,
            None => sleep(EXIT_POLL).await,
        }
    };
    if let Some(relay) = relay {
        let _ = timeout(LAST_MESSAGES, relay).await;
    }
    if !status.success() {
        return Err(format!("failed ({status})"));
    }
    Ok(output)
}

/// Copies the pipe to standard error. `io::copy` is not used, because it can hold the lock on
/// standard error while it waits, which would block baoctl's own output.
fn relay(pipe: &mut impl io::Read) -> io::Result<()> {
    let mut buffer = [0; 4096];
    loop {
        match pipe.read(&mut buffer)? {
            0 => return Ok(()),
            length => io::Write::write_all(&mut io::stderr(), &buffer[..length])?,
        }
    }
}

fn parse(output: &[u8]) -> Result<Credential, String> {
    // Parse the output as YAML, which includes JSON, because kubectl accepts both.
    let ExecCredential { status } = serde_yaml::from_slice(output)
        .map_err(|_| "did not print a valid ExecCredential".to_owned())?;
    let present = |field: Option<String>| field.filter(|text| !text.is_empty());
    let pem = |field| present(field).map(|text| input::normalize_pem(text.as_bytes()));
    let invalid = |error| format!("returned an unusable credential: {error}");
    let certificate = status.client_certificate_data;
    let key = status.client_key_data;
    let header = present(status.token).map(|token| bearer(&token));
    let credential = Credential {
        authorization: header.transpose().map_err(invalid)?,
        identity: identity(pem(certificate).as_deref(), pem(key).as_deref()).map_err(invalid)?,
        expires: status.expiration_timestamp,
    };
    if credential.authorization.is_none() && credential.identity.is_none() {
        return Err("returned neither a token nor a client certificate".to_owned());
    }
    Ok(credential)
}
