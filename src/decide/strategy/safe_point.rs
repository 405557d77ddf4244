//! Decides when a run may stop on request.

use std::time::Duration;

use crate::{
    decide::{
        facts::{control::is_only_locked, leadership},
        observed::history::History,
        platform,
        safety::gates,
        world::World,
    },
    model::{
        kubernetes::workload::Pod, names::Pool, observation::Observation, run::record::RunRecord,
    },
};

/// Returns true if the run may stop now. It may not stop in any of these cases:
///
/// - It holds the lock but has not written its record.
/// - A pod is being replaced. A new pod that only waits for its unseal keys does not count,
///   because the key holders can unseal it without the run.
/// - A step-down is pending.
/// - In an irreversible upgrade (`one_way`), the new version has led and an old voter remains.
///   That voter cannot lead, so the cluster tolerates fewer failures than it appears to.
/// - A blue/green run is in the middle of a cutover. Clients must first be routed to the
///   StatefulSet that has the leader.
#[must_use]
pub fn safe_point(
    run: &RunRecord,
    observed: &Observation,
    history: &History,
    one_way: bool,
) -> bool {
    let cluster = observed.cluster.known();
    if history.pending_step_down().is_some()
        || cluster.is_some_and(|cluster| is_only_locked(run, cluster))
    {
        return false;
    }
    if run.kind().changes_membership() {
        return !platform::steps::is_changing_over(run, observed);
    }
    let Some(voters) = observed.voters.known() else {
        return true;
    };
    let pools = [
        (Pool::Voters, Some(voters)),
        (Pool::ReadReplicas, observed.workload(Pool::ReadReplicas)),
    ];
    for (kind, workload) in pools
        .into_iter()
        .filter_map(|(kind, workload)| Some((kind, workload?)))
    {
        let arrives = |pod| gates::is_new(pod, workload, run) && !waits_for_keys(pod, observed);
        let in_flight = workload.pods.len() < workload.replicas as usize
            || workload.pods.iter().any(|pod| {
                history.released.contains_key(&pod.pod.uid)
                    || pod.terminating
                    || (!pod.ready && arrives(pod))
                    || (kind == Pool::Voters
                        && arrives(pod)
                        && !gates::trouble(kind, pod, run, observed, history).is_empty())
            });
        if in_flight {
            return false;
        }
    }
    let old_left = voters
        .pods
        .iter()
        .any(|pod| !gates::is_new(pod, voters, run));
    let passed = run
        .newest_active
        .as_ref()
        .is_some_and(|newest| *newest >= run.target.version);
    !(one_way && old_left && passed)
}

/// Whether a pause must wait, although the run could stop. A signal comes from the user who sees the
/// sealed server, but a pause tells another user that the cluster can take other work.
pub(crate) fn delays_pause(run: &RunRecord, observed: &Observation) -> bool {
    observed.voters.known().is_some_and(|set| {
        let is_sealed = |pod| gates::is_new(pod, set, run) && waits_for_keys(pod, observed);
        set.pods.iter().any(is_sealed)
    })
}

/// Whether a wait has lasted so long that a signal or `--timeout` should stop the run without
/// waiting for a safe point.
pub(crate) fn has_waited_too_long(world: &World<'_>) -> bool {
    const PATIENCE: Duration = Duration::from_secs(45);
    /// The time allowed after `--step-down-timeout` for the run to end an outage that it caused.
    const RECOVERY: Duration = Duration::from_secs(60);
    let is_serving =
        world.history.pending_step_down().is_none() && leadership::leader(world.observed).is_ok();
    let patience = if is_serving {
        PATIENCE
    } else {
        world.history.step_down_watch.timeout() + RECOVERY
    };
    let mut waits = world.history.waits(world.now);
    waits.any(|(_, waited)| waited >= patience)
}

/// Whether a pod's server is sealed and waits for manual unsealing.
fn waits_for_keys(pod: &Pod, observed: &Observation) -> bool {
    let node = observed.node(&pod.pod.name);
    let health = node.and_then(|node| node.health.known());
    health.is_some_and(|health| health.keys.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{
            fact::Fact,
            run::{action::Action, intent::Order},
            server::node::UnsealKeys,
        },
    };

    fn safe(world: &Example, one_way: bool) -> bool {
        safe_point(&world.run, &world.observed, &world.history, one_way)
    }

    /// The run could not be resumed, and the operator would wait for the lock forever.
    #[test]
    fn stopping_is_unsafe_if_the_lock_is_held_without_a_run_record() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        assert!(safe(&world, true));
        world.cluster().run = Fact::Known(None);
        assert!(!safe(&world, true));
    }

    #[test]
    fn stopping_is_unsafe_during_a_pod_replacement_or_a_step_down() {
        let world = Example::under_way("2.6.2", Order::LeaderLast);
        assert!(safe(&world, true));
        let mutations: [fn(&mut Example); 5] = [
            |world| {
                world.voters_mut().pods.remove(1);
            },
            |world| world.voters_mut().pods[1].terminating = true,
            |world| {
                let uid = world.voters().pods[1].pod.uid.clone();
                world.history.released.insert(uid, world.now);
            },
            |world| {
                let node = world.voters().pods[0].pod.clone();
                world.history.acted(&Action::StepDown { node }, world.now);
            },
            |world| {
                world.finish(1);
                world.silent(1);
            },
        ];
        for mutate in mutations {
            let mut world = world.clone();
            mutate(&mut world);
            assert!(!safe(&world, true), "{world:?}");
        }
    }

    #[test]
    fn only_a_pause_waits_for_a_manual_unseal() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.finish(2);
        assert!(!delays_pause(&world.run, &world.observed));
        world.voters_mut().pods[2].ready = false;
        let mut sealed = |keys| {
            if let Fact::Known(health) = &mut world.node(2).health {
                (health.sealed, health.keys) = (true, keys);
            }
            safe(&world, false)
        };
        assert!(!sealed(None), "its seal opens by itself");
        assert!(sealed(Some(UnsealKeys {
            given: 1,
            needed: 3
        })));
        assert!(delays_pause(&world.run, &world.observed));
    }

    #[test]
    fn an_unready_voter_makes_stopping_unsafe_only_if_it_is_on_the_new_revision() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.voters_mut().pods[1].ready = false;
        assert!(safe(&world, true));
        world.voters_mut().pods[1].revision = world.voters().update_revision.clone();
        assert!(!safe(&world, true));
    }

    #[test]
    fn stopping_is_unsafe_after_the_irreversible_step_until_all_voters_are_upgraded() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.finish(2);
        world.run.newest_active = Some("2.7.2".parse().expect("a version"));
        assert!(!safe(&world, true));
        assert!(safe(&world, false), "a patch may be left half done");
        let mut early = world.clone();
        early.run.newest_active = Some("2.6.2".parse().expect("a version"));
        assert!(safe(&early, true), "no node of the target was active yet");
        world.finish(1);
        world.lead(1);
        world.finish(0);
        assert!(safe(&world, true), "no old voter is left");
    }

    #[test]
    fn stopping_is_allowed_if_the_statefulset_cannot_be_read() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.observed.voters = Fact::not_read("no answer");
        assert!(safe(&world, true));
    }
}
