//! Checks that a quorum remains after a disruption. The quorum depends on the Raft configuration,
//! not on the replica count.
//!
//! A dead peer counts as a voter until it is removed. With two dead peers and three pods, the
//! quorum is three, so each pod restart stops all writes.

use crate::{
    decide::{
        facts::{downtime, leadership, members},
        world::World,
    },
    model::{
        advice::next_step::NextStep,
        fact::Fact,
        kubernetes::workload::Workload,
        names::PodName,
        observation::Observation,
        run::blocker::Blocker,
        server::{
            node::NodeView,
            raft::{self, Membership},
        },
    },
};

/// Returns a blocker if the Raft configuration is unknown, a voter has no pod, or stopping one
/// voter would lose the quorum. The last check is skipped for a single voter, and for two with
/// `--allow-downtime`. `down` names the pod to be stopped, if it is already down.
#[must_use]
pub(crate) fn margin(world: &World<'_>, down: Option<&PodName>) -> Option<Blocker> {
    world.observed.voters.known()?;
    if let Some(blocker) = stranger(world) {
        return Some(blocker);
    }
    let membership = world.observed.membership.known()?;
    let count = membership.voters().count();
    // With one or two voters, the user accepts the loss of quorum (`--allow-downtime`).
    if count <= 1 || (count == 2 && downtime::is_accepted(world.run)) {
        return None;
    }
    let alive = alive(membership, world.observed)
        .filter(|pod| Some(*pod) != down)
        .count();
    // `alive` already lacks the voter that is down.
    let keeps_quorum = match down {
        Some(_) => raft::failure_tolerance(count, alive).is_some(),
        None => raft::may_lose_voter(count, alive),
    };
    (!keeps_quorum).then_some(Blocker::NoQuorumMargin {
        alive,
        voters: count,
        needed: raft::quorum(count),
    })
}

/// Returns a blocker if a Raft voter has no matching pod, or if the Raft configuration is unknown.
#[must_use]
pub(crate) fn stranger(world: &World<'_>) -> Option<Blocker> {
    let membership = match &world.observed.membership {
        Fact::Known(membership) => membership,
        // Only the leader's Raft configuration is trusted, so it is unknown if there is no leader.
        // Report the missing leader as the cause.
        Fact::Unknown(why) => {
            return Some(leadership::leader(world.observed).err().unwrap_or_else(|| {
                Blocker::Unseen {
                    what: "the raft membership".to_owned(),
                    why: why.to_string(),
                }
            }));
        }
    };
    let ids = strangers(membership, world.observed);
    (!ids.is_empty()).then_some(Blocker::VotersAreNoPods { ids })
}

/// The IDs of the orphaned voters: those that match no pod of the voter StatefulSets (blue or
/// green), or that match the same pod as an earlier voter.
#[must_use]
pub(crate) fn strangers(membership: &Membership, observed: &Observation) -> Vec<String> {
    let mut pods = Vec::new();
    let expected: Vec<PodName> = observed.possible_voters().collect();
    membership
        .voters()
        .filter(|peer| match &peer.pod {
            Some(pod) if expected.contains(pod) && !pods.contains(pod) => {
                pods.push(pod.clone());
                false
            }
            _ => true,
        })
        .map(|peer| peer.id.clone())
        .collect()
}

/// Returns a next step for each orphaned voter, with the command that removes it.
///
/// Returns none if a voter that looks orphaned could be a live server. That is possible if the run
/// record or the other blue/green StatefulSet could not be read, or if an unsealed server matches
/// no Raft member.
pub(crate) fn removal_steps(membership: &Membership, observed: &Observation) -> Vec<NextStep> {
    let is_unlisted = |pod: PodName| {
        let serves = observed.node(&pod).is_some_and(NodeView::is_unsealed);
        serves && membership.peer(&pod).is_none()
    };
    // An unreadable record may belong to a blue/green run, whose servers would appear orphaned.
    let is_run_unknown = observed
        .cluster
        .known()
        .is_some_and(|it| it.run.known().is_none());
    if is_run_unknown
        || observed.other_colour.known().is_none()
        || observed.possible_voters().any(is_unlisted)
    {
        return Vec::new();
    }
    let was_of = |id: &str, set: &Workload| {
        id.strip_prefix(&format!("{}-", set.name))
            .is_some_and(|ordinal| ordinal.parse::<u32>().is_ok())
    };
    // Of two members with the address of a running pod, either can be the live one.
    let has_pod = |id: &String| {
        let mut pods = membership
            .voters()
            .filter(|it| it.id == *id)
            .filter_map(|it| it.pod.as_ref());
        pods.any(|it| observed.pod(it).is_some())
    };
    strangers(membership, observed)
        .into_iter()
        .filter(|id| !has_pod(id))
        .map(|id| {
            let was_a_pod = observed.workloads().any(|set| was_of(&id, set));
            let what = if was_a_pod {
                "was a pod of this StatefulSet"
            } else {
                "matches no pod of this StatefulSet"
            };
            let command = members::removal(&id);
            NextStep::run(
                format!("Only if its server is gone for good, remove the voter {id}, which {what}"),
                command,
            )
        })
        .collect()
}

/// The voters that respond and are unsealed.
pub(crate) fn alive<'a>(
    membership: &'a Membership,
    observed: &'a Observation,
) -> impl Iterator<Item = &'a PodName> {
    membership
        .voters()
        .filter_map(|peer| peer.pod.as_ref())
        .filter(|pod| observed.node(pod).is_some_and(NodeView::is_unsealed))
}
