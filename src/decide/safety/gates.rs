//! The individual safety checks: whether a pod is healthy and on the target, and whether the leader
//! is stable.

use std::time::Duration;

use super::{node_id, services};
use crate::{
    decide::{
        facts::{
            leadership::{self, Leader},
            limits::LEADER_SETTLES,
            members, pod_state, unseal,
        },
        observed::{catch_up_progress::CatchUp, history::History},
    },
    model::{
        explanation::Cause,
        fact::Fact,
        kubernetes::{
            warning::Warning,
            workload::{Pod, Workload},
        },
        names::{PodName, Pool},
        observation::Observation,
        run::{blocker::Blocker, record::RunRecord},
    },
};

/// Returns the agreed leader, if it has been active for at least `LEADER_SETTLES`.
///
/// # Errors
/// Returns a blocker if there is no leader, the servers disagree about it, or it was elected too
/// recently.
pub(crate) fn settled_leader<'a>(
    observed: &'a Observation,
    history: &History,
    now: Duration,
) -> Result<Leader<'a>, Blocker> {
    let leader = leadership::leader(observed)?;
    let active = history.active_for(&leader, now);
    if active < LEADER_SETTLES {
        return Err(Blocker::LeaderUnsettled {
            leader: leader.pod.pod.name.clone(),
            active_ms: millis(active),
            needed_ms: millis(LEADER_SETTLES),
        });
    }
    Ok(leader)
}

/// Returns the reasons why a pod is not healthy, regardless of the version that it runs. The same
/// checks apply before a disruption (invariant S2) and before a pod counts as upgraded (S7).
#[must_use]
pub(crate) fn trouble(
    pool: Pool,
    pod: &Pod,
    record: &RunRecord,
    observed: &Observation,
    history: &History,
) -> Vec<Blocker> {
    let name = &pod.pod.name;
    let mut found = Vec::new();
    if pod.terminating {
        return vec![Blocker::PodTerminating {
            pod: name.clone(),
            why: pod_state::kept_by(pod),
        }];
    }
    if !pod.ready {
        found.push(pod_state::not_ready(pod));
    }
    found.extend(server_blockers(pod, record, observed));
    if pool == Pool::Voters {
        found.extend(vote_blockers(pod, observed));
    }
    if found.is_empty() {
        found.extend(node_id::mismatch(pod, observed, history));
        if observed
            .set_of(name)
            .is_some_and(|set| is_new(pod, set, record))
        {
            found.extend(services::require_labels(pod, record, observed, history));
        }
    }
    if found.is_empty() {
        found.extend(index_blockers(pod, observed, history));
    }
    if found.is_empty() {
        found.extend(not_available(pod, observed));
    }
    found
}

fn server_blockers(pod: &Pod, record: &RunRecord, observed: &Observation) -> Option<Blocker> {
    let name = &pod.pod.name;
    let silent = |why| {
        Some(Blocker::NodeSilent {
            pod: name.clone(),
            why,
        })
    };
    let Some(node) = observed.node(name) else {
        return silent(Cause::NotRead.because("it was not queried"));
    };
    let health = match &node.health {
        Fact::Known(health) => health,
        Fact::Unknown(why) => return silent(why.clone()),
    };
    if let Some(sealed) = sealed(pod, record, observed) {
        return Some(sealed);
    }
    if let (Some(pinned), Some(id)) = (&record.target.cluster_id, &health.cluster_id)
        && pinned != id
    {
        return Some(Blocker::WrongCluster { pod: name.clone() });
    }
    match &node.leader {
        Fact::Unknown(why) => silent(why.clone()),
        Fact::Known(_) => None,
    }
}

/// Returns a blocker if the server is uninitialized or sealed. With manual unsealing, the blocker
/// includes the unseal command.
pub(crate) fn sealed(pod: &Pod, record: &RunRecord, observed: &Observation) -> Option<Blocker> {
    let name = &pod.pod.name;
    let health = observed.node(name)?.health.known()?;
    if !health.initialized {
        return Some(Blocker::NodeEmpty { pod: name.clone() });
    }
    health.sealed.then(|| Blocker::NodeSealed {
        pod: name.clone(),
        keys: health.keys,
        unseal: unseal::is_manual(record).then(|| {
            let cluster = observed.cluster.known();
            unseal::command(name, cluster.map(|it| it.reference.namespace.as_str())).to_string()
        }),
    })
}

fn vote_blockers(pod: &Pod, observed: &Observation) -> Option<Blocker> {
    let name = &pod.pod.name;
    match observed.membership.known() {
        // Only the leader's Raft configuration is trusted, so it is unknown if there is no leader.
        // Report the missing leader as the cause.
        None if leadership::leader(observed).is_err() => leadership::leader(observed).err(),
        None => Some(Blocker::Unseen {
            what: "the Raft configuration".to_owned(),
            why: observed.membership.unknown().unwrap_or_default().to_owned(),
        }),
        Some(membership) if membership.peer(name).is_some_and(|peer| peer.voter) => None,
        Some(_) if members::is_spare(name, observed) => None,
        Some(_) => Some(Blocker::NotVoter { pod: name.clone() }),
    }
}

