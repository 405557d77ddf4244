//! Injects bugs into blue/green decisions.

use crate::{
    bugs::{self, Bug},
    decide::{
        Decision,
        facts::{leadership, pod_failure},
        operator::partition::blue_green::sides::Sides,
        world::World,
    },
    model::{
        blue_green::status::BlueGreenPhase,
        names::PodName,
        run::{
            action::{Action, ColourPart, MemberChange},
            blocker::Blocker,
        },
    },
};

/// Returns the faulty decision of the enabled bug, or `None` if the bug does not apply.
pub(crate) fn mutate(decision: &Decision, world: &World<'_>) -> Option<Decision> {
    let run = world.run.blue_green.as_ref()?;
    let cluster = world.observed.cluster.known()?;
    let sides = Sides::of(world, cluster, run).ok()?;
    emptied(world, &sides)
        .or_else(|| promoted_early(decision, world, &sides))
        .or_else(|| demoted_early(decision, world, &sides))
        .or_else(|| removed(decision, world, &sides))
        .or_else(|| served_early(decision, &sides))
        .or_else(|| stepped_down_early(decision, world, &sides))
        .or_else(|| dropped(decision, &sides))
}

/// Scales green to zero as soon as one of its pods fails.
fn emptied(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let broken = |pod| pod_failure::class(pod).is_some();
    let set = sides.rising.set.filter(|set| set.replicas > 0)?;
    let gives_up = bugs::has(Bug::DropsBrokenGreen)
        && world.run.abandoned.is_none()
        && set.pods.iter().any(broken);
    gives_up.then(|| {
        Decision::Act(Action::ScaleToNone {
            revision: sides.rising.revision.clone(),
        })
    })
}

fn change(world: &World<'_>, member: &PodName, change: MemberChange) -> Option<Decision> {
    let leader = leadership::leader(world.observed).ok()?;
    Some(Decision::Act(Action::ChangeMember {
        leader: leader.pod.pod.clone(),
        member: member.clone(),
        change,
    }))
}

/// Promotes the first available green server without waiting for the others or for the hook.
fn promoted_early(decision: &Decision, world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let runs_hook = matches!(decision, Decision::Act(Action::RunHook { .. }));
    if !runs_hook && !matches!(decision, Decision::Wait { .. } | Decision::Halt(_)) {
        return None;
    }
    let mut pods = sides.rising.pods().iter();
    let is_member = |name: &PodName| sides.vote(name) == Some(false);
    let pod = if bugs::has(Bug::PromotesAsTheyJoin)
        || (runs_hook && bugs::has(Bug::PromotesBeforeTheHook))
    {
        pods.find(|pod| is_member(&pod.pod.name))?
    } else if bugs::has(Bug::ReadyForJoined) {
        pods.find(|pod| pod.ready && sides.vote(&pod.pod.name).is_none())?
    } else {
        return None;
    };
    change(world, &pod.pod.name, MemberChange::Promote)
}

/// Demotes blue while green's promotions are still pending, or demotes green after some blue
/// members were removed.
fn demoted_early(decision: &Decision, world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let leader = leadership::leader(world.observed).ok()?;
    let votes = |pod: &&PodName| **pod != leader.pod.pod.name && sides.vote(pod) == Some(true);
    let asked = |blocker: &Blocker| matches!(blocker, Blocker::VotePending { vote: true, .. });
    let pod = match decision {
        Decision::Wait { blockers }
            if bugs::has(Bug::AskedForPromoted) && blockers.iter().all(asked) =>
        {
            sides.falling.names.iter().find(votes)?
        }
        Decision::Act(Action::ChangeMember {
            change: MemberChange::Remove,
            ..
        }) if bugs::has(Bug::BackFromCleanup)
            && sides.members_of(&sides.falling).count() < sides.falling.names.len() =>
        {
            sides.rising.names.iter().find(votes)?
        }
        _ => return None,
    };
    change(world, pod, MemberChange::Demote)
}

/// Removes the wrong Raft member, removes a voter, or skips a removal.
fn removed(decision: &Decision, world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let Decision::Act(Action::ChangeMember {
        member,
        change: kind,
        ..
    }) = decision
    else {
        return None;
    };
    let falls = sides.falling.owns(member);
    match kind {
        MemberChange::Demote if falls && bugs::has(Bug::RemovesVoters) => {
            change(world, member, MemberChange::Remove)
        }
        MemberChange::Remove if sides.back && bugs::has(Bug::RemovesBlueAnyway) => {
            change(world, sides.rising.names.first()?, MemberChange::Remove)
        }
        MemberChange::Remove if bugs::has(Bug::LeavesPeers) => {
            let set = sides.falling.set?;
            Some(Decision::Act(if set.replicas > 0 {
                Action::ScaleToNone {
                    revision: sides.falling.revision.clone(),
                }
            } else {
                Action::Relinquish
            }))
        }
        _ => None,
    }
}

/// Switches traffic to green based on the phase, even if blue still has the leader.
fn served_early(decision: &Decision, sides: &Sides<'_>) -> Option<Decision> {
    let public_service = sides.parts.public_service.as_ref()?;
    let early = bugs::has(Bug::ServesByPhase)
        && matches!(decision, Decision::Act(Action::ChangeMember { .. }))
        && sides.status.phase == Some(BlueGreenPhase::DemotingBlue)
        && public_service.revision.as_ref() != Some(sides.rising.revision);
    early.then(|| {
        Decision::Act(Action::MoveService {
            revision: sides.rising.revision.clone(),
        })
    })
}

/// Steps down the leader while other servers of its StatefulSet are still voters.
fn stepped_down_early(
    decision: &Decision,
    world: &World<'_>,
    sides: &Sides<'_>,
) -> Option<Decision> {
    let Decision::Act(Action::ChangeMember {
        leader,
        change: MemberChange::Demote,
        ..
    }) = decision
    else {
        return None;
    };
    let early = bugs::has(Bug::StepsDownAmongBlue)
        && sides.falling.owns(&leader.name)
        && world.history.step_downs.is_empty();
    early.then(|| {
        Decision::Act(Action::StepDown {
            node: leader.clone(),
        })
    })
}

/// Deletes volumes before their Raft members are removed.
fn dropped(decision: &Decision, sides: &Sides<'_>) -> Option<Decision> {
    let early = bugs::has(Bug::VolumesFirst)
        && matches!(
            decision,
            Decision::Act(Action::ChangeMember {
                change: MemberChange::Remove,
                ..
            })
        )
        && sides
            .volumes(&sides.falling)
            .iter()
            .any(|volume| !volume.terminating);
    early.then(|| {
        Decision::Act(Action::DeletePart {
            revision: sides.falling.revision.clone(),
            part: ColourPart::Volumes,
        })
    })
}
