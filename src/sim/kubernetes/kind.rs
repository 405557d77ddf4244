//! The kinds of objects that the API server serves, and their API paths.

/// A kind of Kubernetes object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// OpenBaoCluster in the API group `openbao.org`.
    OpenBaoCluster,
    /// OpenBaoRestore in the API group `openbao.org`.
    OpenBaoRestore,
    /// StatefulSet.
    StatefulSet,
    /// Deployment. Its controller is not simulated.
    Deployment,
    /// ControllerRevision, which holds a previous or current template of a StatefulSet.
    ControllerRevision,
    /// Pod.
    Pod,
    /// Service.
    Service,
    /// ConfigMap.
    ConfigMap,
    /// Secret.
    Secret,
    /// ServiceAccount.
    ServiceAccount,
    /// Event of the core group.
    Event,
    /// PersistentVolumeClaim.
    PersistentVolumeClaim,
    /// Namespace.
    Namespace,
    /// Node.
    Node,
    /// PodDisruptionBudget.
    PodDisruptionBudget,
    /// Job.
    Job,
    /// Lease.
    Lease,
    /// CustomResourceDefinition.
    CustomResourceDefinition,
    /// ValidatingAdmissionPolicy. The object can be read, but is not evaluated.
    ValidatingAdmissionPolicy,
    /// ResourceQuota. The object can be read, but is not enforced.
    ResourceQuota,
    /// LimitRange. The object can be read, but is not enforced.
    LimitRange,
    /// EndpointSlice.
    EndpointSlice,
    /// OpenBaoCluster in the API group `kubebao.org`.
    KubebaoCluster,
    /// OpenBaoRestore in the API group `kubebao.org`.
    KubebaoRestore,
    /// Role. The object grants nothing to a caller.
    Role,
}

/// A kind's names, API group, version and scope.
struct Facts {
    kind: Kind,
    name: &'static str,
    group: &'static str,
    version: &'static str,
    plural: &'static str,
    namespaced: bool,
}

const fn facts(
    kind: Kind,
    name: &'static str,
    group: &'static str,
    version: &'static str,
    plural: &'static str,
    namespaced: bool,
) -> Facts {
    Facts {
        kind,
        name,
        group,
        version,
        plural,
        namespaced,
    }
}

const BAO: &str = "openbao.org";
const KUBEBAO: &str = "kubebao.org";
const EXTENSIONS: &str = "apiextensions.k8s.io";
const ADMISSION: &str = "admissionregistration.k8s.io";
const DEFINITIONS: &str = "customresourcedefinitions";
const POLICIES: &str = "validatingadmissionpolicies";

/// Indexed by `Kind`, so the rows must be in the same order as its variants.
#[rustfmt::skip]
static FACTS: [Facts; 25] = [
    facts(Kind::OpenBaoCluster, "OpenBaoCluster", BAO, "v1alpha1", "openbaoclusters", true),
    facts(Kind::OpenBaoRestore, "OpenBaoRestore", BAO, "v1alpha1", "openbaorestores", true),
    facts(Kind::StatefulSet, "StatefulSet", "apps", "v1", "statefulsets", true),
    facts(Kind::Deployment, "Deployment", "apps", "v1", "deployments", true),
    facts(Kind::ControllerRevision, "ControllerRevision", "apps", "v1", "controllerrevisions", true),
    facts(Kind::Pod, "Pod", "", "v1", "pods", true),
    facts(Kind::Service, "Service", "", "v1", "services", true),
    facts(Kind::ConfigMap, "ConfigMap", "", "v1", "configmaps", true),
    facts(Kind::Secret, "Secret", "", "v1", "secrets", true),
    facts(Kind::ServiceAccount, "ServiceAccount", "", "v1", "serviceaccounts", true),
    facts(Kind::Event, "Event", "", "v1", "events", true),
    facts(Kind::PersistentVolumeClaim, "PersistentVolumeClaim", "", "v1", "persistentvolumeclaims", true),
    facts(Kind::Namespace, "Namespace", "", "v1", "namespaces", false),
    facts(Kind::Node, "Node", "", "v1", "nodes", false),
    facts(Kind::PodDisruptionBudget, "PodDisruptionBudget", "policy", "v1", "poddisruptionbudgets", true),
    facts(Kind::Job, "Job", "batch", "v1", "jobs", true),
    facts(Kind::Lease, "Lease", "coordination.k8s.io", "v1", "leases", true),
    facts(Kind::CustomResourceDefinition, "CustomResourceDefinition", EXTENSIONS, "v1", DEFINITIONS, false),
    facts(Kind::ValidatingAdmissionPolicy, "ValidatingAdmissionPolicy", ADMISSION, "v1", POLICIES, false),
    facts(Kind::ResourceQuota, "ResourceQuota", "", "v1", "resourcequotas", true),
    facts(Kind::LimitRange, "LimitRange", "", "v1", "limitranges", true),
    facts(Kind::EndpointSlice, "EndpointSlice", "discovery.k8s.io", "v1", "endpointslices", true),
    facts(Kind::KubebaoCluster, "OpenBaoCluster", KUBEBAO, "v1alpha1", "openbaoclusters", true),
    facts(Kind::KubebaoRestore, "OpenBaoRestore", KUBEBAO, "v1alpha1", "openbaorestores", true),
    facts(Kind::Role, "Role", "rbac.authorization.k8s.io", "v1", "roles", true),
];

