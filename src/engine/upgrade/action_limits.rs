//! Limits how often a run repeats an action, and how long it retries one that fails.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    model::run::{
        action::{Action, ReleaseBy},
        halt::{Halt, HaltReason},
    },
    ports::PortError,
};

/// How often the same action may succeed before the run concludes that something, possibly the run
/// itself, keeps undoing it. Some repetition is normal: the run changes the StatefulSet's update
/// strategy twice for each pod with a lower ordinal than the leader (six times with seven voters),
/// and once more for each pod that is lost meanwhile.
const TIMES: u32 = 40;

/// How long an action may keep failing or timing out.
const REFUSED: Duration = Duration::from_mins(5);

/// How long an eviction may keep failing. This is longer than `REFUSED`, because a disruption
/// budget may be waiting for an unrelated pod.
const EVICTION_REFUSED: Duration = Duration::from_mins(10);

/// The longest gap between two failures that count as one streak. It exceeds the two minutes after
/// which a conflicting eviction is retried (`AFTER_CONFLICTING_EVICTION`). A longer gap means that
/// no retry was needed: the earlier attempt had succeeded, and only its response was lost.
const APART: Duration = Duration::from_mins(3);

/// The successes and failures of each action in one run. An action's success clears its failures;
/// other actions and waits do not.
#[derive(Debug, Default)]
pub(super) struct ActionLimits {
    times: BTreeMap<String, u32>,
    /// For each action, the times of the first and the last failure in its current streak.
    refused: BTreeMap<String, (Duration, Duration)>,
    /// For the last failed attempt to replace a pod (`Action::Release`): when its streak of
    /// failures began, and how long the streak may last.
    release: Option<(Duration, Duration)>,
}

impl ActionLimits {
    /// Records a successful action. Returns a halt if it was repeated too often.
    pub(super) fn done(&mut self, action: &Action) -> Option<Halt> {
        let name = action.to_string();
        self.refused.remove(&name);
        let times = self.times.entry(name).or_default();
        *times += 1;
        (*times > TIMES).then(|| {
            Halt::new(
                HaltReason::WorkloadChanged,
                format!(
                    "this action succeeded {TIMES} times, but its effect did not persist: {action}"
                ),
            )
        })
    }

    /// Records a failed action. Returns a halt that quotes the error if it has failed for too long.
    pub(super) fn refused(
        &mut self,
        action: &Action,
        error: &PortError,
        now: Duration,
    ) -> Option<Halt> {
        let (since, last) = self.refused.entry(action.to_string()).or_insert((now, now));
        if now.saturating_sub(*last) > APART {
            *since = now;
        }
        *last = now;
        let eviction = matches!(
            action,
            Action::Release {
                by: ReleaseBy::Eviction,
                ..
            }
        );
        let limit = if eviction { EVICTION_REFUSED } else { REFUSED };
        if matches!(action, Action::Release { .. }) {
            self.release = Some((*since, limit));
        }
        let waited = now.saturating_sub(*since);
        (waited > limit).then(|| {
            let minutes = limit.as_secs() / 60;
            Halt::new(
                HaltReason::WaitedTooLong,
                format!("this action kept failing for {minutes} min: {action}: {error}"),
            )
        })
    }

    /// For the last failed attempt to replace a pod: how long ago its streak of failures began, and
    /// the time left before the run halts.
    pub(super) fn refused_release(&self, now: Duration) -> Option<(Duration, Duration)> {
        let (since, limit) = self.release?;
        let waited = now.saturating_sub(since);
        Some((waited, limit.saturating_sub(waited)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{
        names::{PodName, PodRef, Pool},
        run::action::Hold,
    };

    const MINUTE: Duration = Duration::from_secs(60);

    fn hold(hold: Hold) -> Action {
        Action::Hold {
            pool: Pool::Voters,
            hold,
        }
    }

    fn eviction() -> Action {
        Action::Release {
            pool: Pool::Voters,
            pod: PodRef {
                name: PodName::of("prod", 1),
                uid: "uid".to_owned(),
            },
            by: ReleaseBy::Eviction,
        }
    }

    #[test]
    fn actions_that_keep_undoing_each_other_halt_the_run() {
        let mut limits = ActionLimits::default();
        for _ in 0..TIMES {
            assert_eq!(limits.done(&hold(Hold::OnDelete)), None);
            assert_eq!(limits.done(&hold(Hold::Partition(2))), None);
        }
        let halt = limits.done(&hold(Hold::OnDelete)).expect("a halt");
        assert_eq!(halt.reason, HaltReason::WorkloadChanged);
    }

    #[test]
    fn the_refusal_timer_resets_only_when_the_same_action_succeeds() {
        let busy = PortError::TooManyRequests("no budget left".to_owned());
        let mut limits = ActionLimits::default();
        for minute in 1..=11 {
            assert_eq!(limits.refused(&eviction(), &busy, minute * MINUTE), None);
            limits.done(&hold(Hold::OnDelete));
        }
        let late = 11 * MINUTE + Duration::from_secs(1);
        let halt = limits.refused(&eviction(), &busy, late).expect("a halt");
        assert!(halt.message.contains("no budget left"), "{}", halt.message);
        limits.done(&eviction());
        assert_eq!(limits.refused(&eviction(), &busy, late), None);
    }

    #[test]
    fn the_time_left_to_a_refused_eviction_counts_down_across_attempts() {
        let busy = PortError::TooManyRequests("no budget left".to_owned());
        let mut limits = ActionLimits::default();
        for minute in 1..=4 {
            limits.refused(&eviction(), &busy, minute * MINUTE);
        }
        assert_eq!(
            limits.refused_release(4 * MINUTE),
            Some((3 * MINUTE, 7 * MINUTE))
        );
    }

    #[test]
    fn an_action_without_a_response_for_over_five_minutes_halts_the_run() {
        let gone = PortError::no_answer("504 Gateway Timeout");
        let mut limits = ActionLimits::default();
        let act = hold(Hold::Partition(3));
        for minute in 1..=6 {
            assert_eq!(limits.refused(&act, &gone, minute * MINUTE), None);
        }
        let halt = limits.refused(&act, &gone, 7 * MINUTE).expect("a halt");
        assert!(halt.message.contains("504"), "{}", halt.message);
    }

    #[test]
    fn an_old_failure_does_not_count_toward_the_timeout_of_a_later_attempt() {
        let lost = PortError::no_answer("connection reset");
        let mut limits = ActionLimits::default();
        let act = hold(Hold::OnDelete);
        assert_eq!(limits.refused(&act, &lost, MINUTE), None);
        assert_eq!(limits.refused(&act, &lost, 20 * MINUTE), None);
    }
}
