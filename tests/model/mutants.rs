//! Injected bugs that the model checker must detect. Each alters the input or the output of the
//! real `decide`.

use std::time::Duration;

use baoctl::{
    decide::{Decision, observed::history::History},
    model::{
        fact::Fact,
        kubernetes::workload::{Pod, UpdateStrategy},
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, ReleaseBy},
            record::RunRecord,
        },
        server::node::NodeView,
    },
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mutant {
    /// No bug is injected.
    None,
    IgnoresCatchUp,
    ReleasesTwo,
    StepsDownTheNew,
    SkipsTheSettleTime,
    TakesSilenceForHealth,
    TakesTheLeader,
    StepsDownEarly,
    SetsTheImageUnheld,
    CompletesEarly,
    IgnoresTheLock,
    IgnoresTheLease,
    NeverUnholds,
}

impl Mutant {
    /// Whether the injected bug makes baoctl write without checking that it still holds the lease.
    pub(crate) fn is_unfenced(self) -> bool {
        self == Self::IgnoresTheLease
    }

    /// Alters the observation before it is added to the history, according to the injected bug.
    pub(crate) fn bend_look(self, observed: &mut Observation) {
        if self == Self::TakesSilenceForHealth {
            fill_in(observed);
        }
    }

    /// Alters the observation and the history that `decide` receives, according to the injected
    /// bug.
    pub(crate) fn bend_facts(self, observed: &mut Observation, history: &mut History) {
        match self {
            Self::IgnoresCatchUp => {
                for reading in history.readings.values_mut() {
                    reading.count = 2;
                }
            }
            Self::SkipsTheSettleTime => {
                if let Some(leader_since) = &mut history.leader {
                    leader_since.since = Duration::ZERO;
                }
            }
            Self::IgnoresTheLock => {
                if let Fact::Known(cluster) = &mut observed.cluster
                    && let Fact::Known(Some(run)) = &cluster.run
                {
                    let holder = run.holder();
                    if let Some(lock) = &mut cluster
                        .operator_mut()
                        .expect("an operator")
                        .status
                        .operation_lock
                    {
                        lock.holder = holder;
                    }
                }
            }
            _ => {}
        }
    }

    /// Alters the result of `decide`, according to the injected bug.
    pub(crate) fn bend_decision(
        self,
        decision: Decision,
        observed: &Observation,
        run: &RunRecord,
    ) -> Decision {
        let Some(voters) = observed.voters.known() else {
            return decision;
        };
        let active = |pod: &&Pod| {
            observed
                .node(&pod.pod.name)
                .is_some_and(NodeView::is_active)
        };
        let leader = voters.pods.iter().find(active);
        let new = |pod: &Pod| pod.image.as_deref() == Some(run.target.image.as_str());
        let old_left = voters.pods.iter().any(|pod| !new(pod));
        match (self, &decision) {
            (
                Self::ReleasesTwo,
                Decision::Act(Action::Release {
                    pod,
                    by: ReleaseBy::Partition(to),
                    ..
                }),
            ) if *to > 0 => release(pod, ReleaseBy::Partition(to - 1)),
            (Self::ReleasesTwo, Decision::Wait { .. })
                if voters.strategy == UpdateStrategy::OnDelete =>
            {
                let next = voters
                    .pods
                    .iter()
                    .rev()
                    .find(|pod| pod.ready && !new(pod) && !active(pod));
                match next {
                    Some(pod) if voters.image.as_deref() == Some(run.target.image.as_str()) => {
                        release(&pod.pod, ReleaseBy::Eviction)
                    }
                    _ => decision,
                }
            }
            (Self::StepsDownTheNew, Decision::Act(Action::Release { .. })) => match leader {
                Some(leader) if new(leader) && old_left => step_down(leader),
                _ => decision,
            },
            (Self::StepsDownEarly, Decision::Act(Action::Release { .. })) => match leader {
                Some(leader) if !new(leader) && voters.pods.iter().any(new) => step_down(leader),
                _ => decision,
            },
            (Self::TakesTheLeader, Decision::Act(Action::StepDown { node }))
                if voters.strategy == UpdateStrategy::OnDelete =>
            {
                release(node, ReleaseBy::Eviction)
            }
            (Self::TakesTheLeader, Decision::Act(Action::StepDown { node })) => {
                release(node, ReleaseBy::Partition(0))
            }
            (Self::SetsTheImageUnheld, Decision::Act(Action::Hold { pool, .. }))
                if voters.image.as_deref() != Some(run.target.image.as_str()) =>
            {
                Decision::Act(Action::SetImage {
                    pool: *pool,
                    image: run.target.image.clone(),
                })
            }
            (Self::CompletesEarly, Decision::Act(Action::StepDown { .. }))
                if voters.pods.iter().any(new) =>
            {
                Decision::Act(Action::Complete)
            }
            (Self::NeverUnholds, Decision::Act(Action::Unhold { .. })) => Decision::Wait {
                blockers: Vec::new(),
            },
            _ => decision,
        }
    }
}

fn release(pod: &baoctl::model::names::PodRef, by: ReleaseBy) -> Decision {
    Decision::Act(Action::Release {
        pool: Pool::Voters,
        pod: pod.clone(),
        by,
    })
}

fn step_down(pod: &Pod) -> Decision {
    Decision::Act(Action::StepDown {
        node: pod.pod.clone(),
    })
}

/// Makes each unresponsive server look like a healthy standby.
fn fill_in(observed: &mut Observation) {
    let healthy = observed
        .nodes
        .values()
        .find(|node| node.leader.known().is_some_and(|answer| !answer.is_self))
        .cloned();
    let Some(healthy) = healthy else { return };
    let Fact::Known(voters) = &mut observed.voters else {
        return;
    };
    for pod in &mut voters.pods {
        if let Some(node) = observed.nodes.get_mut(&pod.pod.name)
            && node.leader.known().is_none()
        {
            *node = healthy.clone();
            pod.ready = true;
            pod.terminating = false;
        }
    }
}
