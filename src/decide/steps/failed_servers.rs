//! Ends the outage in which the servers fail because of their template or configuration, once the
//! user has corrected it. No health check can pass without a leader, so the evidence is each
//! server's own log.

use std::time::Duration;

use super::next_pod;
use crate::{
    decide::{
        Decision,
        facts::{leadership, pod_failure},
        observed::outage_watch::Failing,
        safety::{gates, irreversible},
        world::World,
    },
    model::{
        kubernetes::workload::{ContainerState, Pod, Workload},
        names::Pool,
        run::halt::{Halt, HaltReason},
        server::node::NodeView,
    },
};

/// How long a symptom must last before the server's log is read. Every start shows one briefly.
pub(crate) const SYMPTOM_LASTS: Duration = Duration::from_secs(4);
/// How long the servers get to elect a leader, also after each restart.
const ELECTION: Duration = Duration::from_secs(10);
/// How long the run waits for a leader if restarting a server cannot help.
const IN_VAIN: Duration = Duration::from_secs(30);

/// The pods whose log may explain why the run is waiting.
pub(crate) fn suspects<'w>(world: &World<'w>) -> impl Iterator<Item = &'w Pod> {
    let run = world.run;
    let observed = world.observed;
    let is_leaderless = world.history.stranded.leaderless_since.is_some();
    observed.workloads().flat_map(move |set| {
        set.pods.iter().filter(move |pod| {
            let health = observed
                .node(&pod.pod.name)
                .and_then(|it| it.health.known());
            let is_sealed = health.is_some_and(|it| it.sealed);
            pod_failure::has_exited(pod)
                || !pod.terminating
                    && matches!(pod.container, ContainerState::Running { .. })
                    && (is_leaderless && health.is_some()
                        || is_sealed && gates::is_new(pod, set, run))
        })
    })
}

/// Restarts one failing server that would get another template or configuration, or halts if only
/// the user can end the outage. `old` are the pods that the run has yet to replace.
pub(super) fn next(
    world: &World<'_>,
    set: &Workload,
    kind: Pool,
    old: &[&Pod],
) -> Option<Decision> {
    let run = world.run;
    let outage = &world.history.stranded;
    let failing = |pod: &Pod| outage.failing.get(&pod.pod.uid).copied();
    let is_settled = |pod: &Pod| {
        let is_unsealed = world
            .observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_unsealed);
        !pod.terminating
            && !world.history.released.contains_key(&pod.pod.uid)
            && (is_unsealed || failing(pod).is_some())
    };
    if kind != Pool::Voters
        || run.cr_only
        || set.pods.len() != set.replicas as usize
        || !set.pods.iter().all(is_settled)
    {
        return None;
    }
    let waited = world
        .now
        .saturating_sub(outage.unsealed_since.or(outage.leaderless_since)?);
    // Only the newer version may be able to lead, so its rollback must not replace a server.
    if irreversible::is_being_undone(run) {
        let none_starts = set
            .pods
            .iter()
            .all(|it| failing(it) == Some(Failing::ToStart));
        if !none_starts || waited < ELECTION {
            return None;
        }
        let pod = &old.first()?.pod.name;
        let message = format!(
            "there is no leader, and the rollback keeps {pod}, because its newer server may have \
             led"
        );
        return Some(Decision::Halt(
            Halt::new(HaltReason::NoLeader, message).about(pod),
        ));
    }
    // The servers of the old version have a rule of their own.
    let corrected = old.iter().find(|pod| {
        failing(pod).is_some()
            && !next_pod::is_original(pod, run)
            && set.held_up_by(&pod.pod.name).is_none()
    });
    if let Some(pod) = corrected {
        let may_restart =
            waited >= ELECTION && leadership::nobody_leads_but_for(world.observed, set, pod);
        return may_restart.then(|| {
            let eviction = next_pod::evict(world, kind, pod, false);
            next_pod::below_partition(world, set, kind, pod, eviction)
        });
    }
    let mut new = set.pods.iter().filter(|it| gates::is_new(it, set, run));
    let pod = new.find(|it| failing(it) == Some(Failing::AsLeader))?;
    // The same servers can win every election, so the others may never show whether they can lead.
    (waited >= IN_VAIN).then(|| {
        let message = format!(
            "there is no leader: {} was elected, and gave up",
            pod.pod.name
        );
        Decision::Halt(Halt::new(HaltReason::NoLeader, message).about(&pod.pod.name))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::run::{action::Action, intent::Order},
    };

    const AUDIT: &str =
        "T [ERROR] core: post-unseal setup failed: error=\"failed to create new audit device\"";

    /// A server of 2.7 fails as leader, the other is never elected, and the old one can no longer lead.
    fn leaderless() -> Example {
        let mut example = Example::under_way("2.6.2", Order::LeaderLast);
        example.finish(2);
        example.finish(1);
        example.lead(9);
        example.pass(Duration::from_secs(1));
        for pod in &example.voters().pods.clone()[2..] {
            example
                .history
                .stranded
                .read_failure(pod, &[AUDIT.to_owned()]);
        }
        example
    }

    fn decided(example: &Example, old: &[usize]) -> Option<Decision> {
        let set = example.voters();
        let old: Vec<&Pod> = old.iter().map(|it| &set.pods[*it]).collect();
        next(&example.world(), set, Pool::Voters, &old)
    }

    #[test]
    fn a_run_halts_soon_if_no_restart_can_end_the_outage() {
        let mut example = leaderless();
        assert_eq!(decided(&example, &[0]), None);
        example.pass(IN_VAIN);
        let halt = decided(&example, &[0]);
        assert!(matches!(halt, Some(Decision::Halt(it)) if it.reason == HaltReason::NoLeader));
    }

    #[test]
    fn a_failing_server_is_restarted_with_its_corrected_configuration_unless_another_leads() {
        let mut example = leaderless();
        assert_eq!(decided(&example, &[0, 2]), None);
        example.pass(ELECTION);
        let restart = decided(&example, &[0, 2]);
        assert!(
            matches!(&restart, Some(Decision::Act(Action::Release { pod, .. })) if pod.name.as_str() == "prod-2"),
            "{restart:?}"
        );
        example.lead(1);
        assert_eq!(decided(&example, &[0, 2]), None);
    }

    #[test]
    fn a_crash_loop_with_an_unknown_error_is_also_ended_by_the_corrected_template() {
        let mut example = leaderless();
        example.down(2);
        example.voters_mut().pods[2].container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
        example.pass(ELECTION);
        let pod = example.voters().pods[2].clone();
        example.history.stranded.read_failure(
            &pod,
            &["Error parsing the environment variable BAO_UI".to_owned()],
        );
        assert!(
            matches!(decided(&example, &[0, 2]), Some(Decision::Act(Action::Release { pod: it, .. })) if it == pod.pod)
        );
    }

    #[test]
    fn a_decided_restart_outlasts_a_failed_election_but_not_a_working_leader() {
        for (leads_for, is_repeated) in [(1, true), (30, false)] {
            let mut example = leaderless();
            example.pass(ELECTION);
            let restart = decided(&example, &[0, 2]);
            let now = example.world().now;
            let pod = example.voters().pods[2].pod.clone();
            example.history.stranded.decided(&pod, now);
            example.lead(1);
            example.pass(Duration::from_secs(leads_for));
            assert_eq!(decided(&example, &[0, 2]), None);
            example.lead(9);
            example.pass(Duration::from_secs(1));
            assert_eq!(decided(&example, &[0, 2]) == restart, is_repeated);
        }
    }
}
