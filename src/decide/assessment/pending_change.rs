//! Warns before advice that creates a pod, if that pod would get a change that nothing has checked.

use super::Context;
use crate::{
    decide::facts::{image_version, leadership},
    model::{
        advice::next_step::NextStep,
        config::pending_change::{Doubt, Pending, PendingChange, TemplateDifference},
        evidence::Evidence,
        image,
        kubernetes::workload::{Pod, Workload},
        names::PodName,
        observation::Observation,
    },
};

/// The warning for a template whose image differs from that of a pod. If the new pods elect a leader,
/// the upgrade can be irreversible.
pub(super) fn of_image(observed: &Observation) -> Option<NextStep> {
    if is_confirmed(observed) {
        return None;
    }
    let set = observed.voters.known()?;
    let next = set.image.as_ref()?;
    let data = match set.pods.iter().find(|it| it.image != set.image) {
        Some(other) => format!("{} has {}", other.pod.name, other.image.as_ref()?),
        None if set.pods.is_empty() => "no pod shows which image last ran".to_owned(),
        None => return None,
    };
    Some(NextStep::note(format!(
        "The pod template has {next}, but {data}. Unless the data already belongs to the \
         template's version, set the previous image first: new pods could upgrade it irreversibly"
    )))
}

/// The step without which a repair would refuse to give a member the template's image.
pub(super) fn revert_image(context: Context<'_>) -> Option<NextStep> {
    let observed = context.observed;
    observed.with_user_template()?;
    let set = observed
        .voters
        .known()
        .filter(|it| !it.withholds_template())?;
    let leader = leadership::sole_claimant(observed)?;
    let next = set.image.as_deref()?;
    if is_confirmed(observed)
        || has_same_image(leader, set)
        || image_version::is_patch_of(next, leader, observed)
    {
        return None;
    }
    let running = leader.image.as_deref()?;
    let setting = match image::tag(running) {
        Some(tag) if image::repository(running) == image::repository(next) => {
            format!("server.image.tag to {tag}")
        }
        _ => format!("the image back to {running}"),
    };
    Some(context.apply_values(&format!(
        "A repair cannot apply {next}, so first set {setting} in your values"
    )))
}

/// The warning for a pod that would restart with another template or configuration.
pub(super) fn of_pod(
    name: &PodName,
    observed: &Observation,
    evidence: &Evidence,
) -> Option<NextStep> {
    if let Some(secret) = &evidence.replaced_key {
        return Some(NextStep::note(format!(
            "{secret} changed after {name} read its seal key from it. Delete the pod only once \
             you have checked that it has the same key"
        )));
    }
    if is_confirmed(observed) {
        return None;
    }
    let set = observed.voters.known()?;
    let pins = evidence.repair.as_ref().and_then(|it| it.pins.as_ref());
    if pins.is_some_and(|it| it.revision == set.update_revision) {
        return None;
    }
    let change = describe(name, observed, evidence)?;
    Some(NextStep::note(format!(
        "{name} would restart with {change}, which baoctl has not checked. Revert that change \
         before you delete the pod, and then run baoctl status again"
    )))
}

/// What the pod's replacement would get that the pod does not have.
pub(super) fn describe(
    name: &PodName,
    observed: &Observation,
    evidence: &Evidence,
) -> Option<String> {
    let set = observed.set_of(name)?;
    let pod = observed.pod(name)?;
    let template = || match &set.image {
        Some(image) if !has_same_image(pod, set) => format!("the image {image}"),
        _ => "a changed pod template".to_owned(),
    };
    let Some((difference, change)) = evidence.pending.of_pod(name) else {
        // Without a comparison, only the revision and the image are known.
        if pod.revision != set.update_revision || !has_same_image(pod, set) {
            return Some(template());
        }
        return matches!(evidence.pending, Pending::Failed(_))
            .then(|| "an unknown change".to_owned());
    };
    let server = evidence.servers().iter().find(|it| it.pod == *name);
    match change {
        _ if difference.changed_key.is_some() => Some("a changed seal key".to_owned()),
        PendingChange::Nothing
        | PendingChange::Labels(_)
        | PendingChange::Unknown(Doubt::Hidden(_)) => None,
        _ if matches!(difference.template, TemplateDifference::Settings(_)) => Some(template()),
        PendingChange::Unknown(Doubt::Failed(_)) => Some("an unknown change".to_owned()),
        _ => Some(match server.and_then(|it| it.changed_since_start.first()) {
            Some(source) => format!("the changed {source}"),
            None => "a changed configuration".to_owned(),
        }),
    }
}

/// Admission can give a pod a mirror or a digest of the template's image.
pub(super) fn has_same_image(pod: &Pod, set: &Workload) -> bool {
    let images = pod.image.as_deref().zip(set.image.as_deref());
    images.is_none_or(|(own, next)| {
        image::tag(own).is_some_and(|it| Some(it) == image::tag(next))
            && pod.revision == set.update_revision
            || own == next
            || image::is_mirror(own, next)
    })
}

/// Whether an unfinished upgrade has checked the template, and has the snapshot that it wanted.
fn is_confirmed(observed: &Observation) -> bool {
    let run = observed.recorded_run();
    run.is_some_and(|it| it.snapshot_wanted.is_none() || it.snapshot.is_some())
}
