//! Checks that a new claim is empty. A provisioner can give it the old directory, and Kubernetes starts
//! the server as soon as the claim is bound, so the server's own report is the proof.

use super::{Decision, Grace, Pass, store};
use crate::{
    decide::{
        facts::{held_back, leadership, pod_failure},
        repair::survivor,
    },
    model::{
        assessment::ProblemId,
        names::PodName,
        repair::{Goal, Step},
        server::raft::quorum,
    },
};

impl Pass<'_> {
    /// Whether a server must start empty, although the repair has not changed the files on its claim.
    /// That claim is new, or was not bound when the repair set the files aside.
    fn relies_on_empty_claim(self, pod: &PodName) -> bool {
        let joins = |it: &Step| matches!(it, Step::Join { pod: it, .. } if it == pod);
        self.repair.was_never_blocked(pod) && self.repair.remaining().any(joins)
    }

    /// Decides a step that needs a volume which is reserved for a claim that does not exist yet.
    pub(super) fn without_claim(self, step: &Step, pod: &PodName) -> Decision {
        let why = format!("the volume of {pod} is not bound to a new claim yet");
        match self.set.held_up_by(pod) {
            None => Decision::Wait(why),
            // The claim appears only later, and is then checked like any new one.
            Some(_) if matches!(step, Step::SetAside { .. }) => self.forget_volume(pod),
            Some(lower) => Decision::Wait(format!(
                "{why}, which the StatefulSet creates only once {} is Ready",
                lower.pod.name
            )),
        }
    }

    /// Makes the next file operation of this server use whichever volume its claim has then.
    pub(super) fn forget_volume(self, pod: &PodName) -> Decision {
        let mut repair = self.repair.clone();
        for volume in repair.volumes.iter_mut().filter(|it| it.pod == *pod) {
            (volume.claim_uid, volume.bound_to, volume.has_data) = (None, None, false);
        }
        store(repair)
    }

    fn has_unusable_files(self, pod: &PodName) -> bool {
        matches!(
            self.view.condition(pod),
            Some(ProblemId::CorruptData | ProblemId::Blocked)
        )
    }

    /// Adds the steps that empty a new volume.
    fn set_old_data_aside(self, pod: &PodName) -> Decision {
        let mut repair = self.repair.clone();
        let is_join = |it: &Step| matches!(it, Step::Join { pod: it, .. } if it == pod);
        let distance = repair.remaining().position(is_join);
        if let Some(distance) = distance {
            let at = repair.done + distance;
            repair.steps.insert(at, Step::Unblock { pod: pod.clone() });
            if distance > 0 {
                repair.steps.insert(at, Step::replace(pod));
            }
        }
        for volume in repair.volumes.iter_mut().filter(|it| it.pod == *pod) {
            volume.has_data = self.view.condition(pod) != Some(ProblemId::Blocked);
        }
        Decision::Warn(
            format!("the new claim of {pod} has the old files, so baoctl sets them aside"),
            Box::new(repair.preceded_by([Step::SetAside { pod: pod.clone() }, Step::replace(pod)])),
        )
    }

    /// Empties a server that should join, but has started on its old data. Returns `None` for any
    /// other server.
    pub(super) fn old_data_at_join(self, pod: &PodName) -> Option<Decision> {
        let view = self.view;
        if !self.relies_on_empty_claim(pod) {
            None
        } else if self.has_unusable_files(pod) {
            Some(self.set_old_data_aside(pod))
        } else {
            // The leader adds an empty server before that unseals.
            let is_unlisted = view.list().is_some() && view.peer(pod).is_none();
            let is_confirmed = view.other_list.is_none() || !self.is_healthy(pod);
            (view.is_unsealed(pod) && is_unlisted && is_confirmed).then(|| {
                let why = format!("{pod} has data, but the leader does not list it");
                self.after(Grace::Confirmation, why, || self.set_old_data_aside(pod))
            })
        }
    }

    /// Keeps a recovery from starting while former voters could return on their new claims, elect a
    /// leader, and depose the survivor. Returns `None` once they cannot.
    pub(super) fn former_voters_empty(self) -> Option<Decision> {
        let view = self.view;
        let mut unproven: Vec<PodName> = self.set.pod_names().collect();
        // A leader that only needs another address shows which servers have never voted.
        if view
            .leader()
            .is_some_and(|it| leadership::leads_at_loopback(&it.pod.name, &view.observed))
        {
            unproven.retain(|pod| view.peer(pod).is_some());
        }
        unproven.retain(|pod| {
            self.relies_on_empty_claim(pod) && view.health(pod).is_none_or(|it| it.initialized)
        });
        let first = unproven.first()?;
        if let Err(refusal) = survivor::check_lost(view) {
            return Some(Decision::Fail(
                refusal
                    .hint("The new claims have the old data, so the cluster needs no recovery")
                    .run("End this repair", Goal::Cancel.command(self.cluster, "")),
            ));
        }
        if let Some(pod) = unproven.iter().find(|it| self.has_unusable_files(it)) {
            return Some(self.set_old_data_aside(pod));
        }
        if let Some(pod) = unproven.iter().find(|it| view.responds(it)) {
            let why = format!("the new claim of {pod} has its old data, so quorum may return");
            return Some(match self.wait_for(pod) {
                keys @ Decision::WaitForKeys(..) => keys,
                _ => self.after(Grace::Startup, why, || self.set_old_data_aside(pod)),
            });
        }
        // A minority of the former voters cannot elect a leader. Each is checked when it joins.
        let joins = self
            .repair
            .steps
            .iter()
            .filter(|it| matches!(it, Step::Join { is_voter: true, .. }));
        let is_minority = unproven.len() < quorum(1 + joins.count());
        let is_withheld = |pod: &&PodName| held_back::holder(pod, &view.observed).is_some();
        let starting = unproven.iter().find(|it| !is_withheld(it));
        let Some(pod) = starting else {
            return (!is_minority).then(|| self.create(first));
        };
        let decision = self.wait_for(pod);
        let Decision::Wait(why) = &decision else {
            return Some(decision);
        };
        let why = format!("the new volume of {pod} must be shown to be empty, but {why}");
        let have_left = unproven.iter().all(|it| self.has_left_its_volume(it));
        if !is_minority && !have_left {
            return Some(Decision::Wait(why));
        }
        // A missing pod, or one that waits for its claim, can start soon. One without a node cannot.
        let has_no_node = |name: &PodName| {
            let why = view
                .observed
                .pod(name)
                .and_then(|it| it.unschedulable.as_ref());
            why.is_some_and(|it| !it.to_lowercase().contains("persistentvolumeclaim"))
        };
        if have_left
            && unproven
                .iter()
                .all(|it| is_withheld(&it) || has_no_node(it))
        {
            return None;
        }
        match self.after(Grace::Reconnection, why, || Decision::Done) {
            Decision::Done => None,
            wait => Some(wait),
        }
    }

    /// Whether a server only lacks a node, and its new claims cannot get its old files. The
    /// outage must not last until the user has added nodes.
    pub(super) fn has_left_its_volume(self, name: &PodName) -> bool {
        let view = self.view;
        let mut old = self
            .repair
            .retired()
            .filter(|(pod, _)| *pod == name)
            .peekable();
        let lacks_node = view
            .observed
            .pod(name)
            .is_none_or(|it| it.unschedulable.is_some() && !pod_failure::has_unbound_claim(it));
        lacks_node
            && !view.nodes_off.is_empty()
            && old.peek().is_some()
            && old.all(|(_, it)| view.inventory.cannot_return(it.volume.as_ref()))
    }
}
