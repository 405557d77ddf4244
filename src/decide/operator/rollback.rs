//! Turns an unfinished run into a rollback.

use crate::{
    decide::operator::template_waiver,
    model::{cluster::Cluster, run::record::RunRecord},
};

/// The rollback of a rolling upgrade.
pub(crate) fn rolling_rollback_record(
    run: &RunRecord,
    image: Option<&str>,
    cluster: &Cluster,
) -> RunRecord {
    let mut back = retarget_to_original(run, image);
    // If the operator refused to render the target's pod template, the upgrade may have bypassed it
    // with `--ignore-check operator.template`. Drop that waiver for the rollback: the operator does
    // render the old version's template, and an admission policy may require the image digest that
    // the operator pins.
    if template_waiver::is_refused(run, cluster) {
        back.waivers
            .retain(|waiver| *waiver != template_waiver::waiver());
    }
    back
}

/// The run, retargeted to its original version.
pub(crate) fn retarget_to_original(run: &RunRecord, image: Option<&str>) -> RunRecord {
    let mut changed = run.clone();
    changed.abandoned = Some(run.target.version.clone());
    changed.cr_only = false;
    changed.target.version = run.from.clone();
    let image = image
        .map(ToOwned::to_owned)
        .or_else(|| run.from_image.clone());
    changed.target.ask_for(image.unwrap_or_default());
    changed
}
