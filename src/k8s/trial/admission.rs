//! Finds a form of the trial's pod that admission accepts. This sends only dry runs.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::{KubeTrial, manifest};
use crate::{
    k8s::{
        client::{quantity::thousandths, wire},
        replacement::quota::shortages,
    },
    ports::{Clock, PortError, WriteMode},
};

/// Each refusal names only one policy or quota.
const ADJUSTMENTS: usize = 12;
/// The least amounts, in thousandths, with which a server starts in time, and those of an inert container.
const LEAST: [(&str, i64, i64); 3] = [
    ("cpu", 50, 10),
    ("memory", (64 << 20) * 1000, (16 << 20) * 1000),
    ("ephemeral-storage", (64 << 20) * 1000, (1 << 20) * 1000),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// What works with less also works with the template's resources.
    Server,
    /// The requests are the question to the scheduler.
    Scheduler,
}

impl<C: Clock + 'static> KubeTrial<'_, C> {
    /// Why the pod could not be created now, if that is certain.
    pub(crate) async fn refusal(&self) -> Option<PortError> {
        let admitted = self.admitted(&self.change.manifests, Purpose::Server).await;
        admitted.err().filter(|it| !it.is_transient())
    }

    pub(super) async fn admitted(
        &self,
        [without_requests, with_requests]: &[Value; 2],
        purpose: Purpose,
    ) -> Result<Value, PortError> {
        let either = async |labels: &Value| {
            let with = |pod: &Value| {
                let mut pod = pod.clone();
                pod["metadata"]["labels"] = labels.clone();
                self.adjusted(pod, purpose)
            };
            match with(without_requests).await {
                Err(error) if !error.is_transient() => with(with_requests).await,
                result => result,
            }
        };
        match Box::pin(either(&without_requests["metadata"]["labels"])).await {
            // A label can also make a webhook add a sidecar.
            Err(error) if !error.is_transient() => Box::pin(either(&self.change.own_labels))
                .await
                .or(Err(error)),
            result => result,
        }
    }

    async fn adjusted(&self, mut pod: Value, purpose: Purpose) -> Result<Value, PortError> {
        let kube = self.kube;
        let what = format!("pod {}", self.design.pod);
        let path = format!("/api/v1/namespaces/{}/pods", kube.reference.namespace);
        let mut attempt = 0;
        let mut has_less_memory = false;
        let mut needs_priority = purpose == Purpose::Scheduler;
        loop {
            attempt += 1;
            let mut body = pod.clone();
            // With its priority, a pod that requests anything could preempt another.
            if !needs_priority && has_requests(&body) {
                body["spec"]["priorityClassName"] = Value::Null;
            }
            let sent = wire::create::<Pod>(&kube.own, &what, &path, &body, WriteMode::DryRun).await;
            let addition = |it: Pod| manifest::forbidden_addition(&body, &it.spec?);
            let error = match sent.map(addition) {
                Ok(None) => {
                    if !self.runs_control.get() {
                        self.has_less_memory.set(has_less_memory);
                    }
                    return Ok(body);
                }
                Ok(Some(addition)) => {
                    return Err(PortError::Invalid(format!(
                        "admission would add {addition}"
                    )));
                }
                Err(error) if error.is_transient() || attempt > ADJUSTMENTS => return Err(error),
                Err(error) => error,
            };
            let text = error.to_string();
            let before = pod.clone();
            let lacking = shortages(&text).unwrap_or_default();
            // The quota can still count this trial's last pod.
            if !lacking.is_empty() && self.has_had_pod.take() {
                kube.clock.sleep(Duration::from_secs(2)).await;
                continue;
            }
            for it in &lacking {
                lower(&mut pod, it.resource, it.left, purpose);
                has_less_memory |= it.resource == "limits.memory";
            }
            raise_to_minimum(&mut pod, &text);
            // Other annotations can give a pod the server's address, or a sidecar.
            for (key, value) in self
                .change
                .annotations
                .iter()
                .filter(|it| text.contains(it.0))
            {
                let annotation = &mut pod["metadata"]["annotations"][key];
                if annotation.is_null() {
                    *annotation = json!(value);
                }
            }
            // A policy's message can be any text, so these two are only tried.
            if pod == before && matches!(error, PortError::Denied { .. } | PortError::Invalid(_)) {
                add_probes(&mut pod);
            }
            if pod == before {
                if needs_priority || pod["spec"]["priorityClassName"].is_null() {
                    return Err(error);
                }
                needs_priority = true;
            }
        }
    }
}

fn amount(quantity: &Value) -> Option<i64> {
    quantity.as_str().and_then(thousandths)
}

fn for_each_container(pod: &mut Value, mut change: impl FnMut(&mut Value)) {
    for field in ["containers", "initContainers"] {
        for container in pod["spec"][field].as_array_mut().into_iter().flatten() {
            change(container);
        }
    }
}

fn has_requests(pod: &Value) -> bool {
    let lists = ["containers", "initContainers"].map(|it| pod["spec"][it].as_array());
    let containers = lists.into_iter().flatten().flatten();
    let requests = containers.filter_map(|it| it["resources"]["requests"].as_object());
    requests
        .flat_map(|it| it.values())
        .any(|it| amount(it) > Some(0))
}

