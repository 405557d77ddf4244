//! Checks that a successful run leaves no rollout to the operator (S8).

use super::{Oracle, View, WriteEffect};
use crate::sim::sim_time::SimTime;

impl Oracle {
    /// The operator renders its own template, so a run may need to replace each pod twice.
    pub(in crate::sim) const fn allow_second_rollout(&mut self) {
        self.has_second_rollout = true;
    }

    /// The last process has exited, and these pods differ from the operator's template.
    pub(in crate::sim) fn exited_with_outdated(&mut self, pods: Vec<String>) {
        self.left_to_operator = Some(pods.into_iter().collect());
    }

    /// Records that the operator started to replace a pod to roll out its template.
    pub(in crate::sim) fn operator_released(&mut self, pod: &str) {
        if let Some(pods) = &mut self.left_to_operator {
            pods.insert(pod.to_owned());
        }
    }

    /// S14: operator 0.8 can replace pods once a run has declared its target, so the snapshot must exist by then.
    pub(in crate::sim) fn deleted_by_operator(
        &mut self,
        effect: &WriteEffect,
        view: &View,
        now: SimTime,
    ) {
        if self.declared {
            self.safeguarded(effect, view, now);
        }
    }

    /// Describes the rollout that was pending when the last process exited.
    pub(super) fn pending_rollout(&self) -> Option<String> {
        let pods = self.left_to_operator.iter().flatten();
        let pods: Vec<&str> = pods.map(String::as_str).collect();
        (!pods.is_empty() && !self.handed_over).then(|| {
            format!(
                "a rollout was pending at exit, so the operator replaces {}",
                pods.join(", ")
            )
        })
    }
}
