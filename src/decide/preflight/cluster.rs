//! Checks of the cluster resource, its pause and its Lease.

use crate::{
    decide::preflight::{Preflight, evaluate_fact},
    model::{
        check::{CheckId, finding::Finding, missing_flag::MissingFlag, remark::Remark},
        cluster::Cluster,
        run::pause::PauseRequest,
    },
};

pub(crate) fn check_pause(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    const ID: CheckId = CheckId::ClusterPausedBy;
    match &cluster.pause_requested {
        None => Finding::pass(ID, "no pause was requested"),
        Some(request) if request.is_for(&preflight.intent.user, preflight.intent.end_pause) => {
            let warning = Finding::warn(
                ID,
                format!("paused by {request}; your upgrade ends that pause"),
            );
            let resumes_own_pause = preflight.resuming && request.by == preflight.intent.user;
            if resumes_own_pause || request.reason.as_deref() == Some(PauseRequest::GUIDE_WAITS) {
                return warning.remark(Remark::Minor);
            }
            warning
        }
        Some(request) => Finding::fail(ID, format!("paused by {request}"))
            .remedy(
                "Wait for that user to resume the cluster, or pass --end-pause to let this run \
                 take over the pause and end it",
            )
            .needs(MissingFlag::EndPause),
    }
}

pub(crate) fn lease(preflight: &Preflight<'_>) -> Finding {
    evaluate_fact(
        CheckId::ClusterLease,
        "the Lease",
        &preflight.survey.lease_holder,
        |holder| match holder {
            None => Finding::pass(CheckId::ClusterLease, "free"),
            // Only warn: when the run starts, it watches the Lease to find out whether the holder
            // is alive.
            Some(holder) => Finding::warn(
                CheckId::ClusterLease,
                format!("the Lease was last held by {holder}"),
            ),
        },
    )
}

pub(crate) fn exists(_: &Preflight<'_>, cluster: &Cluster) -> Finding {
    if cluster.is_deleting() {
        Finding::fail(CheckId::ClusterExists, "the cluster is being deleted")
    } else {
        Finding::pass(CheckId::ClusterExists, cluster.reference.to_string())
    }
}
