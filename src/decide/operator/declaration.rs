//! The write of a run's target to the spec, and what admission needs before it.

use crate::model::{
    cluster::Cluster,
    observation::Observation,
    operator::status::upgrade_status,
    run::{action::Action, record::RunRecord},
    version::Version,
};

/// Whether admission would deny the run's target in `spec.version`, because the status
/// shows progress towards a later version (`docs/facts/operator.md` P48).
pub(crate) fn blocks_target(run: &RunRecord, cluster: &Cluster) -> bool {
    let current = cluster
        .current_version
        .as_deref()
        .and_then(|it| it.parse::<Version>().ok());
    // An operator that keeps its own record can complete the upgrade of a killed run.
    let is_recorded = !run.kind().holds_lock()
        && run.abandoned.is_some()
        && current.is_some_and(|it| it > run.target.version);
    is_recorded
        || upgrade_status(cluster).is_some_and(|upgrade| {
            let has_progress = upgrade.current_partition < cluster.spec.replicas
                || !upgrade.completed_pods.is_empty();
            let version = upgrade.target_version.parse::<Version>();
            has_progress && version.is_ok_and(|version| version > run.target.version)
        })
}

/// The write to dry-run for setting the target in the spec.
///
/// Sometimes admission accepts that write only after `ResetProgress` has reset `status.upgrade`. A
/// dry run does not store the reset, so the spec write would be denied although the real run would
/// succeed. In that case, this returns the reset instead.
///
/// If the target is below `status.currentVersion`, no reset helps. This then returns the spec
/// write, so that preflight reports the denial.
pub(crate) fn choose_dry_run(run: &RunRecord, observed: &Observation) -> Action {
    let is_admitted_after_reset = |cluster: &Cluster| {
        let current = cluster.current_version.as_deref();
        let current = current.and_then(|text| text.parse::<Version>().ok());
        blocks_target(run, cluster)
            && (!run.kind().holds_lock() || current.is_none_or(|it| it <= run.target.version))
    };
    if observed
        .cluster
        .known()
        .is_some_and(is_admitted_after_reset)
    {
        return Action::ResetProgress;
    }
    Action::declare(run)
}

/// The next write towards a spec that declares the target.
pub(crate) fn next_write(run: &RunRecord, cluster: &Cluster) -> Action {
    if blocks_target(run, cluster) {
        Action::ResetProgress
    } else {
        Action::declare(run)
    }
}
