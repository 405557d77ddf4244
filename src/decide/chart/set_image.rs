//! Chooses the run for `--set-image`, which writes the image to a Helm chart cluster's pod template
//! and then replaces the pods.

use super::template_run;
use crate::{
    decide::{
        facts::start_steps_done::has_set_its_image,
        run_choice::{
            choice::RunChoice,
            new_run::Beginning,
            refusal::{Refusal, unfinished_run},
            target_image::derive_from_current,
        },
    },
    model::{
        advice::command::Command,
        kubernetes::workload::Workload,
        names::ClusterRef,
        run::record::{RunRecord, TemplateImage},
        version::Version,
    },
};

/// Chooses the run, taking into account the template's owner and any unfinished run.
pub(super) fn choose_run(
    version: &Version,
    image: Option<&str>,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    let reference = &cluster.reference;
    if let Some(run) = stored.filter(|run| run.is_restart()) {
        return Err(unfinished_run(run, reference));
    }
    if let Some(owner) = cluster.template_owner().filter(|owner| owner.reverts()) {
        let why = format!(
            "{owner} manages the template of {reference} and would revert the image during the \
             upgrade"
        );
        return Err(Refusal::new(why).hint(format!(
            "{}, then run this command without --set-image or --image",
            beginning.describe_image_change(version)
        )));
    }
    let voters = template_run::observed_statefulset(beginning)?;
    if let Some(run) = stored.filter(|run| has_set_its_image(run, voters))
        && run.target.version == *version
        && image.is_none_or(|image| image == run.target.image)
    {
        return Ok(RunChoice::resumed(run.clone()));
    }
    if let Some(run) = stored.filter(|run| has_foreign_image_change(run, voters)) {
        return Err(refuse_foreign_image_change(run, voters, reference));
    }
    // If the current tag is not a version, no image can be derived and the user must specify one.
    let present = cluster.spec.version.parse::<Version>().ok();
    let image = image.map(ToOwned::to_owned).or_else(|| {
        let present = present.as_ref()?;
        derive_from_current(cluster, beginning.observed, present, version)
    });
    let before = || {
        let run = stored.filter(|run| run.from == *version)?;
        run.from_image.clone()
    };
    let image = image.or_else(before).unwrap_or_default();
    if voters.image.as_ref() == Some(&image) {
        return template_run::choose_run(Some(version), None, stored, beginning);
    }
    let target = template_run::pin_target(version.clone(), image, voters, beginning);
    let (mut run, resumed) = if let Some(run) = stored {
        (template_run::retarget(run, target, beginning)?, true)
    } else {
        let left = template_run::starting_version(voters.pods.iter(), version, beginning)?;
        let (from, from_image) = left.unwrap_or_else(|| (version.clone(), voters.image.clone()));
        (
            template_run::new_record(from, from_image, target, beginning),
            false,
        )
    };
    run.template_image = Some(TemplateImage::Pending);
    Ok(RunChoice::Run {
        run: Box::new(run),
        resumed,
    })
}

/// Whether another client has changed the template's image since the run stopped. A user or
/// pipeline that repeats the same command may be unaware of that change.
fn has_foreign_image_change(run: &RunRecord, voters: &Workload) -> bool {
    run.target.revision.as_ref() != Some(&voters.update_revision)
        && !run.target.is_image(voters.image.as_deref())
        && !has_set_its_image(run, voters)
}

fn refuse_foreign_image_change(run: &RunRecord, voters: &Workload, on: &ClusterRef) -> Refusal {
    let ClusterRef { namespace, name } = on;
    let who = voters.template_by.as_deref().unwrap_or("another client");
    let image = voters.image.as_deref().unwrap_or("nothing");
    Refusal::new(format!(
        "{who} has set the template's image to {image} since run {} stopped",
        run.id
    ))
    .run(
        "To continue with the current template",
        Command::baoctl("resume", on),
    )
    .run(
        "To restore the run's image, run this and then repeat your command",
        Command::kubectl(namespace, "set image")
            .arg(format!("statefulset/{name}"))
            .arg(format!("openbao={}", run.target.image)),
    )
}
