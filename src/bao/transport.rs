//! The interface between the OpenBao client and the network.

use futures::stream::LocalBoxStream;
use http::{Request, Response};
use hyper::body::Bytes;

use crate::{
    model::{certificate::ServerCertificate, names::PodName, workload::Pod},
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
