//! The step that moves a server to new volumes.

use super::{Act, Decision, Grace, Pass};
use crate::{
    decide::{repair::new_volume, run_choice::Refusal},
    model::{
        advice::command::Command,
        names::PodName,
        repair::{Claim, ClaimState, OldClaim},
    },
};

impl Pass<'_> {
    pub(super) fn renew(self, name: &PodName, old: &[OldClaim]) -> Decision {
        let view = self.view;
        let Some(claims) = view.claims_of(name) else {
            return Decision::Wait(format!("cannot read the claims of {name}"));
        };
        let claims: Vec<Claim> = claims
            .iter()
            .filter(|it| old.iter().any(|old| old.uid == it.uid))
            .cloned()
            .collect();
        let first = match self.old_pods(std::slice::from_ref(name)) {
            Ok(pods) => pods,
            Err(decision) => return decision,
        };
        // A claim remains while a scheduled pod uses it. Once it is gone, such a pod is on the new one.
        let pod = view.observed.pod(name).filter(|it| {
            if it.node.is_some() {
                !claims.is_empty()
            } else {
                first.contains(it)
            }
        });
        if claims.is_empty() && pod.is_none() {
            return Decision::Done;
        }
        if let Err(refusal) = new_volume::check_nodes_off(&self.repair.goal, None, view) {
            return self.halt_if_lasting(refusal);
        }
        if let Some(decision) = self
            .may_stop(name)
            .or_else(|| self.may_start_empty(name, &[]))
        {
            return decision;
        }
        if self.repair.keeps_membership()
            && claims.iter().any(|it| it.state != ClaimState::Deleting)
            && let Err(refusal) = new_volume::check_stopped(name, view)
        {
            return self.halt_if_lasting(refusal);
        }
        let is_node_off = view.is_node_off(name);
        let pod = pod
            .filter(|it| is_node_off || !it.terminating)
            .map(|it| it.pod.clone());
        let is_requested = self.memory.last.as_ref().is_some_and(|it| it.has_succeeded)
            && claims.iter().all(|it| it.state == ClaimState::Deleting);
        let waiting = format!("Kubernetes has not removed the old pod and claims of {name} yet");
        if is_requested && pod.is_none() {
            let is_stopped = view.observed.pod(name).is_none_or(|it| it.node.is_none());
            if !is_stopped {
                return Decision::Wait(waiting);
            }
            let Some(claim) = claims.first() else {
                return Decision::Wait(waiting);
            };
            let users = Command::kubectl(&self.cluster.namespace, "describe pvc").arg(&claim.name);
            let refusal = Refusal::new(format!(
                "another pod or a finalizer holds claim {}",
                claim.name
            ))
            .run(
                "Delete the pods under \"Used By\", with --force if their node is off. To list \
                 them",
                users,
            );
            return self.after(Grace::Reconnection, waiting, || Decision::Fail(refusal));
        }
        self.request(
            Act::Retire {
                server: name.clone(),
                claims,
                pod,
                is_node_off,
            },
            waiting,
        )
    }
}
