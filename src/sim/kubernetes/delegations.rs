//! The permissions that a user needs to write an OpenBaoCluster, which depend on the objects and
//! features that its spec refers to.

use serde_json::Value;

use super::{caller::Asked, kind::Kind};

/// A permission that one field of the spec requires.
pub(super) struct Delegation<'a> {
    pub(super) field: String,
    /// Any one of these verbs is sufficient.
    pub(super) verbs: &'static [&'static str],
    group: &'static str,
    pub(super) resource: &'static str,
    /// Empty for a cluster-scoped resource, on which a Role grants nothing.
    namespace: &'a str,
    pub(super) name: &'a str,
    pub(super) exempts_operator: bool,
}

impl Delegation<'_> {
    pub(super) const fn asked<'a>(&'a self, verb: &'a str) -> Asked<'a> {
        Asked {
            group: self.group,
            resource: self.resource,
            verb,
            namespace: self.namespace,
            name: self.name,
        }
    }
}

const USE: &[&str] = &["use"];
const GET: &[&str] = &["get"];
const USE_OR_GET: &[&str] = &["use", "get"];
const EXECUTABLES: &[&str] = &["usecustomexecutables", "usehelperimages"];

/// Fields that name an object: the path, the verbs, the API group and the resource.
#[rustfmt::skip]
const REFERENCES: [(&str, &[&str], &str, &str); 19] = [
    ("serviceAccount.name", USE, "", "serviceaccounts"),
    ("imagePullSecrets.name", USE_OR_GET, "", "secrets"),
    ("ingress.className", USE, "networking.k8s.io", "ingressclasses"),
    ("ingress.tlsSecretName", USE_OR_GET, "", "secrets"),
    ("gateway.gatewayRef.name", USE, "gateway.networking.k8s.io", "gateways"),
    ("tls.acme.sharedCache.existingClaimName", USE, "", "persistentvolumeclaims"),
    ("auditFileStorage.existingClaimName", USE, "", "persistentvolumeclaims"),
    ("storage.storageClassName", USE, "storage.k8s.io", "storageclasses"),
    ("readReplicas.storage.storageClassName", USE, "storage.k8s.io", "storageclasses"),
    ("auditFileStorage.storageClassName", USE, "storage.k8s.io", "storageclasses"),
    ("tls.acme.sharedCache.storageClassName", USE, "storage.k8s.io", "storageclasses"),
    ("observability.metrics.serviceMonitor.tlsConfig.caSecret.name", USE_OR_GET, "", "secrets"),
    ("observability.metrics.serviceMonitor.tlsConfig.caConfigMap.name", USE_OR_GET, "", "configmaps"),
    ("observability.metrics.serviceMonitor.authorization.credentialsSecret.name", GET, "", "secrets"),
    ("imageVerification.imagePullSecrets.name", GET, "", "secrets"),
    ("operatorImageVerification.imagePullSecrets.name", GET, "", "secrets"),
    ("unseal.credentialsSecretRef.name", GET, "", "secrets"),
    ("backup.target.credentialsSecretRef.name", GET, "", "secrets"),
    ("backup.tokenSecretRef.name", GET, "", "secrets"),
];

/// Fields that require a custom verb on the OpenBaoCluster itself.
#[rustfmt::skip]
const CONTROLS: [(&str, &[&str]); 21] = [
    ("initContainer.image", EXECUTABLES),
    ("backup.image", EXECUTABLES),
    ("upgrade.image", EXECUTABLES),
    ("upgrade.blueGreen.verification.prePromotionHook", EXECUTABLES),
    ("plugins.image", EXECUTABLES),
    ("plugins.command", EXECUTABLES),
    ("imageVerification.publicKey", &["useimagetrustroots"]),
    ("imageVerification.issuer", &["useimagetrustroots"]),
    ("imageVerification.subject", &["useimagetrustroots"]),
    ("imageVerification.ignoreTlog", &["useimagetrustroots"]),
    ("serviceAccount.annotations", &["usecloudidentities"]),
    ("backup.target.workloadIdentity", &["usecloudidentities"]),
    ("unseal.azureKeyVault.workloadIdentity", &["usecloudidentities"]),
    ("podMetadata.labels", &["usecloudidentities"]),
    ("podMetadata.annotations", &["usecloudidentities"]),
    ("readReplicas.template.metadata.labels", &["usecloudidentities"]),
    ("readReplicas.template.metadata.annotations", &["usecloudidentities"]),
    ("service.type", &["publishnetworking"]),
    ("service.annotations", &["publishnetworking"]),
    ("ingress.enabled", &["publishnetworking"]),
    ("gateway.enabled", &["publishnetworking"]),
];

