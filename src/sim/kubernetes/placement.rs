//! One node for each server, which can die or be tainted, and the scheduler's choice among them.
//! Only simulated repairs enable this. In other simulations, all pods share one node.

use std::{collections::BTreeMap, time::Duration};

use serde_json::{Value, json};

use super::{Key, Kind, Kubernetes, object::stamp, pod::PodWork};
use crate::sim::sim_time::SimTime;

/// How long the node controller waits before it marks a silent node and its pods as not Ready.
const GRACE: Duration = Duration::from_secs(40);
/// How long a pod tolerates an unreachable node.
const TOLERATION: Duration = Duration::from_secs(300);
/// How long a disk stays attached to a dead node after its pod was force-deleted.
const FORCED_DETACH: Duration = Duration::from_secs(360);
const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";

#[derive(Debug, Default, Clone, Copy)]
struct Node {
    died: Option<SimTime>,
    /// Whether the node controller has noticed that the node is dead.
    is_unreachable: bool,
    is_out_of_service: bool,
}

impl Node {
    fn is_schedulable(self) -> bool {
        self.died.is_none() && !self.is_out_of_service
    }
}

#[derive(Debug, Default)]
pub(super) struct Placement {
    namespace: String,
    nodes: BTreeMap<String, Node>,
    /// The node that each server's pod is on, or was last on.
    homes: BTreeMap<String, String>,
    /// The dead node to which a server's disk is still attached.
    attached: BTreeMap<String, String>,
    /// The scheduler's message for each pod that it cannot place, by UID.
    obstacles: BTreeMap<String, String>,
}

impl Kubernetes {
    /// Moves `prod-0` to `node-0`, and so on.
    pub(crate) fn spread_pods(&mut self, namespace: &str) {
        namespace.clone_into(&mut self.placement.namespace);
        for pod in self.pods() {
            let node = self.add_node();
            self.placement.homes.insert(pod.key.name, node);
            self.report_again(&pod.uid);
        }
    }

    fn add_node(&mut self) -> String {
        let name = format!("node-{}", self.placement.nodes.len());
        self.change_node(&name, |_| {});
        name
    }

    fn change_node(&mut self, name: &str, change: impl FnOnce(&mut Node)) {
        let node = self.placement.nodes.entry(name.to_owned()).or_default();
        change(node);
        let taints = [
            (node.is_unreachable, "node.kubernetes.io/unreachable"),
            (node.is_out_of_service, OUT_OF_SERVICE),
        ];
        let taints = taints.iter().filter(|it| it.0);
        let taints: Vec<Value> = taints
            .map(|(_, key)| json!({ "key": key, "effect": "NoExecute" }))
            .collect();
        let ready = if node.is_unreachable {
            "Unknown"
        } else {
            "True"
        };
        let object = json!({
            "apiVersion": "v1", "kind": "Node", "spec": { "taints": taints },
            "metadata": { "name": name, "uid": name, "labels": { "kubernetes.io/hostname": name } },
            "status": { "conditions": [{ "type": "Ready", "status": ready }] },
        });
        self.commit(&Key::new(Kind::Node, "", name), object);
    }

    fn report_again(&mut self, uid: &str) {
        if let Some(pod) = self.pods.get_mut(uid) {
            pod.reported = None;
        }
        self.report_pod(uid);
    }

    fn node(&self, name: &str) -> Node {
        self.placement.nodes.get(name).copied().unwrap_or_default()
    }

    fn data_claim(&self, server: &str) -> Key {
        let name = format!("data-{server}");
        Key::new(
            Kind::PersistentVolumeClaim,
            &self.placement.namespace,
            &name,
        )
    }

    pub(crate) fn node_of(&self, server: &str) -> Option<&str> {
        self.placement.homes.get(server).map(String::as_str)
    }

    fn server_on(&self, node: &str) -> Option<PodWork> {
        let mut pods = self.pods.values();
        pods.find(|it| it.scheduled_at.is_some() && self.node_of(&it.key.name) == Some(node))
            .cloned()
    }

    /// Whether the node that a server is on, or was last on, is dead.
    pub(in crate::sim) fn has_lost_node(&self, server: &str) -> bool {
        self.node_of(server)
            .is_some_and(|it| self.node(it).died.is_some())
    }

