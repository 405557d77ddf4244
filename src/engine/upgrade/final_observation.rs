//! Observes and assesses the cluster after a run has ended.

use std::time::Duration;

use super::{outcome::End, reconcile::Engine, run_state::RunState, stall::EXAMINATION};
use crate::{
    decide::{
        assessment::assess, facts::versions::is_one_way, safety::cluster_health::last_known_health,
    },
    engine::{
        Bao, Kube,
        examine::Occasion,
        observe::{Known, blind, observe_explained},
        stop::{StopReason, unless},
    },
    model::{
        assessment::Assessment, cluster_health::ClusterHealth, evidence::Evidence,
        explanation::Cause, observation::Observation, run::halt::HaltReason,
    },
    ports::{Clock, Freshness, within_or},
};

/// How long a halted run waits for an unplanned election before it reports the cluster's health.
/// The slowest one measured took 18.9 s (`docs/facts/openbao.md` O30). The wait avoids paging
/// someone with a false report that the cluster is at risk.
const ELECTION: Duration = Duration::from_secs(20);

/// The interval between observations.
const PAUSE: Duration = Duration::from_secs(1);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Observes the cluster once more, and keeps polling for a while if an election may be under
    /// way.
    pub(super) async fn final_observation(
        &mut self,
        end: &End,
        run_state: &mut RunState,
    ) -> (Assessment, Observation) {
        let clock = self.ports.clock;
        let began = clock.monotonic();
        loop {
            let last = self.last_observation(end, run_state).await;
            let evidence = match end {
                End::Stopped {
                    why: StopReason::TimedOut,
                    ..
                } => {
                    unless(
                        self.examiner.examine(&last, Occasion::Run(None)),
                        clock.sleep(EXAMINATION),
                    )
                    .await
                }
                _ => None,
            };
            let assessment = final_assessment(&last, evidence, run_state);
            let waited = clock.monotonic().saturating_sub(began);
            if !may_be_electing(end, &assessment.health) || waited > ELECTION {
                return (assessment, last);
            }
            // A stop request ends the wait.
            if unless(clock.sleep(PAUSE), self.stop.asked())
                .await
                .is_none()
            {
                return (assessment, last);
            }
        }
    }

    /// Observes the cluster once, with a timeout. After a halt, also emits events for what changed,
    /// such as a new leader or the point of no return.
    async fn last_observation(&mut self, end: &End, run_state: &mut RunState) -> Observation {
        let clock = self.ports.clock;
        let timeout = end.last_timeout(run_state.ends_quickly);
        if run_state.halted_on.is_some() {
            let one_way = is_one_way(&self.run.from, &self.run.target.version);
            let last = Box::pin(self.observe(run_state, Freshness::Watched, one_way));
            within_or(clock, timeout, last, |why| blind(clock, why.into())).await
        } else {
            let last = Box::pin(observe_explained(
                self.ports,
                Freshness::Watched,
                Known::default(),
            ));
            within_or(clock, timeout, last, |why| blind(clock, why.into())).await
        }
    }
}

/// The last known health, for a run that exits without waiting for a final observation.
pub(super) fn unobserved<C: Clock>(clock: &C, run_state: &RunState) -> (Assessment, Observation) {
    let last = blind(
        clock,
        Cause::NotRead.because("baoctl exited without a final observation"),
    );
    (final_assessment(&last, None, run_state), last)
}

/// Assesses the last observation with the evidence of a halt, unless it has just been `examined`.
fn final_assessment(
    last: &Observation,
    examined: Option<Evidence>,
    run_state: &RunState,
) -> Assessment {
    let gathered = run_state.halted_on.as_ref().map(|it| it.gathered.clone());
    let evidence = Evidence {
        last_members: run_state.history.members.clone(),
        ..examined.or(gathered).unwrap_or_else(Evidence::unread)
    };
    let mut assessment = assess(last, &evidence);
    let health = &mut assessment.health;
    if health.unseen.is_some() {
        *health = last_known_health(
            last,
            evidence.last_members.as_ref(),
            run_state.last_seen.as_ref(),
        );
    }
    for pod in last.workloads().flat_map(|set| &set.pods) {
        let leads = health.leader.as_ref() == Some(&pod.pod.name);
        if run_state.history.could_not_lead.contains(&pod.pod.uid) && !leads {
            let away = health.away.entry(pod.pod.name.clone());
            away.or_insert_with(|| "cannot become leader".to_owned());
        }
    }
    assessment
}

/// Whether the run halted for a reason other than `NoLeader`, and the cluster now has a quorum but
/// no leader.
fn may_be_electing(end: &End, health: &ClusterHealth) -> bool {
    let waits = matches!(end, End::Halted(halt) if halt.reason != HaltReason::NoLeader);
    waits && health.unseen.is_none() && health.leader.is_none() && health.serving >= health.quorum
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{fact::Fact, names::PodName},
    };

    #[test]
    fn a_second_cluster_is_a_risk_although_the_first_has_a_quorum() {
        let mut last = Example::three("2.6.2").observed;
        assert!(!final_assessment(&last, None, &RunState::default()).is_at_risk());
        let node = last
            .nodes
            .get_mut(&PodName::of("prod", 2))
            .expect("a server");
        if let (Fact::Known(health), Fact::Known(raft)) = (&mut node.health, &mut node.leader) {
            health.cluster_id = Some("new".to_owned());
            raft.applied_index = Some(1);
        }
        let assessment = final_assessment(&last, None, &RunState::default());
        assert!(assessment.is_at_risk() && !assessment.health.at_risk());
    }

    #[test]
    fn the_last_known_members_determine_the_quorum() {
        let mut last = Example::three("2.6.2").observed;
        let mut members = last.membership.known().expect("a list").clone();
        members.peers[2].voter = false;
        last.membership = Fact::not_read("no leader");
        let mut run_state = RunState::default();
        run_state.history.members = Some(members);
        assert_eq!(final_assessment(&last, None, &run_state).health.voters, 2);
    }
}
