//! What `--unattended` leaves alone, and what it waits for.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    Beginning, Refusal, later_commit,
    policy::Policy,
    work::{Facts, Refused, Run},
};
use crate::{
    decide::{
        diagnosis::another_target,
        facts::{
            control::paused_before, cure, leadership, members, target_reached::asks_for_target,
            unseal,
        },
        safety::irreversible,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{CheckId, finding::Finding},
        cluster::Cluster,
        config::server_config::{Server, config_written_at},
        fact::Fact,
        kubernetes::workload::{ContainerState, Pod},
        observation::Observation,
        run::{
            halt::HaltReason,
            record::{LastHalt, RunRecord},
        },
        server::node::NodeView,
    },
};

/// How long a pod may take to become a Ready voter before its state counts as a problem.
pub(crate) const SETTLES: SignedDuration = SignedDuration::from_secs(180);
/// A process releases the Lease within this time after it has recorded its halt.
const RELEASES: SignedDuration = SignedDuration::from_secs(30);

/// Whether pods are starting or stopping, for example after a scaling or a drain, and none needs help.
pub(crate) fn is_settling(observed: &Observation) -> bool {
    let (Some(set), None) = (observed.voters.known(), observed.recorded_run()) else {
        return false;
    };
    let needs_help = |pod: &Pod| cure::is_down(pod, observed) || cure::awaits_keys(pod, observed);
    let is_electing = set.replicas > 1 && leadership::leader(observed).is_err();
    let is_joining = |pod: &Pod| {
        let since = match pod.container {
            ContainerState::Running { since } => since,
            _ => pod.created,
        };
        let peer = observed
            .membership
            .known()
            .and_then(|it| it.peer(&pod.pod.name));
        let lacks_vote =
            peer.is_some_and(|it| !it.voter) && !members::is_spare(&pod.pod.name, observed);
        (!pod.ready || lacks_vote || is_electing)
            && since.is_some_and(|it| observed.at.duration_since(it) < SETTLES)
    };
    !set.pods.iter().any(needs_help)
        && (set.pods.len() != set.replicas as usize
            || set.pods.iter().any(|it| it.terminating || is_joining(it)))
}

/// Refuses a cluster that needs a person. `has_new_attempt` is set if a cure would replace a pod with a
/// different one, which a restored key is enough for.
pub(super) fn admit(
    policy: &Policy,
    facts: Facts<'_>,
    has_new_attempt: bool,
) -> Result<(), Refused> {
    if let Some(refusal) = work_of_a_person(policy, facts) {
        return Err(Refused::LeftAlone(refusal));
    }
    match refuse_if_still_halted(facts) {
        Some(refusal) if !has_new_attempt => Err(Refused::StillHalted(refusal)),
        _ => Ok(()),
    }
}

/// The UIDs of the sealed pods that an unfinished run replaces again, once a trial has shown that their
/// successors can unseal.
pub(crate) fn to_retry(policy: &Policy, facts: Facts<'_>) -> Vec<String> {
    if !policy.is_unattended() || facts.beginning.observed.recorded_cure().is_some() {
        return Vec::new();
    }
    let pods = cure::lacking_secret(facts.beginning.observed, facts.evidence.servers());
    pods.iter().map(|it| it.pod.uid.clone()).collect()
}

pub(super) fn replace_again(run: &mut RunRecord, uids: Vec<String>, observed: &Observation) {
    if !uids.is_empty() {
        // Each attempt would otherwise make the record longer.
        let exists = |uid: &String| {
            observed
                .workloads()
                .flat_map(|it| &it.pods)
                .any(|it| it.pod.uid == *uid)
        };
        run.restarts.retain(|it| exists(it) && !uids.contains(it));
        run.restarts.extend(uids);
    }
}

