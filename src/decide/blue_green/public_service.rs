//! The public Service, through which clients come: it follows the leader's
//! colour.

use super::colours::{Colours, Side};
use crate::{
    decide::{
        Decision,
        facts::{leadership, pod_state},
        safety::gates,
        world::World,
    },
    model::{action::Action, blocker::Blocker, cluster::Cluster, names::PodName},
};

/// Keeps the clients where the leader is.
///
/// Elsewhere they meet standbys whose connection to their leader is gone
/// (`docs/facts/operator.md` P39), and writes fail. The new leader's own word is
/// enough, where nobody else says the same of itself: the others name it 14-370
/// ms later, at 6 of 11 step-downs on real servers, and its member list is not
/// read before they do.
pub(super) fn led(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let (rising, falling) = world.run.rising_and_falling()?;
    let rising = Side::of(world, cluster, rising);
    let falling = Side::of(world, cluster, falling);
    match leadership::sole_claimant(world.observed) {
        Some(leader) if rising.owns(&leader.pod.name) => moved(world, &rising),
        // It leads on although clients have gone ahead. Nothing waits for their way
        // back, least of all to pods that say nothing: whom they meet forwards to it.
        Some(leader) if falling.owns(&leader.pod.name) => {
            let open = world.history.pending_step_down().is_some();
            let back = || moved(world, &falling).filter(|next| matches!(next, Decision::Act(_)));
            let says = |pod: &PodName| {
                let node = world.observed.node(pod);
                node.is_some_and(|node| node.health.known().is_some())
            };
            (!open && falling.names.iter().all(says))
                .then(back)
                .flatten()
        }
        Some(_) => None,
        None => has_let_go(world, &falling)
            .then(|| moved(world, &rising))
            .flatten(),
    }
}

/// The last leader of the colour that falls has accepted to step down. From then on
/// it serves nobody, however long it takes (`docs/facts/openbao.md` O10), and only
/// the other colour can follow. The endpoints take 45-65 ms to change, which is as
/// much less without writes where they have by the time that somebody leads.
fn has_let_go(world: &World<'_>, falling: &Side<'_>) -> bool {
    let nobody = leadership::claimants(world.observed).next().is_none();
    let pending = world.history.pending_step_down();
    nobody && pending.is_some_and(|asked| asked.accepted && falling.owns(&asked.node.name))
}

/// The Service selects this colour, once all of it takes clients.
fn moved(world: &World<'_>, to: &Side<'_>) -> Option<Decision> {
    let parts = world.observed.colour_parts.known()?.as_ref()?;
    let public_service = parts.public_service.as_ref()?;
    if public_service.revision.as_ref() == Some(to.revision) {
        return None;
    }
    let away: Vec<Blocker> = to
        .names
        .iter()
        .filter_map(|name| unready(to, name))
        .collect();
    Some(if away.is_empty() {
        Decision::Act(Action::MoveService {
            revision: to.revision.clone(),
        })
    } else {
        Decision::Wait { blockers: away }
    })
}

/// The endpoints are those of the colour that rises, and no others.
pub(super) fn followed(colours: &Colours<'_>) -> Option<Decision> {
    let public_service = colours.parts.public_service.as_ref()?;
    let rising = &colours.rising;
    let serves = |pod: &PodName| {
        let mut endpoints = public_service.endpoints.iter();
        endpoints.any(|endpoint| endpoint.ready && endpoint.pod.name == *pod)
    };
    let missing = rising
        .names
        .iter()
        .filter(|pod| unready(rising, pod).is_none() && !serves(pod));
    let strange = public_service
        .endpoints
        .iter()
        .map(|endpoint| &endpoint.pod.name)
        .filter(|pod| !rising.owns(pod));
    let pods: Vec<PodName> = missing.chain(strange).cloned().collect();
    (!pods.is_empty()).then(|| Decision::wait(Blocker::EndpointsLag { pods }))
}

/// What keeps a pod of this name from taking clients.
fn unready(rising: &Side<'_>, name: &PodName) -> Option<Blocker> {
    let mut pods = rising.pods().iter();
    match pods.find(|pod| pod.pod.name == *name) {
        None => Some(gates::missing(name, rising.set)),
        Some(pod) if pod.terminating => Some(Blocker::PodTerminating {
            pod: name.clone(),
            why: pod_state::kept_by(pod),
        }),
        Some(pod) if !pod.ready => Some(pod_state::not_ready(pod)),
        Some(_) => None,
    }
}
