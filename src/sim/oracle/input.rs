//! S21: checks that servers start and lead only with a template and a configuration that baoctl has checked.

use std::collections::BTreeSet;

use super::{Oracle, View, acts::MAX_TRANSIT_TIME};
use crate::sim::sim_time::SimTime;

/// What a chart cluster gives to its next pods. S9 covers the image, which baoctl can set itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct InputSeen {
    /// The pod template without its image.
    pub template: String,
    /// The chart's configuration file.
    pub config: String,
    /// The name of each pod, and the file with which its server has started.
    pub started_with: Vec<(String, String)>,
}

#[derive(Debug, Default)]
pub(super) struct Inputs {
    /// The input when baoctl last showed a plan.
    checked: Option<InputSeen>,
    /// The files that any plan has covered, or that a server ran before a run.
    known_configs: BTreeSet<String>,
}

impl Oracle {
    /// Records that baoctl has passed its checks. `is_new_run` is set if the cluster has no run record.
    pub(in crate::sim) fn planned(&mut self, input: InputSeen, is_new_run: bool) {
        let running = input.started_with.iter().filter(|_| is_new_run);
        self.inputs
            .known_configs
            .extend(running.map(|it| it.1.clone()));
        self.inputs.known_configs.insert(input.config.clone());
        self.inputs.checked = Some(input);
    }

    /// Checks a write that stops `pod` or, with `moves_leader`, ends its leadership.
    pub(super) fn on_checked_input(
        &mut self,
        pod: &str,
        moves_leader: bool,
        before: &View,
        now: SimTime,
    ) {
        let Some((input, checked)) = before.input.as_ref().zip(self.inputs.checked.as_ref()) else {
            return;
        };
        let is_known = |(name, file): &&(String, String)| {
            let mut known = self.inputs.known_configs.iter();
            known.any(|it| it.replace("HOSTNAME", name) == *file)
        };
        let mut successors = input
            .started_with
            .iter()
            .filter(|it| moves_leader && it.0 != pod);
        let text = if input.template != checked.template {
            Some(format!("disturbed {pod} after the template had changed"))
        } else if input.config != checked.config {
            Some(format!(
                "disturbed {pod} after the configuration had changed"
            ))
        } else {
            let unchecked = successors.find(|it| !is_known(it));
            unchecked.map(|it| format!("{pod} stepped down while {} ran an unchecked file", it.0))
        };
        self.check("S21");
        // baoctl cannot see a commit that arrives while its write is in flight.
        let is_race = self
            .last_fault
            .is_some_and(|it| now.since(it) <= MAX_TRANSIT_TIME);
        if let Some(text) = text
            && !is_race
            && !self.blocks_election(pod, before, now)
        {
            self.violated("S21", now, text);
        }
    }
}
