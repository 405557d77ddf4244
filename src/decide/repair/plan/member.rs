//! The plan of `repair member`.

use super::Draft;
use crate::{
    decide::{
        assessment::{has_data_of, ways_to_keep},
        facts::{cluster_ids, image_version},
        repair::{Removal, checks, new_volume, removal::may_remove},
        run_choice::Refusal,
    },
    model::{assessment::ProblemId, names::PodName, repair::Step},
};

impl Draft<'_> {
    pub(super) fn member(
        &mut self,
        pod: &PodName,
        is_original_known: bool,
    ) -> Result<Vec<Step>, Refusal> {
        self.known(pod)?;
        let view = self.view;
        if !is_original_known && !cluster_ids::groups(&view.observed).is_empty() {
            return Err(
                Refusal::new("it is unknown which servers have the original data")
                    .steps(ways_to_keep(&view.observed)),
            );
        }
        self.check_nodes_off(false);
        let leader = may_remove(pod, view).map_err(|why| self.status(why))?;
        if view.foreign.contains(pod) {
            self.warnings.push(format!(
                "{pod} belongs to another cluster. What clients wrote to it is set aside, and not \
                 merged"
            ));
        } else if !has_data_of(&leader.pod.name, pod, view.condition(pod), &view.observed)
            && (!view.logs_membership() || view.condition(pod) == Some(ProblemId::AheadOfLeader))
        {
            let why = if view.condition(pod) == Some(ProblemId::AheadOfLeader) {
                format!("{pod} is ahead of the leader, so it holds data that the others lack")
            } else {
                format!("the leader does not list {pod}, which may hold data that the others lack")
            };
            self.risk(
                why,
                view.is_sealed(pod)
                    .then(|| format!("Unseal {pod}, so that baoctl can compare its Raft index")),
            );
        }
        if let Some(lower) = self
            .set
            .held_up_by(pod)
            .filter(|it| !view.foreign.contains(&it.pod.name))
        {
            let lower = &lower.pod.name;
            let why =
                format!("the StatefulSet would not recreate {pod} while {lower} is not Ready");
            let hint = format!("Wait until {lower} is Ready. If it stays unready, repair it first");
            return Err(self.status(why).hint(hint));
        }
        let next = checks::next_image(pod, self.set);
        if let Some(patch) =
            next.filter(|it| image_version::is_patch_of(it, leader, &view.observed))
        {
            self.warnings.push(format!(
                "{pod} restarts with the pending patch release {patch}. The other servers keep \
                 their version"
            ));
        } else {
            self.check(checks::rejoins(pod, leader, self.set, view));
        }
        // An unfinished upgrade has checked its own change of the seal.
        if view.observed.recorded_run().is_none() {
            self.check(checks::keeps_seal(&leader.pod.name, view));
        }

        let name = || pod.clone();
        let leave = if view.removal == Removal::Required {
            Step::RemovePeer { pod: name() }
        } else {
            self.warnings.push(format!(
                "baoctl has no token that may remove {pod} from Raft, so it stays a member. \
                 Restart no other server until it has caught up"
            ));
            Step::CatchUp { pod: name() }
        };
        // Nothing blocks a server on a new volume, so it must have left Raft before it starts.
        if let renew @ Step::Renew { .. } = self.clears(pod)? {
            if view.removal != Removal::Required {
                self.check(new_volume::check_stopped(pod, view));
            }
            return Ok(vec![leave, renew, self.join(pod)]);
        }
        // A blank server with `retry_join` could be removed while it joins.
        if view.blank.contains(pod) && !view.joins_itself(pod) {
            return Ok(vec![leave, self.join(pod)]);
        }
        // Stop the server before removing it from Raft, so that it can neither become the leader
        // nor join again in the meantime.
        Ok(vec![
            Step::SetAside { pod: name() },
            Step::replace(pod),
            leave,
            Step::Unblock { pod: name() },
            self.join(pod),
        ])
    }
}
