//! After the cutover: the time of watching, then the colour that falls goes,
//! members first, and the resource is given back.

use std::time::Duration;

use super::{
    before_promotion, colours::Colours, cutover, hook, member, phase, replicas, retention,
};
use crate::{
    decide::{
        Decision,
        facts::pod_state,
        operator::at_rest::{self, at_rest_with},
        safety::{gates, quorum, services},
        world::World,
    },
    model::{
        action::{Action, ColourPart, MemberChange},
        blocker::Blocker,
        blue_green::{BlueGreenPhase, BlueGreenStatus},
        cluster::Cluster,
        green,
        workload::Workload,
    },
};

/// The verification period; `None` once it is over, and on the way back.
pub(super) fn soaked(world: &World<'_>, colours: &Colours<'_>) -> Option<Decision> {
    if colours.back {
        return None;
    }
    if let Some(decision) = cutover::remembered(world, colours) {
        return Some(decision);
    }
    let needed = Duration::from_secs(colours.run.soak_s);
    let since = colours.run.cut_over_at?;
    let soaked = Duration::try_from(world.observed.at.duration_since(since)).unwrap_or_default();
    (soaked < needed).then(|| {
        Decision::wait(Blocker::Soaking {
            soaked_ms: gates::millis(soaked),
            needed_ms: gates::millis(needed),
        })
    })
}

/// The members of the colour that falls go, then its pods, then it is the
/// other's name that the resource calls blue.
pub(super) fn next(world: &World<'_>, cluster: &Cluster, colours: &Colours<'_>) -> Decision {
    if colours.back {
        // Not before blue leads and green has no vote: an operator that finds
        // the version put back deletes green at once (`docs/facts/operator.md`
        // P33).
        if let Some(decision) = super::declared(world, cluster) {
            return decision;
        }
        // In any other phase an operator that is un-paused sends the clients to green while
        // that is removed, whoever holds the lock (P32).
        if !colours.status.is_idle() {
            return at_rest(world, colours);
        }
    } else if colours.status.phase != Some(BlueGreenPhase::Cleanup) {
        // From here on there is no way back.
        let blockers = sound(world, colours);
        if !blockers.is_empty() {
            return Decision::Wait { blockers };
        }
        return phase::write(world, colours, BlueGreenPhase::Cleanup);
    }
    if let Some(decision) = retention::policy_change(colours) {
        return decision;
    }
    if let Some(decision) = member::removed(world, colours) {
        return decision;
    }
    if let Some(set) = colours.falling.set {
        if set.replicas > 0 {
            return Decision::Act(Action::ScaleToNone {
                revision: colours.falling.revision.clone(),
            });
        }
        if !phase::has_stopped(set) {
            return stopping(set);
        }
    }
    at_rest(world, colours)
}

/// The resource calls the colour that rose blue, and names no other.
fn at_rest(world: &World<'_>, colours: &Colours<'_>) -> Decision {
    let image = world.run.target.image.clone();
    Decision::Act(Action::WritePhase {
        status: Box::new(BlueGreenStatus::at_rest(
            colours.rising.revision.clone(),
            Some(image),
        )),
    })
}

/// What speaks against the colour that rose carrying the cluster alone.
fn sound(world: &World<'_>, colours: &Colours<'_>) -> Vec<Blocker> {
    let trouble = before_promotion::trouble(world, colours);
    if trouble.is_empty() {
        let mut blockers = before_promotion::out_of_step(world, colours);
        blockers.extend(services::leader_unreached(world));
        blockers
    } else {
        trouble
    }
}

fn stopping(set: &Workload) -> Decision {
    // The highest goes first, and the next once it is gone.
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

/// The colour that rose is the cluster's; what is left is the version that is
/// current, what is left of the other, and the resource itself.
pub(super) fn last(world: &World<'_>, cluster: &Cluster, colours: &Colours<'_>) -> Decision {
    // Before any wait for pods: with the old configuration, an empty server cannot rejoin.
    if let Some(action) = voter_config(cluster, colours) {
        return Decision::Act(action);
    }
    let version = world.run.target.version.to_string();
    if !at_rest_with(cluster, &version) {
        // Every pod of the colour that rose is fine in this one observation, and
        // nobody else is in the list (S8).
        let mut blockers = sound(world, colours);
        blockers.extend(quorum::stranger(world));
        if !blockers.is_empty() {
            return Decision::Wait { blockers };
        }
        // Somebody may have taken a vote since the phase was written.
        let names = &colours.rising.names;
        if let Some(decision) = member::changed(world, colours, names, MemberChange::Promote) {
            return decision;
        }
        if let Some(decision) = replicas::at_rest(world) {
            return decision;
        }
        return at_rest::complete(world);
    }
    let falling = &colours.falling;
    let delete = |part| {
        Decision::Act(Action::DeletePart {
            revision: falling.revision.clone(),
            part,
        })
    };
    if let Some(set) = falling.set {
        return retention::before_deletion(colours, set)
            .unwrap_or_else(|| delete(ColourPart::StatefulSet));
    }
    // The operator keeps the ConfigMap of an unrevisioned blue for every revision.
    if colours.config(falling).is_some() && falling.revision.controller_revision().is_none() {
        return delete(ColourPart::ConfigMap);
    }
    // Green's claims would block the next attempt (`docs/facts/openbao.md` O26).
    let mut volumes = colours.volumes(falling).iter();
    if volumes.any(|volume| !volume.terminating && !retention::is_kept(colours, volume)) {
        return delete(ColourPart::Volumes);
    }
    hook::cleared(world).unwrap_or(Decision::Act(Action::Relinquish))
}

/// Green was created to join blue's pods as a non-voter. The operator corrects that once it
/// runs, but it may stay paused or absent. Servers read the file only when their pod starts, and
/// the pod template does not change, so no pod restarts.
fn voter_config(cluster: &Cluster, colours: &Colours<'_>) -> Option<Action> {
    let file = colours.config(&colours.rising)?;
    green::voter_config(&file.text, &cluster.reference.name).map(|_| Action::WriteVoterConfig {
        revision: colours.rising.revision.clone(),
    })
}
