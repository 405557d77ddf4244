//! The next step of a rolling upgrade.

use crate::{
    decide::{
        Decision, blue_green,
        operator::{
            at_rest::{complete, is_at_rest, is_completed, unheld},
            hand_over,
            operation_lock::{is_only_locked, own, quiet},
            pinned_target::target_changed,
            published_progress::{publish, publish_meanwhile},
            rendering,
        },
        safety::irreversible,
        steps::{
            changed_record, cr_only, hung_step_down, no_old_leader, preparing::prepare,
            statefulset_step, template,
        },
        waiting::timeouts,
        world::World,
    },
    model::{
        action::Action,
        cluster::Cluster,
        fact::Fact,
        halt::{Halt, HaltReason},
        intent::DriverChange,
        names::Pool,
        record::RunRecord,
        record_supplement::RecordSupplement,
    },
};

/// Decides. Every rule is asked in the same order in every pass, from what is
/// seen now: nothing remembers which step it was at.
#[must_use]
pub fn decide(world: &World<'_>) -> Decision {
    decide_with(world, &RecordSupplement::default())
}

/// The same, with the fields of the record that only this crate can read.
pub(crate) fn decide_with(world: &World<'_>, supplement: &RecordSupplement) -> Decision {
    timeouts::bounded(next(world, supplement), world)
}

fn next(world: &World<'_>, supplement: &RecordSupplement) -> Decision {
    let cluster = match &world.observed.cluster {
        Fact::Known(cluster) => cluster,
        Fact::Unknown(why) => return Decision::unseen("the cluster resource", why),
    };
    let follows = world.run.follows_template();
    let is_another = cluster.deleting || cluster.uid != world.run.target.cluster_uid;
    if is_another && !follows {
        return Decision::Halt(Halt::new(
            HaltReason::ClusterGone,
            "the OpenBaoCluster is being deleted, or was replaced by another with the same name",
        ));
    }
    let first = if follows {
        template::before_the_pods(world, cluster)
    } else {
        take_over(world, cluster)
    };
    if let Some(decision) = first {
        return decision;
    }
    if let Some(decision) = learned(world).or_else(|| no_old_leader::during_rollback(world)) {
        return decision;
    }
    if let Some(halt) = irreversible::halt(world) {
        return Decision::Halt(halt);
    }
    if let Some(decision) = rendering::meanwhile(world, cluster) {
        return decision;
    }
    if let Some(wait) = irreversible::unknown(world) {
        return wait;
    }
    if let Some(decision) = hung_step_down::next(world) {
        return decision;
    }
    if let Some(run) = &world.run.blue_green {
        return blue_green::next(world, cluster, run, supplement.kept_claims(world.run));
    }
    if !follows && let Some(decision) = prepare(world, cluster) {
        return decision;
    }
    if world.driver_change == DriverChange::ToOperator {
        return rendering::start(world, cluster).unwrap_or_else(|| hand_over::next(world, cluster));
    }
    if let Some(decision) = no_old_leader::next(world) {
        return decision;
    }
    if !rendering::has_image(world.run, world.observed)
        && let Some(decision) = rendering::start(world, cluster)
    {
        return decision;
    }
    for kind in [Pool::ReadReplicas, Pool::Voters] {
        match statefulset_step::next(world, kind) {
            statefulset_step::Next::Done => {}
            statefulset_step::Next::Decided(decision) => {
                return publish_meanwhile(world, cluster, decision);
            }
        }
    }
    if follows {
        return template::after_the_pods();
    }
    // An earlier release set the image, so a second rollout is needed.
    if !is_completed(world.run, cluster)
        && let Some(decision) = rendering::start(world, cluster)
    {
        return decision;
    }
    publish(world, cluster).unwrap_or_else(|| finish(world, cluster))
}

/// What makes the cluster this run's: the operator keeps off, and wants what the run does.
fn take_over(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let changed = || target_changed(world, cluster).map(Decision::Halt);
    // Nothing is written for what has changed while a person was asked.
    let is_new = !world.history.begun
        && cluster.run == Fact::Known(None)
        && !is_only_locked(world.run, cluster);
    cr_only::next(world, cluster)
        .or_else(|| is_new.then(changed).flatten())
        .or_else(|| changed_record::decided_by(world, cluster))
        .or_else(|| own(world, cluster))
        .or_else(changed)
        .or_else(|| quiet(world, cluster))
}

/// Facts that no later run could observe go into the record as soon as they are
/// seen.
fn learned(world: &World<'_>) -> Option<Decision> {
    let run = world.run;
    let stored = world.observed.cluster.known()?.run.known()?.as_ref();
    if stored.is_some_and(|stored| stored.target.admitted_image != run.target.admitted_image) {
        return Some(Decision::Act(Action::Record {
            record: Box::new(run.clone()),
        }));
    }
    let newest = irreversible::newest_leading(run, world.observed)?;
    if run
        .newest_active
        .as_ref()
        .is_none_or(|known| known < newest)
    {
        return Some(Decision::Act(Action::Record {
            record: Box::new(RunRecord {
                newest_active: Some(newest.clone()),
                ..run.clone()
            }),
        }));
    }
    None
}

/// Every pod was verified in this one observation (S8): strategy, status,
/// ownership.
fn finish(world: &World<'_>, cluster: &Cluster) -> Decision {
    for kind in [Pool::ReadReplicas, Pool::Voters] {
        if let Some(decision) = unheld(world, kind) {
            return decision;
        }
    }
    if is_at_rest(world, cluster) {
        return Decision::Act(Action::Relinquish);
    }
    complete(world)
}
