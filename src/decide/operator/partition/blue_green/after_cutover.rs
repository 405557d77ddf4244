//! The steps after the cutover: wait for the soak period, remove the outgoing servers from Raft,
//! delete their resources, and return control to the operator. The outgoing side (`falling`) is
//! blue in an upgrade and green in a rollback.

use std::time::Duration;

use super::{before_promotion, cutover, hook, member, phase, replicas, retention, sides::Sides};
use crate::{
    decide::{
        Decision,
        facts::{pod_state, target_reached::is_idle_on},
        operator::partition::at_rest,
        safety::{gates, quorum, services},
        world::World,
    },
    model::{
        blue_green::{
            green,
            status::{BlueGreenPhase, BlueGreenStatus},
        },
        cluster::Cluster,
        kubernetes::workload::Workload,
        run::{
            action::{Action, ColourPart, MemberChange},
            blocker::Blocker,
        },
    },
};

/// The next step of the soak period. Returns `None` once it is over, and during a rollback.
pub(super) fn soak(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    if sides.back {
        return None;
    }
    if let Some(decision) = cutover::record_cutover(world, sides) {
        return Some(decision);
    }
    let needed = Duration::from_secs(sides.run.soak_s);
    let since = sides.run.cut_over_at?;
    let soaked = Duration::try_from(world.observed.at.duration_since(since)).unwrap_or_default();
    (soaked < needed).then(|| {
        Decision::wait(Blocker::Soaking {
            soaked_ms: gates::millis(soaked),
            needed_ms: gates::millis(needed),
        })
    })
}

/// Removes the outgoing servers from Raft, scales their StatefulSet to 0, and then records the
/// incoming revision as blue in the status.
pub(super) fn next(world: &World<'_>, cluster: &Cluster, sides: &Sides<'_>) -> Decision {
    if sides.back {
        // Restore the old version in the spec. This is safe only now that blue leads and green has
        // no voters, because an operator that sees the old version immediately deletes green
        // (`docs/facts/operator.md` P33).
        if let Some(decision) = super::declare_target(world, cluster) {
            return decision;
        }
        // Set the status to idle before removing green. In any other phase, an unpaused operator
        // would send clients to green while it is being removed, regardless of who holds the lock
        // (P32).
        if !sides.status.is_idle() {
            return write_idle_status(world, sides);
        }
    } else if sides.status.phase != Some(BlueGreenPhase::Cleanup) {
        // Check the incoming side first: once `Cleanup` is written, a rollback is no longer
        // possible.
        let blockers = health_blockers(world, sides);
        if !blockers.is_empty() {
            return Decision::Wait { blockers };
        }
        return phase::write(world, sides, BlueGreenPhase::Cleanup);
    }
    if let Some(decision) = retention::policy_change(sides) {
        return decision;
    }
    if let Some(decision) = member::remove(world, sides) {
        return decision;
    }
    if let Some(set) = sides.falling.set {
        if set.replicas > 0 {
            return Decision::Act(Action::ScaleToNone {
                revision: sides.falling.revision.clone(),
            });
        }
        if !phase::has_stopped(set) {
            return wait_for_stop(set);
        }
    }
    write_idle_status(world, sides)
}

/// Writes an idle status that names the incoming revision as blue and has no green revision.
fn write_idle_status(world: &World<'_>, sides: &Sides<'_>) -> Decision {
    let image = world.run.target.image.clone();
    Decision::Act(Action::WritePhase {
        status: Box::new(BlueGreenStatus::at_rest(
            sides.rising.revision.clone(),
            Some(image),
        )),
    })
}

/// The reasons why the incoming servers cannot yet serve the cluster on their own.
fn health_blockers(world: &World<'_>, sides: &Sides<'_>) -> Vec<Blocker> {
    let trouble = before_promotion::incoming_blockers(world, sides);
    if trouble.is_empty() {
        let mut blockers = before_promotion::out_of_step(world, sides);
        blockers.extend(services::leader_unreached(world));
        blockers
    } else {
        trouble
    }
}

fn wait_for_stop(set: &Workload) -> Decision {
    // Report the terminating pods or, if there are none, the next one to be deleted. Kubernetes
    // deletes them one at a time, highest ordinal first.
    let next = set.pods.iter().max_by_key(|pod| pod.ordinal);
    let terminating = set.pods.iter().filter(|pod| pod.terminating);
    let mut going: Vec<_> = terminating.collect();
    if going.is_empty() {
        going.extend(next);
    }
    let blockers: Vec<Blocker> = going
        .into_iter()
        .map(|pod| Blocker::PodTerminating {
            pod: pod.pod.name.clone(),
            why: pod_state::kept_by(pod),
        })
        .collect();
    Decision::Wait { blockers }
}

/// The final steps, once the status names the incoming revision as blue: record the current
/// version, delete the remaining outgoing resources, and return control to the operator.
pub(super) fn finish(world: &World<'_>, cluster: &Cluster, sides: &Sides<'_>) -> Decision {
    // Rewrite the server configuration before waiting for any pod. Green's initial configuration
    // tells a server to join blue's pods, which are now gone. A server that has lost its data could
    // not rejoin with that configuration.
    if let Some(action) = voter_config(cluster, sides) {
        return Decision::Act(action);
    }
    let version = world.run.target.version.to_string();
    if !is_idle_on(cluster, &version) {
        // Complete the run only if the same observation shows both that every incoming pod is
        // healthy and that Raft has no unexpected member (S8).
        let mut blockers = health_blockers(world, sides);
        blockers.extend(quorum::stranger(world));
        if !blockers.is_empty() {
            return Decision::Wait { blockers };
        }
        // Promote any incoming server that was demoted after the phase was written.
        let names = &sides.rising.names;
        if let Some(decision) = member::change_role(world, sides, names, MemberChange::Promote) {
            return decision;
        }
        if let Some(decision) = replicas::finish(world) {
            return decision;
        }
        return at_rest::complete(world);
    }
    let falling = &sides.falling;
    let delete = |part| {
        Decision::Act(Action::DeletePart {
            revision: falling.revision.clone(),
            part,
        })
    };
    if let Some(set) = falling.set {
        return retention::prepare_deletion(sides, set)
            .unwrap_or_else(|| delete(ColourPart::StatefulSet));
    }
    // Delete the outgoing ConfigMap, unless its StatefulSet has no revision suffix. The operator
    // uses the ConfigMap of that StatefulSet for every revision.
    if sides.config(falling).is_some() && falling.revision.controller_revision().is_none() {
        return delete(ColourPart::ConfigMap);
    }
    // Delete the outgoing claims unless they must be kept. If green's claims remained after a
    // rollback, they would block the next upgrade (`docs/facts/openbao.md` O26).
    let mut volumes = sides.volumes(falling).iter();
    if volumes.any(|volume| !volume.terminating && !retention::is_kept(sides, volume)) {
        return delete(ColourPart::Volumes);
    }
    hook::delete_job(world).unwrap_or(Decision::Act(Action::Relinquish))
}

/// Rewrites the incoming side's configuration as a voter's, if it still tells the servers to join
/// blue's pods as non-voters. The operator would make the same change, but it may stay paused or
/// not be running.
///
/// No pod restarts, because servers read the file only at startup and the pod template does not
/// change.
fn voter_config(cluster: &Cluster, sides: &Sides<'_>) -> Option<Action> {
    let file = sides.config(&sides.rising)?;
    green::voter_config(&file.text, &cluster.reference.name).map(|_| Action::WriteVoterConfig {
        revision: sides.rising.revision.clone(),
    })
}
