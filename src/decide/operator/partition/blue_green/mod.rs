//! Decides the next step of a blue/green upgrade or its rollback.
//!
//! One side is incoming (`rising`) and the other outgoing (`falling`). In an upgrade, green is
//! incoming. In a rollback (`RunRecord::abandoned`), blue is incoming, and the same steps undo
//! whatever the upgrade has done so far.
//!
//! The current step is not stored. It is derived from the Raft members, the leader, the Service and
//! the StatefulSets.

mod after_cutover;
mod before_promotion;
mod blue_image;
mod cutover;
mod green;
mod hook;
mod member;
mod phase;
mod public_service;
mod replicas;
mod retention;
mod server_role;
mod sides;
mod unsafe_to_stop;

#[cfg(test)]
mod tests;

use self::sides::Sides;
pub(crate) use self::{
    replicas::configure_replicas,
    retention::{disown_commands, must_retain},
    server_role::allow_labels,
    unsafe_to_stop::is_changing_over,
};
use crate::{
    decide::{
        Decision,
        facts::{leadership, start_steps_done::is_declared},
        operator::pinned_target::describe_reverted_spec,
        steps::preparing,
        world::World,
    },
    model::{
        blue_green::blue_green_run::{BlueGreenRun, Until},
        cluster::Cluster,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
        },
    },
};

/// Decides the next step, once this run controls the cluster.
#[must_use]
pub(crate) fn next(world: &World<'_>, cluster: &Cluster, run: &BlueGreenRun) -> Decision {
    let sides = match Sides::of(world, cluster, run) {
        Ok(sides) => sides,
        Err(unseen) => return move_service_without_members(world, cluster).unwrap_or(unseen),
    };
    if sides.back
        && let Some(decision) = preparing::snapshot(world)
    {
        return decision;
    }
    // Once the status and the spec both name the target, only the final cleanup remains.
    if phase::is_at_rest(&sides) && is_declared(world.run, cluster) {
        return blue_image::restore(world, &sides)
            .or_else(|| blue_image::publish(world, &sides))
            .unwrap_or_else(|| after_cutover::finish(world, cluster, &sides));
    }
    if sides.back && sides.status.removes_blue(&sides.run.green) {
        return Decision::Halt(Halt::new(
            HaltReason::NoWayBack,
            format!(
                "cannot roll back because blue ({}) is already being removed",
                sides.run.blue
            ),
        ));
    }
    if !sides.back {
        if let Some(what) = describe_reverted_spec(world.run, cluster) {
            return Decision::Halt(Halt::new(HaltReason::TargetChanged, what));
        }
        if let Some(decision) = begin(world, cluster) {
            return decision;
        }
        if let Some(decision) = phase::enter(world, &sides) {
            return decision;
        }
    }
    // Route clients to the leader first, even if green is incomplete.
    if let Some(decision) = public_service::follow_leader(world, cluster) {
        return decision;
    }
    if !world.history.is_role_refused
        && let Some(action) = allow_labels(world.run, world.observed)
    {
        return Decision::Act(action);
    }
    if !sides.back
        && let Some(decision) = green::create(world, cluster, &sides)
    {
        return decision;
    }
    if let Some(decision) = blue_image::restore(world, &sides) {
        return decision;
    }
    if let Some(decision) = cutover::next(world, &sides) {
        return decision;
    }
    if sides.back
        && let Some(decision) = replicas::move_to_target(world)
    {
        return decision;
    }
    if let Some(decision) = after_cutover::soak(world, &sides) {
        return decision;
    }
    if !sides.back && run.until < Until::Done {
        return Decision::Reached(Until::Cutover);
    }
    after_cutover::next(world, cluster, &sides)
}

/// Moves the public Service even though the Raft configuration cannot be read, which is usual
/// during a change of leader. Writes fail until the Service moves.
///
/// If one server claims to be the leader, the Service moves to its side, even if the other servers
/// do not report that leader yet. If the old leader has accepted a step-down and no server leads,
/// the Service moves to the incoming side.
fn move_service_without_members(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let observed = world.observed;
    // Both StatefulSets must be visible to be sure that only one server claims to lead.
    let both = observed.voters.known().and(observed.other_colour.known());
    both?.as_ref()?;
    if let Some(claims) = leadership::sole_claimant(observed) {
        let health = observed.node(&claims.pod.name)?.health.known()?;
        let pinned = &world.run.target.cluster_id;
        if pinned.is_none() || health.cluster_id != *pinned {
            return None;
        }
    }
    let declared = world.run.abandoned.is_some() || is_declared(world.run, cluster);
    if !declared {
        return None;
    }
    public_service::follow_leader(world, cluster)
        .filter(|decision| matches!(decision, Decision::Act(_)))
}

/// Takes the snapshot, then writes the target to the spec. From then on, green's revision matches
/// the one that the operator would compute.
fn begin(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    preparing::snapshot(world).or_else(|| declare_target(world, cluster))
}

/// Writes the run's target version and image to the spec, unless they are already there.
fn declare_target(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    (!is_declared(world.run, cluster)).then(|| Decision::Act(Action::declare(world.run)))
}
