//! Permissions that the operator's admission policy requires because of a cluster's spec.

use serde::{Deserialize, Serialize};

use super::Rule;
use crate::model::platform::ApiGroup;

/// An object that the spec names, or a privileged feature that it uses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Reference {
    /// The kind of object or feature.
    pub kind: ReferenceKind,
    /// The name of the object. For a feature, the name of the cluster.
    pub name: String,
    /// The namespace of the object, if the spec names one.
    pub namespace: Option<String>,
}

/// What a [`Reference`] refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ReferenceKind {
    /// A StorageClass.
    StorageClass,
    /// An IngressClass.
    IngressClass,
    /// A Gateway.
    Gateway,
    /// A PersistentVolumeClaim.
    Claim,
    /// A ServiceAccount.
    ServiceAccount,
    /// A ConfigMap.
    ConfigMap,
    /// A Secret on which the user needs only the `use` verb.
    MountedSecret,
    /// A Secret that the user must be able to read.
    ReadSecret,
    /// Plugins, a hook or helper images.
    Executables,
    /// A cloud workload identity.
    CloudIdentities,
    /// An Ingress, a Gateway or an external Service.
    Networking,
    /// Custom keys or identities for image verification.
    TrustRoots,
}

impl Reference {
    /// Returns the namespace of the Role that must grant this permission, or `None` for a
    /// ClusterRole. `own` is the cluster's namespace.
    pub(crate) fn scope<'a>(&'a self, own: &'a str) -> Option<&'a str> {
        match self.kind {
            ReferenceKind::StorageClass | ReferenceKind::IngressClass => None,
            _ => Some(self.namespace.as_deref().unwrap_or(own)),
        }
    }

    pub(crate) fn rule(&self, group: ApiGroup) -> Rule {
        let feature = |verb| (group.name(), "openbaoclusters", verb);
        let (group, resource, verb) = match self.kind {
            ReferenceKind::StorageClass => ("storage.k8s.io", "storageclasses", "use"),
            ReferenceKind::IngressClass => ("networking.k8s.io", "ingressclasses", "use"),
            ReferenceKind::Gateway => ("gateway.networking.k8s.io", "gateways", "use"),
            ReferenceKind::Claim => ("", "persistentvolumeclaims", "use"),
            ReferenceKind::ServiceAccount => ("", "serviceaccounts", "use"),
            ReferenceKind::ConfigMap => ("", "configmaps", "use"),
            ReferenceKind::MountedSecret => ("", "secrets", "use"),
            ReferenceKind::ReadSecret => ("", "secrets", "get"),
            ReferenceKind::Executables => feature("usecustomexecutables"),
            ReferenceKind::CloudIdentities => feature("usecloudidentities"),
            ReferenceKind::Networking => feature("publishnetworking"),
            ReferenceKind::TrustRoots => feature("useimagetrustroots"),
        };
        Rule {
            group,
            resource,
            objects: vec![self.name.clone()],
            verbs: vec![verb],
            why: vec!["required by the operator's admission policy to update this spec"],
        }
    }
}
