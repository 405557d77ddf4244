//! The steps of a cure, which replaces only the servers that do not serve. That needs no leader, but each new
//! pod passes the gates of any other.

use super::{failed_servers, next_pod};
use crate::{
    decide::{
        Decision,
        facts::{cure, leadership, unseal},
        safety::{gates, services},
        world::World,
    },
    model::{
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        names::{PodName, Pool},
        run::{
            action::{Action, ReleaseBy},
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
        server::node::NodeView,
    },
};

/// `pods` are in the order in which Kubernetes recreates them. Returns `None` once all have passed.
pub(crate) fn next(world: &World<'_>, set: &Workload, pods: &[PodName]) -> Option<Decision> {
    let run = world.run;
    let observed = world.observed;
    if !set.is_observed() {
        return Some(Decision::wait(Blocker::NotObserved { pool: Pool::Voters }));
    }
    // The next pod waits only for the start of the last one, because an election or the key holders can
    // need both.
    let mut blockers = Vec::new();
    let mut is_starting = false;
    let mut sealed = None;
    for name in pods {
        let Some(pod) = observed.pod(name) else {
            is_starting |= set.held_up_by(name).is_none();
            blockers.push(gates::missing(name, Some(set)));
            continue;
        };
        let is_unsealed = observed.node(name).is_some_and(NodeView::is_unsealed);
        let awaits_keys = cure::awaits_keys(pod, observed) && !pod.terminating;
        if gates::is_new(pod, set, run) || pod.terminating {
            is_starting |= pod.terminating || !(awaits_keys || pod.ready && is_unsealed);
            sealed = sealed.or(awaits_keys.then_some(name));
            if !pod.terminating {
                blockers.extend(gates::version_trouble(pod, run, observed));
            }
        } else if world.history.released.contains_key(&pod.pod.uid) {
            is_starting = true;
            blockers.push(Blocker::AwaitingReplacement { pod: name.clone() });
            continue;
        } else if cure::is_down(pod, observed) || awaits_keys {
            if !is_starting {
                return Some(release(world, pod));
            }
            continue;
        } else if is_unsealed {
            // It has recovered, so it waits for its turn in an ordinary run.
            continue;
        }
        blockers.extend(gates::trouble(
            Pool::Voters,
            pod,
            run,
            observed,
            world.history,
        ));
    }
    if let Some(pod) = sealed
        && !is_starting
        && !unseal::is_manual(run)
    {
        let message = format!("the new pod {pod} waits for its unseal keys");
        return Some(Decision::Halt(
            Halt::new(HaltReason::Sealed, message).about(pod),
        ));
    }
    // No one can get a token during an outage, and an only server that leads is its own voter.
    if set.replicas == 1
        && leadership::leader(observed).is_ok()
        && matches!(observed.membership, Fact::Unknown(_))
    {
        blockers.retain(|it| !matches!(it, Blocker::Unseen { .. }));
    }
    if blockers.is_empty() {
        blockers.extend(services::leader_unreached(world));
    }
    let halt = failed_servers::next(world, set, Pool::Voters, &[]);
    halt.or((!blockers.is_empty()).then_some(Decision::Wait { blockers }))
}

/// A disruption budget can refuse to evict a pod that is already down, so that pod is deleted instead.
fn release(world: &World<'_>, pod: &Pod) -> Decision {
    let is_refused = world
        .observed
        .budget
        .as_ref()
        .is_some_and(|it| it.never_allows)
        || world
            .history
            .refused
            .as_ref()
            .is_some_and(|it| it.pod == pod.pod);
    match next_pod::evict(world, Pool::Voters, pod, false) {
        Decision::Act(_) | Decision::Wait { .. } if is_refused => Decision::Act(Action::Release {
            pool: Pool::Voters,
            pod: pod.pod.clone(),
            by: ReleaseBy::Deletion,
        }),
        decision => decision,
    }
}
