//! Builds the executor Job, which steps the leader down, as the operator itself would
//! (`docs/facts/operator.md` P29).

use std::time::Duration;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::job_pod::{self, JobPod};
use crate::{
    k8s::names,
    model::{
        blue_green::revision::Revision,
        cluster::Cluster,
        names::{ClusterRef, PodName, operator_server_name},
    },
};

/// The executor's action that asks the leader to step down.
const ACTION: &str = "rolling-stepdown-leader";
/// The maximum length of the readable part of the Job's name.
const READABLE: usize = 52;
pub(in crate::k8s::operator) const CONTAINER: &str = "upgrade-executor";
/// How long baoctl waits for the Job, which normally takes 3 s.
pub(in crate::k8s::operator) const TIMEOUT: Duration = Duration::from_secs(90);
/// When Kubernetes ends the Job, so that it cannot move leadership long after baoctl was killed.
/// This deletes the pod and its log, so it comes after `TIMEOUT`.
const DEADLINE: Duration = Duration::from_secs(100);

/// Returns the Job's name: a readable part and a hash of the cluster, action and run id. The hashed
/// text ends in two empty fields, which the operator uses for the blue and green revisions in a
/// blue/green upgrade.
pub(crate) fn name(cluster: &str, run_id: &str) -> String {
    let readable = format!("upgrade-{cluster}-{ACTION}")
        .to_lowercase()
        .replace('_', "-");
    let readable: String = readable.chars().take(READABLE).collect();
    let digest = Sha256::digest(format!("{cluster}|{ACTION}|{run_id}||").as_bytes());
    let hash = digest
        .iter()
        .take(5)
        .fold(0_u64, |hash, byte| hash << 8 | u64::from(*byte));
    format!("{}-{hash:010x}", readable.trim_end_matches('-'))
}

