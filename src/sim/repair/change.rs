//! What can happen to a cluster while its repair is interrupted.

use std::time::Duration;

use serde_json::json;

use super::{NAMESPACE, NEW_VERSION, PODS, claim_of, key, shell};
use crate::sim::{kubernetes::Kind, world::World};

const DAY: Duration = Duration::from_hours(25);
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
    /// The node of a server gets the out-of-service taint.
    OutOfService(usize),
    /// The claim of a running server is deleted by mistake, and stays Terminating.
    ClaimDeleted(usize),
    /// The StatefulSet is scaled to one replica.
    ScaledDown,
    /// Whatever was lost or scaled away comes back.
    Back,
    Corrupt(usize),
    /// A server's pod is deleted.
    Deleted(usize),
    /// A server exits at every start, although its data is intact.
    Crashing(usize),
    /// An administrator fixes the crashing servers, and moves their files back.
    Return,
}

impl Change {
    /// Whether this can leave a wanted server without the leader's data.
    pub(super) fn disturbs(self) -> bool {
        matches!(
            self,
            Self::Back
                | Self::Isolated(_)
                | Self::Minority(_)
                | Self::DeadNode(_)
                | Self::Corrupt(_)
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
                // A server that was scaled away is started by the user, not by baoctl.
                let is_absent = |pod| !self.wanted_pods().contains(&pod);
                self.repair.starting_at_change = PODS
                    .into_iter()
                    .filter(|pod| is_absent(*pod) || !stays(*pod) && !self.servers.is_blocked(pod))
                    .collect();
                self.set_version(NEW_VERSION);
            }
            Change::Isolated(pod) | Change::Minority(pod) => {
                for other in PODS.into_iter().filter(|it| *it != PODS[pod]) {
                    self.servers.cut(PODS[pod], other, now);
                }
            }
            Change::DeadNode(pod) => {
                self.kubernetes.kill_node(PODS[pod], now);
                if let Some(uid) = self.kubernetes.pod_uid(NAMESPACE, PODS[pod]) {
                    self.servers.pause(uid, now);
                }
            }
            Change::OutOfService(pod) => {
                let node = self
                    .kubernetes
                    .node_of(PODS[pod])
                    .expect("a node")
                    .to_owned();
                self.kubernetes.set_out_of_service(&node, true);
            }
            Change::ClaimDeleted(pod) => {
                // Without a running pod, the volume would be gone before baoctl could react.
                let stays = self
                    .kubernetes
                    .pods()
                    .iter()
                    .any(|it| it.key.name == PODS[pod] && it.ip.is_some() && !it.terminating);
                if !stays {
                    return;
                }
                self.kubernetes.delete_claim(&claim_of(PODS[pod]));
            }
            Change::ScaledDown => self.scale(1),
            Change::Back => {
                self.bring_back();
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
            if change == Change::InitJob && self.servers.initialize_any(now) {
                self.note("a job initializes an empty server");
                self.repair.changes[index].0 = Change::None;
            }
        }
    }

    /// Ends the partitions. Returns false if there were none.
    pub(crate) fn heal_network(&mut self) -> bool {
        let changes = std::mem::take(&mut self.repair.changes);
        for &(change, began) in &changes {
            if let Change::Isolated(pod) | Change::Minority(pod) = change {
                self.reconnect(PODS[pod]);
            } else {
                self.repair.changes.push((change, began));
            }
        }
        changes.len() > self.repair.changes.len()
    }

    pub(super) fn reconnect(&mut self, pod: &str) {
        for other in PODS {
            self.servers.mend(pod, other, self.now);
        }
    }

    /// Restarts the dead nodes, fixes the crashing servers and scales the StatefulSet back. Returns
    /// false if nothing was missing.
    pub(crate) fn bring_back(&mut self) -> bool {
        let was_scaled_down = self.wanted_pods().len() < PODS.len();
        if was_scaled_down {
            self.scale(PODS.len());
        }
        let crashing = std::mem::take(&mut self.kubernetes.faults().crashing);
        self.kubernetes.restore_nodes() || was_scaled_down || !crashing.is_empty()
    }

    pub(crate) fn scale(&mut self, replicas: usize) {
        let set = key(Kind::StatefulSet, "prod");
        let patch = json!({ "spec": { "replicas": replicas } });
        assert!(self.kubernetes.edit(&set, patch, "kubectl", self.now));
    }

    /// Sends one write to each server that accepts it.
    pub(crate) fn write_as_client(&mut self) {
        self.servers.write_as_client(self.now);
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
        !self.kubernetes.is_node_down(pod)
            && self.repair.changes.iter().all(|(change, _)| match *change {
                Change::Isolated(ordinal) => PODS[ordinal] != pod,
                Change::Minority(ordinal) => PODS[ordinal] == pod,
                _ => true,
            })
    }
}
