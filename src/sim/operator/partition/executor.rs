//! The Job that makes the leader step down (`docs/facts/operator.md` P29).

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::sim::kubernetes::{Key, Kind, Profile};

/// The `openbao.org/upgrade-action` of a step-down Job.
pub(in crate::sim::operator) const STEP_DOWN: &str = "rolling-stepdown-leader";

/// The maximum length of the readable prefix of a Job's name.
const READABLE: usize = 52;

/// Identifies the step-down Job for one pod of a cluster.
pub(in crate::sim::operator) struct Executor<'a> {
    pub(in crate::sim::operator) namespace: &'a str,
    pub(in crate::sim::operator) cluster: &'a str,
    pub(in crate::sim::operator) pod: &'a str,
}

/// The state of a Job (P29).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::sim::operator) enum Outcome {
    Running,
    Succeeded,
    Failed,
}

impl Executor<'_> {
    /// The Job's key (P29). The name is always the same for a given pod, so the operator can
    /// mistake an old Job's result for a new one.
    pub(in crate::sim::operator) fn key(&self) -> Key {
        let cluster = self.cluster;
        let pod = self.pod;
        let readable: String = format!("upgrade-{cluster}-{STEP_DOWN}")
            .to_lowercase()
            .replace('_', "-")
            .chars()
            .take(READABLE)
            .collect();
        let digest = Sha256::digest(format!("{cluster}|{STEP_DOWN}|{pod}||").as_bytes());
        let hash = digest
            .iter()
            .take(5)
            .fold(0_u64, |hash, byte| hash << 8 | u64::from(*byte));
        let name = format!("{}-{hash:010x}", readable.trim_end_matches('-'));
        Key::new(Kind::Job, self.namespace, &name)
    }

    /// The API path of the namespace's Jobs.
    pub(in crate::sim::operator) fn path(&self) -> String {
        format!("/apis/batch/v1/namespaces/{}/jobs", self.namespace)
    }

    /// The Job object, with only the fields that the simulator or baoctl reads.
    pub(in crate::sim::operator) fn job(&self, cluster_uid: &str, profile: &Profile) -> Value {
        let cluster = self.cluster;
        let labels = json!({
            "app.kubernetes.io/instance": cluster,
            "app.kubernetes.io/managed-by": "openbao-operator",
            "app.kubernetes.io/name": "openbao",
            "openbao.org/cluster": cluster,
            "openbao.org/component": "upgrade",
        });
        let mut job = json!({
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {
                "name": self.key().name,
                "namespace": self.namespace,
                "labels": labels,
                "annotations": {
                    "openbao.org/upgrade-action": STEP_DOWN,
                    "openbao.org/upgrade-run-id": self.pod,
                },
                "ownerReferences": [{
                    "apiVersion": profile.cluster.api_version(),
                    "kind": "OpenBaoCluster",
                    "name": cluster,
                    "uid": cluster_uid,
                    "controller": true,
                    "blockOwnerDeletion": true,
                }],
            },
            "spec": {
                "backoffLimit": 0,
                "ttlSecondsAfterFinished": 3600,
                "template": {
                    "metadata": { "labels": labels },
                    "spec": {
                        "restartPolicy": "Never",
                        "serviceAccountName": format!("{cluster}-upgrade-serviceaccount"),
                        "automountServiceAccountToken": false,
                        "containers": [{
                            "name": "upgrade-executor",
                            "image": profile.upgrade_image,
                        }],
                    },
                },
            },
        });
        if profile.marks_owner {
            job["metadata"]["annotations"]["openbao.org/owner-uid"] = json!(cluster_uid);
        }
        job
    }
}

/// Determines a Job's outcome from its status.
pub(in crate::sim::operator) fn outcome(job: &Value) -> Outcome {
    let count = |field: &str| job["status"][field].as_u64().unwrap_or(0);
    if count("succeeded") > 0 {
        Outcome::Succeeded
    } else if count("failed") > 0 && count("active") == 0 {
        Outcome::Failed
    } else {
        Outcome::Running
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn step_down_job_names_match_those_of_the_real_operator() {
        let name = |pod| {
            let executor = Executor {
                namespace: "vault",
                cluster: "prod",
                pod,
            };
            executor.key().name
        };
        // These names were recorded from a real operator (P29).
        assert_eq!(
            name("prod-2"),
            "upgrade-prod-rolling-stepdown-leader-4d1d5bfeca"
        );
        assert_eq!(
            name("prod-0"),
            "upgrade-prod-rolling-stepdown-leader-9655961317"
        );
    }
}
