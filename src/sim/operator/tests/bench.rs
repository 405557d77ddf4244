//! A test harness: a cluster with operator 0.6 or 0.7, and helpers that send requests to its API
//! server.

use std::time::Duration;

use http::Request;
use hyper::body::Bytes;
use serde_json::{Value, json};

use crate::sim::{
    fixture,
    kubernetes::{Caller, Handled, Key, Kind, status_field_owners},
    operator::client::{Client, Manner, Told},
    scenario::Scenario,
    world::World,
};

pub(super) const OLD: &str = "/apis/openbao.org/v1alpha1/namespaces/vault/openbaoclusters/prod";
pub(super) const NEW: &str = "/apis/kubebao.org/v1alpha1/namespaces/vault/openbaoclusters/prod";
pub(super) const SET: &str = "/apis/apps/v1/namespaces/vault/statefulsets/prod";
pub(super) const USER: &str = "alice";

pub(super) fn image(version: &str) -> String {
    format!("docker.io/openbao/openbao:{version}")
}

pub(super) struct Bench(pub(super) World);

impl Bench {
    /// Builds a cluster from the YAML fields of a scenario's `cluster` section.
    pub(super) fn of(fields: &str) -> Self {
        let text = format!("name: test\nto: 2.7.2\ncluster: {{ {fields} }}\n");
        Self(fixture::world(&Scenario::parse(&text).expect(&text), 1))
    }

    pub(super) fn send(
        &mut self,
        caller: &Caller,
        method: &str,
        path: &str,
        body: &Value,
    ) -> (u16, Value) {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", "application/merge-patch+json")
            .body(Bytes::from(body.to_string()))
            .expect("a request");
        let now = self.0.now();
        let Handled::Whole(response) = self.0.kubernetes.handle(&request, caller, now) else {
            panic!("{path} started a watch");
        };
        let body = serde_json::from_slice(response.body()).expect("JSON");
        (response.status().as_u16(), body)
    }

    pub(super) fn get(&mut self, path: &str) -> (u16, Value) {
        self.send(&Caller::admin(USER), "GET", path, &Value::Null)
    }

    /// Sends a merge patch, and returns the message if it is refused.
    pub(super) fn patch(&mut self, path: &str, body: &Value) -> Result<(), String> {
        match self.send(&Caller::admin(USER), "PATCH", path, body) {
            (200, _) => Ok(()),
            (_, status) => Err(status["message"].to_string()),
        }
    }

    pub(super) fn spec(&mut self, spec: &Value) {
        self.patch(NEW, &json!({ "spec": spec })).expect("admitted");
    }

    pub(super) fn status(&mut self, status: &Value) {
        self.patch(&format!("{NEW}/status"), &json!({ "status": status }))
            .expect("admitted");
    }

    pub(super) fn request_version(&mut self, version: &str) {
        self.spec(&json!({ "version": version, "image": image(version) }));
    }

    /// Records an upgrade to 2.7.2 that started now, under the operator's field manager.
    pub(super) fn record_upgrade(&mut self, has_failed: bool) {
        let now = self.0.now();
        let mut upgrade = json!({
            "fromVersion": "2.6.2", "targetVersion": "2.7.2",
            "currentPartition": 3, "startedAt": now.wall().to_string(),
        });
        if has_failed {
            upgrade["failure"] = json!({ "reason": "Test", "message": "test" });
        }
        let plane = status_field_owners::admin_ops(true);
        let mut status = plane.of(&status_field_owners::status(&self.cluster()));
        status.insert("upgrade".to_owned(), upgrade);
        let mut client = Client {
            kubernetes: &mut self.0.kubernetes,
            key: self.0.operator.key(),
            now,
            told: &mut Told::default(),
        };
        client
            .apply_status(plane.manager, &status, Manner::Forcing)
            .expect("applied");
    }

    /// Changes only the image of the voters' template, and the update strategy.
    pub(super) fn set_image(&mut self, image: &str, strategy: &Value) -> Result<(), String> {
        let mut template = self.set()["spec"]["template"].take();
        template["spec"]["containers"][0]["image"] = json!(image);
        self.patch(
            SET,
            &json!({ "spec": { "template": template, "updateStrategy": strategy } }),
        )
    }

    pub(super) fn wait(&mut self, seconds: u64) {
        let until = self.0.now() + Duration::from_secs(seconds);
        self.0.go_on_alone(until);
    }

    pub(super) fn cluster(&mut self) -> Value {
        self.get(NEW).1
    }

    pub(super) fn set(&mut self) -> Value {
        self.get(SET).1
    }

    /// An `openbao.org/` annotation of the voters' StatefulSet.
    pub(super) fn annotation(&mut self, name: &str) -> Value {
        self.set()["metadata"]["annotations"][format!("openbao.org/{name}")].take()
    }

    pub(super) fn strategy(&mut self) -> String {
        let strategy = self.set()["spec"]["updateStrategy"].take();
        match strategy["type"].as_str() {
            Some("OnDelete") => "OnDelete".to_owned(),
            _ => format!("partition {}", strategy["rollingUpdate"]["partition"]),
        }
    }

    pub(super) fn reloads_certificates(&self) -> bool {
        let key = Key::new(Kind::ConfigMap, "vault", "prod-config");
        let config = self.0.kubernetes.object(&key).expect("the ConfigMap");
        config["data"].to_string().contains("tls_auto_reload")
    }

    pub(super) fn uids(&self) -> Vec<String> {
        self.0
            .kubernetes
            .pods()
            .into_iter()
            .map(|pod| pod.uid)
            .collect()
    }

    /// Waits, and returns the pods in the order in which they were deleted. Fails if two pods
    /// are ever unavailable at once.
    pub(super) fn replacements(&mut self, seconds: u64) -> Vec<String> {
        let mut remaining = self.0.kubernetes.pods();
        let wanted = remaining.len();
        let mut order = Vec::new();
        for _ in 0..seconds {
            self.wait(1);
            let mut pods = self.0.kubernetes.pods();
            pods.retain(|pod| pod.ready && !pod.terminating);
            assert!(pods.len() + 1 >= wanted, "{pods:?}");
            let gone = remaining.extract_if(.., |old| pods.iter().all(|pod| pod.uid != old.uid));
            order.extend(gone.map(|pod| pod.key.name));
        }
        order
    }
}
