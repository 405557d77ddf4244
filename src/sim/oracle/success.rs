//! Checks the write (S8) and the exit code (S19) that report success.

use std::time::Duration;

use super::{FRESH, Oracle, View, acts::MAX_TRANSIT_TIME, blue_green::colour};
use crate::sim::sim_time::SimTime;

/// How long a new voter can be missing from autopilot's member list: one 2 s refresh, plus one that
/// is missed. A role that cannot read the Raft configuration sees only this list.
const LISTED_LATE: Duration = Duration::from_secs(5);

impl Oracle {
    pub(in crate::sim) fn exited_with_success(&mut self, view: &View, now: SimTime) {
        self.check("S19");
        let others = view.older_voters(&self.tag);
        if !others.is_empty() {
            let others = others.join(", ");
            let target = &self.target;
            let text = format!("baoctl exited with code 0, but {others} do not run {target}");
            self.violated("S19", now, text);
        }
    }

    pub(super) fn success(&mut self, version: &str, before: &View, now: SimTime) {
        if version != self.target {
            return;
        }
        self.check("S8");
        // In a blue/green upgrade, only the pods that the public Service selects count.
        let of_cluster = |pod: &str| {
            let selected = before.selected.as_deref();
            selected.is_none_or(|set| colour(pod) == set)
        };
        let mut missing: Vec<String> = before
            .pods
            .iter()
            .filter(|pod| of_cluster(&pod.name))
            .filter(|pod| {
                // Ignore a pod that another client deleted while the write was in flight.
                let away = self.away.get(&pod.name);
                pod.version != version
                    || self.restarts.contains(&pod.uid)
                    || away.is_some_and(|at| now.since(*at) > MAX_TRANSIT_TIME)
            })
            .map(|pod| format!("pod {}", pod.name))
            .collect();
        let unfit = before.nodes.iter().filter(|node| {
            let stranger = node.version.is_empty();
            let patience = if stranger { LISTED_LATE } else { FRESH };
            (node.version != version && !stranger)
                || self
                    .unfit
                    .get(&node.pod)
                    .is_some_and(|since| now.since(*since) > patience)
        });
        missing.extend(unfit.map(|node| format!("server {}", node.pod)));
        let unproven = self.unproven(before, now);
        missing.extend(unproven.map(|pod| format!("a second observation of {pod}")));
        let pods = before.pods.iter().filter(|pod| of_cluster(&pod.name));
        if u32::try_from(pods.count()).unwrap_or(u32::MAX) != before.wanted {
            missing.push("a pod".to_owned());
        }
        // Tolerate a leader that failed while the write was in flight: baoctl decided before that.
        if self
            .leaderless
            .is_some_and(|since| now.since(since) > FRESH)
        {
            missing.push("a leader".to_owned());
        }
        if !missing.is_empty() {
            let text = format!(
                "success was recorded without confirming {}",
                missing.join(", ")
            );
            self.violated("S8", now, text);
        }
    }
}
