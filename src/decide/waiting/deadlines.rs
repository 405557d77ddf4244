//! Keeps the time that each reason for waiting has used, until the run makes progress. Otherwise two
//! reasons that alternate would restart each other's deadline forever.

use std::time::Duration;

use crate::{
    decide::{Decision, observed::history::History},
    model::run::{action::Action, blocker::Blocker},
};

/// A reason that stays away for this long has ended. A crash loop pauses for at most half as long.
const ENDED: Duration = Duration::from_secs(600);

/// Whether a wait has a duration or a limit of its own, which can start again.
pub(crate) const fn is_timed(blocker: &Blocker) -> bool {
    matches!(
        blocker,
        Blocker::Soaking { .. }
            | Blocker::Syncing { .. }
            | Blocker::NotAvailable { .. }
            | Blocker::HookRunning { .. }
            | Blocker::Verifying { .. }
            | Blocker::EvictionRefused { .. }
    )
}

#[derive(Debug)]
struct Interrupted {
    blocker: Blocker,
    waited: Duration,
    at: Duration,
    times: u32,
}

/// The waits that another reason has interrupted since the last progress.
#[derive(Debug, Default)]
pub(crate) struct Deadlines(Vec<Interrupted>);

impl Deadlines {
    fn find(&self, blocker: &Blocker) -> Option<&Interrupted> {
        self.0.iter().find(|it| it.blocker.same_wait(blocker))
    }

    /// Continues the waits whose reason has returned. If there is one, the caller must decide again,
    /// because it may be overdue.
    pub(crate) fn resume(
        &mut self,
        decision: &Decision,
        history: &mut History,
        now: Duration,
    ) -> bool {
        let Decision::Wait { blockers } = decision else {
            return false;
        };
        self.0.retain(|it| now.saturating_sub(it.at) < ENDED);
        let before = history.waits.len();
        for blocker in blockers {
            if let Some(earlier) = self.find(blocker)
                && !history.waits.iter().any(|it| it.0.same_wait(blocker))
            {
                history
                    .waits
                    .push((blocker.clone(), now.saturating_sub(earlier.waited)));
            }
        }
        history.waits.len() > before
    }

    /// Replaces the waits in the history with those of a decision.
    pub(crate) fn record(&mut self, decision: &Decision, history: &mut History, now: Duration) {
        self.resume(decision, history, now);
        let blockers = match decision {
            Decision::Wait { blockers } => blockers.as_slice(),
            _ => &[],
        };
        for (blocker, waited) in history.waits(now) {
            if !is_timed(blocker) && !blockers.iter().any(|it| it.same_wait(blocker)) {
                let times = self.find(blocker).map_or(0, |it| it.times) + 1;
                self.0.retain(|it| !it.blocker.same_wait(blocker));
                self.0.push(Interrupted {
                    blocker: blocker.clone(),
                    waited,
                    at: now,
                    times,
                });
            }
        }
        history.wait(blockers, now);
        // These writes follow the state of the pods, so a server that flaps can repeat them.
        if matches!(decision, Decision::Act(action) if !matches!(action, Action::Publish { .. } | Action::Hold { .. }))
        {
            self.note_progress();
        }
    }

    pub(crate) fn note_progress(&mut self) {
        self.0.clear();
    }

    /// Whether these reasons keep returning, so that reporting them again says nothing new.
    pub(crate) fn are_recurring(&self, blockers: &[Blocker]) -> bool {
        blockers
            .iter()
            .all(|it| self.find(it).is_some_and(|it| it.times > 2))
    }
}