fn index_blockers(pod: &Pod, observed: &Observation, history: &History) -> Option<Blocker> {
    let node = observed.node(&pod.pod.name)?;
    // Skip the leader: the other servers are measured against its index, so it cannot lag.
    if node.is_active() {
        return None;
    }
    let (readings, mark) = history.readings(&pod.pod);
    (readings < 2).then(|| Blocker::NotCaughtUp {
        pod: pod.pod.name.clone(),
        applied: node.applied_index().unwrap_or(0),
        wanted: mark.unwrap_or(0),
        readings,
        left_s: history
            .catch_up(&pod.pod)
            .and_then(CatchUp::left)
            .map(|left| left.as_secs())
            .filter(|left| *left > 0),
    })
}

/// Returns a blocker if a voter has not applied any entry committed during the last few
/// observations. It may be cut off, so the remaining voters might be unable to commit once another
/// pod is removed.
#[must_use]
pub(crate) fn step_trouble(
    pod: &Pod,
    observed: &Observation,
    history: &History,
    now: Duration,
) -> Option<Blocker> {
    let node = observed.node(&pod.pod.name)?;
    let applied = node.applied_index()?;
    let followed = node.is_active() || history.commits.are_followed(applied, now);
    (!followed).then(|| Blocker::NotCaughtUp {
        pod: pod.pod.name.clone(),
        applied,
        wanted: history.commits.next(),
        readings: history.readings(&pod.pod).0,
        left_s: None,
    })
}

/// Whether a pod has the target revision and, if its server reports one, the target version (S7).
/// Health is checked separately by [`trouble`]. The revision is compared instead of the pod's
/// image, because an admission webhook may rewrite that image.
#[must_use]
pub(crate) fn on_target(
    pod: &Pod,
    workload: &Workload,
    record: &RunRecord,
    observed: &Observation,
) -> bool {
    is_new(pod, workload, record)
        && observed
            .node(&pod.pod.name)
            .and_then(|node| node.version())
            .is_none_or(|version| *version == record.target.version)
}

/// Whether a pod was created from the current template, that template has the target image, and the
/// pod is not still due for a restart.
#[must_use]
pub(crate) fn is_new(pod: &Pod, workload: &Workload, record: &RunRecord) -> bool {
    workload.is_observed()
        && record.target.is_image(workload.image.as_deref())
        && pod.revision == workload.update_revision
        && !record.restarts(&pod.pod)
}

/// Returns a blocker if the pod's server reports a version other than the target. For a pod on the
/// target revision, that means that the image does not contain the expected version.
#[must_use]
pub(crate) fn version_trouble(
    pod: &Pod,
    record: &RunRecord,
    observed: &Observation,
) -> Option<Blocker> {
    let version = observed.node(&pod.pod.name)?.version()?;
    (*version != record.target.version).then(|| Blocker::WrongVersion {
        pod: pod.pod.name.clone(),
        version: version.to_string(),
        wanted: record.target.version.to_string(),
    })
}

/// The blocker for a missing pod, with the cause if the StatefulSet has a `FailedCreate` event for
/// it.
#[must_use]
pub(crate) fn missing(name: &PodName, workload: Option<&Workload>) -> Blocker {
    let of_it = |warning: &&Warning| {
        warning.reason == "FailedCreate"
            && warning
                .message
                .split(|c: char| c.is_whitespace() || c == '"')
                .any(|word| word == name.as_str())
    };
    Blocker::PodMissing {
        pod: name.clone(),
        why: workload
            .and_then(|workload| workload.warnings.iter().find(of_it))
            .map(|warning| warning.message.clone()),
    }
}

/// Returns a blocker if a pod has been Ready for less than `minReadySeconds`. Kubernetes would not
/// replace the next pod of a partitioned rollout until then, and baoctl applies the same delay to
/// evictions.
fn not_available(pod: &Pod, observed: &Observation) -> Option<Blocker> {
    let workload = observed
        .workloads()
        .find(|workload| workload.pods.iter().any(|other| other.pod == pod.pod))?;
    let needed = Duration::from_secs(u64::from(workload.min_ready_seconds));
    let ready = pod
        .ready_since
        .and_then(|since| Duration::try_from(observed.at.duration_since(since)).ok())
        .unwrap_or_default();
    (ready < needed).then(|| Blocker::NotAvailable {
        pod: pod.pod.name.clone(),
        ready_ms: millis(ready),
        needed_ms: millis(needed),
    })
}

pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
