//! Fences the servers that the StatefulSet no longer runs. After a scale-up, they would start on their
//! old data, and could elect a leader that deposes the repaired cluster.

use std::collections::BTreeSet;

use super::Draft;
use crate::{
    decide::{
        facts::absent_servers,
        repair::{View, checks, joined},
        run_choice::Refusal,
    },
    model::{
        advice::command::Command, kubernetes::workload::Workload, names::PodName, repair::Step,
        server::raft::quorum,
    },
};

/// The steps that block the absent servers, and those that later let them start empty.
pub(super) struct Fence {
    pub(super) block: Vec<Step>,
    pub(super) release: Vec<Step>,
}

/// The absent servers that could take part in an election. A removed server still lists itself beside
/// the current voters, so such servers matter only if they outnumber those.
fn absent_voters_to_fence(set: &Workload, view: &View) -> BTreeSet<PodName> {
    let all = absent_servers::with_volumes(set, &view.inventory);
    let voters = absent_servers::voters(set, &view.inventory, view.list());
    let current = view.list().map_or(0, |it| it.voters().count());
    if all.len() - voters.len() > current {
        all
    } else {
        voters
    }
}

impl Draft<'_> {
    /// Adds the volume of each absent server to the plan. `model` is a server that still runs.
    pub(super) fn fence_absent(&mut self, model: &PodName) -> Result<Fence, Refusal> {
        let view = self.view;
        let set = self.set;
        if let Some(why) = view.inventory.claims.unknown() {
            return Err(Refusal::new(format!(
                "cannot tell which claims hold data of this cluster: {why}"
            )));
        }
        if let Some(pod) = set.pods.iter().find(|it| it.ordinal >= set.replicas) {
            let why = format!(
                "the StatefulSet was scaled down, but pod {} still exists",
                pod.pod.name
            );
            return Err(Refusal::new(why)
                .steps(view.remedies())
                .hint("Otherwise, repeat this command once that pod is gone"));
        }
        // A new claim can get the old directory, and only a running server shows whether it has.
        if let Some(members) = view.list().or(view.whole.logged_members.as_ref()) {
            let mut unfenced = absent_servers::find_listed(set, members);
            unfenced.retain(|it| !view.inventory.may_have_volume(it));
            if unfenced.len() >= quorum(members.voters().count()) {
                let why = format!(
                    "the voters {} have no volumes now, but could elect a leader if a scale-up \
                     gives them their old data",
                    joined(&unfenced)
                );
                return Err(Refusal::new(why).steps(view.remedies()).run(
                    "Then check the servers",
                    Command::baoctl("status", &self.cluster.reference),
                ));
            }
        }
        let model = checks::volume(model, view)?;
        let mut pods = Vec::new();
        for pod in absent_voters_to_fence(set, view) {
            let volume = model.of_sibling(&pod);
            let mut claims = view.claims_of(&pod).into_iter().flatten();
            if claims.any(|it| it.name == volume.claim && it.volume.is_some()) {
                self.volumes.push(volume);
                pods.push(pod);
            }
        }
        if let Some(pod) = pods.first() {
            self.check(checks::starts_empty(pod, view, self.request));
            self.warnings.push(format!(
                "The claims of {} are not in use. Their data is set aside, so that these servers \
                 start empty after a scale-up",
                joined(&pods)
            ));
        }
        let each = |step: fn(PodName) -> Step| pods.iter().cloned().map(step).collect();
        Ok(Fence {
            block: each(|pod| Step::SetAside { pod }),
            release: each(|pod| Step::Unblock { pod }),
        })
    }
}
