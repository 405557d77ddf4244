//! Finds the objects, such as Secrets, and the restricted features that an OpenBaoCluster's spec
//! uses. On every update, the operator's admission policy requires the user to have a permission
//! for each of them (`docs/facts/operator.md` P48).

use serde_json::Value;

use crate::model::{
    names::is_name,
    rights::{Reference, ReferenceKind},
};

/// The spec fields that name another object. Each row has that object's kind, a boolean field that
/// must be true for the row to apply (if any), and the field with the name. A `*` stands for every
/// item of a list.
#[rustfmt::skip]
const NAMED: &[(ReferenceKind, Option<&str>, &str)] = {
    use ReferenceKind::{
        Claim, ConfigMap, IngressClass, MountedSecret, ReadSecret, ServiceAccount, StorageClass,
    };
    &[
        (StorageClass, None, "/storage/storageClassName"),
        (StorageClass, None, "/readReplicas/storage/storageClassName"),
        (StorageClass, None, "/tls/acme/sharedCache/storageClassName"),
        (StorageClass, None, "/auditFileStorage/storageClassName"),
        (Claim, None, "/tls/acme/sharedCache/existingClaimName"),
        (Claim, None, "/auditFileStorage/existingClaimName"),
        (ServiceAccount, None, "/serviceAccount/name"),
        (IngressClass, Some("/ingress/enabled"), "/ingress/className"),
        (MountedSecret, Some("/ingress/enabled"), "/ingress/tlsSecretName"),
        (MountedSecret, None, "/imagePullSecrets/*/name"),
        (MountedSecret, None, "/observability/metrics/serviceMonitor/tlsConfig/caSecret/name"),
        (ConfigMap, None, "/observability/metrics/serviceMonitor/tlsConfig/caConfigMap/name"),
        (ReadSecret, None, "/observability/metrics/serviceMonitor/authorization/credentialsSecret/name"),
        (ReadSecret, None, "/unseal/credentialsSecretRef/name"),
        (ReadSecret, None, "/backup/target/credentialsSecretRef/name"),
        (ReadSecret, None, "/backup/tokenSecretRef/name"),
        (ReadSecret, Some("/imageVerification/enabled"), "/imageVerification/imagePullSecrets/*/name"),
        (ReadSecret, Some("/operatorImageVerification/enabled"), "/operatorImageVerification/imagePullSecrets/*/name"),
    ]
};

const EXECUTABLES: &[&str] = &[
    "/initContainer/image",
    "/backup/image",
    "/upgrade/image",
    "/upgrade/blueGreen/verification/prePromotionHook",
    "/plugins/*/image",
    "/plugins/*/command",
];

const CLOUD_IDENTITIES: &[&str] = &[
    "/serviceAccount/annotations",
    "/backup/target/roleArn",
    "/backup/target/s3/roleArn",
    "/backup/target/workloadIdentity/serviceAccountAnnotations",
    "/backup/target/workloadIdentity/podLabels",
];

/// This field selects a cloud identity even if it is an empty object.
const SEAL_IDENTITY: &str = "/unseal/azureKeyVault/workloadIdentity";

/// The labels and annotations of the voters' and the read replicas' pods.
const POD_METADATA: [&str; 4] = [
    "/podMetadata/labels",
    "/podMetadata/annotations",
    "/readReplicas/template/metadata/labels",
    "/readReplicas/template/metadata/annotations",
];

/// Prefixes of the pod labels and annotations that select a cloud identity.
const CLOUD_KEYS: &[&str] = &[
    "eks.amazonaws.com/",
    "iam.amazonaws.com/",
    "iam.gke.io/",
    "azure.workload.identity/",
    "aadpodidbinding",
];

const PUBLICATIONS: &[&str] = &[
    "/ingress/enabled",
    "/ingress/annotations",
    "/gateway/enabled",
    "/gateway/annotations",
];

const TRUST_ROOTS: [&str; 6] = [
    "publicKey",
    "issuer",
    "subject",
    "issuerRegExp",
    "subjectRegExp",
    "ignoreTlog",
];

/// Returns the references in the spec of the named cluster, without duplicates.
pub(crate) fn of(spec: &Value, cluster: &str) -> Vec<Reference> {
    let mut found = Vec::new();
    let mut add = |kind, name: &str, namespace: Option<&str>| {
        let reference = Reference {
            kind,
            name: name.to_owned(),
            namespace: namespace.map(str::to_owned),
        };
        // Validate the names, because they are printed in a Role.
        if is_name(name) && namespace.is_none_or(is_name) && !found.contains(&reference) {
            found.push(reference);
        }
    };
    for (kind, switch, field) in NAMED {
        if switch.is_none_or(|switch| is_set(spec, switch)) {
            for name in values(spec, field).into_iter().filter_map(Value::as_str) {
                add(*kind, name, None);
            }
        }
    }
    let gateway = &spec["gateway"]["gatewayRef"];
    if let (true, Some(name)) = (is_set(spec, "/gateway/enabled"), gateway["name"].as_str()) {
        let namespace = gateway["namespace"].as_str().filter(|it| !it.is_empty());
        add(ReferenceKind::Gateway, name, namespace);
    }
    let features = [
        (ReferenceKind::Executables, any_set(spec, EXECUTABLES)),
        (ReferenceKind::CloudIdentities, has_cloud_identity(spec)),
        (ReferenceKind::Networking, is_published(spec)),
        (ReferenceKind::TrustRoots, has_trust_roots(spec)),
    ];
    for (kind, _) in features.into_iter().filter(|(_, is_used)| *is_used) {
        add(kind, cluster, None);
    }
    found
}

