//! The order of a run's steps.

use super::{completion, publication};
use crate::{
    decide::{
        Decision,
        facts::{
            control::{record_removed, stored_run},
            target_reached::{asks_for_target, is_completed, is_idle_on},
        },
        operator::{
            control, declaration,
            idle::find_activity,
            pinned_target::{describe_lock_holder, halt_if_changed},
            template::{pause_again, pools},
        },
        steps::{changed_record, no_old_leader, preparing, statefulset_step},
        strategy::common,
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        names::Pool,
        run::{
            action::{Action, Hold, OperatorTask},
            halt::{Halt, HaltReason},
            intent::DriverChange,
        },
    },
};

pub(crate) fn choose_next(world: &World<'_>, cluster: &Cluster) -> Decision {
    if let Some(decision) = keep_control(world, cluster) {
        return decision;
    }
    if world.driver_change == DriverChange::ToOperator {
        return preparing::snapshot(world)
            .or_else(|| declare(world, cluster))
            .unwrap_or_else(|| completion::hand_over(world, cluster));
    }
    if let (Fact::Unknown(why), _) | (_, Fact::Unknown(why)) =
        (&world.observed.voters, &world.observed.read_replicas)
    {
        return Decision::unseen("the StatefulSets", why);
    }
    match pause_again(world) {
        Some(pause) => watch_operator(world, cluster, pause),
        None => replace_pods(world, cluster).unwrap_or_else(|| completion::next(world, cluster)),
    }
}

/// Records the run and pauses the operator, and halts if anything else takes the cluster or changes the target.
fn keep_control(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    let history = world.history;
    if let Some(halt) = control::halt_if_gone(run, cluster) {
        return Some(halt);
    }
    match stored_run(run, cluster) {
        Err(halt) => return Some(Decision::Halt(halt)),
        Ok(None) if history.begun => {
            let is_over = world.driver_change == DriverChange::ToOperator
                || is_idle_on(cluster, &run.target.version.to_string()) && history.is_leaving;
            return Some(if is_over {
                Decision::Done
            } else {
                Decision::Halt(record_removed())
            });
        }
        Ok(_) => {}
    }
    let changed = || {
        halt_if_changed(world, cluster)
            .or_else(|| find_interference(world, cluster))
            .map(Decision::Halt)
    };
    if !history.begun {
        // A new run writes nothing if the target has changed since its checks. A stored one first stops the operator.
        let is_new = cluster.run == Fact::Known(None);
        return is_new
            .then(changed)
            .flatten()
            .or_else(|| changed_record::stop_if_changed(world, cluster))
            .or_else(|| control::begin(run, cluster));
    }
    if let Some(unpaused) = &history.unpaused {
        return Some(control::pause_and_halt(
            run,
            cluster.is_paused(),
            unpaused,
            "",
        ));
    }
    changed().or_else(|| {
        let is_awaited = cluster.is_paused() && !history.operator_quiet;
        is_awaited
            .then(|| find_activity(world, cluster))
            .flatten()
            .map(Decision::wait)
    })
}

/// The run holds no lock, and its operator reads the spec, so both can change under it.
fn find_interference(world: &World<'_>, cluster: &Cluster) -> Option<Halt> {
    let run = world.run;
    if let Some(lock) = cluster.lock().filter(|it| !it.may_be_taken_over()) {
        return Some(Halt::new(
            HaltReason::LockLost,
            describe_lock_holder(lock, run, cluster),
        ));
    }
    (world.history.was_declared && !asks_for_target(run, cluster)).then(|| {
        let image = cluster.spec.image.as_deref().unwrap_or("the default image");
        let message = format!(
            "the spec now names {} ({image}), but the run's target is {} ({})",
            cluster.spec.version, run.target.version, run.target.image
        );
        Halt::new(HaltReason::TargetChanged, message)
    })
}

/// The steps while the operator is paused. Returns `None` once every pod has passed its gates.
fn replace_pods(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    // The operator can replace pods as soon as it sees the target, so the snapshot comes first.
    common::guard(world, || None)
        .or_else(|| preparing::snapshot(world))
        .or_else(|| declare(world, cluster))
        .or_else(|| publication::next(world, cluster))
        .or_else(|| end_partition(world))
        .or_else(|| no_old_leader::next(world))
        .or_else(|| statefulset_step::first(world))
}

fn declare(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    (!world.run.is_restart() && !asks_for_target(world.run, cluster))
        .then(|| Decision::Act(declaration::next_write(world.run, cluster)))
}

/// An earlier operator or baoctl can have left the voters with `RollingUpdate`.
fn end_partition(world: &World<'_>) -> Option<Decision> {
    let voters = world.observed.voters.known()?;
    (voters.strategy != UpdateStrategy::OnDelete && !world.run.is_restart()).then_some(
        Decision::Act(Action::Hold {
            pool: Pool::Voters,
            hold: Hold::OnDelete,
        }),
    )
}

/// The steps while this process has the operator unpaused. The run touches no pod then.
fn watch_operator(world: &World<'_>, cluster: &Cluster, pause: Action) -> Decision {
    let run = world.run;
    if run.from != run.target.version
        && is_completed(run, cluster)
        && world.history.rendering.task == Some(OperatorTask::CompleteUpgrade)
    {
        // Any later rollout is the operator's own, for another change of the spec.
        return completion::next(world, cluster);
    }
    if publication::is_due(run, world.observed) {
        return publication::wait(world, cluster);
    }
    let is_settled =
        pools(world.observed).all(|(_, set)| set.is_observed() && set.outdated().next().is_none());
    if world.history.rendering.task != Some(OperatorTask::CompleteUpgrade) || !is_settled {
        return Decision::Act(pause);
    }
    match statefulset_step::first(world) {
        Some(Decision::Act(_)) => Decision::Act(pause),
        Some(decision) => decision,
        None => completion::next(world, cluster),
    }
}
