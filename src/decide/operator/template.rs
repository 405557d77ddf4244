//! What all protocols share about the pod template that the operator renders.

use std::fmt;

use crate::{
    decide::{Decision, operator::reconciliation::last_error, world::World},
    model::{
        cluster::Cluster,
        kubernetes::workload::Workload,
        names::Pool,
        observation::Observation,
        run::{action::Action, blocker::Blocker},
    },
};

/// Why setting the image is not enough.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reason {
    Verification,
    Configuration,
    HandOver,
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Verification => "verifies the image and pins its digest",
            Self::Configuration => "changes the listener configuration for this version",
            Self::HandOver => "continues an upgrade only with its own template",
        })
    }
}

pub(crate) fn pools(observed: &Observation) -> impl Iterator<Item = (Pool, &Workload)> {
    let pools = [Pool::ReadReplicas, Pool::Voters].into_iter();
    let pools = pools.filter_map(|pool| Some((pool, observed.workload(pool)?)));
    pools.filter(|(_, workload)| workload.replicas > 0)
}

/// The action that pauses the operator, if this process has it unpaused.
pub(crate) fn pause_again(world: &World<'_>) -> Option<Action> {
    let cluster = world.observed.cluster.known()?;
    let is_unpaused = world.history.rendering.is_open() && !cluster.is_paused();
    is_unpaused.then(|| Action::Begin {
        record: Box::new(world.run.clone()),
    })
}

pub(crate) fn wait_for_operator(cluster: &Cluster) -> Decision {
    Decision::wait(Blocker::AwaitingTemplate {
        error: last_error(cluster).map(ToString::to_string),
    })
}
