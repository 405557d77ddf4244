//! Keeps `status.blueGreen` in sync with the run's progress, so that an unpaused operator can
//! continue from any phase (`docs/facts/operator.md` P32).

use super::{before_promotion, sides::Sides};
use crate::{
    decide::{Decision, world::World},
    model::{
        blue_green::status::{BlueGreenPhase, BlueGreenStatus},
        kubernetes::workload::Workload,
        run::action::Action,
    },
};

/// Writes the upgrade's current phase to the status, before the first action of that phase. Returns
/// `None` if the status already has it.
///
/// `Cleanup` is not written until blue is due for removal, because an operator that sees that phase
/// removes blue immediately.
pub(super) fn enter(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let phase = present(world, sides);
    if sides.status.phase.as_ref() == Some(&phase)
        && sides.status.green_revision.as_ref() == Some(&sides.run.green)
    {
        return None;
    }
    Some(write(world, sides, phase))
}

/// The action that writes `phase` and this run's revisions to the status.
pub(super) fn write(world: &World<'_>, sides: &Sides<'_>, phase: BlueGreenPhase) -> Decision {
    let status = BlueGreenStatus {
        blue_revision: Some(sides.run.blue.clone()),
        // A cluster that was never upgraded has no `blueImage` yet, so use the run's original
        // image.
        blue_image: sides
            .status
            .blue_image
            .clone()
            .or_else(|| world.run.from_image.clone()),
        green_revision: Some(sides.run.green.clone()),
        ..sides.status.clone()
    };
    Decision::Act(Action::WritePhase {
        status: Box::new(status.entering(phase, world.observed.at)),
    })
}

/// Returns the phase that the observation implies, or the stored phase if that is further along. A
/// problem during a phase is reported, but does not move the phase back.
fn present(world: &World<'_>, sides: &Sides<'_>) -> BlueGreenPhase {
    let seen = derive_phase(world, sides);
    match &sides.status.phase {
        Some(written)
            if sides.status.green_revision.as_ref() == Some(&sides.run.green)
                && written.rank() > seen.rank() =>
        {
            written.clone()
        }
        // The write of `Idle` was interrupted after its first request, which removes green's revision.
        Some(BlueGreenPhase::Cleanup) if sides.members_of(&sides.falling).next().is_none() => {
            BlueGreenPhase::Cleanup
        }
        _ => seen,
    }
}

fn derive_phase(world: &World<'_>, sides: &Sides<'_>) -> BlueGreenPhase {
    let rising = &sides.rising;
    let falling = &sides.falling;
    let all = |has: fn(Option<bool>) -> bool| rising.names.iter().all(|pod| has(sides.vote(pod)));
    let held = before_promotion::is_held(sides);
    if !held && all(|vote| vote == Some(true)) {
        return BlueGreenPhase::DemotingBlue;
    }
    if !held && sides.votes(rising) || !sides.votes(falling) {
        return BlueGreenPhase::Promoting;
    }
    if !all(|vote| vote.is_some()) {
        return BlueGreenPhase::DeployingGreen;
    }
    if !before_promotion::incoming_blockers(world, sides).is_empty() {
        return BlueGreenPhase::JoiningMesh;
    }
    let is_syncing = sides.status.phase == Some(BlueGreenPhase::Syncing);
    if is_syncing && before_promotion::gate(world, sides).is_none() {
        BlueGreenPhase::Promoting
    } else {
        BlueGreenPhase::Syncing
    }
}

/// Whether the status is idle and names the run's target revision as blue, and the servers that the
/// run replaces have stopped and left Raft.
pub(super) fn is_at_rest(sides: &Sides<'_>) -> bool {
    sides.status.is_idle()
        && sides.status.green_revision.is_none()
        && sides.status.blue_revision.as_ref() == Some(sides.rising.revision)
        && (sides.back || sides.rising.set.is_some())
        && sides.falling.set.is_none_or(has_stopped)
        && sides.members_of(&sides.falling).next().is_none()
}

/// Whether the StatefulSet was scaled to 0, and Kubernetes will not remove any more of its pods.
///
/// Some pods can remain. With `OrderedReady`, Kubernetes deletes an unready pod only if all pods
/// with a lower ordinal are Ready (`docs/facts/kubernetes.md` K30). Two unready pods therefore stay
/// until their StatefulSet is deleted, which baoctl does only after the status is idle again.
pub(super) fn has_stopped(set: &Workload) -> bool {
    let Some(highest) = set.pods.iter().max_by_key(|pod| pod.ordinal) else {
        return set.replicas == 0;
    };
    let mut others = set.pods.iter().filter(|pod| pod.pod != highest.pod);
    set.replicas == 0
        && set.ordered_ready
        && !highest.ready
        && !highest.terminating
        && others.any(|pod| !pod.ready || pod.terminating)
}
