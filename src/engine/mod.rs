//! The loops of upgrades and repairs, and what they share. Read-only commands, `pause` and
//! `k8s/operator/jobs.rs` (for the Job that it creates) have their own wait loops.

mod answers;
mod blue_green;
pub(crate) mod data_version;
mod deletion_gate;
mod emit;
pub(crate) mod examine;
mod late_pods;
mod leader_evidence;
mod lease;
mod lease_state;
mod observe;
pub(crate) mod repair;
mod stop;
pub(crate) mod trial;
pub(crate) mod unrecorded;
mod upgrade;
mod with_deadlines;

pub use emit::Events;
pub(crate) use leader_evidence::learn_from_logs;
pub use observe::observe;
pub use stop::{Stop, StopReason, Stopper};
pub use upgrade::{End, Engine, Outcome, catch_up, survey};
pub(crate) use upgrade::{Inspectors, OutcomeSupplement, Verifier, is_locked_by_admission};
pub use with_deadlines::WithDeadlines;

use std::time::Duration;

use crate::ports::{Checkpoints, Colours, Leases, Workloads};

/// All the traits through which the engine accesses Kubernetes.
pub trait Kube: Workloads + Colours + Checkpoints + Leases {}

impl<T: Workloads + Colours + Checkpoints + Leases> Kube for T {}

/// The engine's access to Kubernetes, OpenBao and the clock. The Kubernetes and OpenBao clients
/// stay the same for a whole run, and are wrapped to add deadlines to their calls.
#[derive(Debug)]
pub struct Ports<'a, K, B, C> {
    /// The Kubernetes API: workloads, blue/green resources, the run record and the Lease.
    pub kube: WithDeadlines<'a, K, C>,
    /// The OpenBao servers.
    pub nodes: WithDeadlines<'a, B, C>,
    /// The clock.
    pub clock: &'a C,
}

impl<'a, K, B, C> Ports<'a, K, B, C> {
    /// Wraps the clients. `request` is the timeout for one request to the API server.
    pub const fn new(kube: &'a K, nodes: &'a B, clock: &'a C, request: Duration) -> Self {
        Self {
            kube: WithDeadlines::new(kube, clock, request),
            nodes: WithDeadlines::new(nodes, clock, request),
            clock,
        }
    }
}

impl<K, B, C> Clone for Ports<'_, K, B, C> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<K, B, C> Copy for Ports<'_, K, B, C> {}
