//! Injects bugs into upgrade decisions.

use std::time::Duration;

use super::{
    Decision,
    facts::{leadership, pod_failure},
    operator::partition::blue_green,
    world::World,
};
use crate::{
    bugs::{self, Bug},
    model::{
        kubernetes::workload::{UpdateStrategy, Workload},
        names::{PodRef, Pool},
        run::{
            action::{Action, ReleaseBy},
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
    },
};

/// The operator's step-down timeout, which it counts from the start of the upgrade.
const STEP_DOWN: Duration = Duration::from_secs(60);

/// Alters a decision according to the enabled bug.
pub(super) fn mutate(decision: Decision, world: &World<'_>) -> Decision {
    let Some(voters) = world.observed.voters.known() else {
        return decision;
    };
    blue_green::mutate(&decision, world)
        .or_else(|| rolled_back(world, voters))
        .or_else(|| asked_early(&decision, world, voters))
        .or_else(|| taken_early(&decision, world, voters))
        .or_else(|| given_up(&decision, world))
        .unwrap_or(decision)
}

fn rolled_back(world: &World<'_>, voters: &Workload) -> Option<Decision> {
    let broken = voters
        .pods
        .iter()
        .any(|pod| pod_failure::class(pod).is_some());
    let forward = world.run.target.is_image(voters.image.as_deref());
    let image = world.run.from_image.clone()?;
    (bugs::has(Bug::RollsBackAnywhere) && broken && forward).then_some(Decision::Act(
        Action::SetImage {
            pool: Pool::Voters,
            image,
        },
    ))
}

/// Steps down the leader when the correct action is to replace a pod.
fn asked_early(decision: &Decision, world: &World<'_>, voters: &Workload) -> Option<Decision> {
    if !matches!(decision, Decision::Act(Action::Release { .. }))
        || !world.history.step_downs.is_empty()
    {
        return None;
    }
    let leader = leadership::claimants(world.observed).next()?;
    let new = |image: &Option<String>| world.run.target.is_image(image.as_deref());
    let begun = voters.pods.iter().any(|pod| new(&pod.image));
    let asks = (bugs::has(Bug::StepsDownWhoever) && voters.replicas > 1)
        || (bugs::has(Bug::StepsDownEarly) && begun && !new(&leader.image))
        || (bugs::has(Bug::StepsDownTheOnly) && voters.replicas == 1);
    asks.then(|| {
        Decision::Act(Action::StepDown {
            node: leader.pod.clone(),
        })
    })
}

/// Replaces the leader's pod before leadership has moved.
fn taken_early(decision: &Decision, world: &World<'_>, voters: &Workload) -> Option<Decision> {
    let asked = world.history.step_downs.last().map(|last| &last.node);
    let unled = leadership::leader(world.observed).is_err();
    let node = match decision {
        Decision::Act(Action::StepDown { node }) => {
            let again = world
                .history
                .step_downs
                .iter()
                .any(|past| past.node == *node);
            let taken =
                bugs::has(Bug::TakesTheLeader) || (bugs::has(Bug::OldStepDownWillDo) && again);
            taken.then_some(node)?
        }
        Decision::Wait { .. } => {
            let taken = bugs::has(Bug::QueuedForMoved) || (bugs::has(Bug::NobodyForMoved) && unled);
            let there = |node: &&PodRef| voters.pods.iter().any(|pod| pod.pod == **node);
            let let_go = |node: &&PodRef| world.history.released.contains_key(&node.uid);
            asked.filter(|node| taken && there(node) && !let_go(node))?
        }
        _ => return None,
    };
    let ordinal = voters.pods.iter().find(|pod| pod.pod == *node)?.ordinal;
    Some(Decision::Act(Action::Release {
        pool: Pool::Voters,
        pod: node.clone(),
        by: match voters.strategy {
            UpdateStrategy::RollingUpdate { .. } => ReleaseBy::Partition(ordinal),
            UpdateStrategy::OnDelete => ReleaseBy::Eviction,
        },
    }))
}

/// Halts the run when the correct action is a step-down.
fn given_up(decision: &Decision, world: &World<'_>) -> Option<Decision> {
    let Decision::Act(Action::StepDown { node }) = decision else {
        return None;
    };
    let age = world.observed.at.duration_since(world.run.started_at);
    let late = Duration::try_from(age).is_ok_and(|age| age > STEP_DOWN);
    let gives_up = (bugs::has(Bug::StepDownDeadlineOfRun) && late)
        || (bugs::has(Bug::NeverAsksAgain) && !world.history.step_downs.is_empty());
    gives_up.then(|| {
        let blocker = Blocker::SteppingDown {
            node: node.name.clone(),
        };
        Decision::Halt(Halt::new(HaltReason::StepDownFailed, blocker.to_string()))
    })
}
