//! Pod termination: deletion, signals, the grace period and removal.

use std::{sync::Arc, time::Duration};

use serde_json::json;

use super::{
    Kubernetes,
    object::{Key, Object, stamp},
    pod::{Ending, Stage},
    timers::Task,
};
use crate::sim::{
    processes::{Process, Processes},
    sim_time::SimTime,
};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// How long the kubelet takes to notice a pod's deletion.
const NOTICE: [Duration; 2] = [ms(15), ms(45)];
/// How often the kubelet checks whether a terminating pod's process has exited.
const POLL: Duration = ms(100);
/// How long it takes to clean up the sandbox and the volumes. If the process exits immediately, the
/// replacement pod exists 0.9 to 1.5 s after the deletion.
const CLEANUP: [Duration; 2] = [ms(700), ms(1150)];
/// How often the kubelet retries the removal of a pod that is stuck in Terminating.
const RETRY: Duration = ms(1000);

impl Kubernetes {
    /// Marks a pod as terminating, or shortens its grace period. Returns `None` if the pod is
    /// removed immediately.
    pub(super) fn begin_deletion(&mut self, key: &Key, grace: Option<u64>) -> Option<Arc<Object>> {
        #[cfg(test)]
        if grace != Some(0) && self.keeps_helper(key) {
            return self.store.get(key).cloned();
        }
        let object = self.store.get(key)?.clone();
        let uid = object.uid().to_owned();
        let Some(pod) = self.pods.get(&uid) else {
            // The kubelet does not run this pod, so there is no process to stop.
            self.erase(key);
            return None;
        };
        let seconds = grace.unwrap_or(pod.grace.as_secs());
        if seconds == 0 || pod.stage == Stage::Pending {
            self.erase(key);
            return None;
        }
        let ends = self.now + Duration::from_secs(seconds);
        if let Some((state, earlier)) = pod.ending {
            if earlier <= ends {
                return Some(object);
            }
            if let Some(pod) = self.pods.get_mut(&uid) {
                pod.ending = Some((state, ends));
            }
        } else {
            let notice = self.rng.between(NOTICE[0], NOTICE[1]);
            let at = self.now + notice;
            if let Some(pod) = self.pods.get_mut(&uid) {
                pod.ending = Some((Ending::Asked, ends));
                pod.next = at;
                self.timers.add(at, Task::Pod(uid));
            }
        }
        let mut value = object.value.clone();
        value["metadata"]["deletionTimestamp"] = stamp(ends);
        value["metadata"]["deletionGracePeriodSeconds"] = json!(seconds);
        value["metadata"]["generation"] = json!(object.generation() + 1);
        Some(self.commit(key, value))
    }

    /// Runs the next step of a pod's termination.
    pub(super) fn step_ending(&mut self, uid: &str, processes: &mut dyn Processes) {
        let now = self.now;
        let Some(pod) = self.pods.get(uid) else {
            return;
        };
        let Some((state, ends)) = pod.ending else {
            return;
        };
        let name = pod.key.name.clone();
        let key = pod.key.clone();
        let running = pod.stage == Stage::Running && pod.exit_code.is_none();
        match state {
            Ending::Asked if !running => self.ended(uid, ends, pod.exit_code),
            // The `preStop` hook counts against the grace period.
            Ending::Asked if !pod.pre_stop.is_zero() && now < ends => {
                let sleeps = pod.pre_stop.min(ends.since(now));
                if let Some(pod) = self.pods.get_mut(uid) {
                    pod.pre_stop = Duration::ZERO;
                }
                self.again(uid, sleeps, (state, ends));
            }
            Ending::Asked => {
                processes.terminate(uid, now);
                self.again(uid, POLL, (Ending::Signalled, ends));
            }
            Ending::Signalled => match processes.process(uid) {
                Some(Process::Exited { code }) => self.ended(uid, ends, Some(code)),
                Some(Process::Running { .. }) if now < ends => {
                    let left = ends.since(now).min(POLL);
                    self.again(uid, left, (state, ends));
                }
                Some(Process::Running { .. }) => {
                    processes.kill(uid, now);
                    // Exit code 137 is 128 plus the number of SIGKILL.
                    self.ended(uid, ends, Some(137));
                }
                None => self.ended(uid, ends, Some(137)),
            },
            Ending::Ended => {
                let stuck = self.faults.stuck_terminating.get(&name);
                if stuck.is_some_and(|until| *until > now) {
                    self.again(uid, RETRY, (state, ends));
                } else {
                    self.erase(&key);
                }
            }
        }
    }

    fn again(&mut self, uid: &str, after: Duration, ending: (Ending, SimTime)) {
        let at = self.now + after;
        if let Some(pod) = self.pods.get_mut(uid) {
            pod.ending = Some(ending);
            pod.next = at;
            self.timers.add(at, Task::Pod(uid.to_owned()));
        }
    }

    fn ended(&mut self, uid: &str, ends: SimTime, code: Option<i32>) {
        let now = self.now;
        let cleanup = self.rng.between(CLEANUP[0], CLEANUP[1]);
        self.to(uid, cleanup, |pod| {
            pod.ending = Some((Ending::Ended, ends));
            pod.exit_code = code;
            pod.ready = false;
            pod.container_ready = false;
            pod.ready_changed = now;
        });
    }
}
