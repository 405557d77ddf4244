//! The last check before a request that deletes a server's pod, in an upgrade, a repair or a
//! migration. The pod's claims must outlive it, and the observation must be recent.

use std::time::Duration;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    check::{CheckId, waiver::Waiver},
    kubernetes::{
        claim::MountedClaim,
        workload::{Pod, Workload},
    },
    names::{ClusterRef, PodName, Pool},
    observation::Observation,
    run::{
        action::{Action, Hold, OperatorTask, ReleaseBy},
        record::RunRecord,
    },
};

/// The pods that one request deletes, or makes Kubernetes or the operator delete.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PodDeletion {
    pub(crate) pods: Vec<PodName>,
    pub(crate) claims: Claims,
}

/// What must be known about the claims of the deleted pods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Claims {
    /// Every claim must outlive its pod, except these, whose volumes the request retains first.
    Required { retired: Vec<String> },
    /// Every claim must outlive its pod, unless the account may not read claims.
    IfPermitted,
    /// Nothing: the servers have left the cluster, which no longer depends on their data.
    Unneeded,
}

impl PodDeletion {
    /// Returns `None` if the action of an upgrade deletes no pod.
    pub(crate) fn of(action: &Action, run: &RunRecord, observed: &Observation) -> Option<Self> {
        let names = |set: &Workload| set.pods.iter().map(name).collect::<Vec<_>>();
        let released = |pool: &Pool, to| {
            let set = observed.workload(*pool);
            set.map_or_default(|it| released_by(it, to))
        };
        let is_upgrading =
            (observed.cluster.known()).is_some_and(|it| it.rolling_upgrade().is_some());
        let pods = match action {
            Action::Release {
                pool,
                pod,
                by: ReleaseBy::Partition(to),
            } => [vec![pod.name.clone()], released(pool, *to)].concat(),
            Action::Release { pod, .. } | Action::ClearFailure { pod } => vec![pod.name.clone()],
            Action::Hold {
                pool,
                hold: Hold::Partition(to),
            } => released(pool, *to),
            Action::Unhold { pool } => released(pool, 0),
            // The operator can then replace any pod, without asking baoctl again.
            Action::HandOver { .. } | Action::Unpause | Action::Relinquish if is_upgrading => {
                observed.workloads().flat_map(names).collect()
            }
            Action::Delegate {
                task: OperatorTask::PublishTemplate,
            } => observed.workloads().flat_map(names).collect(),
            Action::ScaleToNone { revision } => {
                let set = revision.statefulset(&observed.cluster.known()?.reference.name);
                return Some(Self {
                    pods: names(observed.workloads().find(|it| it.name == set)?),
                    claims: Claims::Unneeded,
                });
            }
            _ => Vec::new(),
        };
        // The first release's Role cannot read claims. With several voters that loses nothing: a
        // server that restarts empty must catch up before the next pod is replaced.
        let has_only_copy = run.target.replicas == 1
            && (observed.voters.known().iter().flat_map(|it| &it.pods))
                .any(|it| pods.contains(&it.pod.name));
        let waiver = Waiver::IgnoreCheck(CheckId::WorkloadVolumes);
        let claims = if has_only_copy && !run.waives(&waiver) {
            Claims::Required {
                retired: Vec::new(),
            }
        } else {
            Claims::IfPermitted
        };
        (!pods.is_empty()).then_some(Self { pods, claims })
    }

    /// Refuses if Kubernetes would delete one of the `mounted` claims together with its pod.
    pub(crate) fn check(&self, mounted: &[MountedClaim]) -> Result<(), ClaimAtRisk> {
        let is_retired = |claim: &MountedClaim| match &self.claims {
            Claims::Required { retired } => retired.contains(&claim.name),
            Claims::IfPermitted | Claims::Unneeded => false,
        };
        for claim in mounted.iter().filter(|it| !is_retired(it)) {
            let risk = match &claim.found {
                Some(found) if found.terminating => Risk::Terminating,
                Some(found) if found.owned_by_pod => Risk::OwnedByPod,
                _ => continue,
            };
            return Err(ClaimAtRisk {
                pod: claim.pod.clone(),
                claim: claim.name.clone(),
                risk,
            });
        }
        Ok(())
    }
}

fn name(pod: &Pod) -> PodName {
    pod.pod.name.clone()
}

/// The pods that the update strategy holds now, and that this partition would no longer hold.
fn released_by(set: &Workload, partition: u32) -> Vec<PodName> {
    let held = partition..set.partition().unwrap_or(u32::MAX);
    let released = set.outdated().filter(|it| held.contains(&it.ordinal));
    released.map(name).collect()
}

/// A claim that would be deleted with its pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ClaimAtRisk {
    pub(crate) pod: PodName,
    claim: String,
    risk: Risk,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Risk {
    Terminating,
    OwnedByPod,
}

impl ClaimAtRisk {
    pub(crate) fn message(&self) -> String {
        let Self { pod, claim, risk } = self;
        let state = match risk {
            Risk::Terminating => "is Terminating",
            Risk::OwnedByPod => "is owned by the pod (metadata.ownerReferences)",
        };
        format!(
            "baoctl did not delete pod {pod}: its PersistentVolumeClaim {claim} {state}, so \
             Kubernetes would delete the claim with the pod"
        )
    }

