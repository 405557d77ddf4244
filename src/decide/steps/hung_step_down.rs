//! Ends the outage that follows if this process's own step-down hangs.
//!
//! A leader that has accepted a step-down serves no requests until those in progress finish, and
//! a snapshot download has no time limit (`docs/facts/openbao.md` O10). It still sends Raft
//! heartbeats, so no other server starts an election until its process exits.
//!
//! The evidence is kept in memory only. A resumed run did not see the step-down or the leader's
//! last committed index, so it never evicts a pod for this reason.

use std::{collections::BTreeSet, time::Duration};

use super::{chart_partition, next_pod};
use crate::{
    decide::{
        Decision,
        facts::{leadership, limits::STEP_DOWN_TIMEOUT, unseal},
        observed::history::History,
        safety::gates,
        world::World,
    },
    model::{
        fact::Fact,
        kubernetes::workload::{ContainerState, Pod, Workload},
        names::Pool,
        observation::Observation,
        run::{action::Action, blocker::Blocker, intent::DriverChange, record::RunRecord},
        server::raft,
    },
};

/// How long the leader must have been unresponsive. One failed request is not enough, for
/// example right after baoctl was suspended.
const SILENT_FOR: Duration = Duration::from_secs(5);

/// The next step towards evicting the hung leader. Returns `None` if no leader is hung or it must
/// not be evicted, so that the run keeps waiting.
pub(crate) fn next(world: &World<'_>) -> Option<Decision> {
    let (pod, set) = hung_leader(world)?;
    if !set.is_observed() {
        return Some(Decision::wait(Blocker::NotObserved { pool: Pool::Voters }));
    }
    if obstacle(world, pod, set).is_some() {
        return None;
    }
    // Evict the pod instead of lowering the partition: the controller does not act on a partition
    // while a pod is not Ready.
    let eviction = next_pod::evict(world, Pool::Voters, pod, pod.ready);
    if chart_partition::applies(world.run, set) {
        // The pod returns on the previous template, and is replaced again in its turn.
        return Some(eviction);
    }
    Some(next_pod::below_partition(
        world,
        set,
        Pool::Voters,
        pod,
        eviction,
    ))
}

/// The plan's note that a hung leader is evicted. Returns `None` if this run would never do that.
pub(crate) fn in_plan(run: &RunRecord, observed: &Observation) -> Option<String> {
    let members = observed.membership.known();
    let applies = match run.blue_green {
        Some(_) => run.target.replicas > 1 && !unseal::is_manual(run),
        // Without a token, baoctl sends no step-down.
        None => run.target.replicas > 2 && !run.cr_only && !members.is_some_and(|it| it.assumed),
    };
    applies.then(|| {
        format!(
            "if the step-down exceeds --step-down-timeout (default {}s), evict the old leader, \
             provided that the other voters have a quorum",
            STEP_DOWN_TIMEOUT.as_secs()
        )
    })
}

/// Whether this action evicts a leader whose step-down is still pending.
pub(crate) fn is_eviction(action: &Action, history: &History) -> bool {
    let pending = history.pending_step_down();
    matches!(action, Action::Release { pod, .. } if pending.is_some_and(|it| it.node == *pod))
}

/// Explains why a hung leader is evicted, or why it is not.
pub(crate) fn warning(world: &World<'_>, decision: &Decision) -> Option<String> {
    let (pod, set) = hung_leader(world).filter(|(_, set)| set.is_observed())?;
    let outcome = match decision {
        Decision::Act(action) if is_eviction(action, world.history) => {
            "evicting the pod so that the other voters can elect a leader".to_owned()
        }
        Decision::Wait { .. } => format!(
            "baoctl does not evict the pod because {}. To restore service, stop the request that \
             blocks the server or restart the pod",
            obstacle(world, pod, set)?
        ),
        _ => return None,
    };
    Some(format!(
        "{} did not step down within {} s (--step-down-timeout) and the cluster has no leader; \
         {outcome}",
        pod.pod.name,
        world.history.step_down_watch.timeout().as_secs()
    ))
}

/// The pod to suspect after a `NoLeader` halt: the only remaining old pod, if it runs but does not
/// respond while a quorum of upgraded voters name it as their leader. It may be stuck in a
/// step-down that an earlier baoctl process requested.
pub(crate) fn suspect<'a>(run: &RunRecord, observed: &'a Observation) -> Option<&'a Pod> {
    if !run.kind().replaces_pods() {
        return None;
    }
    let set = observed.voters.known()?;
    let answer = |pod: &Pod| observed.node(&pod.pod.name)?.leader.known();
    let (old, new): (Vec<&Pod>, Vec<&Pod>) =
        (set.pods.iter()).partition(|pod| !gates::is_new(pod, set, run));
    let [pod] = old[..] else {
        return None;
    };
    let follows = |other: &&&Pod| {
        let named = answer(other).and_then(|it| leadership::pod_named_by(it, observed));
        named.is_some_and(|named| named.pod == pod.pod)
    };
    let hangs = matches!(pod.container, ContainerState::Running { .. })
        && !pod.terminating
        && answer(pod).is_none();
    let has_quorum = new.iter().filter(follows).count() >= raft::quorum(set.replicas as usize);
    (hangs && has_quorum).then_some(pod)
}

