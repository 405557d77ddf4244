//! Dials a pod by its own address, from inside the cluster's network.

use std::io;

use tokio::net::TcpStream;

use super::errors::clean;
use crate::{
    model::{
        explanation::Cause,
        kubernetes::{endpoint::DEFAULT_PORT, workload::Pod},
        names::ClusterRef,
        server::connection_failure::ConnectionFailure,
    },
    ports::{Dial, PortError, Stream},
};

/// Direct connections to the pods of a cluster.
#[derive(Debug, Clone)]
pub struct Direct {
    cluster: ClusterRef,
}

impl Direct {
    /// Connects to the pods of this cluster.
    #[must_use]
    pub fn new(cluster: ClusterRef) -> Self {
        Self { cluster }
    }
}

impl Dial for Direct {
    async fn dial(&self, pod: &Pod) -> Result<Box<dyn Stream>, PortError> {
        self.dial_port(pod, DEFAULT_PORT).await
    }
}

impl Direct {
    /// Connects to the pod's observed IP address. Unlike the pod's DNS name, the address does not
    /// move to a replacement pod. If the pod has no address yet, uses its DNS name in the headless
    /// Service.
    pub(crate) async fn dial_port(
        &self,
        pod: &Pod,
        port: u16,
    ) -> Result<Box<dyn Stream>, PortError> {
        let host = pod.ip.clone().unwrap_or_else(|| {
            format!(
                "{}.{}.{}.svc",
                pod.pod.name, self.cluster.name, self.cluster.namespace
            )
        });
        let stream = TcpStream::connect((host.as_str(), port))
            .await
            .map_err(|error| {
                let closed = ConnectionFailure::PortClosed;
                let (cause, why) = match error.kind() {
                    io::ErrorKind::ConnectionRefused => {
                        (Cause::Connection(closed), format!("{closed} {port}"))
                    }
                    _ => (Cause::Failed, error.to_string()),
                };
                PortError::NoAnswer(
                    cause.because(clean(&format!("pod {} at {host}: {why}", pod.pod))),
                )
            })?;
        // Requests are small and sequential, so send them without delay.
        stream
            .set_nodelay(true)
            .map_err(|error| PortError::no_answer(clean(&error.to_string())))?;
        Ok(Box::new(stream))
    }
}
