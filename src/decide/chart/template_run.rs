//! Chooses the run that updates the pods to a template managed outside baoctl: a new run, or the
//! unfinished one retargeted to the current template.

use std::collections::BTreeSet;

use crate::{
    decide::{
        diagnosis::another_target,
        facts::{
            image_version, leadership, pod_failure, pod_state::is_fully_ready,
            start_steps_done::has_set_its_image,
        },
        run_choice::{choice::RunChoice, new_run::Beginning, refusal::Refusal},
        safety::irreversible,
    },
    model::{
        advice::command::Command,
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        run::record::{PinnedTarget, RunRecord, TemplateImage},
        version::Version,
    },
};

/// Chooses the run from the template and any unfinished run. `asked` is the value of `--to`: it
/// must not contradict the image's tag, and supplies the version if the tag shows none. `image` is
/// the value of `--image`, which is refused.
pub(crate) fn choose_run(
    asked: Option<&Version>,
    image: Option<&str>,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let reference = &beginning.cluster.reference;
    let voters = observed_statefulset(beginning)?;
    if let Some(image) = image {
        let why = format!(
            "{reference} uses the Helm chart, so the StatefulSet's template sets the image"
        );
        let refusal = Refusal::new(why).hint(format!(
            "{}, then run this command without --image",
            beginning.describe_image_change(image)
        ));
        return Err(if beginning.cluster.template_owner().is_none() {
            refusal.hint("Or add --set-image to let baoctl change the template")
        } else {
            refusal
        });
    }
    let sets_its_image =
        |run: &&RunRecord| has_yet_to_set_its_image(run, voters) || has_set_its_image(run, voters);
    if let Some(run) = stored.filter(sets_its_image)
        && asked.is_none_or(|asked| *asked == run.target.version)
    {
        return Ok(RunChoice::resumed(run.clone()));
    }
    let image = voters.image.clone().unwrap_or_default();
    let target = pin_target(
        template_version(asked, stored, voters, beginning)?,
        image,
        voters,
        beginning,
    );
    if let Some(run) = stored {
        return retarget(run, target, beginning).map(RunChoice::resumed);
    }
    let behind = voters.pods.iter();
    let behind = behind.filter(|pod| pod.revision != voters.update_revision);
    let (from, from_image) = match starting_version(behind, &target.version, beginning)? {
        Some(from) => from,
        None if is_fully_ready(voters) => {
            let remedy = beginning.step_to_change_image(&target.version);
            return RunChoice::nothing_to_upgrade(beginning, &target.version, remedy);
        }
        // Start a run even though no pod is outdated. A pod is missing or not Ready and may never
        // recover, so "nothing to do" would be misleading.
        None => (target.version.clone(), voters.image.clone()),
    };
    let run = new_record(from, from_image, target, beginning);
    Ok(RunChoice::new_run(run))
}

/// The voters' StatefulSet. Refuses if its controller has not processed the latest template.
pub(crate) fn observed_statefulset<'a>(beginning: &Beginning<'a>) -> Result<&'a Workload, Refusal> {
    let voters = match &beginning.observed.voters {
        Fact::Known(voters) => voters,
        Fact::Unknown(why) => {
            let reference = &beginning.cluster.reference;
            let why = format!("the StatefulSet of {reference} cannot be read: {why}");
            return Err(Refusal::new(why));
        }
    };
    if voters.is_observed() {
        return Ok(voters);
    }
    let why = format!(
        "the StatefulSet controller has not processed the template of {} yet, so the outdated \
         pods are unknown",
        voters.name
    );
    Err(Refusal::new(why)
        .hint("Check that kube-controller-manager is running, then run the command again"))
}

/// The run's target, pinned to the template's current revision.
pub(crate) fn pin_target(
    version: Version,
    image: String,
    voters: &Workload,
    beginning: &Beginning<'_>,
) -> PinnedTarget {
    PinnedTarget {
        version,
        image,
        admitted_image: None,
        config_written_at: None,
        revision: Some(voters.update_revision.clone()),
        replicas: voters.replicas,
        cluster_uid: beginning.cluster.uid.clone(),
        cluster_id: None,
    }
}

/// The record of a new run.
pub(crate) fn new_record(
    from: Version,
    from_image: Option<String>,
    target: PinnedTarget,
    beginning: &Beginning<'_>,
) -> RunRecord {
    let mut run = beginning.run(from, target.version.clone(), target.image.clone());
    run.from_image = from_image;
    run.superseded = None;
    let cluster_id = run.target.cluster_id.take();
    run.target = PinnedTarget {
        cluster_id,
        ..target
    };
    run
}

/// Whether the run has not written its image yet, and the template is otherwise unchanged.
fn has_yet_to_set_its_image(run: &RunRecord, voters: &Workload) -> bool {
    run.template_image == Some(TemplateImage::Pending)
        && run.target.revision.as_ref() == Some(&voters.update_revision)
        && !run.target.is_image(voters.image.as_deref())
}

