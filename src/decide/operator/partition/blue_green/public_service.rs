//! Points the public Service, which clients use, at the side (blue or green) that has the leader.
//! The operator's other Services that select a revision move with it (`docs/facts/operator.md` P61).
//! The incoming side is green in an upgrade and blue in a rollback; the other side is outgoing.

use super::sides::{Side, Sides};
use crate::{
    decide::{
        Decision,
        facts::{leadership, pod_state},
        safety::gates,
        world::World,
    },
    model::{
        cluster::Cluster,
        explanation::Cause,
        fact::Fact,
        names::PodName,
        run::{action::Action, blocker::Blocker},
    },
};

/// Keeps the Service on the leader's side.
///
/// If the Service selects the other side, clients reach standbys that have lost their connection to
/// the leader (`docs/facts/operator.md` P39), and writes fail.
///
/// The Service therefore moves as soon as exactly one server claims to lead. Waiting for the other
/// servers to agree, which baoctl does before it reads the Raft configuration, would prolong the
/// outage. In 6 of 11 step-downs on real servers, that agreement came 14-370 ms later.
pub(super) fn follow_leader(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let (rising, falling) = world.run.rising_and_falling()?;
    let rising = Side::of(world, cluster, rising);
    let falling = Side::of(world, cluster, falling);
    match leadership::sole_claimant(world.observed) {
        Some(leader) if rising.owns(&leader.pod.name) => move_to(world, &rising),
        // The outgoing side still leads, so move the Service back to it if the Service has already
        // moved. If that is not possible now, for example because a pod does not respond, continue
        // without waiting. The incoming standbys forward requests to this leader.
        Some(leader) if falling.owns(&leader.pod.name) => {
            let open = world.history.pending_step_down().is_some();
            move_to(world, &falling).filter(|next| !open && matches!(next, Decision::Act(_)))
        }
        Some(_) => None,
        None => has_stepped_down(world, &falling)
            .then(|| move_to(world, &rising))
            .flatten(),
    }
}

/// Whether the outgoing leader has accepted a step-down and no server leads yet.
///
/// The Service can move at this point. The old leader serves no more requests, however long the
/// step-down takes (`docs/facts/openbao.md` O10), and only an incoming server can become the next
/// leader. Moving early shortens the write outage by the 45-65 ms that the endpoints take to
/// change.
fn has_stepped_down(world: &World<'_>, falling: &Side<'_>) -> bool {
    let nobody = leadership::claimants(world.observed).next().is_none();
    let pending = world.history.pending_step_down();
    nobody && pending.is_some_and(|asked| asked.accepted && falling.owns(&asked.node.name))
}

/// Points the Service at this side, once all of its pods are Ready and their servers respond.
///
/// A hung server can stay Ready for a minute, and would get its share of the clients. The other
/// side's standbys forward to the new leader within seconds.
fn move_to(world: &World<'_>, to: &Side<'_>) -> Option<Decision> {
    let parts = world.observed.colour_parts.known()?.as_ref()?;
    parts.services_to_move(to.revision).next()?;
    let away: Vec<Blocker> = to
        .names
        .iter()
        .filter_map(|name| unready(to, name).or_else(|| silent(world, name)))
        .collect();
    Some(if away.is_empty() {
        Decision::Act(Action::MoveService {
            revision: to.revision.clone(),
        })
    } else {
        Decision::Wait { blockers: away }
    })
}

/// Waits until the Service's endpoints are exactly the ready pods of the incoming side.
pub(super) fn wait_for_endpoints(sides: &Sides<'_>) -> Option<Decision> {
    let public_service = sides.parts.public_service.as_ref()?;
    let rising = &sides.rising;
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

fn silent(world: &World<'_>, pod: &PodName) -> Option<Blocker> {
    let why = match world.observed.node(pod).map(|it| &it.health) {
        Some(Fact::Known(_)) => return None,
        Some(Fact::Unknown(why)) => why.clone(),
        None => Cause::NotRead.because("it was not queried"),
    };
    Some(Blocker::NodeSilent {
        pod: pod.clone(),
        why,
    })
}

/// Why the named pod cannot serve clients, if it cannot.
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
