//! The steps that make the survivor of a quorum recovery the only voter.

use serde_json::json;

use super::{Act, Decision, Pass, files};
use crate::{
    decide::{repair::checks, run_choice::Refusal},
    model::{
        assessment::ProblemId,
        names::PodName,
        repair::{FileOperation, Restart, Step},
    },
};

impl Pass<'_> {
    /// Checks that the survivor may become the leader. Returns `None` if so.
    fn may_lead(self, name: &PodName) -> Option<Decision> {
        let has_data = self.view.health(name).is_some_and(|it| it.initialized);
        if !has_data {
            return Some(self.wait_for(name));
        }
        let Some(pod) = self.view.observed.pod(name) else {
            return Some(self.wait_for(name));
        };
        // Its pod may have been recreated while the template had another image.
        let image = pod.image.as_ref();
        if ![self.repair.image.as_ref(), self.set.image.as_ref()].contains(&image)
            && !checks::belongs_to_upgrade(image, self.set, self.view)
        {
            let why = format!(
                "{name} now runs {}, and would change the cluster's version as its leader",
                image.map_or("", String::as_str)
            );
            return Some(Decision::Fail(Refusal::new(why)));
        }
        self.others_stopped(name)
    }

    pub(super) fn recover(self, pod: &PodName, address: &str) -> Decision {
        let Some(id) = self.repair.volume(pod).and_then(|it| it.node_id.as_ref()) else {
            return Decision::Fail(Refusal::new(format!("the node ID of {pod} is unknown")));
        };
        let peers = json!([{ "id": id, "address": address, "non_voter": false }]);
        self.former_voters_empty()
            .or_else(|| self.may_lead(pod))
            .unwrap_or_else(|| files(pod, FileOperation::Recover(peers.to_string())))
    }

    pub(super) fn lead(self, name: &PodName, restart: Restart) -> Decision {
        let view = self.view;
        let decided = |restart| {
            self.with_step(Step::Lead {
                pod: name.clone(),
                restart,
            })
        };
        let waiting = format!("{name} is not the leader yet");
        match (
            restart,
            view.observed.pod(name).filter(|_| view.is_unsealed(name)),
        ) {
            (Restart::Undecided, _) if view.health(name).is_some_and(|it| it.keys.is_some()) => {
                decided(Restart::NotNeeded)
            }
            (_, None) => self.wait_for(name),
            (Restart::Undecided, Some(pod)) => decided(Restart::After(pod.restarts)),
            // Restart the process instead of deleting the pod. The StatefulSet would not recreate
            // the pod while one with a lower ordinal is not Ready.
            (Restart::After(before), Some(pod)) if before == pod.restarts => self
                .may_lead(name)
                .unwrap_or_else(|| self.request(Act::Terminate(name.clone()), waiting)),
            _ if view.leader().is_some_and(|it| it.pod.name == *name) => Decision::Done,
            // The user may have corrected its configuration, so each new attempt restarts it once.
            _ if view.condition(name) == Some(ProblemId::CannotLead)
                && !self.memory.last.as_ref().is_some_and(|it| it.has_succeeded) =>
            {
                self.may_lead(name)
                    .unwrap_or_else(|| Decision::Act(Act::Terminate(name.clone())))
            }
            _ => Decision::Wait(waiting),
        }
    }
}
