//! How OpenBao is reached, as flags of the next command.

use std::path::PathBuf;

use crate::cli::access::{AccessArgs, ConnectChoice};

use super::carried_flags::{self, Flag};

/// The flags of how OpenBao is reached, where they are not the defaults. Of a token
/// only its file's name: `BAO_TOKEN` is in the same shell.
pub(super) fn of_access(access: &AccessArgs) -> Vec<Flag> {
    let mut words = Vec::new();
    let mut flag = |name: &str, value: Option<&str>| {
        words.extend(value.map(|value| carried_flags::flag(name, value)));
    };
    let path = |file: &Option<PathBuf>| {
        let file = file.as_deref();
        file.map(|file| file.to_string_lossy().into_owned())
    };
    let defaults = AccessArgs::default();
    let other = |typed: &'_ str, default: &str, is_given: bool| {
        (is_given || typed != default).then(|| typed.to_owned())
    };
    flag("--token-file", path(&access.token_file).as_deref());
    flag(
        "--auth-mount",
        other(
            &access.auth_mount,
            &defaults.auth_mount,
            access.given.auth_mount,
        )
        .as_deref(),
    );
    flag(
        "--jwt-audience",
        other(
            &access.jwt_audience,
            &defaults.jwt_audience,
            access.given.jwt_audience,
        )
        .as_deref(),
    );
    flag("--auth-role", access.auth_role.as_deref());
    flag("--service-account", access.service_account.as_deref());
    flag("--jwt-file", path(&access.jwt_file).as_deref());
    flag("--ca-cert", path(&access.ca_cert).as_deref());
    flag("--tls-server-name", access.tls_server_name.as_deref());
    flag("--client-cert", path(&access.client_cert).as_deref());
    flag("--client-key", path(&access.client_key).as_deref());
    match access.connect {
        ConnectChoice::Auto => {}
        ConnectChoice::PortForward => flag("--connect", Some("port-forward")),
        ConnectChoice::Direct => flag("--connect", Some("direct")),
    }
    if access.allow_plain_http {
        words.push(vec!["--allow-plain-http".to_owned()]);
    }
    words
}