    /// The steps that keep the data.
    pub(crate) fn remedy(cluster: &ClusterRef) -> [NextStep; 2] {
        [
            NextStep::note(
                "Do not delete or restart the pod. If it owns the claim, remove that owner \
                 reference",
            ),
            NextStep::run(
                "To see how to save the volume of a Terminating claim",
                Command::baoctl("status", cluster),
            ),
        ]
    }
}

/// The advice for a cluster with a claim at risk: a printed command must not stop a pod either.
pub(crate) fn without_restarts(steps: &[NextStep]) -> Vec<NextStep> {
    let mut instead = Some(NextStep::note(
        "Stop no pod yet: Kubernetes would delete a claim with it. First save the volume, as \
         baoctl status describes",
    ));
    let admit = |step: &NextStep| {
        if step.may_stop_pods() {
            instead.take()
        } else {
            Some(step.clone())
        }
    };
    steps.iter().filter_map(admit).collect()
}

/// How old an observation may be when the request is sent, counted from its first read.
///
/// A fixed limit would stop every run on a slow connection, so the limit follows the time that this
/// process usually needs. That is the shorter of the last two times, so one stall cannot raise it.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct AgeLimit {
    observations: [Duration; 2],
    requests: [Duration; 2],
}

impl AgeLimit {
    const LEAST: Duration = Duration::from_secs(2);
    const MOST: Duration = Duration::from_secs(120);

    pub(crate) fn get(&self) -> Duration {
        let usual = |[earlier, later]: [Duration; 2]| earlier.min(later);
        let usual = usual(self.observations).max(usual(self.requests));
        (Self::LEAST + usual * 2).min(Self::MOST)
    }

    /// Records how long an observation took.
    pub(crate) const fn observed_in(&mut self, duration: Duration) {
        self.observations = [self.observations[1], duration];
    }

    /// Records the age of the observation when a request finished or was abandoned.
    pub(crate) const fn ended_at(&mut self, age: Duration) {
        self.requests = [self.requests[1], age];
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::kubernetes::{claim::FoundClaim, workload::UpdateStrategy},
    };

    const fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    #[test]
    fn only_a_partition_that_releases_an_outdated_pod_is_a_deletion() {
        let mut world = Example::three("2.6.2");
        world.voters_mut().update_revision.push('x');
        let rolling = |partition| UpdateStrategy::RollingUpdate {
            partition,
            max_unavailable_above_one: false,
        };
        let pool = Pool::Voters;
        let hold = |partition| Action::Hold {
            pool,
            hold: Hold::Partition(partition),
        };
        for (strategy, action, expected) in [
            (rolling(0), hold(2), ""),
            (rolling(1000), hold(3), ""),
            (rolling(3), hold(2), "prod-2"),
            (UpdateStrategy::OnDelete, hold(1), "prod-1 prod-2"),
            (rolling(2), Action::Unhold { pool }, "prod-0 prod-1"),
        ] {
            world.voters_mut().strategy = strategy;
            let deletion = PodDeletion::of(&action, &world.run, &world.observed);
            let pods = deletion.iter().flat_map(|it| &it.pods);
            let pods: Vec<&str> = pods.map(PodName::as_str).collect();
            assert_eq!(pods.join(" "), expected, "{action} under {strategy}");
        }
    }

    #[test]
    fn a_request_may_delete_only_the_claims_that_it_retires() {
        let pod = PodName::of("prod", 0);
        let terminating = |name: &str| MountedClaim {
            pod: pod.clone(),
            name: name.to_owned(),
            found: Some(FoundClaim {
                phase: "Bound".to_owned(),
                terminating: true,
                owned_by_pod: false,
            }),
        };
        let deletion = PodDeletion {
            pods: vec![pod.clone()],
            claims: Claims::Required {
                retired: vec!["data".to_owned()],
            },
        };
        assert_eq!(deletion.check(&[terminating("data")]), Ok(()));
        let refused = deletion.check(&[terminating("data"), terminating("audit")]);
        assert_eq!(refused.map_err(|it| it.claim), Err("audit".to_owned()));
        let mut owned = terminating("audit");
        if let Some(found) = &mut owned.found {
            (found.terminating, found.owned_by_pod) = (false, true);
        }
        let refused = deletion.check(&[owned]);
        assert_eq!(refused.map_err(|it| it.risk), Err(Risk::OwnedByPod));
    }

    #[test]
    fn the_age_limit_follows_lasting_slowness_but_not_one_stall() {
        let mut limit = AgeLimit::default();
        limit.observed_in(seconds(13));
        limit.ended_at(seconds(13));
        assert_eq!(limit.get(), seconds(2));
        limit.ended_at(seconds(7));
        assert_eq!(limit.get(), seconds(16));
        limit.ended_at(Duration::ZERO);
        assert_eq!(limit.get(), seconds(2));
        limit.observed_in(seconds(3600));
        limit.observed_in(seconds(3600));
        assert_eq!(limit.get(), seconds(120));
    }
}
