//! Selects the part that a platform adds to a shared preflight check. `preflight::evaluate` selects whole checks.

use crate::{
    decide::{
        operator::{
            checks::{pending_spec, target},
            partition::checks::green_services,
        },
        preflight::Preflight,
    },
    model::{
        check::finding::Finding,
        kubernetes::service::{Service, TrackedService},
        run::{action::Action, run_kind::RunKind},
        survey::DryRun,
    },
};

/// Fails a version or an image that baoctl could run, but that the template's owner would not accept.
pub(crate) fn check_target(preflight: &Preflight<'_>) -> Option<Finding> {
    match preflight.run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) => target::check_spelling(preflight),
    }
}

/// Returns `usual`, unless a change that the template's owner has yet to render would fail the same check.
pub(crate) fn check_unrendered(preflight: &Preflight<'_>, usual: Finding) -> Finding {
    match preflight.run.kind() {
        RunKind::Chart(_) => usual,
        RunKind::Partition(_) => pending_spec::refuse_fatal_change(preflight, usual),
    }
}

/// Fails if a Service would not reach the pods of a new StatefulSet.
pub(crate) fn check_services(
    preflight: &Preflight<'_>,
    services: &[Service],
    tracked: &[TrackedService],
) -> Option<Finding> {
    match preflight.run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) => green_services::check_revisions(preflight, services, tracked)
            .or_else(|| green_services::check_labels(preflight, tracked)),
    }
}

/// Whether [`check_services`] reports this dry run.
pub(crate) fn reports_dry_run(preflight: &Preflight<'_>, action: &Action, answer: &DryRun) -> bool {
    match preflight.run.kind() {
        RunKind::Chart(_) => false,
        RunKind::Partition(_) => green_services::is_reported(action, answer),
    }
}
