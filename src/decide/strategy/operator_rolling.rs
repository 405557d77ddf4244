//! Rolling upgrades, rollbacks and restarts under the operator.

use crate::{
    decide::{
        Decision,
        operator::{
            at_rest::{complete, is_at_rest, is_completed, unheld},
            hand_over,
            published_progress::{publish, publish_meanwhile},
            rendering,
        },
        steps::{no_old_leader, preparing::prepare, statefulset_step},
        world::World,
    },
    model::{
        cluster::Cluster,
        names::Pool,
        run::{action::Action, intent::DriverChange},
    },
};

/// The next step, once the operator is paused.
pub(super) fn next(world: &World<'_>, cluster: &Cluster) -> Decision {
    if let Some(decision) = prepare(world, cluster) {
        return decision;
    }
    if world.driver_change == DriverChange::ToOperator {
        return rendering::start(world, cluster).unwrap_or_else(|| hand_over::next(world, cluster));
    }
    if let Some(decision) = no_old_leader::next(world) {
        return decision;
    }
    if !rendering::has_image(world.run, world.observed)
        && let Some(decision) = rendering::start(world, cluster)
    {
        return decision;
    }
    if let Some(decision) = statefulset_step::first(world) {
        return publish_meanwhile(world, cluster, decision);
    }
    // If an earlier baoctl release started the run and set the image itself, the operator may still
    // have to render the template, which causes a second rollout.
    if !is_completed(world.run, cluster)
        && let Some(decision) = rendering::start(world, cluster)
    {
        return decision;
    }
    publish(world, cluster).unwrap_or_else(|| finish(world, cluster))
}

/// Finishes the run once a single observation shows every pod healthy and on the target (S8):
/// restores the update strategy, writes the final status, and returns control to the operator.
fn finish(world: &World<'_>, cluster: &Cluster) -> Decision {
    for kind in [Pool::ReadReplicas, Pool::Voters] {
        if let Some(decision) = unheld(world, kind) {
            return decision;
        }
    }
    if is_at_rest(world, cluster) {
        return Decision::Act(Action::Relinquish);
    }
    complete(world)
}
