//! What of a run's beginning has been done: a plan holds what is left.

use super::versions::is;
use crate::model::{
    cluster::Cluster,
    fact::Fact,
    observation::Observation,
    record::{RunRecord, TemplateImage},
    workload::Workload,
};

/// Whether something can be seen on the resource.
pub(crate) fn seen(observed: &Observation, what: impl FnOnce(&Cluster) -> bool) -> bool {
    observed.cluster.known().is_some_and(what)
}

/// The operation lock is the run's.
pub(crate) fn is_locked(run: &RunRecord, observed: &Observation) -> bool {
    seen(observed, |cluster| {
        let lock = cluster.status.operation_lock.as_ref();
        lock.is_some_and(|lock| lock.holder == run.holder())
    })
}

/// The run stands on the resource as it is, and the operator is paused.
pub(crate) fn is_recorded(run: &RunRecord, observed: &Observation) -> bool {
    seen(observed, |cluster| {
        let stored = cluster.run.known().and_then(Option::as_ref);
        !run.is_unpaused(cluster) && stored == Some(run)
    })
}

/// The run's own image stands in the template, and the revision that came of it is not
/// pinned yet. Admission may have stored it otherwise than it was asked for, and the answer
/// that said so may be lost: then baoctl's entry among the managers shows whose it is.
pub(crate) fn has_set_its_image(run: &RunRecord, voters: &Workload) -> bool {
    let has_moved = || run.target.revision.as_ref() != Some(&voters.update_revision);
    run.template_image == Some(TemplateImage::Pending)
        && (run.target.is_image(voters.image.as_deref())
            || voters.is_managed_by_baoctl && has_moved())
}

/// No run stands on the resource.
pub(crate) fn is_unrecorded(observed: &Observation) -> bool {
    seen(observed, |cluster| cluster.run == Fact::Known(None))
}

/// The resource asks for the run's target.
pub(crate) fn is_declared(run: &RunRecord, cluster: &Cluster) -> bool {
    is(&cluster.spec.version, &run.target.version)
        && cluster.spec.image.as_deref() == Some(run.target.image.as_str())
}

/// The resource asks for the version it asked for before, and no phase is written: nothing
/// was changed but whose it is. With a phase under way another colour may vote, whatever
/// version somebody has put back there, and an operator that finds both deletes that colour
/// (`docs/facts/operator.md` P33).
#[must_use]
pub fn is_untouched(run: &RunRecord, cluster: &Cluster) -> bool {
    let has_colours = match &cluster.status.blue_green {
        Some(colours) => !colours.is_idle(),
        None => false,
    };
    cluster.status.upgrade.is_none()
        && !has_colours
        && is(&cluster.spec.version, &run.from)
        && run.from != run.target.version
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::blue_green::{BlueGreenPhase, BlueGreenStatus},
    };

    #[test]
    fn a_version_that_was_put_back_does_not_hide_the_colour_that_votes() {
        let mut world = Example::three("2.6.2");
        world.cluster().status.upgrade = None;
        world.cluster().status.blue_green = None;
        "2.6.2".clone_into(&mut world.cluster().spec.version);
        let run = world.run.clone();
        assert!(is_untouched(&run, world.cluster()));
        let under_way = BlueGreenStatus {
            phase: Some(BlueGreenPhase::Promoting),
            ..BlueGreenStatus::default()
        };
        world.cluster().status.blue_green = Some(under_way);
        assert!(!is_untouched(&run, world.cluster()));
    }
}