/// The work of a person, which only that person continues.
pub(crate) fn work_of_a_person(policy: &Policy, facts: Facts<'_>) -> Option<Refusal> {
    let beginning = facts.beginning;
    let cluster = beginning.cluster;
    let set = beginning.observed.voters.known();
    let leave = |why: String| {
        Refusal::new(format!(
            "{why}, so baoctl has left {} alone",
            cluster.reference
        ))
    };
    if cluster.is_paused()
        && paused_before(cluster) == Some(true)
        && !policy.ends_any_pause
        && !cluster.has_unfinished_repair()
    {
        return Some(
            leave("spec.paused was set outside baoctl".to_owned()).steps(to_unpause(cluster)),
        );
    }
    // A pipeline pauses only to keep Kubernetes or the operator from replacing the pods.
    let is_for_pipelines =
        !cluster.has_user_template() || set.is_some_and(|it| it.partition().is_some());
    if let Some(pause) = &cluster.pause_requested
        && !policy.ends_any_pause
        && !(is_for_pipelines && pause.by == beginning.user)
    {
        let resume = Command::baoctl("resume", &cluster.reference).arg("--end-pause");
        return Some(
            leave(format!("the cluster was paused by {pause}")).run("To end the pause", resume),
        );
    }
    if set.is_some_and(|it| it.replicas == 0) && !cluster.has_unfinished_repair() {
        return Some(leave("the StatefulSet is scaled to zero".to_owned()));
    }
    let run = beginning.observed.recorded_run()?;
    // A revert of the template is the decision that such a run waits for.
    let is_reverted =
        run.kind().has_user_template() && set.is_some_and(|it| it.image == run.from_image);
    let why = if (run.until_no_return || run.has_stopped_early)
        && irreversible::is_ahead(run, beginning.observed)
        && !is_reverted
    {
        "stops before its irreversible step"
    } else if unseal::is_manual(run) && !policy.has_key_holders {
        "needs the unseal key holders"
    } else {
        return None;
    };
    let refusal = leave(format!("the unfinished run of {} {why}", run.user));
    Some(refusal.run(
        "Unless a process still continues that run",
        run.resume_command(&cluster.reference),
    ))
}

/// An operator that is unpaused performs a pending upgrade itself, without baoctl's checks.
fn to_unpause(cluster: &Cluster) -> Vec<NextStep> {
    let reference = &cluster.reference;
    let is_pending = cluster.current_version.as_ref() != Some(&cluster.spec.version)
        || cluster.run != Fact::Known(None);
    let upgrade = is_pending.then(|| {
        NextStep::run(
            "While the operator is still paused, upgrade from your own machine",
            Command::guided_upgrade(reference),
        )
    });
    let patch = Command::kubectl(&reference.namespace, "patch openbaocluster").arg(&reference.name);
    let unpause = NextStep::run(
        "When the maintenance is over",
        patch.merge_patch(&json!({ "spec": { "paused": false } })),
    );
    upgrade.into_iter().chain([unpause]).collect()
}

/// The run's halt, unless a process has resumed the run since. That process has either kept the Lease or
/// released it later.
pub(crate) fn current_halt(run: &RunRecord, released_at: Timestamp) -> Option<&LastHalt> {
    (run.last_halt.as_ref()).filter(|it| released_at.duration_since(it.at) < RELEASES)
}

/// Refuses the run that has halted with what is still declared. Another attempt would break the same pod.
pub(crate) fn refuse_if_still_halted(facts: Facts<'_>) -> Option<Refusal> {
    let Beginning {
        cluster, observed, ..
    } = facts.beginning;
    let servers = facts.evidence.servers();
    let run = observed.recorded_run()?;
    let halt = current_halt(run, facts.released_at?);
    let (reason, message) = if cluster.has_user_template() {
        let halt = halt?;
        let is_kept = run.target.revision.as_ref()
            == Some(&observed.voters.known()?.update_revision)
            && config_written_at(servers) <= halt.config_written_at.or(Some(halt.at));
        is_kept.then_some((&halt.reason, &halt.message))?
    } else if let Some(halt) = halt
        && asks_for_target(run, cluster)
    {
        (&halt.reason, &halt.message)
    } else {
        // An earlier release has only set this condition, which the operator resets after any edit.
        let (reason, message) = cluster.published_failure()?;
        let is_kept = HaltReason::named(reason).is_some()
            && another_target::corrected_spec(run, observed).is_none();
        is_kept.then_some((reason, message))?
    };
    let has_ended = |reason| match reason {
        // The template or the spec is the run's again.
        HaltReason::TargetChanged => {
            later_commit::has_same_servers(run, observed)
                && (cluster.has_user_template() || asks_for_target(run, cluster))
        }
        _ => has_recovered(reason, observed),
    };
    if HaltReason::named(reason).is_some_and(has_ended) {
        return None;
    }
    Some(
        Refusal::new(format!("run {} stays halted, {reason}: {message}", run.id))
            .hint("An unattended run continues it once the cause is gone, or after another commit")
            .run(
                "If you have fixed the cause in another way",
                run.resume_command(&cluster.reference),
            ),
    )
}

