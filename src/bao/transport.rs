//! The interface between the OpenBao client and the network.

use std::io;

use futures::{Stream, stream::LocalBoxStream};
use http::{Request, Response};
use hyper::body::Bytes;
use rustls_pki_types::CertificateDer;

use crate::{
    model::{kubernetes::workload::Pod, names::PodName, server::certificate::ServerCertificate},
    ports::PortError,
};

/// A streamed response body. An error is always the last item. A stream that ends without an error
/// does not prove that a snapshot is complete (`docs/facts/openbao.md` O27).
pub type Chunks = LocalBoxStream<'static, Result<Bytes, PortError>>;

/// Sends HTTP requests to individual pods.
///
/// A request's URI has only a path and query (`/v1/sys/health`), and the pod determines the
/// destination. Redirects are returned, not followed. The caller enforces timeouts by dropping the
/// future, and the connection is then never reused.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Transport {
    /// Opens a connection in advance. If that fails, the next request reports the error.
    async fn prepare(&self, _pod: &Pod) {}

    /// Sends a request and reads the whole response, up to a few MiB.
    async fn send(&self, pod: &Pod, request: Request<Bytes>) -> Result<Response<Bytes>, PortError>;

    /// Sends a request and streams the response body. Dropping the body closes the connection.
    async fn open(&self, pod: &Pod, request: Request<Bytes>)
    -> Result<Response<Chunks>, PortError>;

    /// Returns the expiry time of this pod's certificate, and which of `pods` it is not valid for.
    async fn certificate(
        &self,
        pod: &Pod,
        pods: &[PodName],
    ) -> Result<ServerCertificate, PortError>;
}

/// The additional operations that a repair needs from a transport.
pub(crate) trait RepairTransport: Transport {
    /// Sends a request with a streamed body of `size` bytes, and reads the whole response.
    async fn upload(
        &self,
        pod: &Pod,
        request: Request<Bytes>,
        size: u64,
        pieces: impl Stream<Item = io::Result<Bytes>>,
    ) -> Result<Response<Bytes>, PortError>;

    /// Returns what another server needs to connect to this pod.
    async fn route_to(&self, pod: &Pod) -> Result<PeerRoute, PortError>;

    /// Returns the flags with which `bao`, in this pod, reaches its server.
    fn flags_in(&self, pod: &PodName) -> Vec<String>;
}

/// The address, TLS name and certificate with which one server connects to another.
pub(crate) struct PeerRoute {
    pub(crate) address: String,
    pub(crate) server_name: String,
    /// `None` without TLS.
    pub(crate) certificate: Option<CertificateDer<'static>>,
}
