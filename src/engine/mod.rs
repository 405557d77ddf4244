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

pub(crate) use emit::Events;
pub(crate) use leader_evidence::learn_from_logs;
pub(crate) use observe::observe;
pub(crate) use stop::{Stop, StopReason, Stopper};
pub(crate) use upgrade::Verifier;
pub(crate) use upgrade::{End, Engine, Outcome, catch_up, survey};
pub(crate) use with_deadlines::WithDeadlines;

use std::time::Duration;

use crate::ports::{BaoNodes, Checkpoints, Colours, Leases, Probes, Workloads, repair::RepairKube};

/// All the traits through which the engine accesses Kubernetes.
pub(crate) trait Kube: Workloads + Colours + Checkpoints + Leases + RepairKube {}

impl<T: Workloads + Colours + Checkpoints + Leases + RepairKube> Kube for T {}

/// All the traits through which the engine accesses the servers.
pub(crate) trait Bao: BaoNodes + Probes {}

impl<T: BaoNodes + Probes> Bao for T {}

/// The engine's access to Kubernetes, OpenBao and the clock. The Kubernetes and OpenBao clients
/// stay the same for a whole run, and are wrapped to add deadlines to their calls.
#[derive(Debug)]
pub(crate) struct Ports<'a, K, B, C> {
    /// The Kubernetes API: workloads, blue/green resources, the run record and the Lease.
    pub(crate) kube: WithDeadlines<'a, K, C>,
    /// The OpenBao servers.
    pub(crate) nodes: WithDeadlines<'a, B, C>,
    /// The clock.
    pub(crate) clock: &'a C,
}

impl<'a, K, B, C> Ports<'a, K, B, C> {
    /// Wraps the clients. `request` is the timeout for one request to the API server.
    pub(crate) const fn new(kube: &'a K, nodes: &'a B, clock: &'a C, request: Duration) -> Self {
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
