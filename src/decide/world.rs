//! The arguments of every decision, under one name.

use std::time::Duration;

use super::observed::history::History;
use crate::model::{
    intent::DriverChange, names::PodName, observation::Observation, record::RunRecord,
    workload::Pod,
};

/// What a decision is a function of. Nothing else: no client, no clock, no
/// random number.
#[derive(Debug, Clone, Copy)]
pub struct World<'a> {
    /// The run as this process knows it: the stored record when there is one,
    /// else the one it will store.
    pub run: &'a RunRecord,
    /// Whether another driver's lock may be taken, or the operator is to finish.
    pub driver_change: DriverChange,
    /// The latest observation.
    pub observed: &'a Observation,
    /// What the observations before it showed.
    pub history: &'a History,
    /// How long a new pod may take to be Ready, to answer and to catch up.
    pub start_timeout: Duration,
    /// Now, on the clock the history uses.
    pub now: Duration,
}

impl<'a> World<'a> {
    /// The pod of that name, of whichever pool.
    #[must_use]
    pub fn pod(&self, name: &PodName) -> Option<&'a Pod> {
        self.observed.pod(name)
    }
}
