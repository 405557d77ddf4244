//! The delayed follow-up of an injected fault, which usually ends the fault.

use super::world::World;

/// A scheduled follow-up to an injected fault. Most follow-ups end the fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum FaultEnd {
    /// A frozen server process resumes.
    Thaw(String),
    /// A partitioned server is reconnected to its peers.
    Mend(String),
    /// Replication to a server returns to normal speed.
    Hasten(String),
    /// A slow snapshot download finishes.
    Close(String),
    /// Pods can be scheduled again.
    Schedulable,
    /// The node controller has missed the heartbeats of a pod's node.
    NodeMissed(String),
    /// A pod's toleration for its unreachable node expires.
    NodeTainted {
        /// The pod's name.
        pod: String,
        /// The pod's UID.
        uid: String,
    },
}

impl World {
    /// Ends a fault.
    pub(super) fn end_fault(&mut self, end: &FaultEnd) {
        let now = self.now();
        self.oracle.fault(now, &format!("over: {end:?}"));
        match end {
            FaultEnd::Thaw(uid) => {
                if self.frozen.get(uid).is_none_or(|until| *until <= now) {
                    self.servers.resume(uid, now);
                }
            }
            FaultEnd::Mend(pod) => {
                for other in self.pod_names() {
                    if other != *pod {
                        self.servers.mend(pod, &other, now);
                    }
                }
            }
            FaultEnd::Hasten(pod) => self.servers.slow(pod, None, now),
            FaultEnd::Close(pod) => self.servers.release_download(pod, now),
            FaultEnd::NodeMissed(uid) => self.kubernetes.node_not_ready(uid, now),
            FaultEnd::NodeTainted { pod, uid } => {
                self.kubernetes.taint_evicts(&self.namespace, pod, uid, now);
            }
            FaultEnd::Schedulable => self.kubernetes.faults().unschedulable.clear(),
        }
    }
}
