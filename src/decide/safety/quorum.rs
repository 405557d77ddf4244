//! What a disturbance would leave of the quorum of the voter list: replicas are
//! not voters.
//!
//! A peer that was never removed votes for ever. With two dead ones beside three
//! pods the quorum is three, and each restart of a pod stops every write.

use crate::{
    decide::{
        facts::{downtime, leadership, members},
        world::World,
    },
    model::{
        blocker::Blocker,
        fact::Fact,
        names::PodName,
        next_step::NextStep,
        node::NodeView,
        observation::Observation,
        raft::{self, Membership},
        workload::Workload,
    },
};

/// What speaks against taking a voter away now: a voter that is no pod, or too
/// few alive. `down` is the one that is to be taken, where it is down already.
#[must_use]
pub fn margin(world: &World<'_>, down: Option<&PodName>) -> Option<Blocker> {
    world.observed.voters.known()?;
    if let Some(blocker) = stranger(world) {
        return Some(blocker);
    }
    let membership = world.observed.membership.known()?;
    let count = membership.voters().count();
    // One or two voters lose quorum by consent (`--allow-downtime`).
    if count <= 1 || (count == 2 && downtime::is_accepted(world.run)) {
        return None;
    }
    let alive = alive(membership, world.observed)
        .filter(|pod| Some(*pod) != down)
        .count();
    let left = alive.saturating_sub(usize::from(down.is_none()));
    let needed = raft::quorum(count);
    (left < needed).then_some(Blocker::NoQuorumMargin {
        alive,
        voters: count,
        needed,
    })
}

/// The wait while voters are listed that are no pods, or the list is not seen.
#[must_use]
pub fn stranger(world: &World<'_>) -> Option<Blocker> {
    let membership = match &world.observed.membership {
        Fact::Known(membership) => membership,
        // Only the active node's list counts; without one that is the reason.
        Fact::Unknown(why) => {
            return Some(leadership::leader(world.observed).err().unwrap_or_else(|| {
                Blocker::Unseen {
                    what: "the raft membership".to_owned(),
                    why: why.clone(),
                }
            }));
        }
    };
    let ids = strangers(membership, world.observed);
    (!ids.is_empty()).then_some(Blocker::VotersAreNoPods { ids })
}

/// The ids of voters that are no pod of the StatefulSet of either colour, or not
/// the only one of their pod.
#[must_use]
pub fn strangers(membership: &Membership, observed: &Observation) -> Vec<String> {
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

/// What to type for each stranger, with what is known of it. Nothing where the other
/// colour was not seen, or a server that answers is no member by any name: one of the
/// strangers may be that one.
pub(crate) fn removal_steps(membership: &Membership, observed: &Observation) -> Vec<NextStep> {
    let is_unlisted = |pod: PodName| {
        let serves = observed.node(&pod).is_some_and(NodeView::is_unsealed);
        serves && membership.peer(&pod).is_none()
    };
    // An unreadable record may be that of a blue/green run, whose servers would be the strangers.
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
    strangers(membership, observed)
        .into_iter()
        .map(|id| {
            let was_a_pod = observed.workloads().any(|set| was_of(&id, set));
            let what = if was_a_pod {
                "was a pod of this StatefulSet"
            } else {
                "was never a pod of this StatefulSet"
            };
            let command = members::removal(&id);
            NextStep::run(format!("To remove the voter {id}, which {what}"), command)
        })
        .collect()
}

/// Voters that answer, unsealed.
pub fn alive<'a>(
    membership: &'a Membership,
    observed: &'a Observation,
) -> impl Iterator<Item = &'a PodName> {
    membership
        .voters()
        .filter_map(|peer| peer.pod.as_ref())
        .filter(|pod| observed.node(pod).is_some_and(NodeView::is_unsealed))
}
