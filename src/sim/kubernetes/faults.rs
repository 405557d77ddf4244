//! The Kubernetes faults that a scenario can inject.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{kind::Kind, status_body::Refusal};
use crate::sim::sim_time::SimTime;

/// A fault that makes the API server reject a number of matching writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WriteFault {
    /// The verb to match: `create`, `update`, `patch`, `delete`, or `*`.
    pub verb: String,
    /// The kind to match, or `None` for every kind.
    pub kind: Option<Kind>,
    /// The subresource to match, such as `status` or `eviction`, or `None` for any.
    pub sub: Option<String>,
    /// How many more writes to reject.
    pub left: u32,
    /// The HTTP status to return: 403, 409, 429, 500 or 503.
    pub code: u16,
}

/// A faulty container that a webhook injects into every new pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Injected {
    /// An init container that fails, so that the OpenBao container never starts.
    Init,
    /// A sidecar that is slow to become ready.
    Sidecar {
        /// When the sidecar becomes ready.
        ready_at: SimTime,
    },
}

/// The active Kubernetes faults. Pods are identified by name, so a fault also affects a pod's
/// replacement. Images are identified by their full reference.
#[derive(Debug, Clone, Default)]
pub struct Faults {
    /// The writes that the API server rejects.
    pub writes: Vec<WriteFault>,
    /// The StatefulSet controller is stalled until this time.
    pub sets_stalled: Option<SimTime>,
    /// The disruption controller is stalled until this time.
    pub budgets_stalled: Option<SimTime>,
    /// Images that cannot be pulled because no registry has them.
    pub missing_images: BTreeSet<String>,
    /// How long an image takes to pull.
    pub slow_pulls: BTreeMap<String, Duration>,
    /// Pods or images whose server exits with this code as soon as it starts.
    pub crashing: BTreeMap<String, i32>,
    /// The last log line of a server in `crashing`.
    pub last_line: Option<String>,
    /// New pods are rejected until this time, because the namespace's quota is exhausted.
    pub refused_pods: Option<SimTime>,
    /// The container that a service mesh's webhook injects into new pods.
    pub injected: Option<Injected>,
    /// Pods whose node is unreachable, each with the time at which the node recovers.
    pub lost_nodes: BTreeMap<String, SimTime>,
    /// Pods that cannot be scheduled on any node.
    pub unschedulable: BTreeSet<String>,
    /// Pods whose volume is slow to attach, each with the time at which it attaches.
    pub slow_volumes: BTreeMap<String, SimTime>,
    /// Pods that stay Terminating after deletion, each until the given time.
    pub stuck_terminating: BTreeMap<String, SimTime>,
    /// Jobs fail instead of completing.
    pub failing_jobs: bool,
    /// How many of the next validation hooks fail.
    pub failing_hooks: u32,
}

impl Faults {
    /// The error to return for a write, if an injected fault matches it.
    pub(super) fn refuse(&mut self, verb: &str, kind: Kind, sub: &str) -> Option<Refusal> {
        let fault = self.writes.iter_mut().find(|fault| {
            fault.left > 0
                && (fault.verb == "*" || fault.verb == verb)
                && fault.kind.is_none_or(|wanted| wanted == kind)
                && fault.sub.as_deref().is_none_or(|wanted| wanted == sub)
        })?;
        fault.left -= 1;
        let code = fault.code;
        Some(match code {
            403 => Refusal::new(
                403,
                format!("{} is forbidden: denied for now", kind.plural()),
            ),
            409 => Refusal::modified(kind, "object"),
            429 => Refusal::new(429, "too many requests, please try again later").after(1),
            503 => Refusal::new(503, "apiserver is shutting down").after(1),
            // The API server returns this error when an etcd member restarts.
            code => Refusal::new(
                code,
                "rpc error: code = Unavailable desc = transport is closing",
            ),
        })
    }

    /// The exit code, if the server of this pod or image is set to crash at startup.
    pub(super) fn crash(&self, pod: &str, image: &str) -> Option<i32> {
        self.crashing
            .get(pod)
            .or_else(|| self.crashing.get(image))
            .copied()
    }
}
