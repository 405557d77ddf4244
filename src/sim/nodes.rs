//! Connects the real OpenBao client to the simulated servers.

use std::time::Duration;

use futures::{StreamExt, stream};
use http::{Request, Response};
use hyper::body::Bytes;
use jiff::Timestamp;

use super::{answer::Answer, network::Reply, world::Shared};
use crate::{
    bao::{Chunks, Transport},
    model::{kubernetes::workload::Pod, names::PodName, server::certificate::ServerCertificate},
    ports::PortError,
};

/// The remaining validity of the simulated servers' certificates. The operator renews its
/// certificates long before they expire.
const CERTIFICATE: Duration = Duration::from_hours(7200);

/// A transport that sends requests to individual simulated pods.
#[derive(Clone)]
pub struct WorldTransport {
    world: Shared,
}

impl WorldTransport {
    /// Creates a transport to the servers in `world`.
    #[must_use]
    pub fn to(world: &Shared) -> Self {
        Self {
            world: world.clone(),
        }
    }

    async fn ask(&self, pod: &Pod, request: Request<Bytes>) -> Result<Response<Bytes>, PortError> {
        let ticket = self
            .world
            .lock()
            .ask_node(pod.pod.name.as_str(), &pod.pod.uid, request);
        match Answer::to(self.world.clone(), ticket).await {
            Reply::Whole(response) => Ok(response),
            Reply::Broken(why) => Err(PortError::no_answer(format!("pod {}: {why}", pod.pod))),
            Reply::Replaced => Err(PortError::Conflict {
                what: format!("pod {}", pod.pod),
            }),
            Reply::Watch(_) => Err(PortError::other("unexpected response from a server")),
        }
    }
}

impl Transport for WorldTransport {
    async fn send(&self, pod: &Pod, request: Request<Bytes>) -> Result<Response<Bytes>, PortError> {
        self.ask(pod, request).await
    }

    async fn open(
        &self,
        pod: &Pod,
        request: Request<Bytes>,
    ) -> Result<Response<Chunks>, PortError> {
        let response = self.ask(pod, request).await?;
        Ok(response.map(|body| stream::iter([Ok(body)]).boxed_local()))
    }

    async fn certificate(&self, _: &Pod, _: &[PodName]) -> Result<ServerCertificate, PortError> {
        let now = self.world.lock().now().wall();
        Ok(ServerCertificate {
            expires: now.checked_add(CERTIFICATE).unwrap_or(Timestamp::MAX),
            // The operator's certificate covers all pods, with a wildcard for the headless Service.
            not_for: Vec::new(),
        })
    }
}
