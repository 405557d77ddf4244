//! Merges blockers that have the same cause, so that only that cause's timeout applies.

use std::time::Duration;

use crate::{
    decide::{
        facts::{downtime, leadership, pod_failure, pod_state},
        safety::{cluster_health, gates, idle},
        world::World,
    },
    model::{names::PodName, run::blocker::Blocker, server::raft::quorum},
};

/// How long to wait for an exhausted disruption budget before reporting its status. A budget
/// normally allows the next eviction within 2 s (`docs/facts/kubernetes.md` K21).
const BUDGET_IS_SLOW: Duration = Duration::from_secs(10);

/// Replaces blockers that are only symptoms with the blocker for their cause.
#[must_use]
pub(crate) fn joined(mut blockers: Vec<Blocker>, world: &World<'_>) -> Vec<Blocker> {
    if let Some(why) = cluster_health::nodes_unseen(world.observed) {
        // If no server can be reached, the blockers for individual servers are meaningless.
        return vec![Blocker::Unseen {
            what: "the OpenBao servers".to_owned(),
            why,
        }];
    }
    if let Some(node) = stepping_down(world)
        && blockers.iter().any(is_about_leadership)
    {
        // Report only the step-down. Until it finishes, the server does not respond and there is no
        // agreed leader.
        blockers.retain(|blocker| {
            let asked = blocker.pod() == Some(node) && is_about_start(blocker);
            !asked && !is_about_leadership(blocker)
        });
        blockers.push(Blocker::SteppingDown { node: node.clone() });
    }
    if stepping_down(world).is_none()
        && let Err(leaderless) = leadership::leader(world.observed)
    {
        // No step-down is pending, or the pending one cannot finish. Report the missing leader
        // instead of the step-down.
        for blocker in &mut blockers {
            if matches!(blocker, Blocker::SteppingDown { .. }) {
                *blocker = leaderless.clone();
            }
        }
    }
    for blocker in &mut blockers {
        if let Blocker::PodMissing { pod, why: None } = blocker
            && let Some(below) = held_up_by(pod, world)
        {
            *blocker = below;
        }
    }
    // With accepted downtime, there can be no leader until the restarting pod is back. Drop the
    // leader blockers so that only the pod's timeout applies.
    if downtime::is_accepted(world.run) && blockers.iter().any(is_restarting) {
        blockers.retain(|blocker| {
            !matches!(blocker, Blocker::NoLeader | Blocker::LeaderDisputed { .. })
        });
    }
    // A sealed pod cannot become Ready, so wait only for the manual unsealing.
    let sealed: Vec<PodName> = blockers
        .iter()
        .filter(|blocker| {
            matches!(
                blocker,
                Blocker::NodeSealed {
                    unseal: Some(_),
                    ..
                }
            )
        })
        .filter_map(|blocker| blocker.pod().cloned())
        .collect();
    blockers.retain(|blocker| {
        !matches!(blocker, Blocker::PodNotReady { trouble: None, .. })
            || blocker.pod().is_none_or(|pod| !sealed.contains(pod))
    });
    let starting: Vec<PodName> = blockers
        .iter()
        .filter(|blocker| matches!(blocker, Blocker::PodNotReady { .. }))
        .filter_map(|blocker| blocker.pod().cloned())
        .collect();
    blockers.retain(|blocker| {
        matches!(blocker, Blocker::PodNotReady { .. })
            || !is_about_start(blocker)
            || blocker.pod().is_none_or(|pod| !starting.contains(pod))
    });
    for blocker in &mut blockers {
        if idle::needs_write(blocker, world) {
            *blocker = Blocker::NeedsWrite;
        }
    }
    if let Some(budget) = &world.observed.budget
        && blockers.contains(&Blocker::BudgetExhausted)
        && (budget.never_allows
            || world.history.waited(&Blocker::BudgetExhausted, world.now) >= BUDGET_IS_SLOW)
    {
        let budget = budget.clone();
        blockers.push(Blocker::BudgetStatus { budget });
    }
    blockers
}

