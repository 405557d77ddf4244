//! Serves the cluster-scoped objects: nodes, PersistentVolumes and StorageClasses.

use http::{Method, Request};
use hyper::body::Bytes;
use serde_json::{Value, json};

use super::requests::{body, reply};
use crate::sim::{kubernetes::DiskEvent, network::Reply, world::World, write_effect};

const VOLUMES: &str = "/api/v1/persistentvolumes";
const CLASSES: &str = "/apis/storage.k8s.io/v1/storageclasses";

/// Which cluster-scoped objects the user may access.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Access {
    /// The user may only get and patch PersistentVolumes by name.
    #[default]
    Volumes,
    Cluster,
}

fn failure(code: u16, reason: &str, message: &str) -> Reply {
    let status = json!({ "status": "Failure", "code": code, "reason": reason, "message": message });
    reply(code, status.to_string())
}

fn list(api_version: &str, kind: &str, items: &[Value]) -> Value {
    json!({ "apiVersion": api_version, "kind": kind, "metadata": {}, "items": items })
}

impl World {
    /// Returns `None` if the API server handles the request as it does during an upgrade.
    pub(super) fn handle_cluster_scope(&mut self, request: &Request<Bytes>) -> Option<Reply> {
        let path = request.uri().path();
        let is_restricted =
            path.starts_with("/api/v1/nodes") || path.starts_with(CLASSES) || path == VOLUMES;
        if is_restricted && self.repair.access == Access::Volumes {
            return Some(failure(403, "Forbidden", &format!("{path} is forbidden")));
        }
        let found = if path == VOLUMES {
            let volumes: Vec<Value> = self.kubernetes.volumes().cloned().collect();
            Some(list("v1", "PersistentVolumeList", &volumes))
        } else if path == CLASSES {
            let classes = [self.kubernetes.storage_class()?];
            Some(list("storage.k8s.io/v1", "StorageClassList", &classes))
        } else if let Some(name) = path.strip_prefix(CLASSES) {
            let class = self.kubernetes.storage_class();
            class.filter(|it| it["metadata"]["name"] == name[1..])
        } else {
            self.handle_volume(&path.strip_prefix(VOLUMES)?[1..], request)
        };
        Some(match found {
            Some(object) => reply(200, object.to_string()),
            None => failure(404, "NotFound", &format!("{path} not found")),
        })
    }

    fn handle_volume(&mut self, name: &str, request: &Request<Bytes>) -> Option<Value> {
        let mut volume = self.kubernetes.volume(name)?.clone();
        if request.method() != Method::GET {
            assert_eq!(request.method(), Method::PATCH, "this is not simulated");
            if write_effect::is_write(request) {
                return self.kubernetes.patch_volume(name, &body(request));
            }
            json_patch::merge(&mut volume, &body(request));
        }
        Some(volume)
    }

    /// Gives each server the files of the volume that its claim is bound to.
    pub(super) fn update_disks(&mut self) {
        for event in self.kubernetes.take_disk_events() {
            self.note(format!("disk: {event:?}"));
            match event {
                DiskEvent::Bound { pod, source } => self.servers.attach_disk(&pod, &source),
                DiskEvent::Released { pod } => self.servers.detach_disk(&pod),
                DiskEvent::Erased { source } => self.servers.erase_disk(&source),
            }
        }
    }
}
