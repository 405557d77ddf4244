//! Chooses the next old pod to replace, and how to *release* it for replacement: by evicting it, or
//! by lowering the StatefulSet's partition.

use super::{chart_partition, first_leader};
use crate::{
    decide::{
        Decision,
        facts::{
            cure, downtime, leadership,
            limits::{
                AFTER_CONFLICTING_EVICTION, AFTER_REFUSED_EVICTION, BETWEEN_STEP_DOWNS,
                REPLACEMENTS_OF_ONE_POD, TRIES_TO_STEP_DOWN,
            },
            members, pod_failure, pod_state,
            versions::is_one_way,
        },
        safety::{
            gates, leader_candidates,
            may_disrupt::{disturbing, in_step},
            quorum,
        },
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::{ContainerState, Pod, UpdateStrategy, Workload},
        names::{PodName, Pool},
        observation::Observation,
        run::{
            action::{Action, Hold, ReleaseBy},
            blocker::Blocker,
            halt::{Halt, HaltReason},
            intent::Order,
            record::RunRecord,
        },
        server::node::NodeView,
    },
};

/// Decides which old pod to replace next, and how.
pub(crate) fn choose(world: &World<'_>, workload: &Workload, kind: Pool, old: &[&Pod]) -> Decision {
    if let Some(decision) = handle_released(world, workload, kind, old) {
        return decision;
    }
    let blockers = disturbing(world, workload, kind);
    if !blockers.is_empty() {
        return Decision::Wait { blockers };
    }
    let leader = match leadership::leader(world.observed) {
        Ok(leader) => leader.pod,
        Err(blocker) => return Decision::wait(blocker),
    };
    let descends = chart_partition::descends(world.run, workload);
    if descends && let Some(decision) = move_blocking_leader(world, workload, leader, old) {
        return decision;
    }
    // Without a token, baoctl cannot request a step-down. The leader transfers leadership as it
    // shuts down, which is no slower (`docs/facts/openbao.md` O8).
    let ends = world
        .observed
        .membership
        .known()
        .is_some_and(|members| members.assumed);
    // Replace the leader last: its successor must already run the target (R5), and it must step
    // down before its pod is removed (S4).
    let mut standbys = old.to_vec();
    standbys.retain(|pod| kind == Pool::ReadReplicas || pod.pod != leader.pod);
    let mut next = standbys
        .iter()
        .copied()
        .min_by_key(|pod| descends || !goes_first(&pod.pod.name, world.run, world.observed));
    if kind == Pool::Voters && !descends {
        match leader_candidates::find_unable_standby(world, workload, &standbys) {
            Ok(unable) => next = unable.or(next),
            Err(blockers) => return Decision::Wait { blockers },
        }
    }
    // The StatefulSet would recreate no pod above this one, so it goes first even if it leads.
    if let Some(first) = workload.first_without_claim().filter(|it| old.contains(it)) {
        next = standbys.contains(&first).then_some(first);
    }
    let decision = match next {
        Some(pod) => {
            let blockers = leader_candidates::unproven_successors(world, workload);
            if kind == Pool::Voters && !blockers.is_empty() {
                return Decision::Wait { blockers };
            }
            // Without a preStop hook, clients would reach this pod after it has stopped.
            if let Some(added) = world.history.readiness.just_added(world.now)
                && !world
                    .observed
                    .cluster
                    .known()
                    .is_some_and(Cluster::has_pre_stop_hook)
            {
                let pods = vec![added.clone()];
                return Decision::wait(Blocker::EndpointsLag { pods });
            }
            release(world, workload, kind, pod, old)
        }
        None if workload.replicas == 1 => release(world, workload, kind, leader, old),
        None if ends => leader_candidates::before_leadership_moves(world, workload, leader)
            .unwrap_or_else(|| release(world, workload, kind, leader, old)),
        None => step_down(world, workload, leader),
    };
    in_step(world, decision, None)
}

/// Moves a leader that a descending partition would reach before the last old pod. If the image
/// stays the same, this waits for the leader's turn, when any successor will do.
fn move_blocking_leader(
    world: &World<'_>,
    workload: &Workload,
    leader: &Pod,
    old: &[&Pod],
) -> Option<Decision> {
    let place = old.iter().position(|pod| pod.pod == leader.pod)?;
    if place + 1 == old.len() {
        return None;
    }
    chart_partition::immovable_leader(world.observed, leader)
        .or_else(|| first_leader::move_leader_to_first(world, workload))
        .or_else(|| (place == 0).then(|| in_step(world, step_down(world, workload, leader), None)))
}