/// The OpenBao version of the template's image.
pub(crate) fn template_version(
    asked: Option<&Version>,
    stored: Option<&RunRecord>,
    voters: &Workload,
    beginning: &Beginning<'_>,
) -> Result<Version, Refusal> {
    let image = voters.image.as_deref().unwrap_or_default();
    let observed = beginning.observed;
    let contradiction = |version| image_version::contradiction(image, version, observed);
    // Reuse the version recorded for this image, so that the user need not specify it again.
    let said = stored.and_then(|run| recorded_version(run, voters.image.as_deref()));
    let known = asked.or(said.filter(|said| contradiction(said).is_none()));
    let known = known.map(Version::without_vendor_suffix);
    let known = known.or_else(|| image_version::find(image, observed));
    match (
        asked.and_then(|asked| Some((asked, contradiction(asked)?))),
        known,
    ) {
        (Some((asked, tag)), _) => Err(Refusal::new(format!(
            "the template of StatefulSet {} has version {tag}, not {asked}",
            voters.name
        ))
        .hint(format!(
            "{}, then run this command again",
            beginning.describe_image_change(asked)
        ))),
        (None, Some(version)) => Ok(version),
        (None, None) => Err(Refusal::new(format!(
            "the OpenBao version of the template's image {image} cannot be determined from its tag"
        ))
        .run(
            "Specify the version. baoctl verifies it when each server starts",
            Command::baoctl("upgrade rolling", &beginning.cluster.reference).words("--to VERSION"),
        )),
    }
}

/// The version that an unfinished run recorded for exactly this image. It must not be assumed for
/// another image, because the upgrade between the two may be irreversible.
fn recorded_version<'a>(run: &'a RunRecord, image: Option<&str>) -> Option<&'a Version> {
    if run.target.is_image(image) {
        Some(&run.target.version)
    } else if image.is_some() && run.from_image.as_deref() == image {
        Some(&run.from)
    } else {
        None
    }
}

/// The oldest version among the pods to be replaced, with its image; `None` if there are no such
/// pods. If a pod that may have led is newer than `to`, returns the newest version instead, so
/// that the run is recognized as a downgrade.
///
/// # Errors
/// If neither a pod's server nor its image shows its version.
pub(crate) fn starting_version<'a>(
    pods: impl Iterator<Item = &'a Pod>,
    to: &Version,
    beginning: &Beginning<'_>,
) -> Result<Option<(Version, Option<String>)>, Refusal> {
    let runs = |pod: &Pod| {
        let version = image_version::of_pod(pod, beginning.observed);
        let version = version.ok_or_else(|| {
            let name = &pod.pod.name;
            Refusal::new(format!(
                "the version of {name} is unknown: its server does not respond, and its image tag \
                 is not a version"
            ))
            .run(
                "To see the pod's state",
                Command::baoctl("status", &beginning.cluster.reference),
            )
        })?;
        Ok((version, pod.image.clone()))
    };
    // The tag of a pod that never ran says nothing about the data, unless no pod has run.
    let mut all = beginning.observed.workloads().flat_map(|set| &set.pods);
    let none_ran = all.all(pod_failure::never_ran);
    let pods = pods.filter(|pod| none_ran || !pod_failure::never_ran(pod));
    let mut versions = pods.map(runs).collect::<Result<BTreeSet<_>, _>>()?;
    // The data has the leader's version, so a standby that has restarted into a newer one can return.
    let leader = leadership::leader(beginning.observed).ok();
    if let Some(Ok(leading)) = leader.map(|it| runs(it.pod))
        && leading.0 <= *to
        && versions.iter().any(|it| it.0 > *to)
    {
        versions.retain(|it| it.0 <= *to);
        versions.insert(leading);
    }
    let newest = versions.last().filter(|(newest, _)| newest > to);
    Ok(newest.or_else(|| versions.first()).cloned())
}

/// Retargets the unfinished run to the current template. If the template has the run's original
/// version, the run becomes a rollback. Any other version older than what the pods may already run
/// is refused as a downgrade.
pub(crate) fn retarget(
    run: &RunRecord,
    target: PinnedTarget,
    beginning: &Beginning<'_>,
) -> Result<RunRecord, Refusal> {
    let newest = another_target::newest(run);
    let mut changed = run.clone();
    if !another_target::may_switch_to(run, &target.version, beginning.observed) {
        let refusal = Refusal::new(format!(
            "run {} from {} to {newest} is unfinished, but the template now has {}, and pods may \
             already run {newest}",
            run.id, run.from, target.version
        ))
        .steps([beginning.step_to_change_image(newest)]);
        let is_shut = irreversible::find_lockout(&run.from, run, beginning.observed).is_some();
        return Err(if is_shut {
            refusal
        } else {
            refusal.hint(format!(
                "To roll back, change the image to {} instead",
                run.from
            ))
        });
    }
    changed.abandoned = (target.version == run.from && run.from < *newest).then(|| newest.clone());
    // Keep `template_image` only if the template still has the run's image. Otherwise another
    // client has changed the image, and the run no longer manages it.
    let is_its_own = run.target.is_image(Some(&target.image));
    changed.template_image =
        (is_its_own && run.template_image.is_some()).then_some(TemplateImage::Written);
    changed.target = PinnedTarget {
        cluster_id: run.target.cluster_id.clone(),
        ..target
    };
    Ok(changed)
}
