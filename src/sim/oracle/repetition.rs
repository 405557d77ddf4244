//! Checks actions that are repeated after a halt, an ineffective step-down or a killed process.

use std::time::Duration;

use super::{Oracle, WriteEffect};
use crate::sim::sim_time::SimTime;

/// How many times one process may step down the same leader without effect (L4).
const MOST_IN_VAIN: u32 = 3;

/// The minimum time between two step-downs of the same leader (L4). Slightly below the rule's 15 s,
/// because the requests arrive with different latencies.
const BETWEEN: Duration = Duration::from_millis(14_900);

/// How a rehearsal's last process ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// The process finished, or halted with a reason and next steps.
    Clean,
    /// The process exited with an unexpected error.
    Unexpected,
    /// The process hung and never exited.
    Never,
}

impl Oracle {
    /// Records that the current process has reported a halt.
    pub fn halts(&mut self) {
        self.check("S15");
        self.halted = true;
    }

    /// Records that the current process has passed its checks again after a halt.
    pub fn resumes(&mut self) {
        self.halted = false;
    }

    /// S15: checks that a halted run makes no disruptive write until it is resumed.
    pub(super) fn goes_on(&mut self, effect: &WriteEffect, now: SimTime) {
        let disturbs = matches!(
            effect,
            WriteEffect::Release { .. }
                | WriteEffect::StepDown { .. }
                | WriteEffect::Template { .. }
                | WriteEffect::Promote { .. }
                | WriteEffect::Demote { .. }
                | WriteEffect::RemovePeer { .. }
                | WriteEffect::Select { .. }
                | WriteEffect::Emptied { .. }
        );
        if self.halted && disturbs {
            self.violated("S15", now, format!("wrote after halting: {effect:?}"));
        }
    }

    /// L4: checks the number and spacing of consecutive step-downs of the same leader.
    pub(super) fn steps_down_again(&mut self, pod: &str, now: SimTime) {
        let before = self.stepped_down.as_ref().filter(|(of, _)| of == pod);
        if self.in_vain == 0 {
            self.in_vain = 1;
            return;
        }
        let Some((_, at)) = before else {
            self.in_vain = 1;
            return;
        };
        let pause = now.since(*at);
        self.in_vain += 1;
        if self.in_vain > MOST_IN_VAIN {
            let text = format!(
                "{pod} was stepped down {} times without effect",
                self.in_vain
            );
            self.violated("L4", now, text);
        }
        if pause < BETWEEN {
            let text = format!(
                "{pod} was stepped down again after {} ms",
                pause.as_millis()
            );
            self.violated("L4", now, text);
        }
    }

    /// Checks that the process exited without intervention (L1), and that a killed run could be
    /// resumed (L2).
    pub fn ended(&mut self, ending: Ending, killed: bool, now: SimTime) {
        self.check("L1");
        if killed {
            self.check("L2");
        }
        match ending {
            Ending::Never => {
                self.violated("L1", now, "the run hung and never exited".to_owned());
            }
            Ending::Unexpected if killed => {
                let text =
                    "baoctl exited unexpectedly after it was killed and run again".to_owned();
                self.violated("L2", now, text);
            }
            // No simulated fault justifies an unexpected error.
            Ending::Unexpected => {
                self.violated("L1", now, "baoctl exited unexpectedly".to_owned());
            }
            Ending::Clean => {}
        }
    }

    /// S16: checks that none of baoctl's tokens is still valid after the run. Skipped after a fault
    /// or a crash, when revocation can fail and the tokens are left to expire.
    pub fn tokens_left(&mut self, valid: usize, killed: bool, now: SimTime) {
        if killed || self.last_fault.is_some() {
            return;
        }
        self.check("S16");
        if valid > 0 {
            let text = format!("{valid} of baoctl's tokens are still valid after the run");
            self.violated("S16", now, text);
        }
    }
}
