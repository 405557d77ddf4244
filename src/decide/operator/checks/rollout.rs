//! Checks that the operator has no rollout in progress.

use crate::{
    decide::{operator::reconciliation, preflight::Preflight, run_choice::declared},
    model::{
        advice::next_step::NextStep,
        check::{CheckId, finding::Finding},
        kubernetes::workload::{UpdateStrategy, Workload},
    },
};

pub(crate) fn revisions_clean(preflight: &Preflight<'_>, workload: &Workload) -> Finding {
    const ID: CheckId = CheckId::WorkloadRevisionsClean;
    if preflight.resuming || preflight.intent.take_over {
        return Finding::skipped(
            ID,
            "two revisions are expected during an unfinished upgrade",
        );
    }
    if preflight.run.kind().changes_membership() {
        return Finding::skipped(
            ID,
            "the green StatefulSet is created from the template and replaces every pod",
        );
    }
    let odd: Vec<String> = workload
        .pods
        .iter()
        .filter(|pod| pod.revision != workload.update_revision)
        .map(|pod| format!("{} is at {}", pod.pod, pod.revision))
        .collect();
    if odd.is_empty() {
        Finding::pass(ID, workload.update_revision.clone())
    } else if preflight.run.is_restart()
        && declared::awaits_restart(&preflight.survey.observed, workload)
    {
        Finding::pass(ID, "the restart gives each pod the current template")
    } else if replaces_stopped_rollout(preflight, workload) {
        Finding::pass(
            ID,
            "the run replaces the pods of the operator's stopped rollout",
        )
    } else {
        Finding::fail(
            ID,
            format!(
                "the template is at revision {}, but {}",
                workload.update_revision,
                odd.join(", ")
            ),
        )
        .remedy("Wait for the current rollout to finish")
        .steps(preflight.survey.observed.cluster.known().map(|it| {
            NextStep::run(
                "To finish it with baoctl instead",
                declared::command_to_finish(it, &preflight.survey.observed),
            )
        }))
    }
}

/// Whether the operator has stopped a rollout that keeps the image, and the run gives every pod another. A
/// paused operator does not continue, and neither does one that defers a template (P45).
fn replaces_stopped_rollout(preflight: &Preflight<'_>, workload: &Workload) -> bool {
    let is_paused = reconciliation::find_unpaused(&preflight.survey.observed).is_none();
    let is_on_delete = workload.strategy == UpdateStrategy::OnDelete && !workload.operator_hold;
    (is_paused || is_on_delete || workload.has_deferred_template())
        && !workload.is_rolling()
        && !preflight.run.target.is_image(workload.image.as_deref())
        && workload.outdated().all(|pod| pod.image == workload.image)
}