impl Kind {
    fn facts(self) -> &'static Facts {
        &FACTS[self as usize]
    }

    /// The kind's name, such as `StatefulSet`.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.facts().name
    }

    /// The kind's API group. Empty for the core group.
    #[must_use]
    pub fn group(self) -> &'static str {
        self.facts().group
    }

    /// The resource name in API paths, such as `statefulsets`.
    #[must_use]
    pub fn plural(self) -> &'static str {
        self.facts().plural
    }

    pub(super) fn version(self) -> &'static str {
        self.facts().version
    }

    pub(super) fn all() -> impl Iterator<Item = Self> {
        FACTS.iter().map(|facts| facts.kind)
    }

    /// The kind's `apiVersion`, such as `apps/v1` or `v1`.
    pub(in crate::sim) fn api_version(self) -> String {
        let facts = self.facts();
        if facts.group.is_empty() {
            facts.version.to_owned()
        } else {
            format!("{}/{}", facts.group, facts.version)
        }
    }

    pub(super) fn namespaced(self) -> bool {
        self.facts().namespaced
    }

    /// Whether the kind's status can be written only through the status subresource.
    pub(super) fn has_status(self) -> bool {
        self.custom()
            || matches!(
                self,
                Self::StatefulSet
                    | Self::Deployment
                    | Self::Pod
                    | Self::PersistentVolumeClaim
                    | Self::PodDisruptionBudget
                    | Self::Job
            )
    }

    /// Whether the kind is defined by a CustomResourceDefinition.
    pub(super) fn custom(self) -> bool {
        self.is_cluster() || matches!(self, Self::OpenBaoRestore | Self::KubebaoRestore)
    }

    /// Whether the kind is OpenBaoCluster, in either API group.
    pub(super) const fn is_cluster(self) -> bool {
        matches!(self, Self::OpenBaoCluster | Self::KubebaoCluster)
    }

    /// The kind of an object. Its `apiVersion` selects among kinds with the same name.
    pub(super) fn of(object: &serde_json::Value) -> Option<Self> {
        let name = object["kind"].as_str()?;
        Self::all()
            .find(|kind| kind.name() == name && object["apiVersion"] == kind.api_version())
            .or_else(|| Self::named(name))
    }

    /// The resource name in error messages, such as `statefulsets.apps` or `pods`.
    pub(super) fn resource(self) -> String {
        let facts = self.facts();
        if facts.group.is_empty() {
            facts.plural.to_owned()
        } else {
            format!("{}.{}", facts.plural, facts.group)
        }
    }

    /// Looks up a kind by name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        FACTS
            .iter()
            .find(|facts| facts.name == name)
            .map(|facts| facts.kind)
    }

    pub(super) fn served(group: &str, version: &str, plural: &str) -> Option<Self> {
        FACTS
            .iter()
            .find(|f| f.plural == plural && f.group == group && f.version == version)
            .map(|facts| facts.kind)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kind_table_has_the_same_order_as_the_enum() {
        for facts in &FACTS {
            assert_eq!(facts.kind.facts().kind, facts.kind);
        }
        assert_eq!(Kind::Pod.api_version(), "v1");
        assert_eq!(Kind::StatefulSet.resource(), "statefulsets.apps");
    }
}
