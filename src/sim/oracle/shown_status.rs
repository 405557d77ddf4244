//! Checks that the OpenBaoCluster's status shows what baoctl prints (S20).

use serde_json::Value;

use super::Oracle;
use crate::sim::sim_time::SimTime;

impl Oracle {
    /// `completed` has the names of the pods that a pausing run has printed as completed.
    pub(in crate::sim) fn reported_progress(
        &mut self,
        resource: &Value,
        completed: &[String],
        now: SimTime,
    ) {
        let status = &resource["status"];
        let holder = status["operationLock"]["holder"]
            .as_str()
            .unwrap_or_default();
        let upgrade = &status["upgrade"];
        let has_failed = !upgrade["failure"].is_null() || !upgrade["lastErrorReason"].is_null();
        // A fault other than the pause can keep baoctl from writing.
        if !holder.starts_with("baoctl")
            || resource["spec"]["paused"] != true
            || has_failed
            || self.faults > u32::from(self.asked_to_pause)
        {
            return;
        }
        self.check("S20");
        let mut conditions = status["conditions"].as_array().into_iter().flatten();
        if status["phase"] != "Upgrading"
            || !conditions.any(|it| it["type"] == "Upgrading" && it["status"] == "True")
        {
            self.violated(
                "S20",
                now,
                format!(
                    "the status has the phase {} or lacks Upgrading=True",
                    status["phase"]
                ),
            );
        }
        let name = resource["metadata"]["name"].as_str().unwrap_or_default();
        if upgrade.is_object() {
            for pod in completed {
                let ordinal = pod
                    .strip_prefix(name)
                    .and_then(|it| it.strip_prefix('-')?.parse::<u32>().ok());
                let mut stored = upgrade["completedPods"].as_array().into_iter().flatten();
                if ordinal.is_some_and(|ordinal| !stored.any(|it| *it == ordinal)) {
                    self.violated("S20", now, format!("completedPods lacks {pod}"));
                }
            }
        }
    }
}