/// Whether the servers show that the cause of a halt is gone. The run still passes all its gates. Healthy
/// servers do not show that for a step that would disturb clients again, or for a failed test.
fn has_recovered(reason: HaltReason, observed: &Observation) -> bool {
    let ready_for = match reason {
        // Such a pod is also Ready between its crashes.
        HaltReason::CrashLoop => SETTLES,
        HaltReason::ImagePullFailed
        | HaltReason::NoQuorumMargin
        | HaltReason::NotCaughtUp
        | HaltReason::NotInitialized
        | HaltReason::NotReplaced
        | HaltReason::PodNotReady
        | HaltReason::SnapshotFailed
        | HaltReason::StuckTerminating
        | HaltReason::Unobservable => SignedDuration::ZERO,
        reason if reason.is_of_the_surroundings() => SignedDuration::ZERO,
        _ => return false,
    };
    let serves = |pod: &Pod| {
        let is_steady = ready_for.is_zero()
            || (pod.ready_since).is_some_and(|it| observed.at.duration_since(it) >= ready_for);
        pod.ready
            && is_steady
            && !pod.terminating
            && (observed.node(&pod.pod.name)).is_some_and(NodeView::is_unsealed)
    };
    let is_sealed_no_more =
        reason == HaltReason::Sealed && observed.nodes.values().all(NodeView::is_unsealed);
    is_sealed_no_more
        || leadership::leader(observed).is_ok()
            && observed
                .workloads()
                .all(|it| it.pods.len() == it.replicas as usize && it.pods.iter().all(serves))
}

/// Whether a new run would replace no pod, and only wait for those that are not Ready.
pub(super) fn only_waits(run: &Run, observed: &Observation) -> bool {
    let record = &run.record;
    !run.resumed
        && record.kind().has_user_template()
        && record.restarts.is_empty()
        && record.template_image.is_none()
        && observed
            .voters
            .known()
            .is_some_and(|it| it.outdated().next().is_none())
}

/// What Git declares for the servers of a chart cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Commit {
    revision: String,
    config_written_at: Option<Timestamp>,
}

impl Commit {
    pub(crate) fn of(observed: &Observation, servers: &[Server]) -> Option<Self> {
        let set = observed.user_template()?;
        Some(Self {
            revision: set.update_revision.clone(),
            config_written_at: config_written_at(servers),
        })
    }
}

/// Puts a sealed or empty server first, because that explains why its pod is not Ready.
pub(crate) fn sort_by_cause(findings: &mut [Finding], observed: &Observation) {
    let mut answers = observed.nodes.values().filter_map(|it| it.health.known());
    if answers.any(|it| it.sealed) {
        findings.sort_by_key(|it| it.id != CheckId::BaoUnsealed);
    }
}

/// The remark for a cluster whose members do not match its replicas.
pub(crate) fn remark_on_scaling(observed: &Observation) -> Option<NextStep> {
    let members = observed
        .membership
        .known()
        .filter(|it| !it.assumed)?
        .peers
        .len();
    let replicas = observed.user_template()?.replicas as usize;
    (members != replicas).then(|| {
        NextStep::note(format!(
            "The StatefulSet has {replicas} replicas, and Raft has {members} members. baoctl \
             leaves a scaling to you"
        ))
    })
}
