//! Restores blue's image during a rollback.
//!
//! During a cluster's first blue/green upgrade, the operator stores the new image in
//! `status.blueGreen.blueImage` and renders blue's template from it. If the new image stayed in
//! that template, it would upgrade or break every blue pod that restarts.

use super::sides::Sides;
use crate::{
    decide::{Decision, facts::pod_failure, safety::gates, steps::next_pod, world::World},
    model::{
        blue_green::status::BlueGreenStatus,
        kubernetes::workload::Pod,
        names::Pool,
        run::{action::Action, blocker::Blocker},
    },
};

/// The next step to restore blue's image in a rollback. Returns `None` in an upgrade, and once
/// blue's template and pods have the old image again.
pub(super) fn restore(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    if !sides.back {
        return None;
    }
    let blue = sides.rising.set?;
    let run = world.run;
    let observed = world.observed;
    let is_wrong = |pod: &Pod| {
        gates::version_trouble(pod, run, observed).is_some()
            || pod_failure::new_template_may_fix(pod) && !run.target.is_image(pod.image.as_deref())
    };
    // The template's image reference may differ from the one in the run record. Accept it if a
    // Ready pod uses that image and runs the old version.
    let mut working = blue.pods.iter().filter(|pod| pod.ready && !is_wrong(pod));
    let is_proven = working.any(|pod| pod.image == blue.image);
    if !run.target.is_image(blue.image.as_deref()) && !is_proven {
        return Some(Decision::Act(Action::SetImage {
            pool: Pool::Voters,
            image: run.target.image.clone(),
        }));
    }
    let wrong: Vec<&Pod> = (blue.pods.iter().rev())
        .filter(|pod| pod.revision != blue.update_revision && !pod.terminating && is_wrong(pod))
        .collect();
    if wrong.is_empty() {
        return None;
    }
    if !blue.is_observed() {
        return Some(Decision::wait(Blocker::NotObserved { pool: Pool::Voters }));
    }
    Some(next_pod::choose(world, blue, Pool::Voters, &wrong))
}

/// During a rollback, writes an idle status with the old image if `blueImage` holds a different
/// image.
pub(super) fn publish(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let image = &world.run.target.image;
    let stored = sides.status.blue_image.as_ref();
    (sides.back && stored.is_some_and(|stored| stored != image)).then(|| {
        let status = BlueGreenStatus::at_rest(sides.run.blue.clone(), Some(image.clone()));
        Decision::Act(Action::WritePhase {
            status: Box::new(status),
        })
    })
}
