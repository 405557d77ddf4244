//! What can happen to a cluster while its repair is interrupted.

use std::time::Duration;

use super::{NAMESPACE, NEW_VERSION, PODS, shell};
use crate::sim::world::World;

const DAY: Duration = Duration::from_secs(25 * 3600);
/// How long the node controller waits before it marks the pods of a silent node as not Ready.
const NODE_GRACE: Duration = Duration::from_secs(40);
const WRITE_INTERVAL: Duration = Duration::from_secs(3);
/// How long clients write after any change, so that the checker can detect lost data.
const WRITE_PERIOD: Duration = Duration::from_secs(40);

/// A change to the cluster during a repair. Numeric fields are pod ordinals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    None,
    /// Clients keep writing until the test ends.
    Writes,
    /// More than a day passes before the next command.
    Day,
    /// The pod template gets the new version.
    Image,
    /// A user's job initializes the next empty server.
    InitJob,
    /// A server is cut off from baoctl and the other servers.
    Isolated(usize),
    /// A server and baoctl are cut off from the other servers.
    Minority(usize),
    DeadNode(usize),
    Corrupt(usize),
    /// A server's pod is deleted.
    Deleted(usize),
    /// A server exits at every start, although its data is intact.
    Crashing(usize),
    /// An administrator fixes the crashing servers, and moves their files back.
    Return,
}

impl Change {
    pub(super) fn is_failure(self) -> bool {
        matches!(
            self,
            Self::Isolated(_) | Self::Minority(_) | Self::DeadNode(_) | Self::Corrupt(_)
        )
    }
}

impl World {
    pub(crate) fn begin_change(&mut self, change: Change) {
        let now = self.now;
        match change {
            Change::None => return,
            Change::Writes | Change::Day | Change::InitJob => {}
            Change::Image => {
                let stays = |pod| {
                    self.kubernetes
                        .pods_of("prod")
                        .any(|it| it.name == pod && !it.terminating)
                };
                self.repair.starting_at_change = PODS
                    .into_iter()
                    .filter(|pod| !stays(*pod) && !self.servers.is_blocked(pod))
                    .collect();
                self.set_version(NEW_VERSION);
            }
            Change::Isolated(pod) | Change::Minority(pod) => {
                for other in PODS.into_iter().filter(|it| *it != PODS[pod]) {
                    self.servers.cut(PODS[pod], other, now);
                }
            }
            Change::DeadNode(pod) => {
                self.kubernetes
                    .faults()
                    .lost_nodes
                    .insert(PODS[pod].to_owned(), now + DAY);
                if let Some(uid) = self.kubernetes.pod_uid(NAMESPACE, PODS[pod]) {
                    self.servers.pause(uid, now);
                }
            }
            Change::Crashing(pod) => {
                self.kubernetes
                    .faults()
                    .crashing
                    .insert(PODS[pod].to_owned(), 1);
                self.kubernetes.delete_pod(NAMESPACE, PODS[pod], true, now);
            }
            Change::Deleted(pod) => {
                self.kubernetes.delete_pod(NAMESPACE, PODS[pod], true, now);
            }
            Change::Return => self.return_crashing_servers(),
            Change::Corrupt(pod) => self.servers.corrupt(PODS[pod], now),
        }
        self.note(format!("change: {change:?}"));
        self.repair.changes.push((change, now));
    }

    fn return_crashing_servers(&mut self) {
        let command = [
            "sh",
            "-c",
            "cd \"$1\" && rmdir vault.db && mv ./*/* .",
            "sh",
            "/volume",
        ]
        .map(str::to_owned);
        for pod in std::mem::take(&mut self.kubernetes.faults().crashing).keys() {
            let output = shell::run(&command, "/volume", self.servers.files(pod), 0);
            self.servers.set_files(pod, &output.files);
            self.kubernetes.delete_pod(NAMESPACE, pod, true, self.now);
        }
    }

    pub(super) fn continue_changes(&mut self) {
        let now = self.now;
        for (index, (change, began)) in self.repair.changes.clone().into_iter().enumerate() {
            if now >= self.repair.next_client_write
                && (change == Change::Writes || now < began + WRITE_PERIOD)
            {
                self.repair.next_client_write = now + WRITE_INTERVAL;
                self.servers.write_as_client(now);
            }
            match change {
                Change::InitJob if self.servers.initialize_any(now) => {
                    self.note("a job initializes an empty server");
                    self.repair.changes[index].0 = Change::None;
                }
                Change::DeadNode(pod) if now >= began + NODE_GRACE => {
                    let ready = self
                        .kubernetes
                        .pods_of("prod")
                        .find(|it| it.name == PODS[pod] && it.ready);
                    if let Some(uid) = ready.map(|it| it.uid.to_owned()) {
                        self.kubernetes.node_not_ready(&uid, now);
                    }
                }
                _ => {}
            }
        }
    }

    /// Ends the partitions and restarts the dead nodes. Returns false if there were none.
    pub(crate) fn heal(&mut self) -> bool {
        let changes = std::mem::take(&mut self.repair.changes);
        for &(change, began) in &changes {
            match change {
                Change::Isolated(pod) | Change::Minority(pod) => {
                    for other in PODS {
                        self.servers.mend(PODS[pod], other, self.now);
                    }
                }
                Change::DeadNode(pod) => self.kubernetes.reboot_node(NAMESPACE, PODS[pod]),
                _ => self.repair.changes.push((change, began)),
            }
        }
        changes.len() > self.repair.changes.len()
    }

    pub(crate) fn skip_day(&mut self) {
        self.now += DAY;
        self.horizon += DAY;
        self.kubernetes.skip(DAY);
        self.servers.skip(DAY);
    }

    /// Sets the image tag of the pod template, as `helm upgrade` does.
    pub(crate) fn set_version(&mut self, version: &str) {
        self.ask_for(version, "helm", self.now);
    }

    pub(super) fn is_reachable(&self, pod: &str) -> bool {
        self.repair.changes.iter().all(|(change, _)| match *change {
            Change::Isolated(ordinal) | Change::DeadNode(ordinal) => PODS[ordinal] != pod,
            Change::Minority(ordinal) => PODS[ordinal] == pod,
            _ => true,
        })
    }
}
