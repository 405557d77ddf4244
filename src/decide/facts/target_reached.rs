//! Whether the resource declares a run's target, and shows it as reached.

use crate::{
    decide::facts::versions::is,
    model::{
        cluster::Cluster, image::repository, operation_lock::OperationLock, run::record::RunRecord,
        version::Version,
    },
};

/// Whether the operator treats the cluster as idle on `version`: the spec and the status have that
/// version, and the status has no `upgrade` field, and no lock but a backup's. Without `upgrade`, no
/// stale upgrade error can remain (`docs/facts/operator.md` P6).
#[must_use]
pub fn is_idle_on(cluster: &Cluster, version: &str) -> bool {
    let same = |text: &str| {
        text == version
            || matches!(
                (text.parse::<Version>(), version.parse::<Version>()),
                (Ok(a), Ok(b)) if a == b
            )
    };
    cluster.current_version.as_deref().is_some_and(same)
        && same(&cluster.spec.version)
        && cluster.rolling_upgrade().is_none()
        && (cluster.lock()).is_none_or(OperationLock::is_for_backup)
}

/// Whether the spec requests the run's target, and the status has it as the current version with no
/// upgrade in progress. This is so once any process has written the final status.
pub(crate) fn is_completed(run: &RunRecord, cluster: &Cluster) -> bool {
    let current = cluster.current_version.as_deref();
    current.is_some_and(|current| is(current, &run.target.version))
        && cluster.rolling_upgrade().is_none()
        && asks_for_target(run, cluster)
}

/// Whether the spec requests the run's target. Without `spec.image`, the operator uses its default
/// image: the running repository, with the version as its tag and no digest.
pub(crate) fn asks_for_target(run: &RunRecord, cluster: &Cluster) -> bool {
    let target = &run.target;
    let is_the_operators = || {
        if run.cr_only || run.is_restart() {
            return true;
        }
        let before = run.from_image.as_deref();
        let own = repository(&target.image);
        // If the run took over the operator's upgrade, its target is the template's image, which
        // the operator may have pinned to a digest.
        let is_own = target.image == format!("{own}:{}", cluster.spec.version)
            || run.took_over && run.superseded.is_none();
        before.is_none_or(|before| repository(before) == own) && is_own
    };
    let image = cluster.spec.image.as_ref();
    is(&cluster.spec.version, &target.version)
        && image.map_or_else(is_the_operators, |image| *image == target.image)
}
