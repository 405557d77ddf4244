//! Detects which of a run's initial steps are done, so that the plan lists only the remaining ones.

use super::versions::is;
use crate::model::{
    cluster::Cluster,
    fact::Fact,
    kubernetes::workload::Workload,
    observation::Observation,
    run::record::{RunRecord, TemplateImage},
};

/// Whether the cluster resource was observed and satisfies `what`.
pub(crate) fn cluster_satisfies(
    observed: &Observation,
    what: impl FnOnce(&Cluster) -> bool,
) -> bool {
    observed.cluster.known().is_some_and(what)
}

/// Whether the run holds the operation lock.
pub(crate) fn is_locked(run: &RunRecord, observed: &Observation) -> bool {
    cluster_satisfies(observed, |cluster| {
        let lock = cluster.lock();
        lock.is_some_and(|lock| lock.holder == run.holder())
    })
}

/// Whether the record stored in the cluster equals `run`, and the operator is paused if the run
/// requires that.
pub(crate) fn is_recorded(run: &RunRecord, observed: &Observation) -> bool {
    cluster_satisfies(observed, |cluster| {
        let stored = cluster.run.known().and_then(Option::as_ref);
        !run.is_unpaused(cluster) && stored == Some(run)
    })
}

/// Whether a `--set-image` run has written the image to the pod template, but has not yet stored
/// the resulting revision in its record.
///
/// Comparing images is not enough: an admission webhook can rewrite the image, and the response to
/// the write can be lost. So the write also counts as done if the StatefulSet has a new revision
/// and a `managedFields` entry from baoctl.
pub(crate) fn has_set_its_image(run: &RunRecord, voters: &Workload) -> bool {
    let has_moved = || run.target.revision.as_ref() != Some(&voters.update_revision);
    run.template_image == Some(TemplateImage::Pending)
        && (run.target.is_image(voters.image.as_deref())
            || voters.is_managed_by_baoctl && has_moved())
}

/// Whether the cluster is known to have no run record.
pub(crate) fn is_unrecorded(observed: &Observation) -> bool {
    cluster_satisfies(observed, |cluster| cluster.run == Fact::Known(None))
}

/// Whether the spec declares the run's target version and image.
pub(crate) fn is_declared(run: &RunRecord, cluster: &Cluster) -> bool {
    is(&cluster.spec.version, &run.target.version)
        && match cluster.spec.image.as_deref() {
            // Green's name is a hash of the field, so there an equal image is another target.
            Some(image) if run.blue_green.is_none() => image == run.target.image,
            image => image == run.spec_image(),
        }
}

/// Whether the upgrade itself has not started: the spec still has the original version, which
/// differs from the target, and the status shows no upgrade in progress. The spec alone is not
/// enough. During a blue/green phase, green may have voters even if `spec.version` was reverted,
/// and the operator would then delete green (`docs/facts/operator.md` P33).
#[must_use]
pub fn is_untouched(run: &RunRecord, cluster: &Cluster) -> bool {
    let has_colours = match cluster.blue_green() {
        Some(colours) => !colours.is_idle(),
        None => false,
    };
    cluster.rolling_upgrade().is_none()
        && !has_colours
        && is(&cluster.spec.version, &run.from)
        && run.from != run.target.version
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::blue_green::status::{BlueGreenPhase, BlueGreenStatus},
    };

    #[test]
    fn a_cluster_in_the_promoting_phase_counts_as_changed_even_if_its_version_is_reverted() {
        let mut world = Example::three("2.6.2");
        world.operator().status.upgrade = None;
        world.operator().status.blue_green = None;
        "2.6.2".clone_into(&mut world.cluster().spec.version);
        let run = world.run.clone();
        assert!(is_untouched(&run, world.cluster()));
        let under_way = BlueGreenStatus {
            phase: Some(BlueGreenPhase::Promoting),
            ..BlueGreenStatus::default()
        };
        world.operator().status.blue_green = Some(under_way);
        assert!(!is_untouched(&run, world.cluster()));
    }
}
