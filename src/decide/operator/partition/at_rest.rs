//! The last steps of a run: the update strategy and the final status.

use super::rollout_hold::is_on_delete_at_rest;
use crate::{
    decide::{Decision, facts::limits::STILL_ACKNOWLEDGED, safety::gates, world::World},
    model::{
        kubernetes::workload::{UpdateStrategy, Workload},
        names::Pool,
        run::{
            action::{Action, Hold},
            blocker::Blocker,
        },
    },
};

/// The next step to restore a StatefulSet's normal update strategy and remove the annotations added
/// for the upgrade. Returns `None` once the controller has observed that, or if the StatefulSet was
/// not observed.
#[must_use]
pub fn release_hold(world: &World<'_>, kind: Pool) -> Option<Decision> {
    let workload = world.observed.workload(kind)?;
    let held = if is_on_delete_at_rest(world, kind) {
        if let Some(decision) = advance_current_revision(workload, kind) {
            return Some(decision);
        }
        workload.strategy != UpdateStrategy::OnDelete
    } else {
        workload.partition() != Some(0)
    };
    // Check the annotations as well as the strategy. A rollout by partition ends with the partition
    // already at 0, but the annotation that bypasses the operator's lock must still be removed.
    if held || workload.maintenance_ours || workload.operator_hold {
        return Some(Decision::Act(Action::Unhold { pool: kind }));
    }
    (!workload.is_observed()).then(|| Decision::wait(Blocker::NotObserved { pool: kind }))
}

/// The operator neither scales down nor switches its strategy while the pods are ahead of `currentRevision`,
/// which Kubernetes advances only under `RollingUpdate`. The partition keeps it from replacing a pod.
fn advance_current_revision(workload: &Workload, pool: Pool) -> Option<Decision> {
    (workload.current_revision != workload.update_revision).then(|| match workload.strategy {
        UpdateStrategy::OnDelete => Decision::Act(Action::Hold {
            pool,
            hold: Hold::Partition(workload.replicas),
        }),
        UpdateStrategy::RollingUpdate { .. } => Decision::wait(Blocker::NotObserved { pool }),
    })
}

/// Writes the final status, once the operator has had time to react to the previous write.
#[must_use]
pub fn complete(world: &World<'_>) -> Decision {
    // Wait until the OpenBaoCluster has stopped changing. Even when paused, the operator reacts to
    // each of baoctl's status writes by writing back the status that it just read, with the same
    // field manager. If such a write landed after the final status, it would restore the old
    // `currentVersion`.
    let still = world.history.still_for(world.now);
    if still < STILL_ACKNOWLEDGED {
        return Decision::wait(Blocker::NotStill {
            still_ms: gates::millis(still),
            needed_ms: gates::millis(STILL_ACKNOWLEDGED),
        });
    }
    Decision::Act(Action::Complete)
}

#[cfg(test)]
mod tests {

    use crate::{
        decide::{
            example::Example,
            facts::target_reached::{asks_for_target, is_idle_on},
        },
        model::{
            cluster::Cluster, operation_lock::OperationLock, operator::status::UpgradeStatus,
            run::intent::Order,
        },
    };

    #[test]
    fn a_cluster_is_idle_only_if_both_versions_match_and_no_operation_is_running() {
        let rests = |mutate: fn(&mut Cluster)| {
            let mut world = Example::three("2.7.2");
            mutate(world.cluster());
            is_idle_on(world.cluster(), "2.7.2")
        };
        assert!(rests(|_| ()));
        assert!(!rests(|cluster| cluster.spec.version = "2.6.2".to_owned()));
        assert!(!rests(|cluster| cluster.current_version = None));
        assert!(!rests(|cluster| {
            cluster.current_version = Some("2.6.2".to_owned());
        }));
        assert!(!rests(|cluster| {
            cluster.operated().status.upgrade = under_way();
        }));
        assert!(!rests(|cluster| {
            cluster.operated().status.operation_lock = Some(OperationLock {
                operation: "Restore".to_owned(),
                holder: "openbaorestore/prod".to_owned(),
                message: None,
                renewed_at: None,
            });
        }));
    }

    fn under_way() -> Option<UpgradeStatus> {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.operator().status.upgrade.take()
    }

    #[test]
    fn versions_match_with_or_without_a_v_prefix_and_other_text_must_match_exactly() {
        let mut world = Example::three("v2.7.2");
        assert!(is_idle_on(world.cluster(), "2.7.2"));
        let mut world = Example::three("2.7.2");
        let cluster = world.cluster();
        cluster.spec.version = "latest".to_owned();
        cluster.current_version = Some("latest".to_owned());
        assert!(is_idle_on(cluster, "latest"));
        assert!(!is_idle_on(cluster, "newest"));
    }

    /// If `spec.image` is not set, the operator would replace a custom image with its default one.
    #[test]
    fn a_custom_target_image_must_be_set_in_spec_image() {
        let mut world = Example::three("2.7.2");
        world.cluster().spec.image = None;
        let mut run = world.run.clone();
        run.from_image = Some("openbao/openbao:2.6.2".to_owned());
        let mut asks = |image: &str| {
            run.target.image = image.to_owned();
            asks_for_target(&run, world.cluster())
        };
        assert!(asks("openbao/openbao:2.7.2"));
        assert!(!asks("mirror/openbao:2.7.2"));
        assert!(!asks("openbao/openbao:2.7.2-hardened"));
        let digest = "a".repeat(64);
        assert!(!asks(&format!("openbao/openbao:2.7.2@sha256:{digest}")));
        assert!(!asks(&format!("openbao/openbao@sha256:{digest}")));
        run.took_over = true;
        run.target.image = format!("openbao/openbao@sha256:{digest}");
        assert!(asks_for_target(&run, world.cluster()), "it put it there");
    }
}
