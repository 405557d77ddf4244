//! PersistentVolumes, and the nodes that they tie a pod to.

use http::Request;
use hyper::body::Bytes;
use serde_json::json;

use super::{
    Change, NAMESPACE, PODS, key,
    requests::{body, reply},
};
use crate::sim::{kubernetes::Kind, network::Reply, world::World, write_effect};

impl World {
    /// Responds to a request for a node or a volume. The user may not read nodes.
    pub(super) fn handle_cluster_scope(&mut self, request: &Request<Bytes>) -> Option<Reply> {
        const POLICY: &str = "persistentVolumeReclaimPolicy";
        let path = request.uri().path();
        if path.starts_with("/api/v1/nodes/") {
            let status = json!({ "status": "Failure", "code": 403, "reason": "Forbidden", "message": "nodes is forbidden" });
            return Some(reply(403, status.to_string()));
        }
        let name = path.strip_prefix("/api/v1/persistentvolumes/")?;
        let is_retained =
            body(request)["spec"][POLICY] == "Retain" || self.repair.retained.contains(name);
        if is_retained && write_effect::is_write(request) {
            self.repair.retained.insert(name.to_owned());
            let is_owner = |pod: &&str| {
                self.kubernetes
                    .object(&key(Kind::PersistentVolumeClaim, &format!("data-{pod}")))
                    .is_some_and(|it| it["spec"]["volumeName"] == name)
            };
            self.servers.retain_volume(PODS.into_iter().find(is_owner)?);
        }
        let policy = if is_retained { "Retain" } else { "Delete" };
        Some(reply(
            200,
            json!({ "spec": { POLICY: policy } }).to_string(),
        ))
    }

    /// Lets a pod leave its dead node once it has been force-deleted.
    pub(super) fn leave_dead_nodes(&mut self) {
        for (change, _) in &mut self.repair.changes {
            if let Change::DeadNode(pod) = *change
                && self.kubernetes.pod_uid(NAMESPACE, PODS[pod]).is_none()
            {
                self.kubernetes.faults().lost_nodes.remove(PODS[pod]);
                *change = Change::None;
            }
        }
    }
}
