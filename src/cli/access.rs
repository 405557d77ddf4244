//! How OpenBao is reached.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// The operator's own auth mount, and the audience it asks for.
const MOUNT: &str = "jwt-operator";
const AUDIENCE: &str = "openbao-internal";

/// Flags of the commands that talk to OpenBao.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "OpenBao")]
pub struct AccessArgs {
    /// File that contains an OpenBao token
    ///
    /// Defaults to $BAO_TOKEN, then to a login with a short-lived ServiceAccount token. A root
    /// token is refused.
    #[arg(
        long,
        value_name = "FILE",
        env = "BAOCTL_TOKEN_FILE",
        hide_env_values = true
    )]
    pub token_file: Option<PathBuf>,
    /// Mount path of the JWT auth method to log in with
    #[arg(
        long,
        value_name = "PATH",
        default_value = MOUNT,
        env = "BAOCTL_AUTH_MOUNT",
        hide_env_values = true
    )]
    pub auth_mount: String,
    /// Audience of the ServiceAccount token
    #[arg(
        long,
        value_name = "AUDIENCE",
        default_value = AUDIENCE,
        env = "BAOCTL_JWT_AUDIENCE",
        hide_env_values = true
    )]
    pub jwt_audience: String,
    /// CA certificates for verifying the servers. Defaults to the Secret CLUSTER-tls-ca, or to
    /// $BAO_CACERT for the Helm chart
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
    /// Allow sending the token to servers without TLS. Others on the network may be able to read
    /// it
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
}

impl Default for AccessArgs {
    fn default() -> Self {
        Self {
            token_file: None,
            auth_mount: MOUNT.to_owned(),
            jwt_audience: AUDIENCE.to_owned(),
            ca_cert: None,
            tls_server_name: None,
            client_cert: None,
            client_key: None,
            allow_plain_http: false,
            connect: ConnectChoice::Auto,
        }
    }
}

/// `--connect`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum ConnectChoice {
    /// Connect directly if baoctl runs in a pod; otherwise use port forwarding
    #[default]
    Auto,
    /// Forward ports through the API server
    PortForward,
    /// Connect to the pod addresses
    Direct,
}