/// Reads a LimitRange's `minimum cpu usage per Container is 10m, but request is 0`.
fn raise_to_minimum(pod: &mut Value, error: &str) {
    let minimums = error.split("minimum ").skip(1).filter_map(|it| {
        let (resource, rest) = it.split_once(" usage per ")?;
        let quantity = rest.split_once(" is ")?.1.split([',', ' ']).next()?;
        Some((resource, json!(quantity.trim_end_matches('.'))))
    });
    for (resource, least) in minimums {
        for_each_container(pod, |container| {
            let resources = &mut container["resources"];
            for kind in ["requests", "limits"] {
                if amount(&resources[kind][resource]).is_some_and(|it| Some(it) < amount(&least)) {
                    resources[kind][resource] = least.clone();
                }
            }
        });
    }
}

/// These test nothing. Some policies also require that they differ.
fn add_probes(pod: &mut Value) {
    for container in pod["spec"]["containers"]
        .as_array_mut()
        .into_iter()
        .flatten()
    {
        for (kind, script) in [("livenessProbe", "true"), ("readinessProbe", "exit 0")] {
            container[kind] = json!({
                "exec": { "command": ["/bin/sh", "-c", script] },
                "periodSeconds": 60,
                "timeoutSeconds": 30,
            });
        }
    }
}

/// Gives the pod at most the `left` amount of a quota's resource, if a server can start with that.
fn lower(pod: &mut Value, quota: &str, left: i64, purpose: Purpose) {
    let (kind, resource) = quota.split_once('.').unwrap_or(("requests", quota));
    let Some(&(_, least, of_inert)) = LEAST.iter().find(|it| it.0 == resource) else {
        return;
    };
    let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
    let of_others: i64 = containers
        .filter(|it| manifest::is_inert(it))
        .map(|_| of_inert)
        .sum();
    let of_server = left - of_others;
    if of_server < least {
        return;
    }
    for_each_container(pod, |container| {
        let left = if manifest::is_inert(container) {
            of_inert
        } else {
            of_server
        };
        let quantity = json!(match resource {
            "cpu" => format!("{left}m"),
            _ => (left / 1000).to_string(),
        });
        let resources = &mut container["resources"];
        if amount(&resources["requests"][resource]) > Some(left) {
            if purpose == Purpose::Scheduler {
                return;
            }
            resources["requests"][resource] = quantity.clone();
        }
        // A LimitRange supplies an amount that the template lacks.
        if amount(&resources[kind][resource]).is_none_or(|it| it > left) {
            resources[kind][resource] = quantity.clone();
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lowered(resources: &Value, quota: &str, left: i64, purpose: Purpose) -> Value {
        let mut pod = json!({ "spec": { "containers": [{ "resources": resources }] } });
        lower(&mut pod, quota, left, purpose);
        pod["spec"]["containers"][0]["resources"].take()
    }

    #[test]
    fn a_pod_requests_only_the_minimum_of_a_limit_range() {
        let resources =
            json!({ "requests": { "cpu": "0", "memory": "0" }, "limits": { "cpu": "1" } });
        let mut pod = json!({ "spec": { "containers": [{ "resources": resources }] } });
        assert!(!has_requests(&pod));
        raise_to_minimum(
            &mut pod,
            "pods \"p\" is forbidden: [minimum cpu usage per Container is 10m, but request is 0, \
             minimum memory usage per Pod is 32Mi, but request is 0]",
        );
        let expected =
            json!({ "requests": { "cpu": "10m", "memory": "32Mi" }, "limits": { "cpu": "1" } });
        assert_eq!(pod["spec"]["containers"][0]["resources"], expected);
        assert!(has_requests(&pod));
    }

    #[test]
    fn inert_containers_leave_most_of_a_quota_to_the_server() {
        let resources = json!({ "limits": { "cpu": "1" } });
        let inert = json!({ "command": [manifest::NO_PROGRAM], "resources": resources });
        let mut pod =
            json!({ "spec": { "containers": [inert, inert, { "resources": resources }] } });
        lower(&mut pod, "limits.cpu", 500, Purpose::Server);
        let limits =
            [0, 1, 2].map(|it| &pod["spec"]["containers"][it]["resources"]["limits"]["cpu"]);
        assert_eq!(limits, ["10m", "10m", "480m"]);
    }

    #[test]
    fn a_pod_takes_what_the_quota_has_left_unless_that_is_too_little_or_is_the_question() {
        let cpu = |requests, limits| json!({ "requests": { "cpu": requests }, "limits": { "cpu": limits } });
        for (given, quota, left, purpose, expected) in [
            (
                cpu("0", "1"),
                "limits.cpu",
                500,
                Purpose::Server,
                cpu("0", "500m"),
            ),
            (
                cpu("1", "1"),
                "limits.cpu",
                500,
                Purpose::Server,
                cpu("500m", "500m"),
            ),
            (cpu("1", "1"), "cpu", 500, Purpose::Server, cpu("500m", "1")),
            (
                cpu("0", "1"),
                "limits.cpu",
                10,
                Purpose::Server,
                cpu("0", "1"),
            ),
            (cpu("0", "1"), "pods", 0, Purpose::Server, cpu("0", "1")),
            (
                cpu("1", "2"),
                "limits.cpu",
                500,
                Purpose::Scheduler,
                cpu("1", "2"),
            ),
        ] {
            assert_eq!(
                lowered(&given, quota, left, purpose),
                expected,
                "{quota} {left}"
            );
        }
        let of_limit_range = lowered(
            &json!({}),
            "limits.memory",
            100_000_000_000,
            Purpose::Server,
        );
        assert_eq!(of_limit_range["limits"]["memory"], "100000000");
    }
}