/// How the executor verifies the servers.
struct Trust {
    server_name: String,
    /// The Secret and the key of the CA. Without one, the executor uses the system's CAs.
    ca: Option<(String, &'static str)>,
}

impl Trust {
    /// `spec` is that of the OpenBaoCluster. Returns `None` without TLS.
    fn of(cluster: &ClusterRef, spec: &Value) -> Option<Self> {
        let ClusterRef { namespace, name } = cluster;
        let tls = &spec["tls"];
        if tls["enabled"] == false {
            return None;
        }
        if tls["mode"] != "ACME" {
            return Some(Self {
                server_name: operator_server_name(cluster),
                ca: Some((format!("{name}-tls-ca"), "ca.crt")),
            });
        }
        let listed = tls["acme"]["domains"].as_array().into_iter().flatten();
        let domains = listed
            .chain([&tls["acme"]["domain"]])
            .filter_map(Value::as_str);
        let domain = domains.min_by_key(|it| !it.contains(".svc"));
        let is_private = spec["configuration"]["acmeCARoot"].is_string();
        let secret = spec["unseal"]["credentialsSecretRef"]["name"].as_str();
        Some(Self {
            server_name: domain
                .map_or_else(|| format!("{name}-acme.{namespace}.svc"), str::to_owned),
            ca: if is_private {
                secret.map(|it| (it.to_owned(), "pki-ca.crt"))
            } else {
                None
            },
        })
    }
}

/// The leader's revision, and the other one during a blue/green upgrade or its rollback.
fn from_and_to(cluster: &Cluster, leader: &PodName) -> Vec<Revision> {
    let Some((blue, green)) = cluster.blue_green_revisions() else {
        return Vec::from_iter(cluster.blue_revision().cloned());
    };
    let green_set = green.statefulset(&cluster.reference.name);
    if leader.as_str().starts_with(&green_set) {
        vec![green, blue]
    } else {
        vec![blue, green]
    }
}

/// Builds the Job that steps `leader` down.
pub(in crate::k8s::operator) fn job(
    cluster: &Cluster,
    pod: &JobPod,
    leader: &PodName,
    image: &str,
    maintenance: bool,
) -> Value {
    let reference = &cluster.reference;
    let mut annotations = json!({
        "openbao.org/upgrade-action": ACTION,
        "openbao.org/upgrade-run-id": leader.as_str(),
    });
    if maintenance {
        annotations[names::MAINTENANCE] = json!("true");
    }
    let mut variables = vec![
        ("CLUSTER_NAMESPACE", reference.namespace.clone()),
        ("CLUSTER_NAME", reference.name.clone()),
        ("CLUSTER_REPLICAS", cluster.spec.replicas.to_string()),
        ("UPGRADE_ACTION", ACTION.to_owned()),
        (
            "UPGRADE_JWT_AUTH_ROLE",
            cluster.login_role().unwrap_or_default().to_owned(),
        ),
    ];
    // The executor finds the pods by their revision.
    let roles = ["UPGRADE_BLUE_REVISION", "UPGRADE_GREEN_REVISION"].into_iter();
    let revisions = roles.zip(from_and_to(cluster, leader));
    let labelled = revisions.filter(|(_, it)| it.controller_revision().is_none());
    variables.extend(labelled.map(|(name, it)| (name, it.as_str().to_owned())));
    let token = json!({ "audience": "openbao-internal", "expirationSeconds": 3600, "path": "openbao-token" });
    let mut volumes = vec![json!({
        "name": "openbao-token",
        "projected": { "defaultMode": 256, "sources": [{ "serviceAccountToken": token }] },
    })];
    let mount =
        |name: &str, path: &str| json!({ "name": name, "mountPath": path, "readOnly": true });
    let mut mounts = vec![mount("openbao-token", "/var/run/secrets/tokens")];
    if let Some(Trust { server_name, ca }) = Trust::of(reference, &pod.spec) {
        variables.push(("TLS_SERVER_NAME", server_name));
        if let Some((secret, key)) = ca {
            let items = json!([{ "key": key, "path": "ca.crt" }]);
            variables.push(("TLS_CA_PATH", "/etc/bao/tls/ca.crt".to_owned()));
            mounts.push(mount("tls-ca", "/etc/bao/tls"));
            volumes.push(
                json!({ "name": "tls-ca", "secret": { "secretName": secret, "items": items } }),
            );
        }
    }
    let env = variables
        .iter()
        .map(|(name, value)| json!({ "name": name, "value": value }));
    let container = json!({
        "name": CONTAINER,
        "image": image,
        "env": env.collect::<Vec<_>>(),
        "volumeMounts": mounts,
    });
    let mut job = json!({
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {
            "name": name(&reference.name, leader.as_str()),
            "namespace": reference.namespace,
            "annotations": annotations,
            "ownerReferences": [names::owner(cluster)],
        },
        "spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": DEADLINE.as_secs(),
            "ttlSecondsAfterFinished": 3600,
        },
    });
    pod.add_to(&mut job, cluster, "upgrade", &container);
    job_pod::confine(&mut job);
    let pod = &mut job["spec"]["template"]["spec"];
    pod["serviceAccountName"] = json!(names::upgrade_account(reference));
    pod["volumes"] = json!(volumes);
    job
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_job_name_matches_names_recorded_from_the_operator() {
        assert_eq!(
            name("prod", "prod-0"),
            "upgrade-prod-rolling-stepdown-leader-9655961317"
        );
        assert_eq!(
            name("prod", "prod-2"),
            "upgrade-prod-rolling-stepdown-leader-4d1d5bfeca"
        );
    }

    #[test]
    fn the_executor_trusts_what_the_servers_present() {
        let cluster = ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        };
        let trust = |spec| Trust::of(&cluster, &spec).map(|it| (it.server_name, it.ca));
        let own_ca = Some(("prod-tls-ca".to_owned(), "ca.crt"));
        assert_eq!(
            trust(json!({})),
            Some(("openbao-cluster-prod.local".to_owned(), own_ca))
        );
        assert_eq!(trust(json!({ "tls": { "enabled": false } })), None);
        let tls =
            json!({ "mode": "ACME", "acme": { "domains": ["bao.example.com", "prod.vault.svc"] } });
        assert_eq!(
            trust(json!({ "tls": tls })),
            Some(("prod.vault.svc".to_owned(), None))
        );
        let private = json!({
            "tls": { "mode": "ACME" },
            "configuration": { "acmeCARoot": "/etc/bao/seal-creds/ca.crt" },
            "unseal": { "credentialsSecretRef": { "name": "seal" } },
        });
        let private_ca = Some(("seal".to_owned(), "pki-ca.crt"));
        assert_eq!(
            trust(private),
            Some(("prod-acme.vault.svc".to_owned(), private_ca))
        );
    }

    #[test]
    fn a_long_name_is_cut_without_a_trailing_dash() {
        let name = name("a-cluster-of-a-long-name", "x");
        assert!(name.len() <= READABLE + 11, "{name}");
        assert!(!name.contains("--"), "{name}");
    }
}
