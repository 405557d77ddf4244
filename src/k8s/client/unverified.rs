//! Reads a public document from a server other than the API server.

use std::sync::Arc;

use http::{Request, Uri};
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Bytes;
use kube::{Config, client::Body};
use rustls::sign::CertifiedKey;

use super::{
    connector::Connector,
    errors::{chain, clean},
    proxy,
};

const LARGEST_BODY: usize = 64 << 10;

/// Sends a GET and returns the body of the response, whatever its status. The request honours
/// `HTTPS_PROXY` and carries no token. The server's certificate is not verified, so the body must
/// not be trusted.
pub(crate) async fn get_unverified(
    url: Uri,
    server_name: Option<String>,
    identity: Option<Arc<CertifiedKey>>,
) -> Result<Bytes, String> {
    let mut config = Config::new(url.clone());
    config.root_cert = Some(Vec::new());
    config.accept_invalid_certs = true;
    config.tls_server_name = server_name;
    config.proxy_url = proxy::select(None, &url)?;
    let request = Request::get(url).body(Body::empty());
    let request = request.map_err(|error| error.to_string())?;
    let response = Connector::new(&config)?.pool(identity).request(request);
    let response = response.await.map_err(|error| clean(&chain(&error)))?;
    let body = Limited::new(response.into_body(), LARGEST_BODY).collect();
    let body = body.await.map_err(|error| clean(&error.to_string()))?;
    Ok(body.to_bytes())
}
