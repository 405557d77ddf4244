//! Reads the state of the Indexed Job that upgrades one wave (a batch of clusters) of a fleet.

use jiff::Timestamp;
use k8s_openapi::api::batch::v1::Job;
use kube::{Api, Client};

use super::client::errors::port_error;
use crate::ports::PortError;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobState {
    Unfinished,
    Complete,
    /// At least one index has failed. Others may still be running.
    Failed,
}

/// The creation time and state of a wave's Job.
#[derive(Debug, Clone, Copy)]
pub(crate) struct WaveJob {
    pub(crate) created: Timestamp,
    pub(crate) state: JobState,
}

/// Reads a Job. Returns `None` if it does not exist.
pub(crate) async fn wave_job(
    client: &Client,
    namespace: &str,
    name: &str,
) -> Result<Option<WaveJob>, PortError> {
    let job = Api::<Job>::namespaced(client.clone(), namespace)
        .get_opt(name)
        .await;
    let job = job.map_err(|error| port_error(&format!("job {name}"), error))?;
    let Some(job) = job else {
        return Ok(None);
    };
    let Some(created) = job.metadata.creation_timestamp.map(|time| time.0) else {
        let why = format!("job {name} has no creationTimestamp");
        return Err(PortError::Invalid(why));
    };
    let status = job.status.unwrap_or_default();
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
    let state = if has_failed_index || is("Failed") || is("FailureTarget") {
        JobState::Failed
    } else if is("Complete") {
        JobState::Complete
    } else {
        JobState::Unfinished
    };
    Ok(Some(WaveJob { created, state }))
}
