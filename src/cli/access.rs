//! The flags for connecting and authenticating to OpenBao.

use std::path::PathBuf;

use clap::{ArgMatches, Args, ValueEnum, parser::ValueSource};

use crate::model::rights::login::AUDIENCE;

/// The defaults of `--auth-mount` and `--jwt-audience`: the operator's auth mount, and the audience
/// that it requires.
pub(crate) const MOUNT: &str = "jwt-operator";

/// Flags of the commands that talk to OpenBao.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "OpenBao")]
pub struct AccessArgs {
    /// File that contains an OpenBao token
    ///
    /// Defaults to $BAO_TOKEN, then to the operator's ServiceAccount login, then to $VAULT_TOKEN
    /// or the token of `bao login`. The last two are not sent if $BAO_ADDR or $BAO_CACERT identifies
    /// another cluster. A root token is refused.
    #[arg(
        long,
        value_name = "FILE",
        env = "BAOCTL_TOKEN_FILE",
        hide_env_values = true
    )]
    pub token_file: Option<PathBuf>,
    /// Mount path of the JWT or Kubernetes auth method. Defaults to jwt-operator for the operator,
    /// and to kubernetes for the Helm chart
    #[arg(
        long,
        value_name = "PATH",
        default_value = MOUNT,
        hide_default_value = true,
        env = "BAOCTL_AUTH_MOUNT",
        hide_env_values = true
    )]
    pub auth_mount: String,
    /// Role to log in with. For the operator, defaults to its upgrade role
    #[arg(
        long,
        value_name = "ROLE",
        env = "BAOCTL_AUTH_ROLE",
        hide_env_values = true
    )]
    pub auth_role: Option<String>,
    /// ServiceAccount in the cluster's namespace to log in as
    ///
    /// Defaults to the operator's upgrade ServiceAccount. For the Helm chart, defaults to that of
    /// the pod that baoctl runs in.
    #[arg(
        long,
        value_name = "NAME",
        env = "BAOCTL_SERVICE_ACCOUNT",
        hide_env_values = true
    )]
    pub service_account: Option<String>,
    /// File with a JWT to log in with, such as the ID token of a CI job
    #[arg(
        long,
        value_name = "FILE",
        env = "BAOCTL_JWT_FILE",
        hide_env_values = true,
        conflicts_with = "service_account"
    )]
    pub jwt_file: Option<PathBuf>,
    /// Audience of the ServiceAccount token. Defaults to openbao-internal for the operator, and to
    /// the API server's for the Helm chart
    #[arg(
        long,
        value_name = "AUDIENCE",
        default_value = AUDIENCE,
        hide_default_value = true,
        env = "BAOCTL_JWT_AUDIENCE",
        hide_env_values = true
    )]
    pub jwt_audience: String,
    /// CA certificates for verifying the servers. Defaults to the Secret CLUSTER-tls-ca. For the
    /// Helm chart, defaults to $BAO_CACERT, then to the Secret that the listener mounts
    #[arg(
        long,
        value_name = "FILE",
        env = "BAOCTL_CA_CERT",
        hide_env_values = true
    )]
    pub ca_cert: Option<PathBuf>,
    /// Name to verify in the servers' certificates, if they do not contain the pod names. For
    /// ACME certificates, defaults to the name configured in the OpenBaoCluster
    #[arg(
        long,
        value_name = "NAME",
        env = "BAOCTL_TLS_SERVER_NAME",
        hide_env_values = true
    )]
    pub tls_server_name: Option<String>,
    /// Client certificate for servers that require one. Requires --client-key
    #[arg(
        long,
        value_name = "FILE",
        env = "BAOCTL_CLIENT_CERT",
        hide_env_values = true,
        requires = "client_key"
    )]
    pub client_cert: Option<PathBuf>,
    /// Private key of the client certificate
    #[arg(
        long,
        value_name = "FILE",
        env = "BAOCTL_CLIENT_KEY",
        hide_env_values = true,
        requires = "client_cert"
    )]
    pub client_key: Option<PathBuf>,
    /// Allow sending the token directly to servers without TLS. A port-forward does not need this
    #[arg(long)]
    pub allow_plain_http: bool,
    /// How to connect to the pods
    #[arg(
        long,
        value_enum,
        value_name = "HOW",
        default_value_t,
        env = "BAOCTL_CONNECT",
        hide_env_values = true
    )]
    pub connect: ConnectChoice,
    /// Whether to ignore the environment and the token of `bao login`. Fleets set this, because
    /// those credentials are meant for one cluster only.
    #[arg(skip)]
    pub flags_only: bool,
    /// Whether the user set `--auth-mount` and `--jwt-audience` explicitly.
    #[arg(skip)]
    pub given: Given,
}

/// Records whether `--auth-mount` and `--jwt-audience` were set, on the command line or in the
/// environment. Their values alone do not show this, because both have defaults.
#[derive(Debug, Clone, Copy, Default)]
pub struct Given {
    pub(crate) auth_mount: bool,
    pub(crate) jwt_audience: bool,
}

impl Given {
    pub(super) fn of(mut matches: &ArgMatches) -> Self {
        while let Some((_, inner)) = matches.subcommand() {
            matches = inner;
        }
        let is_given = |id| {
            matches.try_contains_id(id).unwrap_or(false)
                && matches.value_source(id) != Some(ValueSource::DefaultValue)
        };
        Self {
            auth_mount: is_given("auth_mount"),
            jwt_audience: is_given("jwt_audience"),
        }
    }
}

impl AccessArgs {
    /// Returns the names of the login flags that the user set.
    pub(crate) fn login_flags(&self) -> impl Iterator<Item = &'static str> + use<> {
        given([
            ("--auth-mount", self.given.auth_mount),
            ("--auth-role", self.auth_role.is_some()),
            ("--service-account", self.service_account.is_some()),
            ("--jwt-file", self.jwt_file.is_some()),
            ("--jwt-audience", self.given.jwt_audience),
        ])
    }

    /// Returns the names of the login, token, TLS and connection flags that the user set, except
    /// `--client-key` and `--allow-plain-http`.
    pub(crate) fn server_flags(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.login_flags().chain(given([
            ("--token-file", self.token_file.is_some()),
            ("--ca-cert", self.ca_cert.is_some()),
            ("--tls-server-name", self.tls_server_name.is_some()),
            ("--client-cert", self.client_cert.is_some()),
            ("--connect", self.connect != ConnectChoice::Auto),
        ]))
    }
}

fn given<const N: usize>(flags: [(&'static str, bool); N]) -> impl Iterator<Item = &'static str> {
    flags
        .into_iter()
        .filter(|(_, is_given)| *is_given)
        .map(|(flag, _)| flag)
}

impl Default for AccessArgs {
    fn default() -> Self {
        Self {
            token_file: None,
            auth_mount: MOUNT.to_owned(),
            auth_role: None,
            service_account: None,
            jwt_file: None,
            jwt_audience: AUDIENCE.to_owned(),
            ca_cert: None,
            tls_server_name: None,
            client_cert: None,
            client_key: None,
            allow_plain_http: false,
            connect: ConnectChoice::Auto,
            flags_only: false,
            given: Given::default(),
        }
    }
}

/// The value of `--connect`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum ConnectChoice {
    /// Connect directly if baoctl runs in a pod without a kubeconfig; otherwise use port forwarding
    #[default]
    Auto,
    /// Forward ports through the API server
    PortForward,
    /// Connect to the pod addresses
    Direct,
}
