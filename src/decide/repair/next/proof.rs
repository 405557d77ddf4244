//! Proves that every server continues the history of a quorum recovery's survivor. Equal Raft indexes
//! do not: a server that was deposed keeps its own entries, and skips those of the new leader.

use super::{Act, Decision, Grace, Pass};
use crate::{
    decide::run_choice::Refusal,
    model::{
        names::PodName,
        repair::{Goal, Step},
    },
};

impl Pass<'_> {
    /// Writes the marker as soon as the survivor leads, before any other server can.
    pub(super) fn mark_recovery(self) -> Option<Decision> {
        let repair = self.repair;
        let is_due = repair.completed().any(|it| matches!(it, Step::Lead { .. }))
            && repair.goal != Goal::Cancel
            && self.view.leader().is_some();
        (is_due && !self.is_marked() && !self.memory.cannot_mark)
            .then_some(Decision::Act(Act::CreateMarker))
    }

    /// Whether a server reports that it has the marker, if there is one that has not expired.
    fn has_recovery_marker(self, pod: &PodName) -> Option<bool> {
        if !self.is_marked() {
            return None;
        }
        self.view.has_marker(pod)
    }

    fn is_marked(self) -> bool {
        let marker = self.repair.recovery_marker.as_ref();
        marker.is_some_and(|it| it.expires > self.view.observed.at)
    }

    /// Halts if the leader lacks the marker.
    pub(super) fn deposed(self) -> Option<Decision> {
        let leader = &self.view.leader()?.pod.name;
        let marked = self.repair.recovery_marker.as_ref()?.pod.as_ref()?;
        (!self.has_recovery_marker(leader)?).then(|| {
            let why = format!(
                "the leader {leader} lacks a write that {marked} made after the recovery, so the \
                 servers have different data"
            );
            self.halt_if_lasting(Refusal::new(why).hint(format!(
                "Stop the clients, and keep the volume of {marked}: it may have the only copy of \
                 the writes since the recovery"
            )))
        })
    }

    /// Halts if a server lacks the marker although it has reached the leader's index.
    pub(super) fn lacks_marker(self, pods: &[PodName]) -> Option<Decision> {
        let mut pods = pods.iter();
        let pod = pods.find(|it| self.has_recovery_marker(it) == Some(false))?;
        let why = format!(
            "{pod} has reached the leader's Raft index, but lacks a write from after the recovery"
        );
        let member = Goal::Member { pod: pod.clone() }.command(self.cluster, "");
        Some(
            self.halt_if_lasting(
                Refusal::new(why)
                    .run("End this repair", Goal::Cancel.command(self.cluster, ""))
                    .run("Then give it the leader's data", member),
            ),
        )
    }

    /// Completes the last check once every server has reported on the marker. A standby that
    /// redirects reads never does.
    pub(super) fn await_marker_reports(self, pods: &[PodName]) -> Decision {
        let is_silent = |pod: &&PodName| self.is_marked() && self.view.has_marker(pod).is_none();
        let Some(pod) = pods.iter().find(is_silent) else {
            return Decision::Done;
        };
        let why = format!(
            "{pod} does not report whether it has the marker, so only its Raft index was compared"
        );
        self.after(Grace::Confirmation, why.clone(), || {
            Decision::Warn(why, Box::new(self.repair.advanced()))
        })
    }
}
