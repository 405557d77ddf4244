//! The state of an Indexed Job that runs a wave of a fleet.

use k8s_openapi::api::batch::v1::Job;
use kube::{Api, Client};

use super::client::errors::port_error;
use crate::ports::PortError;

/// How far a Job is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobState {
    Missing,
    Unfinished,
    Complete,
    /// At least one index has failed. Others may still be running.
    Failed,
}

pub(crate) async fn job_state(
    client: &Client,
    namespace: &str,
    name: &str,
) -> Result<JobState, PortError> {
    let job = Api::<Job>::namespaced(client.clone(), namespace)
        .get_opt(name)
        .await;
    let job = job.map_err(|error| port_error(&format!("job {name}"), error))?;
    let Some(status) = job.map(|job| job.status.unwrap_or_default()) else {
        return Ok(JobState::Missing);
    };
    let is = |kind: &str| {
        status
            .conditions
            .iter()
            .flatten()
            .any(|it| it.type_ == kind && it.status == "True")
    };
    let has_failed_index = status
        .failed_indexes
        .as_ref()
        .is_some_and(|it| !it.is_empty());
    Ok(if has_failed_index || is("Failed") || is("FailureTarget") {
        JobState::Failed
    } else if is("Complete") {
        JobState::Complete
    } else {
        JobState::Unfinished
    })
}
