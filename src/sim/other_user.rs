//! Changes that another user makes during a run, manually or with their own baoctl.

use http::{Method, Request};
use hyper::body::Bytes;
use serde_json::{Value, json};

use super::{
    kubernetes::{Caller, Handled, Key, Kind},
    oracle::STRANGER,
    world::World,
};
use crate::model::run::pause::PauseRequest;

/// The other user's username and field manager name.
pub(super) const OTHER_USER: &str = "somebody";

impl World {
    pub(crate) fn edit(&mut self, kind: Kind, change: Value) {
        self.edit_as(OTHER_USER, kind, change);
    }

    /// Replaces the run record, under the name of the manager that owns it.
    pub(super) fn overwrite_record(&mut self, text: &str) {
        let key = match self.resource() {
            Some(_) => self.keys.resource.clone(),
            None => Key::new(
                Kind::Lease,
                &self.namespace,
                &format!("baoctl-{}", self.cluster),
            ),
        };
        let change = json!({ "metadata": { "annotations": { "baoctl.openbao.org/run": text } } });
        let now = self.now();
        self.kubernetes.edit(&key, change, "baoctl", now);
    }

    fn edit_as(&mut self, manager: &str, kind: Kind, change: Value) {
        let key = match kind {
            Kind::StatefulSet => Key::new(kind, &self.namespace, self.first_set()),
            // The object that owns the workload, in whichever API group.
            Kind::OpenBaoCluster => self.keys.resource.clone(),
            _ => Key::new(kind, &self.namespace, &self.cluster),
        };
        let now = self.now();
        self.kubernetes.edit(&key, change, manager, now);
    }

    /// Sends an API request as the other user, and returns whether it succeeded. A rejection is not
    /// a baoctl failure.
    pub(crate) fn by_somebody(&mut self, method: Method, path: &str, body: Vec<u8>) -> bool {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", "application/json")
            .body(Bytes::from(body));
        let Ok(request) = request else {
            return false;
        };
        let caller = Caller::masters(OTHER_USER);
        let now = self.now();
        match self.kubernetes.handle(&request, &caller, now) {
            Handled::Whole(response) => response.status().is_success(),
            Handled::Watch(_) => false,
        }
    }

    /// Simulates another user running `baoctl pause`.
    pub(super) fn request_pause(&mut self) {
        let Some(resource) = self.resource() else {
            self.missed("there is no operator");
            return;
        };
        // A run in progress has changed `spec.paused`, so use the value from before the run.
        let before = match self.recorded() {
            Some(_) => self.paused_before,
            None => resource.pointer("/spec/paused").and_then(Value::as_bool),
        };
        let request = PauseRequest {
            by: OTHER_USER.to_owned(),
            at: self.now().wall(),
            reason: None,
            paused_before: before,
        };
        let Ok(request) = serde_json::to_string(&request) else {
            return;
        };
        let change = json!({
            "metadata": { "annotations": { "baoctl.openbao.org/pause-requested": request } },
            "spec": { "paused": true },
        });
        self.edit_as("baoctl", Kind::OpenBaoCluster, change);
        self.oracle.asked_to_pause();
    }

    /// Simulates a second baoctl that takes the Lease, if it is free or expired, and then crashes
    /// immediately.
    pub(super) fn second_driver(&mut self) {
        let now = self.now();
        if self.lease_seen().is_some_and(|(_, left)| left > 0) {
            self.missed("the lease was held");
            return;
        }
        let name = format!("baoctl-{}", self.cluster);
        let change = json!({ "spec": {
            "holderIdentity": STRANGER,
            "leaseDurationSeconds": 15,
            "renewTime": now.wall().to_string(),
        } });
        let key = Key::new(Kind::Lease, &self.namespace, &name);
        self.kubernetes.edit(&key, change, OTHER_USER, now);
    }
}