/// Returns true if this pod is replaced before the others. A permanent non-voter goes first in a
/// cluster with at least three voters, so that the new version is tested while no voter is down.
/// This is possible only in leader-last order, because a partition cannot skip pods.
pub(crate) fn goes_first(pod: &PodName, run: &RunRecord, observed: &Observation) -> bool {
    run.order == Order::LeaderLast && members::is_spare(pod, observed)
}

/// Handles an old pod that is broken, or that this run or an earlier one has already released for
/// replacement.
fn handle_released(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
) -> Option<Decision> {
    // A partition never replaces a pod that already has the update revision.
    let past = |pod: &Pod| is_past(workload, pod) && pod.revision != workload.update_revision;
    let by_eviction = |pod: &Pod| {
        workload.strategy == UpdateStrategy::OnDelete || pod.revision == workload.update_revision
    };
    for pod in old {
        let ours = world.history.released.contains_key(&pod.pod.uid);
        let let_go = past(pod) || (ours && by_eviction(pod));
        // Evict a broken pod, because with `OrderedReady` Kubernetes never replaces it
        // (kubernetes#67250). It is already down, so this does not reduce availability.
        let is_broken = pod_failure::class(pod).is_some() || is_left_unready(world, workload, pod);
        if is_broken && !(ours && by_eviction(pod)) {
            return Some(replace_broken(world, workload, kind, pod));
        }
        if !let_go {
            continue;
        }
        let active = world
            .observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_active);
        if past(pod) && active && kind == Pool::Voters && workload.replicas > 1 {
            // The pod became leader after the partition released it (S4). Raise the partition again
            // immediately, before the controller deletes the pod.
            return Some(Decision::Act(Action::Hold {
                pool: kind,
                hold: Hold::Partition(pod.ordinal + 1),
            }));
        }
        return Some(Decision::wait(Blocker::AwaitingReplacement {
            pod: pod.pod.name.clone(),
        }));
    }
    None
}

/// Whether a pod has the version that the run leaves. Such a pod keeps a rollback possible.
pub(super) fn is_original(pod: &Pod, run: &RunRecord) -> bool {
    !run.target.is_image(pod.image.as_deref()) && pod.image == run.from_image
}

fn is_from_run(pod: &Pod, run: &RunRecord) -> bool {
    let created = pod.created.map(jiff::Timestamp::as_second);
    created >= Some(run.started_at.as_second())
}

/// Whether a pod cannot start its first server, and would be recreated from another template.
fn was_corrected(world: &World<'_>, workload: &Workload, pod: &Pod) -> bool {
    let has_not_started = pod.restarts == 0
        && matches!(
            pod.container,
            ContainerState::Absent | ContainerState::Waiting { .. }
        );
    has_not_started
        && pod_failure::class(pod).is_some_and(|it| it != pod_failure::Class::NodeLost)
        && pod.revision != workload.update_revision
        && !is_original(pod, world.run)
}

/// Whether the run gave a pod a template or a configuration that has been corrected since, and with which
/// the pod runs but is not Ready, as with a wrong probe, seal or listener. A failing sidecar can be
/// older than the run.
fn is_left_unready(world: &World<'_>, workload: &Workload, pod: &Pod) -> bool {
    if pod_failure::curable_voter(world.observed) == Some(pod) {
        return true;
    }
    let may_stop = match leadership::find_followed(world.observed) {
        Some(leader) if leader != pod.pod.name => {
            matches!(pod.container, ContainerState::Running { .. }) && !pod.has_silent_kubelet()
        }
        _ => {
            workload.replicas == 1
                && world
                    .observed
                    .node(&pod.pod.name)
                    .is_some_and(NodeView::is_unsealed)
        }
    };
    let has_new_template = pod.revision != workload.update_revision
        && (workload.partition().is_none() || pod.revision != workload.current_revision);
    world.run.kind().recreates_on_target()
        && !pod.ready
        && is_from_run(pod, world.run)
        && (has_new_template || world.run.restarts(&pod.pod))
        && !is_original(pod, world.run)
        && may_stop
}

