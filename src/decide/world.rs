//! The inputs of every decision.

use std::time::Duration;

use super::observed::history::History;
use crate::{
    decide::facts::target_reached::is_idle_on,
    model::{
        cluster::Cluster,
        kubernetes::workload::Pod,
        names::PodName,
        observation::Observation,
        run::{intent::DriverChange, record::RunRecord},
    },
};

/// Everything that a decision depends on. Decisions use no client, clock or random numbers.
#[derive(Debug, Clone, Copy)]
pub struct World<'a> {
    /// The run record: the stored one if it exists, otherwise the one that this process will store.
    pub run: &'a RunRecord,
    /// Whether this run may take over another holder's lock, or hands the upgrade over to the
    /// operator.
    pub driver_change: DriverChange,
    /// The latest observation.
    pub observed: &'a Observation,
    /// What this process has observed and done so far.
    pub history: &'a History,
    /// How long a new pod may take to become Ready, respond and catch up.
    pub start_timeout: Duration,
    /// The current time, on the same clock as the history.
    pub now: Duration,
}

impl<'a> World<'a> {
    /// Finds a pod by name in any of the cluster's StatefulSets.
    #[must_use]
    pub fn pod(&self, name: &PodName) -> Option<&'a Pod> {
        self.observed.pod(name)
    }
}

/// Whether the final status was written, judging by the cluster being idle on the run's target
/// version. A restart does not change the version, so its cluster also looks idle if someone just
/// removed the lock. For a restart, this process must therefore have written the status itself.
pub(crate) fn is_at_rest(world: &World<'_>, cluster: &Cluster) -> bool {
    is_idle_on(cluster, &world.run.target.version.to_string())
        && (world.history.completed || !world.run.is_restart())
}