/// The leader that has exceeded the step-down timeout and stopped responding, with its StatefulSet.
/// Returns `None` if any server is active or the pod is already being replaced.
fn hung_leader<'w>(world: &World<'w>) -> Option<(&'w Pod, &'w Workload)> {
    let history = world.history;
    let watch = &history.step_down_watch;
    let step_down = history.pending_step_down().filter(|it| !it.left)?;
    let name = &step_down.node.name;
    let pod = world.pod(name).filter(|pod| pod.pod == step_down.node)?;
    let is_hung = world.now.saturating_sub(step_down.at) >= watch.timeout()
        && world.now.saturating_sub(watch.silent_since?) >= SILENT_FOR
        && matches!(pod.container, ContainerState::Running { .. })
        && !pod.terminating
        && !history.released.contains_key(&pod.pod.uid)
        && leadership::claimants(world.observed).next().is_none();
    is_hung.then_some((pod, world.observed.set_of(name)?))
}

/// Why the hung leader must not be evicted.
fn obstacle(world: &World<'_>, pod: &Pod, set: &Workload) -> Option<String> {
    let pending = world.history.pending_step_down();
    if !pending.is_some_and(|step_down| step_down.accepted) {
        // The server may still lead, and be unreachable only from here.
        return Some("the server did not confirm the step-down".to_owned());
    }
    not_due(world, pod, set)
        .map(str::to_owned)
        .or_else(|| no_quorum(world, pod))
        .or_else(|| no_budget(world, pod).map(str::to_owned))
}

/// Why evicting the pod would be a restart that the plan does not include.
fn not_due(world: &World<'_>, pod: &Pod, set: &Workload) -> Option<&'static str> {
    let run = world.run;
    if run.cr_only || world.driver_change == DriverChange::ToOperator {
        return Some("the operator replaces the pods in this run");
    }
    if run.kind().replaces_pods() {
        let is_due = run.target.is_image(set.image.as_deref()) && !gates::is_new(pod, set, run);
        return (!is_due).then_some("it is not due for replacement yet");
    }
    // A blue/green run steps down only the leader of the StatefulSet that it is leaving. Those
    // servers are still needed for a rollback, so evict the pod only if it restarts unsealed and
    // with the same image.
    if unseal::is_manual(run) {
        return Some("it would restart sealed");
    }
    let returns_unchanged =
        pod.revision == set.update_revision || (pod.image.is_some() && pod.image == set.image);
    (!returns_unchanged).then_some("it would restart with a different image")
}

/// Why the other voters may be unable to elect a leader that has every committed entry.
fn no_quorum(world: &World<'_>, leader: &Pod) -> Option<String> {
    let history = world.history;
    let (Some(members), Some((committed, _))) = (&history.members, history.commits.last) else {
        return Some("the Raft configuration or the committed index is unknown".to_owned());
    };
    let can_take_over = |pod: &&Pod| {
        let node = world.observed.node(&pod.pod.name);
        pod.pod != leader.pod
            && !pod.terminating
            && history.step_down_watch.caught_up.contains(&pod.pod.uid)
            && node.is_some_and(|it| it.is_unsealed() && it.applied_index() >= Some(committed))
    };
    let pods = members
        .voters()
        .filter_map(|peer| world.pod(peer.pod.as_ref()?));
    let ready: BTreeSet<&str> = (pods.filter(can_take_over))
        .map(|pod| pod.pod.uid.as_str())
        .collect();
    let ready = ready.len();
    let needed = raft::quorum(members.voters().count());
    (ready < needed).then(|| {
        format!(
            "a quorum requires {needed} other voters that respond and have caught up (found \
             {ready})"
        )
    })
}

/// Why the disruption budget prevents the eviction. An exhausted budget is ignored for a pod that
/// is not Ready: it uses no budget, and the API server decides whether it can be evicted.
fn no_budget(world: &World<'_>, pod: &Pod) -> Option<&'static str> {
    match world.observed.disruptions_allowed {
        Fact::Unknown(_) => Some("the PodDisruptionBudget cannot be read"),
        Fact::Known(Some(allowed)) if allowed < 1 && pod.ready => {
            Some("the PodDisruptionBudget allows no eviction")
        }
        Fact::Known(_) => None,
    }
}