/// The permissions that an update of this OpenBaoCluster requires.
pub(super) fn delegations(kind: Kind, cluster: &Value) -> Vec<Delegation<'_>> {
    let spec = &cluster["spec"];
    let own = |key: &str| cluster["metadata"][key].as_str().unwrap_or_default();
    let mut all = Vec::new();
    for (path, verbs) in CONTROLS {
        let is_trust_root = path.starts_with("imageVerification.");
        let applies = !is_trust_root || spec["profile"] == "Hardened";
        if applies && values(spec, path).into_iter().any(|it| is_used(path, it)) {
            all.push(Delegation {
                field: format!("spec.{path}"),
                verbs,
                group: kind.group(),
                resource: kind.plural(),
                namespace: own("namespace"),
                name: own("name"),
                exempts_operator: !is_trust_root && verbs != EXECUTABLES,
            });
        }
    }
    for (path, verbs, group, resource) in REFERENCES {
        let section = path.split('.').next().unwrap_or_default();
        let is_optional = matches!(
            section,
            "ingress" | "gateway" | "imageVerification" | "operatorImageVerification"
        );
        if is_optional && spec[section]["enabled"] != true {
            continue;
        }
        let namespace = match resource {
            "storageclasses" | "ingressclasses" => "",
            "gateways" => {
                let namespace = spec["gateway"]["gatewayRef"]["namespace"].as_str();
                namespace.unwrap_or(own("namespace"))
            }
            _ => own("namespace"),
        };
        let names = values(spec, path).into_iter().filter_map(Value::as_str);
        all.extend(names.filter(|it| !it.is_empty()).map(|name| Delegation {
            field: format!("spec.{path}"),
            verbs,
            group,
            resource,
            namespace,
            name,
            exempts_operator: section != "backup",
        }));
    }
    all
}

/// The values at a dotted path. A list on the path contributes each of its items.
fn values<'a>(spec: &'a Value, path: &str) -> Vec<&'a Value> {
    path.split('.').fold(vec![spec], |parents, field| {
        let children = parents.into_iter().filter_map(|parent| parent.get(field));
        children
            .flat_map(|child| match child {
                Value::Array(items) => items.iter().collect(),
                _ => vec![child],
            })
            .collect()
    })
}

/// Whether the value of one of the `CONTROLS` requires its verb.
fn is_used(path: &str, value: &Value) -> bool {
    const AZURE: &str = "azure.workload.identity/";
    const OTHERS: [&str; 3] = ["eks.amazonaws.com/", "iam.amazonaws.com/", "iam.gke.io/"];
    let mut keys = value.as_object().into_iter().flat_map(|map| map.keys());
    match path.rsplit_once('.') {
        Some(("unseal.azureKeyVault", _)) => value.is_object(),
        Some(("podMetadata" | "readReplicas.template.metadata", map)) => keys.any(|key| {
            key.starts_with(AZURE)
                || map == "labels" && key == "aadpodidbinding"
                || map == "annotations" && OTHERS.iter().any(|it| key.starts_with(it))
        }),
        _ => is_set(value),
    }
}

/// Whether a value differs from its default. A `ClusterIP` Service publishes nothing.
fn is_set(value: &Value) -> bool {
    match value {
        Value::String(text) => !text.is_empty() && text != "ClusterIP",
        Value::Object(map) => !map.is_empty(),
        _ => *value == true,
    }
}