    /// Whether a server's pod is bound to a dead node.
    pub(in crate::sim) fn is_node_down(&self, server: &str) -> bool {
        let mut pods = self.pods.values();
        self.has_lost_node(server)
            && pods.any(|it| it.key.name == server && it.scheduled_at.is_some())
    }

    /// Whether a running node can mount the volume of a server.
    pub(in crate::sim) fn is_mountable(&self, server: &str) -> bool {
        self.required_node(&self.data_claim(server))
            .is_none_or(|it| self.node(it).died.is_none())
    }

    /// Powers off the node of a server.
    pub(in crate::sim) fn kill_node(&mut self, server: &str, now: SimTime) {
        if let Some(node) = self.node_of(server).map(str::to_owned) {
            self.change_node(&node, |it| it.died = it.died.or(Some(now)));
        }
    }

    /// Restarts the dead nodes and removes all taints. Returns false if nothing has changed.
    pub(in crate::sim) fn restore_nodes(&mut self) -> bool {
        let mut nodes = self.placement.nodes.clone();
        nodes.retain(|_, it| !it.is_schedulable());
        for (name, node) in &nodes {
            if let Some(pod) = self.server_on(name)
                && node.died.is_some()
            {
                self.later(&pod.uid, self.now);
                self.kills.push(pod.uid);
            }
            self.change_node(name, |it| *it = Node::default());
        }
        self.faults.slow_volumes.clear();
        !nodes.is_empty()
    }

    /// Adds or removes the out-of-service taint. Returns `None` if the node does not exist.
    pub(crate) fn set_out_of_service(&mut self, node: &str, is_tainted: bool) -> Option<()> {
        self.placement.nodes.get(node)?;
        self.change_node(node, |it| it.is_out_of_service = is_tainted);
        Some(())
    }

    /// Runs the node controller, the taint manager and the pod garbage collector once.
    pub(in crate::sim) fn sync_nodes(&mut self) {
        let mut nodes = self.placement.nodes.clone();
        nodes.retain(|_, it| !it.is_schedulable());
        for (name, node) in nodes {
            let now = self.now;
            let silence = node.died.map_or(Duration::ZERO, |it| now.since(it));
            if silence >= GRACE && !node.is_unreachable {
                self.change_node(&name, |it| it.is_unreachable = true);
                if let Some(pod) = self.server_on(&name) {
                    self.node_not_ready(&pod.uid, now);
                }
            }
            if node.is_out_of_service && node.is_unreachable {
                self.clear_node(&name);
            } else if (node.is_out_of_service || silence >= GRACE + TOLERATION)
                && let Some(pod) = self.server_on(&name).filter(|it| !it.taint_evicted)
            {
                self.taint_evicts(&pod.key.namespace, &pod.key.name, &pod.uid, now);
            }
        }
    }

    /// Removes the pods of a node that is out of service, and detaches its disks.
    fn clear_node(&mut self, node: &str) {
        let pods = self.objects(Kind::Pod, &self.placement.namespace);
        let pods = pods.filter(|(_, it)| it["spec"]["nodeName"] == node);
        for key in pods.map(|it| it.0.clone()).collect::<Vec<_>>() {
            self.erase(&key);
        }
        self.placement.attached.retain(|server, holder| {
            if holder == node {
                self.faults.slow_volumes.remove(server);
            }
            holder != node
        });
    }

    /// Schedules a server's pod, and returns whether it must wait instead.
    pub(super) fn waits_for_node(&mut self, uid: &str, is_claim_deleted: bool) -> bool {
        let server = self.pods.get(uid).map(|it| it.key.name.clone());
        let Some(server) = server.filter(|it| self.node_of(it).is_some()) else {
            return is_claim_deleted;
        };
        let obstacle = match self.choose_node(&server, None) {
            Ok(node) => {
                self.placement.obstacles.remove(uid);
                self.placement.homes.insert(server, node);
                return false;
            }
            Err(why) => format!(
                "0/{} nodes are available: {why}.",
                self.placement.nodes.len()
            ),
        };
        if self.placement.obstacles.get(uid) != Some(&obstacle) {
            self.warn(uid, "FailedScheduling", &obstacle);
            self.placement.obstacles.insert(uid.to_owned(), obstacle);
            self.report_again(uid);
        }
        true
    }

