//! Obtains a credential in the way that the kubeconfig's user specifies.

use std::{path::Path, time::Duration};

use futures::FutureExt as _;
use http::{HeaderValue, Request, Response, header::AUTHORIZATION};
use jiff::Timestamp;
use kube::{
    Config,
    client::{Body, ConfigExt as _},
    config::AuthInfo,
};
use secrecy::ExposeSecret;
use tower::{BoxError, Layer as _, ServiceExt as _, service_fn};

use super::{
    credential::{Credential, bearer, identity},
    exec_plugin::ExecPlugin,
    oidc::Oidc,
};
use crate::{
    input,
    k8s::client::{configuration::UserOrigin, connector::basic_auth, errors::chain, kubeconfig},
};

/// How often token and certificate files are read again. The kubelet rotates a pod's token.
const RELOAD: Duration = Duration::from_secs(60);

pub(in crate::k8s::client) struct Source {
    user: AuthInfo,
    method: Method,
}

enum Method {
    /// The token, password or certificate is in the kubeconfig or in files.
    Stored,
    Exec(Box<ExecPlugin>),
    Oidc(Box<Oidc>),
    /// An `auth-provider` other than `oidc`. kube obtains the token.
    Provider(Box<Config>),
}

impl Source {
    pub(in crate::k8s::client) fn new(config: &Config, origin: UserOrigin) -> Self {
        let user = config.auth_info.clone();
        let method = match (&user.auth_provider, &user.exec) {
            (Some(provider), _) if provider.name == "oidc" => {
                Method::Oidc(Box::new(Oidc::new(provider.config.clone(), origin)))
            }
            (Some(_), _) => Method::Provider(Box::new(config.clone())),
            (None, Some(exec)) => Method::Exec(Box::new(ExecPlugin::new(exec.clone()))),
            (None, None) => Method::Stored,
        };
        Self { user, method }
    }

    /// Whether loading only reads files, so that it can be repeated at any rate.
    pub(super) const fn is_cheap(&self) -> bool {
        matches!(self.method, Method::Stored)
    }

    pub(super) fn silence(&mut self) {
        if let Method::Exec(plugin) = &mut self.method {
            plugin.is_silent = true;
        }
    }

    pub(super) async fn load(
        &mut self,
        previous: Option<&Credential>,
        after_rejection: bool,
    ) -> Result<Credential, String> {
        let mut credential = match (stored(&self.user), previous) {
            (Ok(credential), _) => credential,
            // A file can be missing or incomplete while it is being replaced.
            (Err(error), Some(previous)) => {
                tracing::debug!(%error, "keeping the previous Kubernetes credentials");
                previous.clone()
            }
            (Err(error), None) => return Err(error),
        };
        credential.expires = Some(Timestamp::now() + RELOAD);
        // As in kubectl, a stored credential takes precedence over a login plugin.
        let is_stored = credential.authorization.is_some() || credential.identity.is_some();
        match &mut self.method {
            Method::Exec(plugin) if !is_stored => return plugin.run().await,
            Method::Stored | Method::Exec(_) => {}
            Method::Oidc(oidc) => {
                let (token, expires) = oidc.token(after_rejection).await?;
                credential.authorization = Some(bearer(token.expose_secret())?);
                credential.expires = expires;
            }
            Method::Provider(config) => {
                credential.authorization = provider_header((**config).clone()).await?;
                credential.expires = None;
            }
        }
        Ok(credential)
    }
}

fn stored(user: &AuthInfo) -> Result<Credential, String> {
    let certificate = kubeconfig::pem(
        "client-certificate",
        user.client_certificate_data.as_deref(),
        user.client_certificate.as_deref(),
    )?;
    let key = kubeconfig::pem(
        "client-key",
        user.client_key_data
            .as_ref()
            .map(ExposeSecret::expose_secret),
        user.client_key.as_deref(),
    )?;
    Ok(Credential {
        authorization: stored_header(user)?,
        identity: identity(certificate.as_deref(), key.as_deref())?,
        expires: None,
    })
}

fn stored_header(user: &AuthInfo) -> Result<Option<HeaderValue>, String> {
    let token = user.token.as_ref().map(ExposeSecret::expose_secret);
    let token = token.filter(|token| !token.is_empty());
    // As in kubectl, the file takes precedence, and `token` is the fallback.
    match (user.token_file.as_deref().map(token_file), token) {
        (Some(Ok(header)), _) => Ok(Some(header)),
        (_, Some(token)) => bearer(token).map(Some),
        (Some(Err(error)), None) => Err(format!("tokenFile: {error}")),
        (None, None) => {
            let name = user.username.as_deref().filter(|name| !name.is_empty());
            let login = name.zip(user.password.as_ref());
            Ok(login.and_then(|(name, password)| basic_auth(name, password.expose_secret())))
        }
    }
}

fn token_file(file: &str) -> Result<HeaderValue, String> {
    let path = Path::new(file);
    let token = input::read_token(path).map_err(|error| kubeconfig::unreadable(path, &error))?;
    match token.expose_secret() {
        "" => Err(format!("{file} is empty")),
        token => bearer(token),
    }
}

/// Returns the `Authorization` header of an auth provider. kube exposes it only as a layer that
/// adds it to requests, so this passes a dummy request through the layer.
async fn provider_header(config: Config) -> Result<Option<HeaderValue>, String> {
    let layer = tokio::task::spawn_blocking(move || config.auth_layer()).await;
    let layer = layer.map_err(|error| error.to_string())?;
    let Some(layer) = layer.map_err(|error| chain(&error))? else {
        return Ok(None);
    };
    let echo = service_fn(|request: Request<Body>| {
        let header = request.headers().get(AUTHORIZATION).cloned();
        std::future::ready(Ok::<_, BoxError>(Response::new(header)))
    });
    let response = layer.layer(echo).oneshot(Request::new(Body::empty()));
    let response = response.boxed().await.map_err(|error| chain(&*error))?;
    Ok(response.into_body())
}