/// Evicts a broken pod if all other pods are healthy and the new template could fix it. That
/// requires the failure to be in the OpenBao container, or to come from a template that has been
/// corrected. A pod below the partition would be recreated unchanged, so the StatefulSet is
/// switched to `OnDelete` first.
fn replace_broken(world: &World<'_>, workload: &Workload, kind: Pool, pod: &Pod) -> Decision {
    if !pod_failure::new_template_may_fix(pod)
        && !was_corrected(world, workload, pod)
        && !is_left_unready(world, workload, pod)
    {
        return Decision::wait(pod_state::not_ready(pod));
    }
    let mut blockers = disturbing(world, workload, kind);
    blockers.retain(|blocker| {
        blocker.pod() != Some(&pod.pod.name) && !matches!(blocker, Blocker::NoQuorumMargin { .. })
    });
    // The pod is already down, so removing it does not reduce the number of live voters.
    blockers.extend(quorum::margin(world, Some(&pod.pod.name)));
    if !blockers.is_empty() {
        return Decision::Wait { blockers };
    }
    let eviction = in_step(world, evict(world, kind, pod, false), Some(&pod.pod.name));
    below_partition(world, workload, kind, pod, eviction)
}

/// Replaces a broken pod while no server claims to be the leader. The pod serves no clients, and
/// its replacement may restore the quorum or be the only voter. The usual health checks are
/// skipped, because no pod can pass them without a leader.
pub(crate) fn replace_without_leader(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
) -> Option<Decision> {
    // During the rollback of an irreversible upgrade, replace only a pod that has never run. A pod
    // that has run may have become leader and passed the point of no return, so it must keep its
    // version.
    //
    // A crash-looping pod may still recover, so replace it only during the rollback of a reversible
    // upgrade.
    let left = world.run.abandoned.as_ref();
    let door = left.is_some_and(|left| is_one_way(&world.run.target.version, left));
    let pod = old.iter().find(|pod| {
        let let_go = world.history.released.contains_key(&pod.pod.uid)
            && workload.strategy == UpdateStrategy::OnDelete;
        let fails = match pod_failure::classify_server(pod) {
            Some(pod_failure::Class::Image) => pod.restarts == 0 || !door,
            Some(pod_failure::Class::CrashLoop) => left.is_some() && !door,
            _ if cure::has_never_responded(pod, world.observed) => {
                !door && !is_original(pod, world.run) && is_from_run(pod, world.run)
            }
            _ => was_corrected(world, workload, pod),
        };
        !let_go && fails
    })?;
    // Normally, evict only if every other server responds, because an unresponsive server may be a
    // hung leader. Such a wait can last for hours, so make an exception for a pod whose image was
    // never pulled, which cannot be the leader. The exception applies only if the StatefulSet would
    // recreate the pod immediately.
    let replaced_at_once = pod_failure::never_ran(pod)
        && matches!(leadership::leader(world.observed), Err(Blocker::NoLeader))
        && workload.held_up_by(&pod.pod.name).is_none();
    if !replaced_at_once && !leadership::nobody_leads_but_for(world.observed, workload, pod) {
        return None;
    }
    let eviction = evict(world, kind, pod, false);
    Some(below_partition(world, workload, kind, pod, eviction))
}

pub(crate) fn release(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    pod: &Pod,
    old: &[&Pod],
) -> Decision {
    let highest = old.iter().all(|other| other.ordinal <= pod.ordinal);
    if pod.revision == workload.update_revision || chart_partition::applies(world.run, workload) {
        return below_partition(world, workload, kind, pod, evict(world, kind, pod, true));
    }
    match workload.strategy {
        UpdateStrategy::RollingUpdate { partition, .. } if pod.ordinal + 1 == partition => {
            // Lowering the partition bypasses the disruption budget, so check the budget here.
            // Reverse-ordinal order matches the operator, which does not check it.
            if world.run.order == Order::LeaderLast
                && let Some(wait) = no_budget(world, kind)
            {
                return wait;
            }
            Decision::Act(Action::Release {
                pool: kind,
                pod: pod.pod.clone(),
                by: ReleaseBy::Partition(pod.ordinal),
            })
        }
        // All higher ordinals are new. Move the partition to just above this pod, which releases no
        // pod yet.
        UpdateStrategy::RollingUpdate { .. } if highest => Decision::Act(Action::Hold {
            pool: kind,
            hold: Hold::Partition(pod.ordinal + 1),
        }),
        UpdateStrategy::RollingUpdate { .. } | UpdateStrategy::OnDelete => {
            below_partition(world, workload, kind, pod, evict(world, kind, pod, true))
        }
    }
}

/// Whether a pod's ordinal is at or above the partition, so that Kubernetes may replace it.
pub(crate) fn is_past(workload: &Workload, pod: &Pod) -> bool {
    match workload.strategy {
        UpdateStrategy::RollingUpdate { partition, .. } => pod.ordinal >= partition,
        UpdateStrategy::OnDelete => false,
    }
}

