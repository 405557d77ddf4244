//! Selects the part that a platform adds to a shared preflight check. `preflight::evaluate` selects whole checks.

use crate::{
    decide::{
        operator::{
            checks::{pending_spec, target},
            on_delete,
            partition::checks::{green_services, job_images, template},
        },
        preflight::Preflight,
    },
    model::{
        check::finding::Finding,
        cluster::Cluster,
        kubernetes::service::{Service, TrackedService},
        operator::OperatorCluster,
        run::{action::Action, run_kind::RunKind},
        survey::DryRun,
    },
};

/// Fails a version or an image that baoctl could run, but that the template's owner would not accept.
pub(crate) fn check_target(preflight: &Preflight<'_>) -> Option<Finding> {
    match preflight.run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) | RunKind::OnDelete(_) => target::check_spelling(preflight),
    }
}

/// Returns `usual`, unless a change that the template's owner has yet to render would fail the same check.
pub(crate) fn check_unrendered(preflight: &Preflight<'_>, usual: Finding) -> Finding {
    match preflight.run.kind() {
        RunKind::Chart(_) => usual,
        RunKind::Partition(_) | RunKind::OnDelete(_) => {
            pending_spec::refuse_fatal_change(preflight, usual)
        }
    }
}

/// Fails if a Service would not reach the pods of a new StatefulSet.
pub(crate) fn check_services(
    preflight: &Preflight<'_>,
    services: &[Service],
    tracked: &[TrackedService],
) -> Option<Finding> {
    match preflight.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => None,
        RunKind::Partition(_) => green_services::check_revisions(preflight, services, tracked)
            .or_else(|| green_services::check_labels(preflight, tracked)),
    }
}

/// Whether [`check_services`] reports this dry run.
pub(crate) fn reports_dry_run(preflight: &Preflight<'_>, action: &Action, answer: &DryRun) -> bool {
    match preflight.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => false,
        RunKind::Partition(_) => green_services::is_reported(action, answer),
    }
}

/// Whether the operator writes the run's image to the template, and so verifies it.
pub(crate) fn is_rendered_by_operator(preflight: &Preflight<'_>, cluster: &Cluster) -> bool {
    match preflight.run.kind() {
        RunKind::Chart(_) => false,
        RunKind::Partition(_) => template::is_rendered_by_operator(preflight, cluster),
        RunKind::OnDelete(_) => {
            on_delete::publication::is_due(preflight.run, &preflight.survey.observed)
        }
    }
}

/// Fails if a Job of the run would get an image without a digest.
pub(crate) fn check_job_digests(preflight: &Preflight<'_>, cluster: &Cluster) -> Option<Finding> {
    match preflight.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => None,
        RunKind::Partition(_) => job_images::check_digests(preflight, cluster),
    }
}

/// The check of how the pod template gets the target.
pub(crate) fn check_template(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    match preflight.run.kind() {
        RunKind::Chart(_) | RunKind::Partition(_) => template::template(preflight, cluster),
        RunKind::OnDelete(_) => on_delete::checks::template(preflight, cluster),
    }
}

/// The check of the Jobs that the run creates.
pub(crate) fn check_jobs(
    preflight: &Preflight<'_>,
    cluster: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    match preflight.run.kind() {
        RunKind::Chart(_) | RunKind::Partition(_) => {
            job_images::check(preflight, cluster, operator)
        }
        RunKind::OnDelete(_) => on_delete::checks::jobs(preflight),
    }
}
