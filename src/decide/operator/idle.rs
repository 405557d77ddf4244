//! Whether a paused operator has stopped working.

use crate::{
    decide::{
        facts::limits::{STILL_ACKNOWLEDGED, STILL_UNACKNOWLEDGED},
        safety::gates,
        world::World,
    },
    model::{cluster::Cluster, fact::Fact, run::blocker::Blocker},
};

/// Why the paused operator may still be working. Returns `None` if it has stopped.
#[must_use]
pub fn find_activity(world: &World<'_>, cluster: &Cluster) -> Option<Blocker> {
    match &world.observed.active_jobs {
        Fact::Unknown(why) => {
            return Some(Blocker::Unseen {
                what: "the operator's Jobs".to_owned(),
                why: why.to_string(),
            });
        }
        Fact::Known(jobs) if !jobs.is_empty() => {
            return Some(Blocker::JobsRunning { jobs: jobs.clone() });
        }
        Fact::Known(_) => {}
    }
    let needed = if cluster.has_acknowledged_pause() {
        STILL_ACKNOWLEDGED
    } else {
        STILL_UNACKNOWLEDGED
    };
    let still = world.history.still_for(world.now);
    (still < needed).then(|| {
        if cluster.has_acknowledged_pause() {
            Blocker::NotStill {
                still_ms: gates::millis(still),
                needed_ms: gates::millis(needed),
            }
        } else {
            Blocker::OperatorNotPaused
        }
    })
}
