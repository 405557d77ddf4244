//! Implements the transport operations that only repairs use.

use std::io;

use futures::{Stream, TryStreamExt as _};
use http::{Request, Response};
use hyper::body::Bytes;

use crate::{
    bao::{PeerRoute, RepairTransport, Transport as _},
    model::{kubernetes::workload::Pod, names::PodName},
    ports::PortError,
    sim::nodes::WorldTransport,
};

impl RepairTransport for WorldTransport {
    async fn upload(
        &self,
        pod: &Pod,
        request: Request<Bytes>,
        _size: u64,
        pieces: impl Stream<Item = io::Result<Bytes>>,
    ) -> Result<Response<Bytes>, PortError> {
        let pieces: Vec<Bytes> = pieces
            .try_collect()
            .await
            .map_err(|error| PortError::other(error.to_string()))?;
        self.send(pod, request.map(|_| pieces.concat().into()))
            .await
    }

    fn flags_in(&self, _pod: &PodName) -> Vec<String> {
        Vec::new()
    }

    async fn route_to(&self, pod: &Pod) -> Result<PeerRoute, PortError> {
        // The real transport connects to the pod to read its certificate.
        let probe = Request::get("/v1/sys/health")
            .body(Bytes::new())
            .expect("a valid request");
        self.send(pod, probe).await?;
        let server_name = format!("{}.prod.vault.svc", pod.pod.name);
        Ok(PeerRoute {
            address: format!("https://{server_name}:8200"),
            server_name,
            certificate: None,
        })
    }
}
