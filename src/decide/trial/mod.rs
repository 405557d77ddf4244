//! The rules of a trial: when one is needed, what its server's log shows, and whether a failure is
//! the fault of the change.

pub(crate) mod coverage;
pub(crate) mod idle;
pub(crate) mod lack;
pub(crate) mod log;
pub(crate) mod probes;
pub(crate) mod report;
pub(crate) mod verdict;

#[cfg(test)]
mod tests;

use super::{
    facts::{downtime, leadership, versions::may_be_one_way},
    safety::{gates, irreversible},
};
use crate::model::{
    check::{CheckId, waiver::Waiver},
    kubernetes::workload::Workload,
    observation::Observation,
    run::record::RunRecord,
    trial::{Reason, TrialMode},
    version_data::VersionData,
};

pub(crate) fn waiver() -> Waiver {
    Waiver::IgnoreCheck(CheckId::TrialServer)
}

/// Whether the run would give a healthy cluster an image that no server has run. If a voter is already
/// down, its pod gets the image first. An operator that verifies images has resolved it.
pub(crate) fn has_untried_image(run: &RunRecord, observed: &Observation) -> bool {
    let (Some(cluster), Some(voters)) = (observed.cluster.known(), observed.voters.known()) else {
        return false;
    };
    // The same tag in another registry can be missing. Admission can change the image, so a pod also
    // counts if it comes from a template with the target.
    let runs_target = |set: &Workload| {
        set.pods.iter().any(|pod| {
            run.target.is_image(pod.image.as_deref())
                || pod.revision == set.update_revision && run.target.is_image(set.image.as_deref())
        })
    };
    !cluster.verifies_images()
        && voters.pods.len() == voters.replicas as usize
        && voters.pods.iter().all(|it| it.ready)
        && !observed.workloads().any(runs_target)
}

/// Returns why a run needs a trial, or else why it has none.
pub(crate) fn reason(
    mode: TrialMode,
    run: &RunRecord,
    observed: &Observation,
    versions: &VersionData,
    of_configuration: Option<Reason>,
) -> Result<Reason, &'static str> {
    let has_old_pod = observed.voters.known().is_some_and(|set| {
        run.blue_green.is_some() || set.pods.iter().any(|it| !gates::is_new(it, set, run))
    });
    let needed = if run.abandoned.is_some() {
        Err("the run is a rollback")
    } else if leadership::find_followed(observed).is_none() {
        Err("the cluster has no leader, so a trial would only prolong the outage")
    } else if !has_old_pod {
        Err("no pod is left to replace")
    } else if downtime::is_unavoidable(run) {
        Ok(Reason::FewVoters)
    } else if irreversible::is_ahead(run, observed) {
        Ok(Reason::Irreversible)
    } else if may_be_one_way(versions, &run.from, &run.target.version) {
        Ok(Reason::UnknownVersion)
    } else if let Some(reason) = of_configuration {
        Ok(reason)
    } else if has_untried_image(run, observed) {
        Ok(Reason::NewImage)
    } else {
        Err("a standby tries the change first; pass --trial to also try it on a throwaway server")
    };
    match mode {
        TrialMode::Unavailable => Err("a simulated cluster has no trial"),
        TrialMode::Forced => needed.or(Ok(Reason::Requested)),
        TrialMode::IfNeeded if run.accepts_doubt(CheckId::TrialServer) => {
            Err("you waived the trial")
        }
        TrialMode::IfNeeded => needed,
    }
}
