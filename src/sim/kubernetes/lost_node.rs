//! An unreachable Kubernetes node, which reports nothing about its pods.

use super::{Kubernetes, kind::Kind, object::Key, timers::Task};
use crate::sim::sim_time::SimTime;

impl Kubernetes {
    /// When a pod's node recovers, or `None` if the node is reachable.
    pub(super) fn node_is_back(&self, pod: &str) -> Option<SimTime> {
        #[cfg(test)]
        if self.is_node_down(pod) {
            return Some(self.now + std::time::Duration::from_secs(3600));
        }
        let back = self.faults.lost_nodes.get(pod).copied();
        back.filter(|back| *back > self.now)
    }

    /// Reschedules a pod's next lifecycle step for the given time.
    pub(super) fn later(&mut self, uid: &str, at: SimTime) {
        if let Some(pod) = self.pods.get_mut(uid) {
            pod.next = at;
            self.timers.add(at, Task::Pod(uid.to_owned()));
        }
    }

    /// Marks a pod as not Ready, as the node controller does after its grace period of 40 s without
    /// a heartbeat from the node.
    pub fn node_not_ready(&mut self, uid: &str, now: SimTime) {
        self.now = self.now.max(now);
        if let Some(pod) = self.pods.get_mut(uid).filter(|pod| pod.ready) {
            pod.ready = false;
            pod.ready_changed = now;
        }
        self.warn(uid, "NodeNotReady", "Node is not ready");
        self.report_pod(uid);
    }

    /// Evicts a pod whose 300 s toleration of its node's taint has expired. The pod stays
    /// Terminating until its kubelet recovers or a user force-deletes it.
    pub fn taint_evicts(&mut self, namespace: &str, pod: &str, uid: &str, now: SimTime) {
        self.now = self.now.max(now);
        let key = Key::new(Kind::Pod, namespace, pod);
        let there = self
            .store
            .get(&key)
            .is_some_and(|object| object.uid() == uid);
        if there {
            self.begin_deletion(&key, None);
            if let Some(pod) = self.pods.get_mut(uid) {
                pod.taint_evicted = true;
            }
            self.report_pod(uid);
        }
    }
}
