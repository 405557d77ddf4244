//! Decides which events are printed without `-v`.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    event::EventKind,
    model::{names::PodName, run::action::Action},
};

/// Filters out routine events: the intermediate steps of a pod's replacement, the brief loss of a
/// leader after a step-down, and a write that fails once and then succeeds.
#[derive(Debug, Default)]
pub(super) struct EventFilter {
    /// The pods that this run is replacing or has created, until they are done. Their state changes
    /// are routine.
    expected: BTreeSet<PodName>,
    /// The newly created pods that have not caught up yet.
    created: BTreeSet<PodName>,
    /// The server that was last asked to step down.
    asked: Option<PodName>,
    /// The action that has started and not yet succeeded. Its first retry is not announced again.
    started: Option<String>,
    /// For each failing action, its last error and failure count. Success or a different error
    /// restarts the count.
    failures: BTreeMap<String, (String, u32)>,
}

/// The number of failures between two reports of a failing action. The second failure is printed,
/// and then every 40th. An action is retried every second or two, so that is about one line a
/// minute.
const REPORT_EVERY: u32 = 40;

impl EventFilter {
    /// Records an event, and returns true if it should be printed.
    pub(super) fn should_print(&mut self, event: &EventKind) -> bool {
        match event {
            EventKind::ActionStarted { action } => {
                if let Action::StepDown { node } = action {
                    self.asked = Some(node.name.clone());
                }
                let name = action.to_string();
                let failures = self.failures.get(&name).map_or(0, |(_, times)| *times);
                let is_retry = self.started.replace(name.clone()) == Some(name);
                match failures {
                    0 | 1 => !is_retry,
                    _ => is_reported_again(failures + 1),
                }
            }
            EventKind::ActionFailed { action, error } => {
                let (known, times) = self.failures.entry(action.to_string()).or_default();
                if known != error {
                    // Make a changed error count as the second failure, which is printed. An
                    // action's very first failure still counts as the first.
                    *times = (*times).min(1);
                    known.clone_from(error);
                }
                *times += 1;
                is_reported_again(*times)
            }
            EventKind::ActionDone { action, .. } => {
                self.failures.remove(&action.to_string());
                self.started = None;
                true
            }
            EventKind::LeaderLost { from } => self.asked.as_ref() != Some(from),
            EventKind::LeaderChanged { .. } => {
                self.asked = None;
                true
            }
            EventKind::PodTerminating { pod, ours } => {
                if *ours {
                    self.expected.insert(pod.clone());
                }
                !ours
            }
            EventKind::PodCreated { pod, .. } => {
                self.expected.insert(pod.clone());
                self.created.insert(pod.clone());
                true
            }
            EventKind::PodDone { pod, .. } => {
                self.expected.remove(pod);
                true
            }
            EventKind::PodUnready { pod }
            | EventKind::PodStarted { pod, .. }
            | EventKind::NodeUnsealed { pod, .. }
            | EventKind::PodReady { pod } => !self.expected.contains(pod),
            // Print this only for new (green) pods. A replaced pod gets a "done" line instead.
            EventKind::NodeCaughtUp { pod, .. } => self.created.remove(pod),
            _ => true,
        }
    }
}

const fn is_reported_again(failures: u32) -> bool {
    failures % REPORT_EVERY == 2
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{event::PodTimings, model::names::PodRef};

    fn pod() -> PodName {
        PodName::of("prod", 2)
    }

    fn which_are_printed(events: &[EventKind]) -> Vec<bool> {
        let mut worth = EventFilter::default();
        events
            .iter()
            .map(|event| worth.should_print(event))
            .collect()
    }

    #[test]
    fn a_normal_pod_replacement_prints_only_the_replaced_and_done_events() {
        let events = vec![
            EventKind::PodTerminating {
                pod: pod(),
                ours: true,
            },
            EventKind::PodUnready { pod: pod() },
            EventKind::PodReplaced {
                pod: pod(),
                revision: "prod-2".to_owned(),
            },
            EventKind::PodStarted {
                pod: pod(),
                node: None,
            },
            EventKind::PodReady { pod: pod() },
            EventKind::PodDone {
                pod: pod(),
                done: 1,
                of: 3,
                timings: PodTimings::default(),
            },
            EventKind::PodUnready { pod: pod() },
        ];
        // `PodTerminating` is hidden because the action that replaces the pod was already printed.
        assert_eq!(
            which_are_printed(&events),
            [false, false, true, false, false, true, true]
        );
    }

    #[test]
    fn a_lost_leader_is_printed_only_if_no_step_down_was_requested() {
        let asked = EventKind::ActionStarted {
            action: Action::StepDown {
                node: PodRef {
                    name: pod(),
                    uid: "uid".to_owned(),
                },
            },
        };
        let lost = EventKind::LeaderLost { from: pod() };
        assert_eq!(
            which_are_printed(&[lost.clone(), asked, lost]),
            [true, true, false]
        );
    }

    #[test]
    fn a_retry_after_one_conflict_is_not_announced() {
        let action = Action::Relinquish;
        let started = EventKind::ActionStarted {
            action: action.clone(),
        };
        let failed = EventKind::ActionFailed {
            action,
            error: "changed".to_owned(),
        };
        assert_eq!(
            which_are_printed(&[started.clone(), failed, started]),
            [true, false, false]
        );
    }

    #[test]
    fn an_action_failure_is_printed_from_the_second_attempt_and_rate_limited() {
        let failed = || EventKind::ActionFailed {
            action: Action::Complete,
            error: "changed meanwhile".to_owned(),
        };
        let done = EventKind::ActionDone {
            action: Action::Complete,
            ms: 3,
        };
        assert_eq!(
            which_are_printed(&[failed(), done, failed(), failed()]),
            [false, true, false, true]
        );
        let many: Vec<EventKind> = (0..100).map(|_| failed()).collect();
        let lines = which_are_printed(&many)
            .into_iter()
            .filter(|told| *told)
            .count();
        assert_eq!(lines, 3, "a hundred failures in two minutes and more");
    }
}
