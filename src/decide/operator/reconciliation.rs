//! Whether the operator runs, and has applied the spec. Its conditions do not show that
//! (`docs/facts/operator.md` P66).

use crate::model::{
    cluster::Cluster, kubernetes::workload::Workload, observation::Observation,
    operator::status::ControllerError,
};

/// The errors about the version and the image. The operator reports them before it renders anything.
const OF_TARGET: [&str; 5] = [
    "DowngradeBlocked",
    "ImageVerificationFailed",
    "ImageVersionMismatch",
    "InvalidVersion",
    "UpgradeVersionIncompatible",
];

/// The error that asks for a restart, so that the file systems grow with their volumes.
const NEEDS_RESTART: &str = "StorageRestartRequired";

/// The cluster, if it has an operator that is not paused.
pub(crate) fn find_unpaused(observed: &Observation) -> Option<&Cluster> {
    let cluster = observed.cluster.known()?;
    (cluster.is_reconciled() && !cluster.is_paused()).then_some(cluster)
}

/// Whether the status controller has seen this generation, which shows that the operator runs.
pub(crate) fn has_seen(cluster: &Cluster, generation: i64) -> bool {
    let available = (cluster.operator()).and_then(|it| it.status.condition("Available"));
    available.is_some_and(|it| it.observed_generation.is_none_or(|seen| seen >= generation))
}

/// Whether the operator has applied this generation to a StatefulSet. Before 0.6, that is unknown.
pub(crate) fn has_applied(set: &Workload, generation: i64) -> Option<bool> {
    Some(set.rendered.as_ref()?.generation >= generation)
}

/// The error that keeps the operator from applying the spec. If it is paused, the spec may have been
/// corrected since.
pub(crate) fn stopping_error(observed: &Observation) -> Option<&ControllerError> {
    let cluster = observed.cluster.known()?;
    let error = last_error(cluster)?;
    let is_applied = has_applied(observed.voters.known()?, cluster.generation);
    let stops = if OF_TARGET.contains(&error.reason.as_str()) {
        is_applied != Some(true)
    } else if error.reason == ControllerError::UNNAMED {
        // The operator retries these, and a server that restarts is enough to cause one.
        is_applied == Some(false) && find_unpaused(observed).is_some()
    } else {
        true
    };
    (stops && cluster.operator()?.profile.validates_target()).then_some(error)
}

/// Whether another image, or the restart itself, can end the error.
pub(crate) fn may_end_with_run(error: &ControllerError) -> bool {
    OF_TARGET.contains(&error.reason.as_str()) || error.reason == NEEDS_RESTART
}

pub(crate) fn is_about_image(error: &ControllerError) -> bool {
    error.reason == "ImageVersionMismatch"
}

/// The error of the operator's last attempt to apply the spec.
pub(crate) fn last_error(cluster: &Cluster) -> Option<&ControllerError> {
    cluster.operator()?.status.workload_error.as_ref()
}
