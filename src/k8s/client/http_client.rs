//! The HTTP client for an API server that is reached without a proxy.

use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::legacy::{Client as HttpClient, connect::HttpConnector},
    rt::TokioExecutor,
};
use kube::{
    Client, Config,
    client::{Body, ConfigExt},
};
use tower::ServiceBuilder;

use super::{count::RequestCounts, request_deadline::RequestDeadline};

/// kube's own client but for its log, and for one setting that it does not offer: no request
/// waits until the server has acknowledged the one before (`docs/facts/kubernetes.md` K29).
pub(crate) fn without_delay(
    config: &Config,
    counts: &RequestCounts,
    deadline: &RequestDeadline,
) -> kube::Result<Client> {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    let mut connector = TimeoutConnector::new(config.rustls_https_connector_with_connector(tcp)?);
    connector.set_connect_timeout(config.connect_timeout);
    connector.set_read_timeout(config.read_timeout);
    connector.set_write_timeout(config.write_timeout);
    connector.set_reset_reader_on_write(config.reset_reader_on_write);
    let client = HttpClient::builder(TokioExecutor::new()).build::<_, Body>(connector);
    let service = ServiceBuilder::new()
        .layer(counts)
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .layer(deadline)
        .service(client);
    Ok(Client::new(service, config.default_namespace.clone()))
}
