//! Which old pod goes next, and by which write.

use crate::{
    decide::{
        Decision,
        facts::{
            downtime, leadership,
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
        action::{Action, Hold, ReleaseBy},
        blocker::Blocker,
        fact::Fact,
        halt::{Halt, HaltReason},
        intent::Order,
        names::{PodName, Pool},
        node::NodeView,
        observation::Observation,
        record::RunRecord,
        workload::{Pod, UpdateStrategy, Workload},
    },
};

/// Which of the old pods goes next, and how.
pub(crate) fn choose(world: &World<'_>, workload: &Workload, kind: Pool, old: &[&Pod]) -> Decision {
    if let Some(decision) = released(world, workload, kind, old) {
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
    // Without a token nobody can ask the leader to step down. It hands over as it ends,
    // in the same time (`docs/facts/openbao.md` O8).
    let ends = world
        .observed
        .membership
        .known()
        .is_some_and(|members| members.assumed);
    // The active node is the last voter to go: whoever leads next must run the
    // target already (R5), and a leader is never taken without a step-down (S4).
    let standbys = old
        .iter()
        .filter(|pod| kind == Pool::ReadReplicas || pod.pod != leader.pod);
    let decision =
        match standbys.min_by_key(|pod| !goes_first(&pod.pod.name, world.run, world.observed)) {
            Some(pod) => {
                let blockers = leader_candidates::unproven_successors(world, workload);
                if kind == Pool::Voters && !blockers.is_empty() {
                    return Decision::Wait { blockers };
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

/// A non-voter tries the new version without costing a vote. A partition cannot skip to it.
pub(crate) fn goes_first(pod: &PodName, run: &RunRecord, observed: &Observation) -> bool {
    run.order == Order::LeaderLast && members::is_spare(pod, observed)
}

/// An old pod that was let go already, by this run or the one before it.
fn released(world: &World<'_>, workload: &Workload, kind: Pool, old: &[&Pod]) -> Option<Decision> {
    // No partition replaces a pod that is as its template has it.
    let past = |pod: &Pod| is_past(workload, pod) && pod.revision != workload.update_revision;
    let by_eviction = |pod: &Pod| {
        workload.strategy == UpdateStrategy::OnDelete || pod.revision == workload.update_revision
    };
    for pod in old {
        let ours = world.history.released.contains_key(&pod.pod.uid);
        let let_go = past(pod) || (ours && by_eviction(pod));
        // OrderedReady never replaces a broken pod by itself
        // (kubernetes#67250): it is down already, so taking it costs nothing.
        if pod_failure::class(pod).is_some() && !(ours && by_eviction(pod)) {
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
            // It became active after the partition had let it go (R4): take the
            // release back at once, before the controller acts on it.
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

/// Evicts a pod that cannot come up by itself, when all others are fine and its
/// replacement could: one on the target's revision, where it is OpenBao's own
/// container that fails, not a node, a volume, or another container. Below the partition it would come back as it is, for ever.
fn replace_broken(world: &World<'_>, workload: &Workload, kind: Pool, pod: &Pod) -> Decision {
    if !pod_failure::new_template_may_fix(pod) {
        return Decision::wait(pod_state::not_ready(pod));
    }
    let mut blockers = disturbing(world, workload, kind);
    blockers.retain(|blocker| {
        blocker.pod() != Some(&pod.pod.name) && !matches!(blocker, Blocker::NoQuorumMargin { .. })
    });
    // It carries no quorum: taking it costs none.
    blockers.extend(quorum::margin(world, Some(&pod.pod.name)));
    if !blockers.is_empty() {
        return Decision::Wait { blockers };
    }
    let eviction = in_step(world, evict(world, kind, pod, false), Some(&pod.pod.name));
    passed_over(workload, kind, pod, eviction)
}

/// Replaces a pod that cannot come up by itself, where nobody says that it leads:
/// it serves nobody, and its replacement may be the vote that is missing, the only one
/// included. No other pod can be fine without a leader.
pub(crate) fn where_nobody_leads(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
) -> Option<Decision> {
    // One that has run may have led, alone, and shut the door behind it. One that
    // keeps exiting may come up yet, but where its version is being given up.
    let left = world.run.abandoned.as_ref();
    let door = left.is_some_and(|left| is_one_way(&world.run.target.version, left));
    let pod = old.iter().find(|pod| {
        let let_go = world.history.released.contains_key(&pod.pod.uid)
            && workload.strategy == UpdateStrategy::OnDelete;
        let fails = match pod_failure::own(pod) {
            Some(pod_failure::Class::Image) => pod.restarts == 0 || !door,
            Some(pod_failure::Class::CrashLoop) => left.is_some() && !door,
            _ => false,
        };
        !let_go && fails
    })?;
    // A leader that hangs says nothing, for hours. Whether it leads or not, a pod
    // whose image was never pulled has no part in it. Taking it helps where it is
    // made anew at once.
    let replaced_at_once = pod_failure::never_ran(pod)
        && matches!(leadership::leader(world.observed), Err(Blocker::NoLeader))
        && workload.held_up_by(&pod.pod.name).is_none();
    if !replaced_at_once && !leadership::nobody_leads_but_for(world.observed, workload, pod) {
        return None;
    }
    let eviction = evict(world, kind, pod, false);
    Some(passed_over(workload, kind, pod, eviction))
}

pub(crate) fn release(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    pod: &Pod,
    old: &[&Pod],
) -> Decision {
    let highest = old.iter().all(|other| other.ordinal <= pod.ordinal);
    if pod.revision == workload.update_revision {
        return passed_over(workload, kind, pod, evict(world, kind, pod, true));
    }
    match workload.strategy {
        UpdateStrategy::RollingUpdate { partition, .. } if pod.ordinal + 1 == partition => {
            // The partition asks no budget, so this run does; the operator's own
            // order never did.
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
        // All above it are new: the partition follows, and lets nothing go.
        UpdateStrategy::RollingUpdate { .. } if highest => Decision::Act(Action::Hold {
            pool: kind,
            hold: Hold::Partition(pod.ordinal + 1),
        }),
        UpdateStrategy::RollingUpdate { .. } | UpdateStrategy::OnDelete => {
            passed_over(workload, kind, pod, evict(world, kind, pod, true))
        }
    }
}

/// Whether the partition has let a pod go.
pub(crate) fn is_past(workload: &Workload, pod: &Pod) -> bool {
    match workload.strategy {
        UpdateStrategy::RollingUpdate { partition, .. } => pod.ordinal >= partition,
        UpdateStrategy::OnDelete => false,
    }
}

/// The eviction, or what has to come before it where the partition still holds
/// the pod, which would come back as it is. An old pod above it stays, and a
/// partition cannot pass over that: `OnDelete` can, from right before the
/// eviction until the pod is back.
pub(crate) fn passed_over(
    workload: &Workload,
    kind: Pool,
    pod: &Pod,
    eviction: Decision,
) -> Decision {
    let is_held = workload.strategy != UpdateStrategy::OnDelete && !is_past(workload, pod);
    match eviction {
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

/// A pod that is down already costs no budget.
fn is_exhausted(wait: &Decision) -> bool {
    matches!(wait, Decision::Wait { blockers } if blockers.contains(&Blocker::BudgetExhausted))
}

/// The wait for the disruption budget, where it has no room or was not seen.
fn no_budget(world: &World<'_>, kind: Pool) -> Option<Decision> {
    match &world.observed.disruptions_allowed {
        Fact::Unknown(why) => Some(Decision::unseen("the PodDisruptionBudget", why)),
        Fact::Known(Some(allowed)) if *allowed < 1 && kind == Pool::Voters => {
            Some(Decision::wait(Blocker::BudgetExhausted))
        }
        Fact::Known(_) => None,
    }
}

/// Only the leader is left on the old version, every other voter is on the
/// target: leadership moves now, once.
pub(crate) fn step_down(world: &World<'_>, workload: &Workload, leader: &Pod) -> Decision {
    let tries = world
        .history
        .step_downs
        .iter()
        .filter(|step_down| step_down.node == leader.pod)
        .count();
    if tries >= TRIES_TO_STEP_DOWN {
        return Decision::Halt(leader_candidates::still_leads(world, &leader.pod, tries));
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
