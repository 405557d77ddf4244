//! The requests of an examination.

use http::StatusCode;
use serde_json::json;

use super::{
    auth::Jwt,
    call::{Call, refusal},
    client::BaoClient,
    transport::Transport,
    wire::Errors,
};
use crate::{
    model::{backends::NamespaceSeal, evidence::SealReport, repair::Marker, workload::Pod},
    ports::{Clock, PortError, examine::ExamineNodes},
};

impl<T: Transport, J: Jwt, C: Clock> ExamineNodes for BaoClient<T, J, C> {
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
