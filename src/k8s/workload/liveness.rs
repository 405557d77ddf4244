//! Checks whether a sealed or busy server passes its liveness probe.

use std::time::Duration;

use k8s_openapi::api::core::v1::{Container, Probe};

use crate::model::{
    fact::Fact,
    text::{redact::redacted, sanitize::sanitized},
};

/// The status that `sys/health` returns for a sealed server, unless the query sets `sealedcode`
/// (`docs/facts/openbao.md` O13).
const SEALED: u16 = 503;

/// The longest part of a probe that is shown, in characters.
const LONGEST: usize = 100;

/// Whether the liveness probe of a server's container passes while the server is sealed. If not,
/// the kubelet keeps restarting the container, and each restart discards the unseal keys entered so
/// far (`docs/facts/chart.md` H11).
pub(crate) fn spares_sealed(server: Option<&Container>) -> Fact<bool> {
    let Some(probe) = server.and_then(|server| server.liveness_probe.as_ref()) else {
        return Fact::Known(true);
    };
    match probe {
        Probe {
            http_get: Some(get),
            ..
        } => by_path(get.path.as_deref().unwrap_or("/")),
        Probe {
            exec: Some(exec), ..
        } => by_command(&exec.command.as_deref().unwrap_or_default().join(" ")),
        Probe {
            tcp_socket: Some(_),
            ..
        } => Fact::Known(true),
        _ => Fact::invalid("its liveness probe has an unrecognized type"),
    }
}

/// The shortest time without a response after which the liveness probe restarts the server. `None`
/// if there is no probe, or if it only opens a connection.
pub(crate) fn silence_limit(server: &Container) -> Option<Duration> {
    let probe = server
        .liveness_probe
        .as_ref()
        .filter(|it| it.tcp_socket.is_none())?;
    let value = |field: Option<i32>, default| u64::from(field.unwrap_or(default).unsigned_abs());
    let period = value(probe.period_seconds, 10);
    let timeout = value(probe.timeout_seconds, 1);
    let retries = value(probe.failure_threshold, 3).saturating_sub(1);
    Some(Duration::from_secs(retries * period.max(timeout) + timeout))
}

/// What a container's liveness probe does, for a message.
pub(super) fn describe(container: &Container) -> Option<String> {
    let probe = container.liveness_probe.as_ref()?;
    let text = match (&probe.http_get, &probe.exec) {
        (Some(get), _) => format!("GET {}", get.path.as_deref().unwrap_or("/")),
        // A command line can contain a credential.
        (_, Some(_)) => "a command".to_owned(),
        _ => "a connection".to_owned(),
    };
    Some(sanitized(&redacted(&text), LONGEST))
}

fn by_path(path: &str) -> Fact<bool> {
    let (asked, query) = path.split_once('?').unwrap_or((path, ""));
    match asked.trim_matches('/') {
        "v1/sys/health" => {
            let code = query
                .split('&')
                .find_map(|pair| pair.strip_prefix("sealedcode="))
                .map_or(Some(SEALED), |code| code.parse().ok());
            // The kubelet treats these codes as success.
            Fact::Known(code.is_some_and(|code| (200..400).contains(&code)))
        }
        "v1/sys/seal-status" => Fact::Known(true),
        _ => Fact::invalid(format!(
            "its liveness probe requests {}",
            sanitized(&redacted(path), LONGEST)
        )),
    }
}

fn by_command(command: &str) -> Fact<bool> {
    let words: Vec<&str> = command.split_whitespace().collect();
    let is_plain = !command.contains(['|', '&', ';', '$']);
    if words.contains(&"/utils/bao-probe") && words.contains(&"-mode=liveness") {
        // The operator's own probe, which passes while sealed (`docs/facts/operator.md` P42).
        Fact::Known(true)
    } else if is_plain && words.windows(2).any(|pair| pair == ["bao", "status"]) {
        // `bao status` exits with code 2 if the server is sealed.
        Fact::Known(false)
    } else {
        Fact::invalid(format!(
            "its liveness probe runs {}",
            sanitized(&redacted(command), LONGEST)
        ))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn with(probe: &Value) -> Fact<bool> {
        let server = json!({ "name": "openbao", "livenessProbe": probe });
        spares_sealed(Some(&serde_json::from_value(server).expect("a container")))
    }

    fn path(path: &str) -> Fact<bool> {
        with(&json!({ "httpGet": { "path": path, "port": 8200, "scheme": "HTTP" } }))
    }

    fn command(command: &[&str]) -> Fact<bool> {
        with(&json!({ "exec": { "command": command } }))
    }

    #[test]
    fn an_http_health_probe_restarts_a_sealed_server_unless_sealedcode_is_a_success() {
        assert_eq!(spares_sealed(None), Fact::Known(true));
        assert_eq!(
            path("/v1/sys/health?standbyok=true"),
            Fact::Known(false),
            "the chart's own"
        );
        let spared = "/v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204";
        assert_eq!(path(spared), Fact::Known(true));
        assert_eq!(path("/v1/sys/health?sealedcode=429"), Fact::Known(false));
        assert_eq!(path("/v1/sys/health?sealedcode=x"), Fact::Known(false));
        assert_eq!(path("/v1/sys/seal-status"), Fact::Known(true));
        assert_eq!(
            with(&json!({ "tcpSocket": { "port": 8200 } })),
            Fact::Known(true)
        );
    }

    #[test]
    fn only_known_openbao_exec_probes_are_classified() {
        let shell = |text: &str| command(&["/bin/sh", "-ec", text]);
        assert_eq!(shell("bao status -tls-skip-verify"), Fact::Known(false));
        assert_eq!(
            command(&["/utils/bao-probe", "-mode=liveness", "-timeout=4s"]),
            Fact::Known(true)
        );
        for unclear in ["bao status || [ $? = 2 ]", "/usr/local/bin/alive"] {
            let why = shell(unclear).unknown().map(str::to_owned);
            assert!(why.is_some_and(|why| why.ends_with(unclear)), "{unclear}");
        }
    }
}
