//! Turns a rollback that can no longer succeed back into the original upgrade.

use crate::{
    decide::{
        facts::leadership,
        operator::template_waiver,
        run_choice::{new_run::Beginning, target_image::derive_from_current},
        safety::irreversible,
    },
    model::{
        check::waiver::Waiver, names::PodName, run::record::RunRecord, server::node::NodeView,
        version::Version,
    },
};

/// Retargets a rollback to `version`, the version that it was rolling back from. Returns `None` if
/// the run is not a rollback from that version, or if nothing suggests that it is too late to roll
/// back.
pub(crate) fn reverse_rollback(
    run: &RunRecord,
    version: &Version,
    beginning: &Beginning<'_>,
) -> Option<RunRecord> {
    run.abandoned.as_ref().filter(|left| *left == version)?;
    let status = beginning.cluster.blue_green();
    let colours = run.blue_green.as_ref();
    let goes = colours.filter(|run| status.is_some_and(|it| it.removes_blue(&run.green)));
    let observed = beginning.observed;
    let is_too_late = irreversible::find_lockout(&run.from, run, observed).is_some();
    // Without a leader, the new version may be the only one that can restore service.
    let may_be_too_late = colours.is_none()
        && leadership::find_followed(observed).is_none()
        && irreversible::may_have_led(run, observed).is_some();
    if goes.is_none() && !is_too_late && !may_be_too_late {
        return None;
    }
    let mut changed = run.clone();
    changed.abandoned = None;
    // It is not certain that the point of no return has passed, so require `--accept-one-way`
    // again: starting the rollback withdrew that consent. If the servers' logs later show that the
    // point has passed, the flag is not needed.
    if goes.is_none() && !is_too_late {
        changed.waivers.retain(|it| *it != Waiver::AcceptOneWay);
    }
    changed.target.version = version.clone();
    let image = abandoned_image(run, version, beginning);
    changed.target.ask_for(image.unwrap_or_default());
    // Restore `--ignore-check operator.template`, which the rollback dropped, because the operator
    // still refuses to render a pod template for the target.
    let is_refused = colours.is_none() && template_waiver::is_refused(&changed, beginning.cluster);
    if is_refused && !template_waiver::is_waived(&changed) {
        changed.waivers.push(template_waiver::waiver());
    }
    Some(changed)
}

/// Reconstructs the image of the abandoned version, which the rollback overwrote in the record.
fn abandoned_image(
    run: &RunRecord,
    version: &Version,
    beginning: &Beginning<'_>,
) -> Option<String> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let runs = |pod: &PodName| observed.node(pod).and_then(NodeView::version) == Some(version);
    let pods = observed
        .voters
        .known()
        .into_iter()
        .chain(observed.other_colour());
    let theirs = pods
        .flat_map(|set| &set.pods)
        .filter(|pod| runs(&pod.pod.name));
    let mut images = [version, &run.from]
        .into_iter()
        .filter_map(|present| derive_from_current(cluster, observed, present, version))
        .chain(theirs.filter_map(|pod| pod.image.clone()));
    // Green's name is a hash that includes its image. For a blue/green run, accept only an image
    // that reproduces the recorded name.
    let is_green = |image: &String| {
        let mut forward = run.clone();
        forward.target.version = version.clone();
        forward.target.ask_for(image.clone());
        let green = forward.declared_revision(cluster);
        run.blue_green
            .as_ref()
            .is_none_or(|colours| colours.green == green)
    };
    images.find(is_green)
}
