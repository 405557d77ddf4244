//! The pre-promotion hook, a Job that must succeed before any green server is promoted.

use std::time::Duration;

use super::sides::Sides;
use crate::{
    decide::{Decision, safety::gates, world::World},
    model::{
        blue_green::{
            blue_green_run::BlueGreenRun,
            hook::{HookJob, HookState},
        },
        check::{CheckId, waiver::Waiver},
        fact::Fact,
        operator::spec::ImageFailurePolicy,
        run::{
            action::Action,
            blocker::Blocker,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
};

/// The next step of the hook. Returns `None` if it has passed or none is configured.
pub(super) fn next_step(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    if sides.back || sides.run.hook_passed_at.is_some() {
        return None;
    }
    let hook = sides.hook.as_ref()?;
    let job = match &world.observed.hook {
        Fact::Unknown(why) => return Some(Decision::unseen("the pre-promotion hook", why)),
        // The hook can have been added to the spec after the checks.
        Fact::Known(None) if needs_verification(world) => {
            let what = format!(
                "the cluster requires verified images for Jobs, and baoctl cannot verify the \
                 pre-promotion hook's image {}",
                hook.image
            );
            return Some(Decision::Halt(Halt::new(HaltReason::HookFailed, what)));
        }
        Fact::Known(None) => {
            return Some(Decision::Act(Action::RunHook {
                image: hook.image.clone(),
            }));
        }
        Fact::Known(Some(job)) => job,
    };
    if job.terminating {
        return Some(Decision::wait(Blocker::HookGoing {
            job: job.name.clone(),
        }));
    }
    let is_ours = job.is_of(&world.run.id);
    // After a takeover, delete the operator's finished Job so that the hook runs again. The Job may
    // have tested an earlier green StatefulSet, because the operator reuses any finished Job with
    // this name.
    if !is_ours && world.run.took_over && job.state != HookState::Running {
        return Some(deletion(job));
    }
    if !is_ours && !world.run.took_over {
        return Some(Decision::Halt(Halt::new(
            HaltReason::HookNotOurs,
            format!(
                "Job {} already exists, and this run did not create it",
                job.name
            ),
        )));
    }
    Some(match &job.state {
        HookState::Running => Decision::wait(Blocker::HookRunning {
            running_ms: gates::millis(wait_for_job(world, job)),
            limit_ms: gates::millis(hook.timeout),
        }),
        HookState::Succeeded => Decision::Act(Action::Record {
            record: Box::new(with_receipt(world, sides.run)),
        }),
        HookState::Failed { .. } if world.history.hook.is_from_before(job) => deletion(job),
        HookState::Failed { why } => Decision::Halt(Halt::new(
            HaltReason::HookFailed,
            format!("the pre-promotion hook (Job {}) failed: {why}", job.name),
        )),
    })
}

/// Deletes this run's Job if it still exists. Once unpaused, the operator would mistake a finished
/// Job of that name for its own (`docs/facts/operator.md` P6).
pub(super) fn delete_job(world: &World<'_>) -> Option<Decision> {
    match &world.observed.hook {
        Fact::Unknown(why) => Some(Decision::unseen("the pre-promotion hook", why)),
        Fact::Known(Some(job)) if job.is_of(&world.run.id) && !job.terminating => {
            Some(deletion(job))
        }
        Fact::Known(_) => None,
    }
}

fn needs_verification(world: &World<'_>) -> bool {
    let policy = world
        .observed
        .cluster
        .known()
        .and_then(|it| it.operator()?.spec.job_image_policy);
    policy == Some(ImageFailurePolicy::Block)
        && !world.run.waives(&Waiver::IgnoreCheck(CheckId::ImageJobs))
}

fn deletion(job: &HookJob) -> Decision {
    Decision::Act(Action::DeleteHook {
        job: job.name.clone(),
        uid: job.uid.clone(),
    })
}

fn wait_for_job(world: &World<'_>, job: &HookJob) -> Duration {
    let since = job.started_at.unwrap_or(world.observed.at);
    Duration::try_from(world.observed.at.duration_since(since)).unwrap_or_default()
}

fn with_receipt(world: &World<'_>, sides: &BlueGreenRun) -> RunRecord {
    RunRecord {
        blue_green: Some(BlueGreenRun {
            hook_passed_at: Some(world.observed.at),
            ..sides.clone()
        }),
        ..world.run.clone()
    }
}
