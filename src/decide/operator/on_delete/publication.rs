//! How the pod template gets the target (`docs/facts/operator.md` P67).
//!
//! The operator publishes it, and the run pauses the operator before that replaces a pod. Nothing holds the operator
//! back in between, so the checks, the consent and the snapshot all come first. If the operator cannot publish the
//! template, the shared steps write it.

use std::time::Duration;

use crate::{
    decide::{
        Decision,
        facts::{leadership, pod_state, target_reached::asks_for_target, versions::is},
        operator::{
            reconciliation::last_error,
            template::{Reason, pools},
            template_waiver,
        },
        run_choice::declared::has_pod_of_other_image,
        safety::gates,
        world::World,
    },
    model::{
        cluster::Cluster,
        image,
        kubernetes::workload::Workload,
        observation::Observation,
        operation_lock::OperationLock,
        operator::status::upgrade_status,
        run::{
            action::{Action, OperatorTask},
            blocker::Blocker,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
        version::Version,
    },
};

/// How often one process unpauses the operator. Only another writer that pauses it again needs more than two.
const ATTEMPTS: u32 = 5;
/// How long a take-over waits for an operator that runs. It usually needs less than 20 s.
const PATIENCE: Duration = Duration::from_secs(45);

/// Whether the operator has published the spec's target, possibly with a digest in place of the tag.
fn has_operators_target(run: &RunRecord, cluster: &Cluster, voters: &Workload) -> bool {
    let spec = &cluster.spec;
    let is_requested = |it: &str| {
        spec.image.as_deref().map_or_else(
            || image::tag(it) == Some(&spec.version),
            |declared| declared == it,
        )
    };
    asks_for_target(run, cluster)
        && voters.rendered.as_ref().is_some_and(|it| {
            it.version.as_ref() == Some(&spec.version)
                && it.requested_image.as_deref().is_some_and(is_requested)
                && voters.image.as_ref() == Some(&it.image)
        })
}

/// Whether the voters' template still lacks the target. It is published after that of the read replicas.
pub(super) fn is_missing(run: &RunRecord, observed: &Observation) -> bool {
    let mut seen = observed
        .cluster
        .known()
        .into_iter()
        .zip(observed.voters.known());
    !run.is_restart()
        && seen.any(|(cluster, voters)| {
            !run.target.is_image(voters.image.as_deref())
                && !has_operators_target(run, cluster, voters)
        })
}

/// Whether the operator has yet to publish the template, and the run waits for that.
pub(crate) fn is_due(run: &RunRecord, observed: &Observation) -> bool {
    is_missing(run, observed) && !bypasses_operator(run, observed)
}

/// Whether the operator must not publish the target, or would not. It has no rollback, and keeps to the template
/// that it has published until every pod runs it.
pub(super) fn bypasses_operator(run: &RunRecord, observed: &Observation) -> bool {
    let Some((cluster, voters)) = observed.cluster.known().zip(observed.voters.known()) else {
        return false;
    };
    let image = if asks_for_target(run, cluster) {
        cluster.spec.image.as_deref()
    } else {
        run.spec_image()
    };
    let has_other_upgrade = upgrade_status(cluster).is_some_and(|it| {
        !is(&it.target_version, &run.target.version)
            || it
                .inputs
                .as_ref()
                .is_none_or(|it| it.image.as_deref() != image)
    });
    let has_other_template =
        template_version(voters).is_some_and(|it| it != run.from) && run.from != run.target.version;
    run.abandoned.is_some()
        || template_waiver::is_waived(run)
        || template_waiver::is_refused(run, cluster)
        || has_other_upgrade
        || (observed.recorded_run().is_some() || run.took_over)
            && (has_other_template || has_pod_of_other_image(voters))
        || cluster.lock().is_some_and(OperationLock::is_baoctl)
}

pub(super) fn template_version(voters: &Workload) -> Option<Version> {
    voters.rendered.as_ref()?.version.as_ref()?.parse().ok()
}

/// What else the operator would change, if the run writes only the image to a template of version `from`.
pub(super) fn find_other_change(
    run: &RunRecord,
    from: &Version,
    cluster: &Cluster,
) -> Option<Reason> {
    let reads_certificates = !cluster.spec.plain_http && cluster.acme_domain().is_none();
    if run.abandoned.is_some() {
        None
    } else if cluster.verifies_images() {
        Some(Reason::Verification)
    } else {
        (reads_certificates
            && cluster
                .operator()?
                .profile
                .changes_listener(from, &run.target.version))
        .then_some(Reason::Configuration)
    }
}

/// The warning for a finished run that has written the image itself.
pub(crate) fn warn_of_later_rollout(run: &RunRecord, cluster: &Cluster) -> Option<String> {
    let reason = find_other_change(run, &run.from, cluster)?;
    template_waiver::is_waived(run).then(|| {
        format!(
            "baoctl has set only the image. When the operator next reconciles the cluster, it \
             {reason}, and can restart every pod again"
        )
    })
}

/// The next step towards the template while the operator is paused.
pub(super) fn next(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    let voters = world.observed.voters.known()?;
    if !run.target.is_image(voters.image.as_deref()) && has_operators_target(run, cluster, voters) {
        let mut record = Box::new(run.clone());
        record.target.admitted_image.clone_from(&voters.image);
        return Some(Decision::Act(Action::Record { record }));
    }
    if !is_due(run, world.observed) {
        return None;
    }
    // The operator publishes nothing while a voter is down.
    let ready = voters.pods.iter().filter(|it| it.ready).count();
    let can_publish = cluster.has_acknowledged_pause() && ready == voters.replicas as usize;
    let bypass = (!can_publish)
        .then(|| continue_without_operator(world, cluster))
        .flatten();
    Some(bypass.unwrap_or_else(|| delegate(world, cluster, OperatorTask::PublishTemplate)))
}

/// A take-over must not depend on the operator. Only the user can skip the verification of an image.
fn continue_without_operator(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    ((run.took_over || world.driver_change.takes_over()) && !cluster.verifies_images()).then(|| {
        let mut record = Box::new(run.clone());
        record.waivers.push(template_waiver::waiver());
        Decision::Act(Action::Record { record })
    })
}

pub(super) fn delegate(world: &World<'_>, cluster: &Cluster, task: OperatorTask) -> Decision {
    let window = &world.history.rendering;
    if cluster.pause_requested.is_some() {
        // The write would discard the request, for which the engine stops the run.
        Decision::wait(Blocker::OperatorNotPaused)
    } else if window.attempts >= ATTEMPTS && !window.is_open() {
        let message = format!(
            "baoctl unpaused the operator {ATTEMPTS} times, but another user or controller paused \
             it again each time"
        );
        Decision::Halt(Halt::new(HaltReason::WorkloadChanged, message))
    } else {
        Decision::Act(Action::Delegate { task })
    }
}

/// Asks the operator, once for each failure, to continue an upgrade that it has given up.
pub(super) fn request_retry(run: &RunRecord, cluster: &Cluster) -> Option<Decision> {
    let upgrade = upgrade_status(cluster).filter(|it| it.failure_reason.is_some())?;
    let request = format!("baoctl-{}-{}", run.id, upgrade.started_at?.as_second());
    (cluster.operator()?.spec.retry_request.as_ref() != Some(&request))
        .then_some(Decision::Act(Action::RequestRetry { request }))
}

/// The error that the operator reports about its work on the upgrade.
pub(super) fn describe_error(cluster: &Cluster) -> Option<String> {
    let failure = upgrade_status(cluster).and_then(|it| it.failure_message.clone());
    let error = last_error(cluster).or_else(|| cluster.operator()?.status.admin_ops_error.as_ref());
    failure.or_else(|| error.map(ToString::to_string))
}

/// The wait for the unpaused operator. It first waits for its own Jobs, and replaces the read replicas.
pub(super) fn wait(world: &World<'_>, cluster: &Cluster) -> Decision {
    if let Some(retry) = request_retry(world.run, cluster) {
        return retry;
    }
    // The operator publishes nothing without a leader, and that wait is the shortest.
    let mut blockers = Vec::from_iter(leadership::leader(world.observed).err());
    for (_, set) in pools(world.observed) {
        blockers.extend(set.pod_names().filter_map(|name| match world.pod(&name) {
            None => Some(gates::missing(&name, Some(set))),
            Some(pod) if pod.terminating => Some(Blocker::PodTerminating {
                pod: name,
                why: pod_state::kept_by(pod),
            }),
            Some(pod) => (!pod.ready).then(|| pod_state::not_ready(pod)),
        }));
    }
    if let Some(jobs) = world
        .observed
        .active_jobs
        .known()
        .filter(|it| !it.is_empty())
    {
        blockers.push(Blocker::JobsRunning { jobs: jobs.clone() });
    }
    if !blockers.is_empty() {
        return Decision::Wait { blockers };
    }
    let blocker = Blocker::AwaitingTemplate {
        error: describe_error(cluster),
    };
    let is_overdue = world.history.waited(&blocker, world.now) >= PATIENCE;
    is_overdue
        .then(|| continue_without_operator(world, cluster))
        .flatten()
        .unwrap_or_else(|| Decision::wait(blocker))
}
