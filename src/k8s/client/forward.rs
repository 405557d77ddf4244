//! Dials a pod by a port-forward through the API server.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
};

use futures::{FutureExt, future::BoxFuture};
use k8s_openapi::api::core::v1::Pod as Stored;
use kube::{Api, Client, ResourceExt, api::Portforwarder};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::errors::{clean, port_error};
use crate::{
    model::{
        kubernetes::{endpoint::DEFAULT_PORT, workload::Pod},
        server::connection_failure::ConnectionFailure,
    },
    ports::{Dial, PortError, Stream},
};

/// Port-forwards to the pods of a namespace.
#[derive(Clone)]
pub struct PortForward {
    pods: Api<Stored>,
    port: u16,
}

impl PortForward {
    /// Creates a dialer that uses this client's identity.
    #[must_use]
    pub fn new(client: Client, namespace: &str) -> Self {
        Self {
            pods: Api::namespaced(client, namespace),
            port: DEFAULT_PORT,
        }
    }

    pub(crate) fn with_port(self, port: u16) -> Self {
        Self { port, ..self }
    }
}

impl Dial for PortForward {
    async fn dial(&self, pod: &Pod) -> Result<Box<dyn Stream>, PortError> {
        self.dial_port(pod, self.port).await
    }
}

impl PortForward {
    pub(crate) async fn dial_port(
        &self,
        pod: &Pod,
        port: u16,
    ) -> Result<Box<dyn Stream>, PortError> {
        let name = pod.pod.name.as_str();
        let what = format!("port-forward to pod {name}");
        let mut forwarder = self
            .pods
            .portforward(name, &[port])
            .await
            .map_err(|error| refused(&what, error))?;
        let Some(inner) = forwarder.take_stream(port) else {
            return Err(PortError::other(format!(
                "{what}: the API server opened no stream"
            )));
        };
        let error = forwarder.take_error(port).map(FutureExt::boxed);
        // Wrap the forwarder immediately, so that every early return closes it.
        let stream = Forwarded {
            inner,
            forwarder,
            port,
            error,
        };
        // Check the UID after opening the stream. A replaced pod never comes back, so if the UID
        // still matches, the stream leads to the expected pod.
        let found = self
            .pods
            .get(name)
            .await
            .map_err(|error| port_error(&what, error))?;
        if found.uid().as_deref() != Some(&pod.pod.uid) {
            return Err(PortError::Conflict {
                what: format!("pod {name}"),
            });
        }
        Ok(Box::new(stream))
    }
}

/// Explains why a port-forward failed. A port-forward needs a WebSocket, but some proxies and
/// gateways in front of an API server reject the WebSocket upgrade or strip its headers
/// (rancher#29248, teleport#18783). Such a failure does not mean that OpenBao is unhealthy.
fn refused(what: &str, error: kube::Error) -> PortError {
    let seen = match &error {
        kube::Error::UpgradeConnection(cause) => cause.to_string(),
        // The API server responds this way if the upgrade headers were stripped.
        kube::Error::Api(status) if matches!(status.code, 400 | 405 | 407 | 426) => {
            format!("{}: {}", status.code, clean(&status.message))
        }
        _ => return port_error(what, error),
    };
    PortError::no_answer(format!(
        "{what}: cannot open a WebSocket to the API server ({seen}); if a proxy blocks \
         WebSockets, bypass it, or run baoctl inside the cluster with --connect direct"
    ))
}

/// A stream that closes its port-forward when it is dropped.
struct Forwarded<S> {
    inner: S,
    forwarder: Portforwarder,
    port: u16,
    /// The kubelet's error message, if any. It arrives on a separate channel before the stream
    /// closes.
    error: Option<BoxFuture<'static, Option<String>>>,
}

impl<S> Forwarded<S> {
    /// Fails if the stream has closed because the pod refused the connection.
    fn check_refused(&mut self) -> io::Result<()> {
        let message = self.error.take().and_then(|it| it.now_or_never()?);
        if message.is_some_and(|it| it.to_lowercase().contains("connection refused")) {
            let why = format!("{} {}", ConnectionFailure::PortClosed, self.port);
            return Err(io::Error::new(io::ErrorKind::ConnectionRefused, why));
        }
        Ok(())
    }
}

impl<S> Drop for Forwarded<S> {
    fn drop(&mut self) {
        self.forwarder.abort();
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Forwarded<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let room = buf.remaining();
        let result = ready!(Pin::new(&mut self.inner).poll_read(cx, buf));
        if room > 0 && buf.remaining() == room {
            self.check_refused()?;
        }
        Poll::Ready(result)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Forwarded<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        data: &[u8],
    ) -> Poll<io::Result<usize>> {
        let result = ready!(Pin::new(&mut self.inner).poll_write(cx, data));
        if result.is_err() {
            self.check_refused()?;
        }
        Poll::Ready(result)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
