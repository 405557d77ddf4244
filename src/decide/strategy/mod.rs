//! Decides the next step of a run, and where a run may stop.

pub(crate) mod common;
pub mod safe_point;

use super::{Decision, waiting::timeouts, world::World};
use crate::{decide::platform, model::fact::Fact};

/// The next step of a run. Each call applies the same rules to the current observation, so no step
/// counter is stored and a run can resume at any point.
#[must_use]
pub fn decide(world: &World<'_>) -> Decision {
    timeouts::bounded(next(world), world)
}

fn next(world: &World<'_>) -> Decision {
    let cluster = match &world.observed.cluster {
        Fact::Known(cluster) => cluster,
        Fact::Unknown(why) => return Decision::unseen("the cluster resource", why),
    };
    platform::steps::choose_next(world, cluster)
}
