//! Checks that the operator accepts the spelling of the target.

use crate::{
    decide::{
        facts::target_reached::asks_for_target,
        operator::target_spelling,
        preflight::{Preflight, with_image},
    },
    model::check::{CheckId, finding::Finding},
};

/// A run that is under way must be able to end, and a restart writes no spec.
pub(crate) fn check_spelling(preflight: &Preflight<'_>) -> Option<Finding> {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let cluster = observed.cluster.known()?;
    let is_declared = asks_for_target(run, cluster);
    if !cluster.operator()?.profile.validates_target()
        || run.is_restart()
        || run.abandoned.is_some()
        || preflight.resuming && is_declared
    {
        return None;
    }
    let (why, version) = target_spelling::obstacle(run, observed)?;
    let finding = Finding::fail(CheckId::VersionImageTag, why);
    let image = match &run.target.image {
        image if image.contains('@') => image.clone(),
        image => format!("{image}@sha256:DIGEST"),
    };
    if is_declared {
        return Some(finding.remedy(format!(
            "Set spec.version to {version} and spec.image to {image}, and repeat this command"
        )));
    }
    let mut accepted = run.clone();
    accepted.target.version = version;
    let accepted = &Preflight {
        run: &accepted,
        ..*preflight
    };
    Some(if run.target.image == image {
        finding.run(
            "To upgrade without that suffix",
            with_image(accepted, &image),
        )
    } else {
        finding.run(
            format!(
                "The operator accepts any tag with a digest. Replace IMAGE with {image}, and run"
            ),
            with_image(accepted, "IMAGE"),
        )
    })
}
