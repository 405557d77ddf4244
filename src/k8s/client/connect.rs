//! Builds API clients from a kubeconfig or from the in-cluster configuration.

use std::{path::PathBuf, sync::Arc};

use kube::{Client, Config};
use secrecy::SecretString;

use super::{
    configuration::{Found, ResolvedContexts},
    connector::Connector,
    count::RequestCounts,
    errors::chain,
    http_client::{self, Sender},
    impersonation::OperatorAccount,
    login::{LoginError, Session, Source},
    proxy::is_local,
    request_deadline::RequestDeadline,
    retry_after::RetryAfter,
    shared_reads::SharedReads,
};

/// The API server and the identity that the command line selects.
#[derive(Debug, Clone, Default)]
pub struct Target {
    /// The path given with `--kubeconfig`. If `None`, `$KUBECONFIG` or `~/.kube/config` is used.
    pub kubeconfig: Option<PathBuf>,
    /// The kubeconfig context given with `--context`, if any.
    pub context: Option<String>,
    /// The user to impersonate (`--as`), if any.
    pub user: Option<String>,
    /// The groups to impersonate (`--as-group`).
    pub groups: Vec<String>,
}

/// Why a connection cannot be set up. No request has been sent yet.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// The kubeconfig is unusable, or there is none and baoctl is not running in a pod.
    #[error("cannot load the Kubernetes configuration: {0}")]
    Configuration(String),
    /// The kubeconfig does not define the context that `--context` or its `current-context` names.
    #[error("the kubeconfig has no context {wanted:?}")]
    NoContext {
        /// The requested context.
        wanted: String,
        /// The contexts in the kubeconfig.
        known: Vec<String>,
    },
    /// The kubeconfig switches certificate verification off.
    #[error(
        "the kubeconfig sets insecure-skip-tls-verify for {0}, which baoctl does not support; add \
         the API server's CA certificate to the kubeconfig instead"
    )]
    Insecure(String),
    /// The API server is remote and uses plain HTTP, so requests and tokens could be read or
    /// modified in transit.
    #[error(
        "{0} does not use TLS; baoctl allows plain HTTP only for an API server on this machine"
    )]
    Plain(String),
    /// `--as-group` was passed without `--as`.
    #[error("--as-group requires --as")]
    GroupsWithoutUser,
    /// The client could not be built.
    #[error("cannot set up the connection: {0}")]
    Client(String),
}

/// A connection to one Kubernetes cluster.
pub struct Connection {
    config: Config,
    context: Option<String>,
    counts: RequestCounts,
    shared: SharedReads,
    sender: Arc<Sender>,
}

impl Connection {
    /// Reads the configuration; connects when the first request is sent.
    ///
    /// # Errors
    ///
    /// There is no usable configuration, or baoctl refuses it.
    #[expect(clippy::unused_async, reason = "the signature is released")]
    pub async fn open(target: &Target, deadline: RequestDeadline) -> Result<Self, ConnectError> {
        Self::open_in(&ResolvedContexts::default(), target, deadline)
    }

    /// Like `open`, but a context that is among `contexts` keeps its API server.
    pub(crate) fn open_in(
        contexts: &ResolvedContexts,
        target: &Target,
        deadline: RequestDeadline,
    ) -> Result<Self, ConnectError> {
        // This is the only crypto provider in the process. An error means that it is already
        // installed.
        let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
        if target.user.is_none() && !target.groups.is_empty() {
            return Err(ConnectError::GroupsWithoutUser);
        }
        let Found {
            mut config,
            context,
            origin,
        } = contexts.find(target)?;
        if config.cluster_url.scheme_str() == Some("http") && !is_local(&config.cluster_url) {
            return Err(ConnectError::Plain(config.cluster_url.to_string()));
        }
        if config.accept_invalid_certs {
            return Err(ConnectError::Insecure(config.cluster_url.to_string()));
        }
        // Identify baoctl in the audit log.
        config.headers.push((
            http::header::USER_AGENT,
            http::HeaderValue::from_static(concat!("baoctl/", env!("CARGO_PKG_VERSION"))),
        ));
        config.connect_timeout = Some(deadline.limit());
        if let Some(user) = &target.user {
            impersonate(&mut config, user, &target.groups);
        }
        let connector = Connector::new(&config).map_err(ConnectError::Client)?;
        let sender = Arc::new(Sender {
            session: Session::new(Source::new(&config, origin), connector),
            deadline,
            retry_after: RetryAfter::default(),
        });
        Ok(Self {
            config,
            context,
            counts: RequestCounts::default(),
            shared: SharedReads::default(),
            sender,
        })
    }

