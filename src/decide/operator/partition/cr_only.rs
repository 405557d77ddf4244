//! `--cr-only`: makes an operator older than 0.4 replace the last old pod of its own stuck upgrade.
//! This is for users who can write only the `OpenBaoCluster`, because the operator's admission
//! policy denies changes to the resources that it manages (`docs/facts/operator.md` P41).
//!
//! The operator is not paused until that pod has been replaced.

use crate::{
    decide::{
        Decision,
        facts::leadership,
        safety::may_disrupt::{disturbing, in_step},
        steps::{next_pod::step_down, preparing::snapshot},
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        names::Pool,
        observation::Observation,
        run::{
            action::Action,
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
    },
};

/// Returns the reason if the operator cannot safely replace the remaining old pods.
#[must_use]
pub(crate) fn find_obstacle(cluster: &Cluster, observed: &Observation) -> Option<&'static str> {
    let voters = observed.workload(Pool::Voters);
    if voters.is_some_and(|voters| list_old_pods(voters).is_empty()) {
        // No old pod remains for the operator to replace.
        None
    } else if (cluster.operator()).is_some_and(|it| it.profile.finishes_rolling_upgrades()) {
        Some(
            "--cr-only requires an operator version that does not set \
             status.acceptedUpgradeStrategy: later versions delete all old pods at once on a retry",
        )
    } else if cluster.is_paused() {
        Some("--cr-only requires a running operator, but the operator is paused")
    } else if voters.is_none_or(|voters| voters.replicas == 1) {
        Some("--cr-only requires more than one server, so that another server can become leader")
    } else if voters.is_none_or(|voters| list_old_pods(voters).len() > 1) {
        // With several old pods, the operator mistakes an old pod that is still Ready for the new
        // one that replaces it, and continues with the next pod too early (P26).
        Some(
            "--cr-only requires that only one old pod remains: otherwise the operator would \
             replace several pods at once",
        )
    } else {
        None
    }
}

/// The next step of a `--cr-only` run before baoctl takes over the cluster. Returns `None` once
/// every pod is new.
pub(crate) fn next(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    if !world.run.cr_only || world.history.begun {
        return None;
    }
    let voters = match &world.observed.voters {
        Fact::Known(voters) => voters,
        Fact::Unknown(why) => return Some(Decision::unseen("the voters", why)),
    };
    let old = list_old_pods(voters);
    if !old.is_empty() && cluster.is_paused() {
        let what = "the operator is paused, so it cannot replace the last old pod";
        return Some(Decision::Halt(Halt::new(HaltReason::NotReplaced, what)));
    }
    // Write the run record first, for two reasons. The snapshot is recorded in it. Also, baoctl
    // commits entries to an idle cluster only if a record exists, and the servers need new entries
    // to show that they follow the leader.
    if matches!(&cluster.run, Fact::Known(None)) {
        return Some(Decision::Act(Action::Record {
            record: Box::new(world.run.clone()),
        }));
    }
    if let Some(decision) = snapshot(world) {
        return Some(decision);
    }
    let blockers = disturbing(world, voters, Pool::Voters);
    if !blockers.is_empty() {
        return Some(Decision::Wait { blockers });
    }
    let pod = match old[..] {
        [] => return None,
        [pod] if voters.replicas > 1 => pod,
        _ => {
            let what = "--cr-only requires exactly one old pod and more than one server";
            return Some(Decision::Halt(Halt::new(HaltReason::WorkloadChanged, what)));
        }
    };
    let decision = match leadership::leader(world.observed) {
        Err(blocker) => Decision::wait(blocker),
        Ok(leader) if leader.pod.pod == pod.pod => step_down(world, voters, leader.pod),
        Ok(_) if world.history.released.contains_key(&pod.pod.uid) => {
            Decision::wait(Blocker::AwaitingReplacement {
                pod: pod.pod.name.clone(),
            })
        }
        Ok(_) => Decision::Act(Action::ClearFailure {
            pod: pod.pod.clone(),
        }),
    };
    Some(in_step(world, decision, None))
}

fn list_old_pods(voters: &Workload) -> Vec<&Pod> {
    let pods = voters.pods.iter();
    pods.filter(|pod| pod.revision != voters.update_revision)
        .collect()
}