/// The blocker for the failing, sealed or terminating pod that keeps the StatefulSet from creating
/// `missing`. A pod that is starting normally is not reported, because the longer start timeout
/// would then apply.
fn held_up_by(missing: &PodName, world: &World<'_>) -> Option<Blocker> {
    let pod = world.observed.set_of(missing)?.held_up_by(missing)?;
    if pod.terminating {
        Some(Blocker::PodTerminating {
            pod: pod.pod.name.clone(),
            why: pod_state::kept_by(pod),
        })
    } else {
        let failed = pod_failure::class(pod).map(|_| pod_state::not_ready(pod));
        // A sealed pod also cannot become Ready until it is unsealed.
        failed.or_else(|| gates::sealed(pod, world.run, world.observed))
    }
}

/// The server with a pending step-down, if it is still running and the other voters could elect a
/// successor.
fn stepping_down<'w>(world: &World<'w>) -> Option<&'w PodName> {
    let step_down = world.history.pending_step_down()?;
    let node = &step_down.node;
    let pod = world.pod(&node.name).filter(|pod| pod.pod == *node)?;
    let open = !step_down.left && !pod.terminating && pod_failure::class(pod).is_none();
    (open && others_could_elect(world, &node.name)).then_some(&node.name)
}

/// Whether enough other servers respond to elect a successor. If not, the run is waiting for a
/// quorum rather than for the step-down.
fn others_could_elect(world: &World<'_>, leader: &PodName) -> bool {
    let observed = world.observed;
    let Some(voters) = observed.voters.known() else {
        return false;
    };
    let others = observed
        .candidates_for_leader()
        .filter(|pod| pod.pod.name != *leader)
        .filter_map(|pod| observed.node(&pod.pod.name))
        .filter(|node| node.leader.known().is_some())
        .count();
    // Count the leader's own vote: only its API hangs, not its Raft process.
    others + 1 >= quorum(voters.replicas as usize)
}

const fn is_about_leadership(blocker: &Blocker) -> bool {
    matches!(
        blocker,
        Blocker::NoLeader
            | Blocker::TwoLeaders { .. }
            | Blocker::LeaderDisputed { .. }
            | Blocker::SteppingDown { .. }
    )
}

const fn is_restarting(blocker: &Blocker) -> bool {
    matches!(
        blocker,
        Blocker::PodTerminating { .. }
            | Blocker::PodMissing { .. }
            | Blocker::PodNotReady { .. }
            | Blocker::NodeSealed { .. }
    )
}

const fn is_about_start(blocker: &Blocker) -> bool {
    matches!(
        blocker,
        Blocker::PodNotReady { .. }
            | Blocker::NodeSilent { .. }
            | Blocker::NotVoter { .. }
            | Blocker::NotCaughtUp { .. }
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{example::Example, example_parts::node},
        model::{fact::Fact, kubernetes::workload::ContainerState},
    };

    #[test]
    fn with_ordered_ready_a_missing_pod_is_attributed_to_a_broken_lower_ordinal() {
        let mut world = Example::three("2.6.2");
        world.voters_mut().pods.remove(2);
        world.down(0);
        let blamed = |world: &Example| {
            let pod = PodName::of("prod", 2);
            let missing = Blocker::PodMissing { pod, why: None };
            let blockers = joined(vec![missing], &world.world());
            blockers[0].pod().map(ToString::to_string)
        };
        assert_eq!(blamed(&world).as_deref(), Some("prod-2"), "it may start");
        world.voters_mut().pods[0].container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
        assert_eq!(blamed(&world).as_deref(), Some("prod-0"));
        world.voters_mut().pods[0].container = ContainerState::Running { since: None };
        *world.node(0) = node("2.6.2", false);
        if let Fact::Known(health) = &mut world.node(0).health {
            health.sealed = true;
        }
        assert_eq!(blamed(&world).as_deref(), Some("prod-0"), "it is sealed");
        world.voters_mut().ordered_ready = false;
        assert_eq!(blamed(&world).as_deref(), Some("prod-2"), "all at once");
    }
}
