//! What the operator gives the pod of each of its Jobs (`docs/facts/operator.md` P63). The hook and
//! the step-down Job both start from this.

use kube::ResourceExt;
use serde_json::{Value, json};

use crate::{
    k8s::{adapter::Kube, names},
    model::cluster::Cluster,
    ports::{Clock, Freshness, PortError},
};

/// OpenShift annotates each pod with the constraint that admitted it.
const OPENSHIFT_CONSTRAINT: &str = "openshift.io/scc";

/// The settings that a cluster's Jobs share.
pub(in crate::k8s::operator) struct JobPod {
    /// The spec of the OpenBaoCluster.
    pub(in crate::k8s::operator) spec: Value,
    /// Whether the platform assigns user IDs, and rejects a pod that chooses its own.
    assigns_users: bool,
}

impl<C: Clock + 'static> Kube<C> {
    pub(in crate::k8s::operator) async fn read_job_pod(
        &self,
        cluster: &Cluster,
    ) -> Result<JobPod, PortError> {
        let spec = self.object_of(cluster).await?.data["spec"].clone();
        let pods = self.pods(Freshness::Watched).await?;
        let assigns_users = pods
            .iter()
            .any(|it| it.annotations().contains_key(OPENSHIFT_CONSTRAINT));
        Ok(JobPod {
            spec,
            assigns_users,
        })
    }
}

impl JobPod {
    /// Adds this pod template to `job`, and gives both the labels of `component`. The cluster's
    /// NetworkPolicy admits only pods with those labels.
    pub(in crate::k8s::operator) fn add_to(
        &self,
        job: &mut Value,
        cluster: &Cluster,
        component: &str,
        container: &Value,
    ) {
        let mut labels = names::base_labels(&cluster.reference);
        labels["openbao.org/component"] = json!(component);
        if let Some(profile) = self.spec["profile"].as_str() {
            labels["openbao.org/profile"] = json!(profile);
        }
        if self.spec["profile"] == "Hardened" {
            labels["openbao.org/digest-enforcement"] = json!("required");
        }
        let mut pod = json!({
            "restartPolicy": "Never",
            "automountServiceAccountToken": false,
            "securityContext": self.build_security_context(),
            "containers": [container],
        });
        pod["containers"][0]["securityContext"] = json!({
            "allowPrivilegeEscalation": false,
            "capabilities": { "drop": ["ALL"] },
            "runAsNonRoot": true,
        });
        if let Some(secrets) = self.spec.get("imagePullSecrets") {
            pod["imagePullSecrets"] = secrets.clone();
        }
        job["spec"]["template"] = json!({ "metadata": { "labels": labels }, "spec": pod });
        job["metadata"]["labels"] = labels;
    }

    /// Meets the restricted Pod Security Standard, which a tenant namespace enforces (P9).
    fn build_security_context(&self) -> Value {
        let default = json!({ "type": "RuntimeDefault" });
        let mut context = json!({ "runAsNonRoot": true, "seccompProfile": default });
        if !self.assigns_users {
            for field in ["runAsUser", "runAsGroup", "fsGroup"] {
                context[field] = json!(1000);
            }
        }
        if self.spec["workloadHardening"]["appArmorEnabled"] == true {
            context["appArmorProfile"] = default;
        }
        context
    }
}

/// Gives the container of a Job a read-only root file system, and the resources without which a quota
/// rejects its pod.
pub(in crate::k8s::operator) fn confine(job: &mut Value) {
    let container = &mut job["spec"]["template"]["spec"]["containers"][0];
    container["securityContext"]["readOnlyRootFilesystem"] = json!(true);
    container["resources"] = json!({
        "requests": { "cpu": "100m", "memory": "128Mi" },
        "limits": { "cpu": "500m", "memory": "512Mi" },
    });
}
