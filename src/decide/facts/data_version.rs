//! The version of a cluster's data, which is the newest version that has led. A pod's image does not show
//! it, because that pod may never have served.

use super::{cure, image_version, leadership, server_log, versions::is_one_way};
use crate::model::{
    evidence::{Evidence, VolumeVersion},
    kubernetes::{template_revision::TemplateRevision, workload::Pod},
    names::PodName,
    observation::Observation,
    run::record::RunRecord,
    server::node::NodeView,
    version::Version,
};

/// Whether a server does not serve, and there is no leader to ask.
pub(crate) fn needs_volume(observed: &Observation) -> bool {
    !leadership::is_claimed(observed) && cure::suspects(observed).next().is_some()
}

pub(crate) fn of_leader(observed: &Observation) -> Option<Version> {
    let leader = leadership::sole_claimant(observed)?;
    observed.node(&leader.pod.name)?.version().cloned()
}

/// What the leader reports, or else the volumes and the logs.
pub(crate) fn known(observed: &Observation, evidence: &Evidence) -> Option<Version> {
    let stored = match &evidence.volume_version {
        VolumeVersion::Known(version) => Some(version.clone()),
        VolumeVersion::NotRead | VolumeVersion::Unreadable => None,
    };
    // A server makes its irreversible write before it sets up audit devices, and records its version
    // only after that (`docs/facts/openbao.md` O2). Any other version has changed nothing by then.
    let base = stored
        .clone()
        .or_else(|| image_version::of_template(observed));
    let elected = (evidence.logs.iter())
        .filter(|(_, log)| server_log::shows_election(log))
        .filter_map(|(pod, _)| image_version::of_pod(observed.pod(pod)?, observed))
        .filter(|it| {
            base.as_ref()
                .is_none_or(|base| it <= base || is_one_way(base, it))
        });
    of_leader(observed).or_else(|| elected.chain(stored).max())
}

/// The templates before that of a pod, any of which may never have run. `None` if the history lacks its own.
fn earlier_versions(
    pod: &Pod,
    observed: &Observation,
    evidence: &Evidence,
) -> Option<Vec<Version>> {
    let history = evidence.revisions.known()?;
    let own = history.iter().find(|it| it.name == pod.revision)?;
    // A template that is applied again keeps its time, and gets a new number.
    let is_earlier = |it: &&TemplateRevision| it.number < own.number || it.created < own.created;
    let images = history.iter().filter(is_earlier).flat_map(|it| &it.image);
    Some(
        images
            .filter_map(|it| image_version::by_tag(it, observed))
            .collect(),
    )
}

/// The version to assume if none is known. It allows a return to any earlier template, which is the
/// reversible step. If no later check reads the volume, the guess `is_final`, and a step forward needs consent.
pub(crate) fn guess(
    pods: &[PodName],
    to: &Version,
    is_final: bool,
    observed: &Observation,
    evidence: &Evidence,
) -> Option<Version> {
    let set = observed.voters.known()?;
    let pod = observed.pod(pods.first()?)?;
    let served = set.pods.iter().filter(|it| cure::has_served(it, observed));
    let mut versions: Vec<_> = served
        .filter_map(|it| image_version::of_pod(it, observed))
        .collect();
    match earlier_versions(pod, observed, evidence) {
        Some(earlier) => versions.extend(earlier),
        None if versions.is_empty() && set.outdated().next().is_some() => return None,
        None => {}
    }
    // A mistake in a ConfigMap makes no new template, so the pod's own may be the only one that has served.
    versions.extend(image_version::of_pod(pod, observed).filter(|it| it < to));
    let older = versions.iter().filter(|it| is_final && is_one_way(it, to));
    let reached = versions.iter().filter(|it| *it <= to);
    let found = older.max().or(reached.max()).or(versions.iter().min());
    Some(found.unwrap_or(to).clone())
}

/// Drops the guess that a cure is irreversible, once the user has accepted its version and the broken pods
/// already have it. That is usual for a cluster that was upgraded earlier, and no snapshot is possible.
///
/// A downgrade can then be missed. That loses no data, but leaves a server that cannot lead.
pub(crate) fn drop_guess(
    run: &mut RunRecord,
    pods: &[PodName],
    observed: &Observation,
    evidence: &Evidence,
) {
    let to = &run.target.version;
    let has_version = |name: &PodName| {
        let own = observed
            .pod(name)
            .and_then(|it| image_version::of_pod(it, observed));
        own.is_some_and(|it| !is_one_way(&it, to))
    };
    let is_guess = known(observed, evidence).is_none() && run.newest_active.is_none();
    if is_guess && is_one_way(&run.from, to) && !pods.is_empty() && pods.iter().all(has_version) {
        (run.from, run.from_image) = (to.clone(), Some(run.target.image.clone()));
    }
}

/// The version from which this pod's server would upgrade the data irreversibly if it led. If the data's
/// version is unknown, any earlier template counts.
pub(crate) fn left_behind_by(
    pod: &Pod,
    observed: &Observation,
    evidence: &Evidence,
) -> Option<Version> {
    let own = image_version::of_pod(pod, observed)?;
    let versions = match known(observed, evidence) {
        Some(version) => vec![version],
        None => earlier_versions(pod, observed, evidence)?,
    };
    versions.into_iter().filter(|it| is_one_way(it, &own)).max()
}

/// Whether a report can depend on the volume: a pod has another version than the template, or may be the
/// first of an irreversible upgrade.
pub(crate) fn is_in_doubt(observed: &Observation, evidence: &Evidence) -> bool {
    let next = image_version::of_template(observed);
    cure::suspects(observed).any(|pod| {
        image_version::of_pod(pod, observed) != next
            || left_behind_by(pod, observed, evidence).is_some()
    })
}

/// The data's version, if the template of a chart cluster has an older one. Recreating a pod would then
/// downgrade it.
pub(crate) fn downgraded_from(observed: &Observation, evidence: &Evidence) -> Option<Version> {
    observed.with_user_template()?;
    let template = image_version::of_template(observed)?;
    // Without a leader, the newest of the servers that have served may be elected next.
    let served = || {
        let pods = observed.voters.known()?.pods.iter();
        let up = pods.filter(|it| {
            it.ready
                || observed
                    .node(&it.pod.name)
                    .is_some_and(NodeView::is_unsealed)
        });
        let versions = up.filter_map(|it| image_version::of_pod(it, observed));
        if needs_volume(observed) {
            None
        } else {
            versions.max()
        }
    };
    known(observed, evidence)
        .or_else(served)
        .filter(|it| *it > template)
}