    /// Obtains the credentials now. If this is not called, the first request logs in, and the login
    /// counts against that request's deadline.
    pub(crate) async fn log_in(&self) -> Result<(), LoginError> {
        self.sender.session.login(None).await.map(drop)
    }

    /// The bearer token that requests carry, if the login uses one.
    pub(crate) async fn bearer_token(&self) -> Result<Option<SecretString>, LoginError> {
        let login = self.sender.session.login(None).await?;
        let header = login.authorization().and_then(|it| it.to_str().ok());
        let token = header.and_then(|it| it.strip_prefix("Bearer "));
        Ok(token.map(SecretString::from))
    }

    /// Prevents the login plugin from prompting or writing on the terminal.
    #[must_use]
    pub fn without_asking(self) -> Self {
        self.sender.session.silence();
        self
    }

    /// Returns a client that uses the user's own identity, or the one given with `--as`.
    ///
    /// # Errors
    ///
    /// The name of a user or group is not valid in an HTTP header.
    pub fn client(&self) -> Result<Client, ConnectError> {
        self.build(&self.config)
    }

    /// Returns a client that impersonates the operator. Use it only for writes that the operator's
    /// admission policy restricts. The operator's identity replaces any `--as` user, because the
    /// API server does not support nested impersonation.
    ///
    /// # Errors
    ///
    /// The name of a user or group is not valid in an HTTP header.
    pub fn impersonating(&self, account: &OperatorAccount) -> Result<Client, ConnectError> {
        let mut config = self.config.clone();
        impersonate(&mut config, &account.user(), &account.groups());
        self.build(&config)
    }

    /// The namespace to use if the user specifies none: that of the kubeconfig context, or of
    /// baoctl's pod.
    #[must_use]
    pub fn default_namespace(&self) -> &str {
        &self.config.default_namespace
    }

    /// Whether this is the in-cluster configuration of baoctl's pod. Only then are pod IP addresses
    /// certain to belong to the same cluster.
    #[must_use]
    pub const fn is_in_cluster(&self) -> bool {
        self.context.is_none()
    }

    /// The server's address, for messages.
    #[must_use]
    pub fn server(&self) -> String {
        let address = self.config.cluster_url.to_string();
        address.trim_end_matches('/').to_owned()
    }

    /// The kubeconfig context, or `None` for the in-cluster configuration.
    #[must_use]
    pub fn context(&self) -> Option<&str> {
        self.context.as_deref()
    }

    /// The requests sent by all clients of this connection.
    #[must_use]
    pub fn counts(&self) -> &RequestCounts {
        &self.counts
    }

    pub(crate) const fn shared_reads(&self) -> &SharedReads {
        &self.shared
    }

    fn build(&self, config: &Config) -> Result<Client, ConnectError> {
        http_client::client(config, &self.counts, &self.shared, Arc::clone(&self.sender))
            .map_err(|error| ConnectError::Client(chain(&error)))
    }
}

fn impersonate(config: &mut Config, user: &str, groups: &[String]) {
    config.auth_info.impersonate = Some(user.to_owned());
    config.auth_info.impersonate_uid = None;
    config.auth_info.impersonate_groups = (!groups.is_empty()).then(|| groups.to_vec());
    config.auth_info.impersonate_user_extra = None;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_count_as_local() {
        let local = |text: &str| is_local(&text.parse().expect("an address"));
        for address in [
            "http://127.0.0.1:8001",
            "http://localhost:8001",
            "http://[::1]:8001",
        ] {
            assert!(local(address), "{address}");
        }
        for address in ["http://10.0.0.1:8001", "http://localhost.example:8001"] {
            assert!(!local(address), "{address}");
        }
    }
}
