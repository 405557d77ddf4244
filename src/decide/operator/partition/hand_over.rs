//! Hands an unfinished rolling upgrade over to the operator, which continues from the progress in
//! the status.
//!
//! baoctl does not write `requests.retry`: a retry deletes all outdated pods at once, including the
//! leader (`docs/facts/operator.md` P27). The status has no failure, so no retry is needed.

use super::{published_progress::progress, rendering, rollout_hold::not_on_target};
use crate::{
    decide::{
        Decision, facts::versions::is, operator::template_waiver, safety::may_disrupt::disturbing,
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::{Pod, UpdateStrategy},
        names::Pool,
        observation::Observation,
        operator::status::upgrade_status,
        run::{
            action::{Action, Hold},
            blocker::Blocker,
            intent::DriverChange,
            plan::{Plan, PlanStep},
            record::RunRecord,
        },
    },
};

/// Returns the reason if the operator cannot finish this run.
#[must_use]
pub fn find_obstacle(run: &RunRecord, cluster: &Cluster) -> Option<&'static str> {
    if run.kind().changes_membership() {
        Some("the operator might undo the phases of a blue/green upgrade that it did not start")
    } else if run.is_restart() {
        Some("the operator does not recognize a restart as unfinished work")
    } else if !cluster.has_acknowledged_pause() {
        Some("no operator has acknowledged the pause, so nothing would continue the upgrade")
    } else if !(cluster.operator()).is_some_and(|it| it.profile.finishes_rolling_upgrades()) {
        Some("this operator release gets stuck at the last pod of its own rolling upgrades")
    } else if template_waiver::is_refused(run, cluster) {
        Some("this operator release refuses to upgrade from before OpenBao 2.6 to 2.6 or later")
    } else if (cluster.operator()).is_some_and(|it| it.profile.guards_template())
        && template_waiver::is_waived(run)
    {
        Some(
            "this operator release continues an upgrade only with a pod template that it \
             rendered, but this run waived operator.template",
        )
    } else {
        None
    }
}

/// Returns the reason if the state of the read replicas prevents a hand-over.
pub(crate) fn find_obstacle_in_pods(
    run: &RunRecord,
    observed: &Observation,
) -> Option<&'static str> {
    let set = observed.workload(Pool::ReadReplicas)?;
    let is_outdated = |pod: &Pod| {
        pod.revision != set.update_revision || !run.target.is_image(set.image.as_deref())
    };
    // The operator waits for the read replicas before it upgrades the first voter
    // (`docs/facts/operator.md` P30).
    set.pods.iter().any(is_outdated).then_some(
        "some read replicas are not upgraded yet. The operator does not lower their partition, so \
         it would wait for them forever",
    )
}

/// Replaces the plan's steps with those of the hand-over.
pub(crate) fn plan(plan: Plan, run: &RunRecord, observed: &Observation) -> Plan {
    let resource = format!("openbaocluster/{}", plan.cluster.name);
    let steps = [
        (
            "hold the outdated pods with the StatefulSet partition",
            "the StatefulSets' spec.updateStrategy".to_owned(),
        ),
        (
            "hand the upgrade over to the operator with its current progress",
            format!("{resource} status.upgrade, status.operationLock"),
        ),
        (
            "return control to the operator, which continues the upgrade",
            format!("{resource} metadata.managedFields, spec.paused"),
        ),
    ];
    let [hold, hand_over, relinquish] = steps.map(|(text, writes)| PlanStep::writing(text, writes));
    let reason = rendering::find_unwaived_need(run, observed, DriverChange::ToOperator);
    let render = reason.map(|it| rendering::plan_step(&plan.cluster, it));
    Plan {
        steps: render
            .into_iter()
            .chain([hold.internal(), hand_over, relinquish])
            .collect(),
        leader_moves: 0,
        point_of_no_return: None,
        ..plan
    }
}

/// The next step of a hand-over. Before the operator is unpaused, every pod must be healthy, the
/// partition must be above the ordinals of all outdated pods, and the status must show the
/// progress. The operator leaves that partition unchanged until it upgrades the next pod.
pub(crate) fn next(world: &World<'_>, cluster: &Cluster) -> Decision {
    if let Fact::Unknown(why) = &world.observed.read_replicas {
        return Decision::unseen("the read replicas", why);
    }
    for pool in [Pool::ReadReplicas, Pool::Voters] {
        let Some(workload) = world.observed.workload(pool) else {
            continue;
        };
        let blockers = disturbing(world, workload, pool);
        if !blockers.is_empty() {
            return Decision::Wait { blockers };
        }
        let old = not_on_target(world, workload);
        let needed = old.iter().map(|pod| pod.ordinal + 1).max().unwrap_or(0);
        // Always use a partition here, even if `OnDelete` is safer during a run: the unpaused
        // operator turns `OnDelete` into a partition of 0 (`docs/facts/operator.md` P20).
        let holds = matches!(workload.strategy, UpdateStrategy::RollingUpdate { partition, .. } if partition >= needed);
        if !holds {
            let hold = Hold::Partition(needed);
            return Decision::Act(Action::Hold { pool, hold });
        }
        if !workload.is_observed() {
            return Decision::wait(Blocker::NotObserved { pool });
        }
    }
    let Some((current_partition, completed_pods)) = progress(world) else {
        return Decision::wait(Blocker::NotObserved { pool: Pool::Voters });
    };
    let target = &world.run.target.version;
    let is_written = cluster.lock().is_none()
        && upgrade_status(cluster).is_some_and(|upgrade| {
            is(&upgrade.target_version, target)
                && upgrade.current_partition == current_partition
                && upgrade.failure_reason.is_none()
        });
    Decision::Act(if is_written {
        Action::Relinquish
    } else {
        Action::HandOver {
            current_partition,
            completed_pods,
        }
    })
}

/// Whether this is a hand-over and the run no longer holds the operation lock.
pub(crate) fn is_done(world: &World<'_>, cluster: &Cluster) -> bool {
    let lock = cluster.lock();
    world.driver_change == DriverChange::ToOperator
        && lock.is_none_or(|lock| lock.holder != world.run.holder())
}
