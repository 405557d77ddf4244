//! Tests a server's mounts, probes and seal.

use serde_json::json;

use std::time::Duration;

use http::StatusCode;

use super::{
    auth::Jwt,
    call::{Call, refusal},
    client::BaoClient,
    transport::Transport,
    wire::{Errors, clean},
};
use crate::{
    model::{
        config::seal_service::{self, SealTest},
        evidence::SealReport,
        explanation::{Cause, Explanation},
        kubernetes::{
            probe::{Probe, Target},
            workload::Pod,
        },
        repair::Marker,
        server::backends::{MountState, NamespaceSeal},
    },
    ports::{Clock, PortError, Probes, within_or},
};

const SEAL_TIMEOUT: Duration = Duration::from_secs(10);

impl<T: Transport, J: Jwt, C: Clock> Probes for BaoClient<T, J, C> {
    async fn mount_state(&self, pod: &Pod, path: &str) -> Result<MountState, PortError> {
        self.keeping_leader(self.read_mount(pod, path)).await
    }

    async fn failed_probe(&self, pod: &Pod, probes: &[Probe]) -> Result<Option<String>, PortError> {
        for Probe { kind, target, .. } in probes {
            let why = match target {
                Target::Command(_) | Target::OpenPort => continue,
                Target::Unserved(why) => why.clone(),
                Target::Path(path) => match self
                    .caller
                    .send(pod, Call::probe(path), None)
                    .await?
                    .status()
                    .as_u16()
                {
                    200..400 => continue,
                    code => format!("GET {} returns {code}", clean(path)),
                },
            };
            return Ok(Some(format!("its {kind} probe: {why}")));
        }
        Ok(None)
    }

    fn external_seal(&self) -> Option<String> {
        self.seal_type
            .borrow()
            .clone()
            .filter(|it| seal_service::is_external(it))
    }

    fn has_working_seal(&self) -> bool {
        let age = |at| self.tokens.clock().monotonic().saturating_sub(at);
        self.seal_worked_at
            .get()
            .is_some_and(|at| age(at) < seal_service::EVIDENCE_LASTS)
    }

    async fn test_seal(&self, leader: &Pod) -> SealTest {
        let test = async move {
            self.challenge(leader)
                .await
                .unwrap_or_else(|error| SealTest::Inconclusive(error.to_string()))
        };
        within_or(self.tokens.clock(), SEAL_TIMEOUT, test, |_| SealTest::Hung).await
    }

    fn has_token(&self) -> bool {
        self.token_source().is_some()
    }

    async fn seal_report(&self, pod: &Pod) -> Result<SealReport, PortError> {
        let body = self.read_seal_status(pod).await?;
        Ok(SealReport {
            shares: body.n,
            is_migrating: body.migration,
            status: body.into(),
        })
    }

    async fn namespace_seals(
        &self,
        leader: &Pod,
        found: &mut Vec<NamespaceSeal>,
    ) -> Result<(), PortError> {
        self.find_namespace_seals(leader, found).await
    }

    async fn has_marker(&self, pod: &Pod, marker: &Marker) -> Result<bool, PortError> {
        let body = json!({ "token": marker.token });
        let call = Call::post("sys/wrapping/lookup", Some(&body))?;
        let response = self.caller.send(pod, call, None).await?;
        let errors = serde_json::from_slice::<Errors>(response.body());
        let is_gone = errors.is_ok_and(|it| it.mentions(&["wrapping token is not valid"]));
        match response.status() {
            StatusCode::OK => Ok(true),
            StatusCode::BAD_REQUEST if is_gone => Ok(false),
            status => Err(refusal(status, response.body())),
        }
    }
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Requests the challenge with which a join begins, and discards it. The leader encrypts it with
    /// the seal. That needs no token, and stores nothing.
    async fn challenge(&self, leader: &Pod) -> Result<SealTest, PortError> {
        let body = json!({ "server_id": "baoctl-seal-test" });
        let call = Call::put("sys/storage/raft/bootstrap/challenge").with(&body)?;
        let response = self.caller.send(leader, call, None).await?;
        if response.status() == StatusCode::OK {
            return Ok(SealTest::Passed);
        }
        match refusal(response.status(), response.body()) {
            PortError::Other(why) => Ok(SealTest::Failed(why.into())),
            error => Err(error),
        }
    }

    pub(crate) fn note_working_seal(&self) {
        self.seal_worked_at
            .set(Some(self.tokens.clock().monotonic()));
    }

    /// Names the seal as a possible cause of an incomplete snapshot. A server encrypts the checksums
    /// at the end of a snapshot, and can then only cut the download short.
    pub(super) fn with_seal_hint(&self, error: PortError) -> PortError {
        let hint = |why: Explanation, seal| {
            why.cause().because(format!(
                "{why}; this also happens if the leader cannot encrypt with its {seal} seal"
            ))
        };
        match (error, self.external_seal()) {
            (PortError::Other(why), Some(seal)) if why.cause() == Cause::Invalid => {
                PortError::Other(hint(why, seal))
            }
            (PortError::NoAnswer(why), Some(seal)) => PortError::NoAnswer(hint(why, seal)),
            (error, _) => error,
        }
    }
}
