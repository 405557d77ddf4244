//! A minimal model of the pod of a validation hook's Job. It starts, runs and exits with a log.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use serde_json::{Value, json};

use super::{
    Kubernetes,
    kind::Kind,
    object::{Key, Object},
    selector::Filter,
};

/// How long a validation hook runs.
const RUN: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(12)];

/// The log of a failed hook. A successful hook logs only the first line.
const LOG: [&str; 3] = [
    "checking green",
    "\u{1b}[31mGET /v1/secret/data/probe: 403 permission denied\u{1b}[0m",
    "green does not serve what blue does",
];

/// The state of validation hooks that is not stored in their Kubernetes objects.
#[derive(Debug, Default)]
pub(super) struct Hooks {
    /// The log of each hook, by pod UID.
    logs: BTreeMap<String, Vec<String>>,
    /// The UIDs of the Jobs that will exceed their deadline.
    late: BTreeSet<String>,
}

impl Hooks {
    pub(super) fn log(&self, pod: &str) -> Option<&Vec<String>> {
        self.logs.get(pod)
    }
}

/// Whether a Job is a validation hook.
pub(super) fn is_hook(job: &Object) -> bool {
    job.value["metadata"]["labels"]["openbao.org/component"] == "validation-hook"
}

impl Kubernetes {
    /// Creates a hook's pod, and returns how long its Job will run.
    pub(super) fn start_hook(&mut self, job: &Key, object: &Object) -> Duration {
        let name = format!("{}-{:05x}", job.name, self.rng.below(1 << 20));
        let key = Key::new(Kind::Pod, &job.namespace, &name);
        let mut pod = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "labels": {
                    "batch.kubernetes.io/controller-uid": object.uid(),
                    "batch.kubernetes.io/job-name": job.name,
                },
                "ownerReferences": [{
                    "apiVersion": "batch/v1", "kind": "Job", "name": job.name,
                    "uid": object.uid(), "controller": true, "blockOwnerDeletion": true,
                }],
            },
            "spec": object.value["spec"]["template"]["spec"],
            "status": { "phase": "Running" },
        });
        let labels = object.value["spec"]["template"]["metadata"]["labels"].as_object();
        for (label, value) in labels.into_iter().flatten() {
            pod["metadata"]["labels"][label] = value.clone();
        }
        self.complete(&key, &mut pod);
        self.commit(&key, pod);
        let runs = self.rng.between(RUN[0], RUN[1]);
        let seconds = object.value["spec"]["activeDeadlineSeconds"].as_u64();
        let limit = seconds.map_or(Duration::MAX, Duration::from_secs);
        if runs > limit {
            self.hooks.late.insert(object.uid().to_owned());
        }
        runs.min(limit)
    }

    /// Finishes a hook's pod. Returns the reason if the hook failed.
    pub(super) fn end_hook(&mut self, job: &Key, object: &Object) -> Option<&'static str> {
        let late = self.hooks.late.remove(object.uid());
        let fails = !late && self.faults.failing_hooks > 0;
        self.faults.failing_hooks -= u32::from(fails);
        let pods: Vec<(Key, Value)> = self
            .store
            .list(Kind::Pod, &job.namespace, &Filter::default())
            .filter(|(_, pod)| pod.value["metadata"]["ownerReferences"][0]["uid"] == object.uid())
            .map(|(key, pod)| (key.clone(), pod.value.clone()))
            .collect();
        for (key, mut pod) in pods {
            // Kubernetes deletes the pods of a Job that exceeds its deadline.
            if late {
                self.erase(&key);
                continue;
            }
            let uid = pod["metadata"]["uid"].as_str().unwrap_or_default();
            let lines = if fails { &LOG[..] } else { &LOG[..1] };
            let lines = lines.iter().map(|line| (*line).to_owned()).collect();
            self.hooks.logs.insert(uid.to_owned(), lines);
            pod["status"]["phase"] = json!(if fails { "Failed" } else { "Succeeded" });
            self.commit(&key, pod);
        }
        if late {
            return Some("DeadlineExceeded");
        }
        fails.then_some(FAILED)
    }
}

/// The failure reason of a Job whose pod failed with no retries left.
pub(super) const FAILED: &str = "BackoffLimitExceeded";
