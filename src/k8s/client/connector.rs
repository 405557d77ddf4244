//! Opens connections to a server: TCP, the proxy and TLS.

use std::sync::Arc;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::{HeaderValue, Uri};
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, MaybeHttpsStream};
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::legacy::{
        Client,
        connect::{
            HttpConnector,
            proxy::{SocksV5, Tunnel},
        },
    },
    rt::{TokioExecutor, TokioIo},
};
use kube::{
    Config,
    client::{Body, ConfigExt as _},
    config::AuthInfo,
};
use percent_encoding::percent_decode_str;
use rustls::{
    ClientConfig,
    client::Resumption,
    sign::{CertifiedKey, SingleCertAndKey},
};
use rustls_pki_types::ServerName;
use tokio::net::TcpStream;
use tower::{BoxError, ServiceExt as _, util::BoxCloneSyncService};

use super::errors::chain;

/// Opens a stream to the server, directly or through the proxy.
type Route = BoxCloneSyncService<Uri, MaybeHttpsStream<TokioIo<TcpStream>>, BoxError>;

/// A pool of connections that all present the same client certificate.
pub(super) type Pool = Client<TimeoutConnector<HttpsConnector<Route>>, Body>;

/// Everything about a connection except the client certificate, which can change during a run.
pub(super) struct Connector {
    config: Config,
    tls: ClientConfig,
    server_name: Option<ServerName<'static>>,
}

impl Connector {
    pub(super) fn new(config: &Config) -> Result<Self, String> {
        let mut config = config.clone();
        // Clear the user, or kube would run the login plugin to look for a client certificate.
        config.auth_info = AuthInfo::default();
        let server_name = config.tls_server_name.clone().map(ServerName::try_from);
        let server_name = server_name.transpose();
        Ok(Self {
            tls: config.rustls_client_config().map_err(|e| chain(&e))?,
            server_name: server_name.map_err(|error| format!("tls-server-name: {error}"))?,
            config,
        })
    }

    pub(super) fn pool(&self, identity: Option<Arc<CertifiedKey>>) -> Pool {
        let mut tls = self.tls.clone();
        // Start with an empty TLS session cache, because a resumed session would keep the previous
        // client certificate.
        tls.resumption = Resumption::default();
        if let Some(identity) = identity {
            tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(identity));
        }
        let mut builder = builder(tls);
        if let Some(name) = self.server_name.clone() {
            builder = builder.with_server_name_resolver(FixedServerNameResolver::new(name));
        }
        let https = builder.enable_http1().wrap_connector(self.route());
        let mut connector = TimeoutConnector::new(https);
        connector.set_connect_timeout(self.config.connect_timeout);
        connector.set_write_timeout(self.config.write_timeout);
        Client::builder(TokioExecutor::new()).build(connector)
    }

    fn route(&self) -> Route {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        // Disable Nagle's algorithm, so that a request does not wait for the previous one to be
        // acknowledged (`docs/facts/kubernetes.md` K29).
        tcp.set_nodelay(true);
        let Some(proxy) = &self.config.proxy_url else {
            let tcp = tcp.map_response(MaybeHttpsStream::Http);
            return Route::new(tcp.map_err(BoxError::from));
        };
        let login = proxy_login(proxy);
        if matches!(proxy.scheme_str(), Some("socks5" | "socks5h")) {
            let mut socks = SocksV5::new(with_socks_port(proxy), tcp);
            if let Some((user, password)) = login {
                socks = socks.with_auth(user, password);
            }
            let socks = socks.map_response(MaybeHttpsStream::Http);
            return Route::new(socks.map_err(BoxError::from));
        }
        let to_proxy = builder(self.tls.clone()).enable_http1().wrap_connector(tcp);
        let mut tunnel = Tunnel::new(proxy.clone(), to_proxy);
        if let Some(header) = login.and_then(|(user, password)| basic_auth(&user, &password)) {
            tunnel = tunnel.with_auth(header);
        }
        Route::new(tunnel.map_err(|error| {
            BoxError::from(format!(
                "cannot connect through the proxy: {}",
                chain(&error)
            ))
        }))
    }
}

fn builder(
    tls: ClientConfig,
) -> hyper_rustls::HttpsConnectorBuilder<hyper_rustls::builderstates::WantsProtocols1> {
    let builder = hyper_rustls::HttpsConnectorBuilder::new();
    builder.with_tls_config(tls).https_or_http()
}

fn proxy_login(proxy: &Uri) -> Option<(String, String)> {
    let (login, _) = proxy.authority()?.as_str().rsplit_once('@')?;
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
    Some((decode(user), decode(password)))
}

fn with_socks_port(proxy: &Uri) -> Uri {
    let host = proxy.host().unwrap_or_default();
    let port = proxy.port_u16();
    let address = format!("socks5://{host}:{}", port.unwrap_or(1080));
    address.parse().unwrap_or_else(|_| proxy.clone())
}

/// The value of an `Authorization` header for HTTP basic authentication.
pub(super) fn basic_auth(user: &str, password: &str) -> Option<HeaderValue> {
    let encoded = STANDARD.encode(format!("{user}:{password}"));
    let mut header = HeaderValue::try_from(format!("Basic {encoded}")).ok()?;
    header.set_sensitive(true);
    Some(header)
}
