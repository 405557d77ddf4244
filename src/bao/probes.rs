//! Tests a server's mounts and its seal.

use std::time::Duration;

use futures::{FutureExt as _, future::LocalBoxFuture};
use http::StatusCode;

use super::{
    auth::Jwt,
    call::{Call, refusal},
    client::BaoClient,
    transport::Transport,
};
use crate::{
    model::{
        backends::{BackendDetails, MountState},
        seal_service::{self, SealTest},
        workload::Pod,
    },
    ports::{Clock, PortError, Probes, within_or},
};

const SEAL_TIMEOUT: Duration = Duration::from_secs(10);

impl<T: Transport, J: Jwt, C: Clock> Probes for BaoClient<T, J, C> {
    fn mount_state<'a>(
        &'a self,
        pod: &'a Pod,
        path: &'a str,
    ) -> LocalBoxFuture<'a, Result<MountState, PortError>> {
        self.keeping_leader(self.read_mount(pod, path))
            .boxed_local()
    }

    fn backend_details(&self) -> BackendDetails {
        self.backend_details.borrow().clone()
    }

    fn external_seal(&self) -> Option<String> {
        self.seal_type
            .borrow()
            .clone()
            .filter(|it| seal_service::is_external(it))
    }

    fn test_seal<'a>(&'a self, leader: &'a Pod) -> LocalBoxFuture<'a, SealTest> {
        let test = async move {
            self.challenge(leader)
                .await
                .unwrap_or_else(|error| SealTest::Inconclusive(error.to_string()))
        };
        within_or(self.tokens.clock(), SEAL_TIMEOUT, test, SealTest::Failed).boxed_local()
    }
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Requests the challenge with which a join begins, and discards it. The leader encrypts it with
    /// the seal. That needs no token, and stores nothing.
    async fn challenge(&self, leader: &Pod) -> Result<SealTest, PortError> {
        let body = serde_json::json!({ "server_id": "baoctl-seal-test" });
        let call = Call::put("sys/storage/raft/bootstrap/challenge").with(&body)?;
        let response = self.caller.send(leader, call, None).await?;
        if response.status() == StatusCode::OK {
            return Ok(SealTest::Passed);
        }
        match refusal(response.status(), response.body()) {
            PortError::Other(why) => Ok(SealTest::Failed(why)),
            error => Err(error),
        }
    }

    /// Fails if the seal is known to fail. A server encrypts the checksums at the end of a snapshot,
    /// and can then only cut the download short.
    pub(super) async fn check_seal_for_snapshot(&self, leader: &Pod) -> Result<(), PortError> {
        if let Some(seal) = self.external_seal()
            && let SealTest::Failed(why) = self.test_seal(leader).await
        {
            let failure = seal_service::failure(&seal, &leader.pod.name, &why);
            return Err(PortError::Other(format!(
                "a snapshot needs the seal, but {failure}"
            )));
        }
        Ok(())
    }
}