/// Returns the eviction, or first a switch to `OnDelete` if the pod is below the partition and
/// would be recreated on its old revision. Lowering the partition instead would also release the
/// old pods above it. `OnDelete` applies from just before the eviction until the pod is back.
/// A chart cluster never switches to `OnDelete`.
pub(crate) fn below_partition(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    pod: &Pod,
    eviction: Decision,
) -> Decision {
    let is_held = workload.strategy != UpdateStrategy::OnDelete && !is_past(workload, pod);
    match eviction {
        Decision::Act(_) if is_held && chart_partition::applies(world.run, workload) => {
            chart_partition::release(workload, pod, eviction)
        }
        Decision::Act(_) if is_held => Decision::Act(Action::Hold {
            pool: kind,
            hold: Hold::OnDelete,
        }),
        other => other,
    }
}

pub(crate) fn evict(world: &World<'_>, kind: Pool, pod: &Pod, healthy: bool) -> Decision {
    if world.history.times_replaced(&pod.pod.name) >= REPLACEMENTS_OF_ONE_POD {
        let state = if pod.ready {
            format!("it is Ready, with revision {}", pod.revision)
        } else {
            pod_state::state(pod)
        };
        return Decision::Halt(
            Halt::new(
                HaltReason::NotReplaced,
                format!(
                    "{} was replaced {REPLACEMENTS_OF_ONE_POD} times and still does not run the \
                     target revision: {state}",
                    pod.pod.name
                ),
            )
            .about(&pod.pod.name),
        );
    }
    if let Some(refusal) = world
        .history
        .refused
        .as_ref()
        .filter(|refusal| refusal.pod == pod.pod)
    {
        let pause = if refusal.conflict {
            AFTER_CONFLICTING_EVICTION
        } else {
            AFTER_REFUSED_EVICTION
        };
        if world.now.saturating_sub(refusal.at) < pause {
            return Decision::wait(Blocker::EvictionRefused {
                pod: pod.pod.name.clone(),
                why: refusal.why.clone(),
            });
        }
    }
    let by = downtime::removal(world.run, world.observed);
    let uses_budget = healthy && by == ReleaseBy::Eviction;
    let no_budget = no_budget(world, kind).filter(|wait| uses_budget || !is_exhausted(wait));
    no_budget.unwrap_or_else(|| {
        Decision::Act(Action::Release {
            pool: kind,
            pod: pod.pod.clone(),
            by,
        })
    })
}

/// Whether the wait is for an exhausted disruption budget. Such a budget does not block a deletion,
/// or the eviction of a pod that is already down.
fn is_exhausted(wait: &Decision) -> bool {
    matches!(wait, Decision::Wait { blockers } if blockers.contains(&Blocker::BudgetExhausted))
}

/// Waits if the disruption budget cannot be read, or if it allows no eviction and the pod is a
/// voter.
fn no_budget(world: &World<'_>, kind: Pool) -> Option<Decision> {
    match &world.observed.disruptions_allowed {
        Fact::Unknown(why) => Some(Decision::unseen("the PodDisruptionBudget", why)),
        Fact::Known(Some(allowed)) if *allowed < 1 && kind == Pool::Voters => {
            Some(Decision::wait(Blocker::BudgetExhausted))
        }
        Fact::Known(_) => None,
    }
}

/// Steps down the leader, which is the last voter on the old version. Attempts are spaced out, and
/// the run halts after too many.
pub(crate) fn step_down(world: &World<'_>, workload: &Workload, leader: &Pod) -> Decision {
    let tries = world
        .history
        .step_downs
        .iter()
        .filter(|step_down| step_down.node == leader.pod)
        .count();
    if tries >= TRIES_TO_STEP_DOWN {
        return Decision::Halt(leader_candidates::halt_for_same_leader(
            world,
            &leader.pod,
            tries,
        ));
    }
    if let Some(last) = world.history.step_downs.last()
        && world.now.saturating_sub(last.at) < BETWEEN_STEP_DOWNS
    {
        return Decision::wait(Blocker::LeaderUnsettled {
            leader: leader.pod.name.clone(),
            active_ms: gates::millis(world.now.saturating_sub(last.at)),
            needed_ms: gates::millis(BETWEEN_STEP_DOWNS),
        });
    }
    leader_candidates::step_down(world, workload, leader)
}