    /// The node for a pod that mounts the claim of `server`, or why there is none.
    fn choose_node(&mut self, server: &str, wanted: Option<&str>) -> Result<String, String> {
        let claim = self.data_claim(server);
        self.sync_volumes();
        match self.store.get(&claim).map(|it| it.deleting()) {
            None => return Err(format!("persistentvolumeclaim {:?} not found", claim.name)),
            Some(true) => {
                let name = claim.name;
                return Err(format!("persistentvolumeclaim {name:?} is being deleted"));
            }
            Some(false) => {}
        }
        let home = self.node_of(server).map(str::to_owned);
        let chosen = wanted.or(self.required_node(&claim)).map(str::to_owned);
        let node = chosen
            .or(home.clone().filter(|it| self.node(it).is_schedulable()))
            .unwrap_or_else(|| self.spare_node());
        if !self.bind_on(&claim, &node) {
            return Err("pod has unbound immediate PersistentVolumeClaims".to_owned());
        }
        let is_elsewhere = self.required_node(&claim).is_some_and(|it| it != node);
        if is_elsewhere || !self.node(&node).is_schedulable() {
            return Err(format!(
                "1 node(s) had untolerated taint(s), {} node(s) had volume node affinity conflict",
                self.placement.nodes.len() - 1
            ));
        }
        Ok(node)
    }

    fn spare_node(&mut self) -> String {
        let Placement { nodes, homes, .. } = &self.placement;
        let spare = nodes
            .iter()
            .find(|(name, it)| it.is_schedulable() && homes.values().all(|home| home != *name));
        let spare = spare.map(|it| it.0.clone());
        spare.unwrap_or_else(|| self.add_node())
    }

    /// Keeps the disk of a pod that was removed from a dead node attached to that node.
    pub(super) fn leave_attached(&mut self, pod: &PodWork) {
        let server = &pod.key.name;
        if pod.scheduled_at.is_some()
            && self.has_lost_node(server)
            && self.needs_attachment(&self.data_claim(server))
            && let Some(node) = self.node_of(server).map(str::to_owned)
        {
            self.placement.attached.insert(server.clone(), node);
            let detached = self.now + FORCED_DETACH;
            self.faults.slow_volumes.insert(server.clone(), detached);
        }
    }

    /// Replaces the scheduler's default message in a pod's status.
    pub(super) fn with_obstacle(&self, uid: &str, mut status: Value) -> Value {
        if let Some(obstacle) = self.placement.obstacles.get(uid)
            && let Some(message) = status.pointer_mut("/conditions/0/message")
        {
            *message = json!(obstacle);
        }
        status
    }

    /// The server whose node or claim a helper pod uses.
    pub(in crate::sim) fn server_of(helper: &Value) -> Option<&str> {
        helper["metadata"]["labels"]["baoctl.openbao.org/helper"].as_str()
    }

    /// Schedules a helper pod. Returns false if it cannot start yet.
    pub(in crate::sim) fn place_helper(&mut self, helper: &Key) -> bool {
        let Some(pod) = self.object(helper).cloned() else {
            return false;
        };
        let node = &pod["spec"]["affinity"]["nodeAffinity"];
        let terms = &node["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"];
        let wanted = terms[0]["matchFields"][0]["values"][0].as_str();
        let claim = pod["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"].as_str();
        let node = match claim.and_then(|it| it.strip_prefix("data-")) {
            Some(server) => {
                let attached = self.faults.slow_volumes.get(server);
                let is_free = attached.is_none_or(|it| *it <= self.now);
                if is_free {
                    self.choose_node(server, wanted).ok()
                } else {
                    None
                }
            }
            None => Some(wanted.map_or_else(|| self.spare_node(), str::to_owned)),
        };
        let Some(node) = node.filter(|it| self.node(it).is_schedulable()) else {
            return false;
        };
        self.overwrite(helper, |it| it["spec"]["nodeName"] = json!(node));
        true
    }

    /// Whether a helper pod was started on a node that has died since.
    pub(in crate::sim) fn is_stranded(&self, helper: &Value) -> bool {
        let node = helper["spec"]["nodeName"].as_str();
        Self::server_of(helper).is_some() && node.is_some_and(|it| self.node(it).died.is_some())
    }

    /// Marks a helper pod as terminating if no kubelet can confirm its deletion.
    pub(super) fn keeps_helper(&mut self, key: &Key) -> bool {
        let is_kept = self.object(key).is_some_and(|it| self.is_stranded(it));
        let now = stamp(self.now);
        if is_kept {
            self.overwrite(key, |pod| pod["metadata"]["deletionTimestamp"] = now);
        }
        is_kept
    }
}
