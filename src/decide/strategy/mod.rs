//! Selects the strategy for a kind of run, and decides where a run may stop.

mod chart_rolling;
mod common;
mod operator_rolling;
pub mod safe_point;

use super::{Decision, blue_green, waiting::timeouts, world::World};
use crate::model::{fact::Fact, run::run_kind::RunKind};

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
    match (world.run.kind(), &world.run.blue_green) {
        (RunKind::Chart(_), _) => chart_rolling::next(world, cluster),
        (_, Some(run)) => common::take_control_and_guard(world, cluster)
            .unwrap_or_else(|| blue_green::next(world, cluster, run)),
        (_, None) => common::take_control_and_guard(world, cluster)
            .unwrap_or_else(|| operator_rolling::next(world, cluster)),
    }
}
