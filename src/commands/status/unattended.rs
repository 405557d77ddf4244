//! Adds the result of the last unattended command to a status, and any fault of its CronJob or Job.

use super::Report;
use crate::{
    commands::connect::session::Session,
    decide::assessment::runner_problem,
    model::{assessment::Problem, last_result::StoredResult, next_step::NextStep, runner::Runner},
    ports::{Clock, of_requests, within, within_or},
};

pub(super) async fn report<T, C: Clock + 'static>(session: &Session<T, C>, report: &mut Report) {
    let (kube, clock) = (&session.kubernetes.kube, &session.kubernetes.clock);
    let limit = of_requests(session.kubernetes.request_timeout);
    // A run stores its result before it exits, so this order never finds an exit without its result.
    let runner = within_or(clock, limit, kube.runner(), |_| Runner::default()).await;
    let stored = kube.stored_result::<StoredResult>(StoredResult::ANNOTATION);
    let Ok(stored) = within(clock, limit, stored).await else {
        return;
    };
    let mut objects = None;
    if stored.as_ref().is_some_and(|it| it.objects.is_some()) {
        objects = within_or(clock, limit, kube.objects_of_result(), |_| None).await;
    }
    let mut result = stored.map(|it| it.for_objects(objects.as_ref()));
    let (assessment, cluster) = (&mut report.assessment, &session.cluster.reference);
    let problem = runner_problem(&runner, result.as_ref(), cluster, clock.wall());
    if let (Some(timer), None, None) = (&runner.timer, &result, &problem)
        && timer.succeeded_at.is_none()
    {
        let note = format!("baoctl's CronJob {} has not finished a run yet", timer.name);
        assessment.notes.push(note);
    }
    if let Some(result) = &mut result {
        let shown = assessment.problems.iter().flat_map(Problem::advice);
        let shown: Vec<NextStep> = shown.chain(report.status.next_steps.clone()).collect();
        result.next_steps = assessment.permitted(&result.next_steps);
        let is_shown = |step: &NextStep| shown.iter().any(|it| it.description == step.description);
        result.next_steps.retain(|it| !is_shown(it));
    }
    assessment.problems.extend(problem);
    assessment.last_result = result;
}
