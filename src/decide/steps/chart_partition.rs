//! Replaces the pods of a chart cluster that uses `RollingUpdate`.
//!
//! Helm, a GitOps tool or Reloader can write the StatefulSet at any time, and baoctl cannot pause
//! them. Two rules therefore differ from those under the operator (`operator::partition::rollout_hold`):
//!
//! - The run never switches to `OnDelete`. The chart renders the strategy's type, and restoring it
//!   would release every outdated pod. So pods get a new template from the highest ordinal down.
//! - The partition is lowered only until the released pod is recreated. Otherwise, the next change
//!   of the template would release the pods that are already upgraded.

use crate::{
    decide::{Decision, world::World},
    model::{
        check::{CheckId, waiver::Waiver},
        kubernetes::{
            chart_hold::ALL_PODS,
            workload::{Pod, Workload},
        },
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, Hold, ReleaseBy},
            halt::{Halt, HaltReason},
            record::{RunRecord, TemplateImage},
        },
    },
};

pub(crate) const HOLD: Action = Action::Hold {
    pool: Pool::Voters,
    hold: Hold::Partition(ALL_PODS),
};

/// Whether these rules apply to a run.
pub(crate) const fn applies(run: &RunRecord, set: &Workload) -> bool {
    run.kind().has_user_template() && set.partition().is_some()
}

/// Whether the run writes the partition. A restart works without it, so the user can waive the hold.
pub(crate) fn is_written(run: &RunRecord, observed: &Observation) -> bool {
    let is_waived = || run.waives(&Waiver::IgnoreCheck(CheckId::ChartStrategy));
    observed.voters.known().is_some_and(|set| {
        applies(run, set) && (!run.is_restart() || set.withholds_template() || !is_waived())
    })
}

/// Whether the pods must be replaced from the highest ordinal down. In a restart and in most
/// rollbacks, an evicted pod gets the target even below the partition, so any order works.
pub(crate) fn descends(run: &RunRecord, set: &Workload) -> bool {
    let sets_image = run.template_image == Some(TemplateImage::Pending) && run.abandoned.is_none();
    applies(run, set) && (set.withholds_template() || sets_image)
}

/// The action that holds every pod, unless they are held. A run does this before it stops.
///
/// A lower partition would keep a lost pod on the new template, but would let `helm rollback`
/// downgrade every upgraded pod.
pub(crate) fn hold(world: &World<'_>) -> Option<Action> {
    let set = world.observed.voters.known()?;
    (is_written(world.run, world.observed) && set.partition()? < ALL_PODS).then_some(HOLD)
}

/// Like [`hold`], but lets Kubernetes recreate the one pod that the partition has released.
pub(crate) fn hold_between_pods(world: &World<'_>, set: &Workload) -> Option<Action> {
    let partition = set.partition()?;
    let is_leaving =
        |pod: &Pod| pod.terminating || world.history.released.contains_key(&pod.pod.uid);
    let is_replacing = set.withholds_template()
        && partition < set.replicas
        && set.pod(partition).is_none_or(is_leaving)
        && set.outdated().all(|pod| pod.ordinal <= partition);
    if is_replacing {
        return None;
    }
    hold(world)
}

/// Replaces a pod that is below the partition, given that its `eviction` is allowed.
pub(super) fn release(set: &Workload, pod: &Pod, eviction: Decision) -> Decision {
    if !set.withholds_template() || pod.revision == set.update_revision {
        return eviction;
    }
    match set.outdated().find(|other| other.ordinal > pod.ordinal) {
        None => Decision::Act(Action::Release {
            pool: Pool::Voters,
            pod: pod.pod.clone(),
            by: ReleaseBy::Partition(pod.ordinal),
        }),
        Some(higher) => {
            let pod = &pod.pod.name;
            let higher = &higher.pod.name;
            let message = format!(
                "{pod} must be replaced first, but the partition cannot release it without \
                 {higher}"
            );
            Decision::Halt(Halt::new(HaltReason::NotReplaced, message).about(pod))
        }
    }
}

/// Halts if the leader, which the partition reaches before other outdated pods, must not step down.
/// With mixed versions, the new one could lead too early (R5), or the old one again (S6).
pub(crate) fn immovable_leader(observed: &Observation, leader: &Pod) -> Option<Decision> {
    let version = observed.node(&leader.pod.name).and_then(|it| it.version());
    let why = if observed.membership.known().is_some_and(|it| it.assumed) {
        "a step-down requires a token"
    } else if observed.nodes.values().any(|it| it.version() != version) {
        "a step-down could elect a server of another version"
    } else {
        return None;
    };
    let message = format!(
        "the partition cannot release the pods below the leader {}, and {why}",
        leader.pod.name
    );
    Some(Decision::Halt(Halt::new(
        HaltReason::LeaderNotFirst,
        message,
    )))
}
