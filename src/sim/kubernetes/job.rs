//! A minimal model of Jobs, which run for a while and finish. Their effects are simulated outside
//! this module.

use std::time::Duration;

use serde_json::json;

use super::{
    Kubernetes,
    hook::{FAILED, is_hook},
    object::{Key, Object, stamp},
    timers::Task,
};
use crate::sim::sim_time::SimTime;

/// How long a Job runs. A real step-down Job took 3 s (`docs/facts/operator.md` P29).
const RUN: [Duration; 2] = [Duration::from_millis(1500), Duration::from_secs(3)];

/// A Job that has succeeded or failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FinishedJob {
    /// The Job's key in the object store.
    pub key: Key,
    /// The Job's UID.
    pub uid: String,
    /// The value of the annotation `openbao.org/upgrade-action`.
    pub action: String,
    /// The value of the annotation `openbao.org/upgrade-run-id`: the pod that must step down.
    pub run_id: String,
    /// When the Job finished.
    pub at: SimTime,
    /// Whether the Job succeeded.
    pub succeeded: bool,
}

impl Kubernetes {
    /// Returns the Jobs that finished since the last call, so that the simulation can apply their
    /// effects.
    pub fn take_finished_jobs(&mut self) -> Vec<FinishedJob> {
        std::mem::take(&mut self.jobs)
    }

    pub(super) fn noticed_job(&mut self, key: &Key, object: &Object) {
        if object.value.get("status").is_none() {
            let at = self.now + Duration::from_millis(30);
            self.timers.add(at, Task::Job(key.clone()));
        }
    }

    /// Starts a new Job, or finishes a running one.
    pub(super) fn step_job(&mut self, key: &Key) {
        let Some(object) = self.store.get(key).cloned() else {
            return;
        };
        let mut value = object.value.clone();
        if value.get("status").is_none() {
            value["status"] = json!({ "active": 1, "ready": 0, "startTime": stamp(self.now) });
            self.commit(key, value);
            let runs = if is_hook(&object) {
                self.start_hook(key, &object)
            } else {
                self.rng.between(RUN[0], RUN[1])
            };
            let at = self.now + runs;
            self.timers.add(at, Task::Job(key.clone()));
            return;
        }
        if value["status"]["active"] != 1 {
            return;
        }
        let mut reason = self.faults.failing_jobs.then_some(FAILED);
        if is_hook(&object) {
            reason = self.end_hook(key, &object).or(reason);
        }
        let succeeded = reason.is_none();
        let now = stamp(self.now);
        let start = value["status"]["startTime"].clone();
        let (kind, count) = if succeeded {
            ("Complete", "succeeded")
        } else {
            ("Failed", "failed")
        };
        let mut status = json!({
            "ready": 0, "startTime": start,
            "conditions": [{
                "type": kind, "status": "True", "lastProbeTime": now, "lastTransitionTime": now,
            }],
        });
        status[count] = json!(1);
        if let Some(reason) = reason {
            let message = if reason == FAILED {
                "Job has reached the specified backoff limit"
            } else {
                "Job was active longer than specified deadline"
            };
            status["conditions"][0]["reason"] = json!(reason);
            status["conditions"][0]["message"] = json!(message);
        }
        if succeeded {
            status["completionTime"] = now;
        }
        value["status"] = status;
        let text = |name: &str| object.annotation(name).unwrap_or_default().to_owned();
        self.jobs.push(FinishedJob {
            key: key.clone(),
            uid: object.uid().to_owned(),
            action: text("openbao.org/upgrade-action"),
            run_id: text("openbao.org/upgrade-run-id"),
            at: self.now,
            succeeded,
        });
        self.commit(key, value);
    }
}