fn has_cloud_identity(spec: &Value) -> bool {
    let maps = POD_METADATA.map(|field| spec.pointer(field).and_then(Value::as_object));
    let mut keys = maps.into_iter().flatten().flat_map(|map| map.keys());
    any_set(spec, CLOUD_IDENTITIES)
        || spec.pointer(SEAL_IDENTITY).is_some_and(Value::is_object)
        || keys.any(|key| CLOUD_KEYS.iter().any(|prefix| key.starts_with(prefix)))
}

fn is_published(spec: &Value) -> bool {
    let is_external = |service: &Value| {
        is_set(service, "/annotations")
            || is_set(service, "/type") && service["type"] != "ClusterIP"
    };
    let read_service = &spec["readReplicas"]["service"];
    any_set(spec, PUBLICATIONS)
        || is_external(&spec["service"])
        || is_set(read_service, "/enabled") && is_external(read_service)
}

fn has_trust_roots(spec: &Value) -> bool {
    let has = |section: &str| {
        let mut fields = TRUST_ROOTS.iter();
        fields.any(|field| is_set(spec, &format!("/{section}/{field}")))
    };
    spec["profile"] == "Hardened" && (has("imageVerification") || has("operatorImageVerification"))
}

fn values<'a>(root: &'a Value, field: &str) -> Vec<&'a Value> {
    match field.split_once("/*") {
        None => root.pointer(field).into_iter().collect(),
        Some((list, rest)) => {
            let items = root.pointer(list).and_then(Value::as_array);
            let items = items.into_iter().flatten();
            items.filter_map(|item| item.pointer(rest)).collect()
        }
    }
}

fn is_set(root: &Value, field: &str) -> bool {
    values(root, field).into_iter().any(|value| match value {
        Value::Bool(is_on) => *is_on,
        Value::String(text) => !text.trim().is_empty(),
        Value::Object(map) => !map.is_empty(),
        Value::Null | Value::Number(_) | Value::Array(_) => false,
    })
}

fn any_set(root: &Value, fields: &[&str]) -> bool {
    fields.iter().any(|field| is_set(root, field))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn listed(spec: &Value) -> Vec<String> {
        let text = |it: Reference| {
            let namespace = it.namespace.map_or_default(|it| it + "/");
            format!("{:?} {namespace}{}", it.kind, it.name)
        };
        of(spec, "prod").into_iter().map(text).collect()
    }

    #[test]
    fn each_named_object_and_privileged_feature_is_found_once() {
        let spec = json!({
            "profile": "Hardened",
            "storage": { "storageClassName": "fast" },
            "readReplicas": { "storage": { "storageClassName": "fast" } },
            "imagePullSecrets": [{ "name": "a" }, { "name": "b" }],
            "unseal": { "credentialsSecretRef": { "name": "kms" } },
            "gateway": { "enabled": true, "gatewayRef": { "name": "edge", "namespace": "net" } },
            "plugins": [{ "name": "x" }, { "image": "example.com/kms" }],
            "podMetadata": { "labels": { "azure.workload.identity/use": "true" } },
            "imageVerification": { "enabled": true, "issuer": "https://example.com" },
        });
        assert_eq!(
            listed(&spec),
            [
                "StorageClass fast",
                "MountedSecret a",
                "MountedSecret b",
                "ReadSecret kms",
                "Gateway net/edge",
                "Executables prod",
                "CloudIdentities prod",
                "Networking prod",
                "TrustRoots prod",
            ]
        );
    }

    #[test]
    fn disabled_features_and_invalid_names_need_no_permission() {
        let spec = json!({
            "profile": "Development",
            "storage": { "storageClassName": "x]\n  - verbs: ['*'" },
            "service": { "type": "ClusterIP", "annotations": {} },
            "ingress": { "enabled": false, "className": "nginx" },
            "imageVerification": { "publicKey": "key", "imagePullSecrets": [{ "name": "a" }] },
            "upgrade": { "image": "" },
            "unseal": { "azureKeyVault": { "keyName": "bao" } },
            "readReplicas": { "template": { "metadata": { "labels": { "team": "a" } } } },
        });
        assert_eq!(listed(&spec), [""; 0]);
    }
}
