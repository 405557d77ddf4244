//! What Kubernetes says about the pod that would replace a running one.

use std::fmt;

use crate::model::{config::change::Change, kubernetes::probe::Probe, names::PodName};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Replacement {
    pub(crate) pod: PodName,
    pub(crate) changes: Vec<Change>,
    pub(crate) probes: Vec<Probe>,
    pub(crate) admission: Admission,
    /// Describes a quota that has no room for it, even without the running pod.
    pub(crate) exceeded_quota: Option<String>,
    pub(crate) scheduling: Scheduling,
    /// Whether it selects its node by name.
    pub(crate) is_tied_to_node: bool,
    /// A claim that only the new pod has, with another StorageClass than those of the running one.
    pub(crate) claim_of_new_class: Option<String>,
    /// A container that gets both `runAsNonRoot` and user 0, which the kubelet always rejects.
    pub(crate) forbidden_root: Option<String>,
}

/// The result of a dry run, which baoctl's user sends instead of the StatefulSet controller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Admission {
    Accepted,
    /// The user may not create pods, or not those of the operator.
    NotPermitted,
    Refused {
        error: String,
        running: Running,
    },
}

/// The result of the same dry run for what already runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Running {
    TemplateAccepted,
    /// Admission has completed the controller's pod in a way that it does not for this user.
    OnlyPodAccepted,
    /// A copy of the running pod is refused with this error.
    PodRefused(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Scheduling {
    /// A node accepts the pod, as far as baoctl can tell.
    Possible,
    /// The user may not read these objects.
    NotPermitted(&'static str),
    /// The pod's present node rejects it, and no other is known to accept it.
    Rejected {
        node: String,
        why: Rejection,
        elsewhere: Elsewhere,
    },
}

/// Why a node does not accept a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Rejection {
    Cordoned,
    Taint(String),
    /// The node's labels do not match this part of the pod's spec.
    Labels(&'static str),
    /// The pod's anti-affinity keeps it away from this pod.
    Neighbor(String),
    /// The pod requests more of this resource than the node has.
    TooSmall(String),
    /// Other pods have requested too much of this resource.
    Full(String),
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cordoned => f.write_str("is cordoned"),
            Self::Taint(key) => write!(f, "has the taint {key}, which the pod does not tolerate"),
            Self::Labels(rule) => write!(f, "does not match the pod's {rule}"),
            Self::Neighbor(pod) => write!(f, "is too close to {pod} for the pod's anti-affinity"),
            Self::TooSmall(resource) => write!(f, "has less {resource} than the pod requests"),
            Self::Full(resource) => write!(f, "has too little free {resource}"),
        }
    }
}

/// Whether the pod could run on another node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Elsewhere {
    /// The volume of this claim rules out every node that could accept the pod.
    Never {
        claim: String,
    },
    /// The pod names the nodes that it may run on, so no new one would match.
    OnlyNamedNodes,
    OnNewNode,
    /// No node is large enough, so more nodes of the same kinds would not help.
    OnLargerNode,
    /// The volumes or some of the nodes were not read.
    Unknown,
}
