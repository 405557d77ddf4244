//! The next step within one StatefulSet.

use std::collections::BTreeSet;

use super::{
    failed_servers,
    next_pod::{choose, replace_without_leader},
};
use crate::{
    decide::{
        Decision,
        facts::leadership,
        platform,
        safety::{gates, may_disrupt::out_of_step, quorum, services},
        world::{World, is_at_rest},
    },
    model::{
        fact::Fact,
        kubernetes::workload::{Rendered, UpdateStrategy, Workload},
        names::{PodName, Pool},
        run::{
            action::{Action, Hold},
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
    },
};

/// Whether a StatefulSet needs another step.
#[derive(Debug)]
pub(crate) enum Next {
    /// It needs no step: this observation shows all its pods healthy and on the target, or it has
    /// none.
    Done,
    /// The StatefulSet's next step.
    Decided(Decision),
}

/// The next step of the first StatefulSet that needs one. Read replicas come before voters.
pub(crate) fn first(world: &World<'_>) -> Option<Decision> {
    let mut pools = [Pool::ReadReplicas, Pool::Voters].into_iter();
    pools.find_map(|kind| match next(world, kind) {
        Next::Done => None,
        Next::Decided(decision) => Some(decision),
    })
}

/// Decides the next step for the StatefulSet of the voters or of the read replicas.
#[must_use]
pub(crate) fn next(world: &World<'_>, kind: Pool) -> Next {
    let workload = match (kind, &world.observed.voters, &world.observed.read_replicas) {
        (Pool::Voters, Fact::Known(workload), _)
        | (Pool::ReadReplicas, _, Fact::Known(Some(workload))) => workload,
        (Pool::ReadReplicas, _, Fact::Known(None)) => return Next::Done,
        (Pool::Voters, Fact::Unknown(why), _) | (Pool::ReadReplicas, _, Fact::Unknown(why)) => {
            return Next::Decided(Decision::unseen(
                &format!("the StatefulSet of the {kind}"),
                why,
            ));
        }
    };
    match (workload.replicas, kind) {
        (0, Pool::ReadReplicas) => return Next::Done,
        // The final status is already written, so only the cleanup remains.
        (0, Pool::Voters) if is_completed(world) => return Next::Done,
        (0, Pool::Voters) => {
            let what = format!(
                "another user or controller scaled StatefulSet {} to 0, so no server is running",
                workload.name
            );
            let halt = Halt::new(HaltReason::WorkloadChanged, what);
            return Next::Decided(Decision::Halt(halt));
        }
        _ => {}
    }
    if !world.run.target.is_image(workload.image.as_deref()) {
        return Next::Decided(image(world, workload, kind));
    }
    if !workload.is_observed() {
        return Next::Decided(Decision::wait(Blocker::NotObserved { pool: kind }));
    }
    pods(world, workload, kind)
}

/// Raises each StatefulSet's partition above all its pods, unless it uses `OnDelete`. This comes
/// before the target is written to the spec, so that no pod is replaced if the operator is unpaused
/// and applies the new template.
#[must_use]
pub(crate) fn hold(world: &World<'_>) -> Option<Decision> {
    for kind in [Pool::ReadReplicas, Pool::Voters] {
        let Some(workload) = world.observed.workload(kind) else {
            continue;
        };
        if !is_held(workload) {
            return Some(Decision::Act(Action::Hold {
                pool: kind,
                hold: Hold::Partition(workload.replicas),
            }));
        }
        if !workload.is_observed() {
            return Some(Decision::wait(Blocker::NotObserved { pool: kind }));
        }
    }
    None
}

pub(crate) fn is_held(workload: &Workload) -> bool {
    match workload.strategy {
        UpdateStrategy::OnDelete => true,
        UpdateStrategy::RollingUpdate { partition, .. } => partition >= workload.replicas,
    }
}

/// Sets the template's image. First ensures that the update strategy keeps Kubernetes from
/// replacing any pod, and that the controller has observed that strategy (invariants R1, R7).
fn image(world: &World<'_>, workload: &Workload, kind: Pool) -> Decision {
    // Halt if this process has already set the image, or if the run is a restart, which sets none.
    // In both cases, another user or controller changed it.
    // The exception is a reconciliation that began before the pause, and has written the operator's image once.
    let is_operators = |it: &Rendered| workload.image.as_ref() == Some(&it.image);
    let allowed = usize::from(workload.rendered.as_ref().is_some_and(is_operators));
    let written = world.history.image_set.iter().filter(|it| **it == kind);
    if written.count() > allowed || world.run.is_restart() {
        return Decision::Halt(Halt::new(
            HaltReason::WorkloadChanged,
            format!(
                "another user or controller set the image of StatefulSet {} to {}",
                workload.name,
                workload.image.as_deref().unwrap_or("nothing")
            ),
        ));
    }
    if !is_held(workload) {
        return Decision::Act(Action::Hold {
            pool: kind,
            hold: Hold::Partition(workload.replicas),
        });
    }
    if !workload.is_observed() {
        return Decision::wait(Blocker::NotObserved { pool: kind });
    }
    Decision::Act(Action::SetImage {
        pool: kind,
        image: world.run.target.image.clone(),
    })
}

fn pods(world: &World<'_>, workload: &Workload, kind: Pool) -> Next {
    let mut in_flight = Vec::new();
    let mut old = Vec::new();
    for ordinal in (0..workload.replicas).rev() {
        let Some(pod) = workload.pod(ordinal) else {
            let name = PodName::of(&workload.name, ordinal);
            in_flight.push(gates::missing(&name, Some(workload)));
            continue;
        };
        let target = pod.revision == workload.update_revision && !world.run.restarts(&pod.pod);
        if pod.terminating || target {
            in_flight.extend(gates::trouble(
                kind,
                pod,
                world.run,
                world.observed,
                world.history,
            ));
            if target && !pod.terminating {
                in_flight.extend(gates::version_trouble(pod, world.run, world.observed));
            }
        } else {
            old.push(pod);
        }
    }
    let in_outage = failed_servers::next(world, workload, kind, &old);
    if in_flight.is_empty() && old.is_empty() && in_outage.is_none() {
        return match (kind, leadership::leader(world.observed)) {
            (Pool::Voters, Err(blocker)) => Next::Decided(Decision::wait(blocker)),
            (Pool::Voters, Ok(_)) if !is_completed(world) => {
                // Finish only if this same observation also shows that every voter still follows
                // the leader, Raft lists no other voters (S8), and the tracked Services reach the
                // leader.
                let mut blockers = out_of_step(world, None);
                blockers.extend(quorum::stranger(world));
                blockers.extend(services::leader_unreached(world));
                if blockers.is_empty() {
                    Next::Done
                } else {
                    Next::Decided(Decision::Wait { blockers })
                }
            }
            _ => Next::Done,
        };
    }
    let decision = if let Some(decision) =
        replace_without_leader(world, workload, kind, &old).or(in_outage)
    {
        decision
    } else if in_flight.is_empty() {
        choose(world, workload, kind, &old)
    } else if let Some(hold) = platform::steps::stop_other_rollout(world, workload, kind, &old) {
        Decision::Act(hold)
    } else {
        Decision::Wait {
            blockers: in_flight,
        }
    };
    Next::Decided(platform::steps::keep_hold(
        world, workload, kind, &old, decision,
    ))
}

/// Whether the final status was written, so that all that remains is to return control to the
/// operator.
fn is_completed(world: &World<'_>) -> bool {
    let cluster = world.observed.cluster.known();
    world.run.kind().holds_lock() && cluster.is_some_and(|cluster| is_at_rest(world, cluster))
}

/// The voters and read replicas that are healthy and on the target in this observation.
#[must_use]
pub(crate) fn done(world: &World<'_>) -> BTreeSet<PodName> {
    let mut done = BTreeSet::new();
    for kind in [Pool::ReadReplicas, Pool::Voters] {
        let Some(workload) = world.observed.workload(kind) else {
            continue;
        };
        for pod in &workload.pods {
            if gates::on_target(pod, workload, world.run, world.observed)
                && gates::trouble(kind, pod, world.run, world.observed, world.history).is_empty()
            {
                done.insert(pod.pod.name.clone());
            }
        }
    }
    done
}
