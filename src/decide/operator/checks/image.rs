//! Checks of the server image in a cluster that verifies images.

use crate::{
    decide::{
        operator::template_waiver,
        platform,
        preflight::{Preflight, with_image},
    },
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        cluster::Cluster,
        operator::spec::ImageFailurePolicy,
    },
};

const VERIFICATION: CheckId = CheckId::ImageVerification;

const PINNED: CheckId = CheckId::ImagePinned;

/// The passing finding that both image checks share. Returns `None` if the checks have to look
/// further, because the cluster verifies images and baoctl itself would write a new image.
fn without_unverified_write(
    id: CheckId,
    preflight: &Preflight<'_>,
    cluster: &Cluster,
) -> Option<Finding> {
    let run = preflight.run;
    let mut templates = preflight.survey.observed.workloads();
    let is_back = run.abandoned.is_some()
        && (run.kind().changes_membership() || run.from_image.as_ref() == Some(&run.target.image));
    let why = if !cluster.verifies_images() {
        "the cluster does not verify images"
    } else if platform::checks::is_rendered_by_operator(preflight, cluster) {
        "the operator verifies the image and pins its digest"
    } else if is_back || templates.any(|it| run.target.is_image(it.image.as_deref())) {
        "the run introduces no new image"
    } else {
        return None;
    };
    Some(Finding::pass(id, why))
}

pub(crate) fn verification(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    let policy = preflight.survey.image_failure_policy;
    let image = &preflight.run.target.image;
    let only_warns = cluster.verifies_images() && policy == ImageFailurePolicy::Warn;
    if only_warns && platform::checks::is_rendered_by_operator(preflight, cluster) {
        let message = format!(
            "the operator checks the signature of {image}, but the upgrade continues if that \
             fails, because spec.imageVerification.failurePolicy is Warn"
        );
        return Finding::warn(VERIFICATION, message)
            .remedy("To halt on a failed verification, set the policy to Block");
    }
    without_unverified_write(VERIFICATION, preflight, cluster).unwrap_or_else(|| {
        if only_warns {
            let message = format!(
                "this run writes {image} to a StatefulSet without checking its signature, which \
                 spec.imageVerification.failurePolicy: Warn allows"
            );
            return Finding::warn(VERIFICATION, message).remedy(
                "To check the image, use `cosign verify` and the key or identity of \
                 spec.imageVerification",
            );
        }
        let message = format!(
            "the cluster requires image verification, but this run writes {image} to a \
             StatefulSet without the operator, and baoctl does not verify signatures"
        );
        Finding::fail(VERIFICATION, message).run(
            "Verify the image with `cosign verify` and the key or identity of \
             spec.imageVerification. Then put its digest in IMAGE, as REPOSITORY@sha256:DIGEST",
            with_image(preflight, "IMAGE").flag("--ignore-check", VERIFICATION),
        )
    })
}

pub(crate) fn check_pinned(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    if let Some(finding) = platform::checks::check_job_digests(preflight, cluster) {
        return finding;
    }
    let policy = preflight.survey.image_failure_policy;
    without_unverified_write(PINNED, preflight, cluster).unwrap_or_else(|| {
        let image = &preflight.run.target.image;
        if image.contains("@sha256:") {
            return Finding::pass(PINNED, "the image is pinned by digest");
        }
        let message = format!(
            "{image} has no digest. The operator would pin one after the run, which changes the \
             pod template again"
        );
        // With `failurePolicy: Warn`, a missing digest is only a warning if it is harmless for the
        // operator to pin one later. That holds if the user has accepted the resulting rollout, or
        // in a blue/green run, where green's `OnDelete` strategy prevents a rollout.
        let is_harmless =
            preflight.run.kind().changes_membership() || template_waiver::is_waived(preflight.run);
        let verdict = if policy == ImageFailurePolicy::Warn && is_harmless {
            Verdict::Warn
        } else {
            Verdict::Fail
        };
        Finding::new(PINNED, verdict, message).run(
            "Replace IMAGE with REPOSITORY@sha256:DIGEST, and run",
            with_image(preflight, "IMAGE"),
        )
    })
}
