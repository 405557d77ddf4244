//! Creates the pods that `OrderedReady` withholds.

use super::{Act, Decision, Grace, Pass};
use crate::{
    decide::repair::{checks, held_back},
    model::{assessment::ProblemId, names::PodName},
};

impl Pass<'_> {
    pub(super) fn create(self, pod: &PodName) -> Decision {
        match checks::gets_template(pod, self.set) {
            Ok(()) => Decision::Act(Act::Create(pod.clone())),
            Err(refusal) => Decision::Fail(refusal),
        }
    }

    pub(super) fn start(self, pods: &[PodName]) -> Decision {
        use ProblemId::{
            Blocked, CorruptData, Empty, NodeLost, SealMigration, VolumeFull, VolumeUnavailable,
        };
        let view = self.view;
        if let Some(pod) = pods
            .iter()
            .find(|pod| held_back::holder(pod, &view.observed).is_some())
        {
            return self.create(pod);
        }
        let is_settled = |pod: &&PodName| {
            view.is_unsealed(pod)
                || matches!(
                    view.condition(pod),
                    Some(
                        Blocked
                            | CorruptData
                            | Empty
                            | NodeLost
                            | SealMigration
                            | VolumeFull
                            | VolumeUnavailable
                    )
                )
        };
        let health = &view.assessment.health;
        let (grace, decision) = match pods.iter().find(|pod| !is_settled(pod)) {
            Some(pod) => (Grace::Provisioning, self.wait_for(pod)),
            None if health.leader.is_some() || health.serving < health.quorum => {
                return Decision::Done;
            }
            None => (Grace::Reconnection, self.no_leader()),
        };
        match decision {
            Decision::Wait(why) => self.after(grace, why.clone(), || {
                Decision::Warn(why, Box::new(self.repair.advanced()))
            }),
            decision => decision,
        }
    }
}
