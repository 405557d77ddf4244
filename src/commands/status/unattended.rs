//! Adds the result of the last unattended command to a status, and any fault of its CronJob or Job.

use super::Report;
use crate::{
    commands::connect::session::{KubeSession, Session},
    decide::assessment::runner_problem,
    model::{
        advice::next_step::NextStep,
        assessment::Problem,
        exit_code::ExitCode,
        kubernetes::runner::{Runner, Timer},
        run::last_result::{LastResult, StoredResult},
    },
    ports::{Clock, of_requests, within, within_or},
};

/// The CronJob and the Jobs of the unattended commands, and the result of the last one.
pub(super) struct Runs {
    runner: Runner,
    result: Option<LastResult>,
}

/// Returns `None` if the result cannot be read.
pub(super) async fn read<C: Clock + 'static>(kubernetes: &KubeSession<C>) -> Option<Runs> {
    let kube = &kubernetes.kube;
    let clock = &kubernetes.clock;
    let limit = of_requests(kubernetes.request_timeout);
    // A run stores its result before it exits, so this order never finds an exit without its result.
    let runner = within_or(clock, limit, kube.runner(), |_| Runner::default()).await;
    let stored = kube.stored_result::<StoredResult>(StoredResult::ANNOTATION);
    let stored = within(clock, limit, stored).await.ok()?;
    let mut objects = None;
    if stored.as_ref().is_some_and(|it| it.objects.is_some()) {
        objects = within_or(clock, limit, kube.objects_of_result(), |_| None).await;
    }
    let result = stored.map(|it| it.for_objects(objects.as_ref()));
    Some(Runs { runner, result })
}

pub(super) fn report<T, C: Clock>(
    session: &Session<T, C>,
    Runs { runner, mut result }: Runs,
    report: &mut Report,
) {
    let assessment = &mut report.assessment;
    let cluster = &session.cluster.reference;
    let problem = runner_problem(
        &runner,
        result.as_ref(),
        cluster,
        session.kubernetes.clock.wall(),
    );
    let template = report.status.template.as_ref();
    let has_outdated_config = template.is_some_and(|it| !it.outdated_config.is_empty());
    let is_pending = has_outdated_config || template.is_some_and(|it| !it.behind.is_empty());
    let is_unseen = is_pending
        && result
            .as_ref()
            .is_some_and(|it| it.exit_code == ExitCode::Ok);
    if problem.is_none() && report.status.run.is_none() {
        assessment
            .notes
            .extend(next_run(&runner, result.is_none(), is_unseen));
    }
    if let Some(result) = &mut result {
        if is_unseen || problem.is_some() {
            result.outdate();
        }
        // That run has refused this configuration, and knows better what it needs.
        if has_outdated_config
            && result.exit_code == ExitCode::PreflightFailed
            && !result.is_outdated
            && report.status.run.is_none()
            && assessment.problems.is_empty()
        {
            report.status.advise(Vec::new());
        }
        let shown = assessment.problems.iter().flat_map(Problem::advice);
        let shown: Vec<NextStep> = shown.chain(report.status.next_steps.clone()).collect();
        result.next_steps = assessment.permitted(&result.next_steps);
        let is_shown = |step: &NextStep| shown.iter().any(|it| it.description == step.description);
        result.next_steps.retain(|it| !is_shown(it));
    }
    assessment.problems.extend(problem);
    assessment.last_result = result;
}

/// Says what a user is waiting for, before the first result or after a commit.
fn next_run(runner: &Runner, is_first: bool, has_unseen_change: bool) -> Option<String> {
    const UNSEEN: &str = "no unattended run has applied the pending change";
    match &runner.timer {
        Some(Timer { name, schedule, .. }) if has_unseen_change => Some(format!(
            "{UNSEEN}; baoctl's CronJob {name} has the schedule \"{schedule}\""
        )),
        Some(timer) if is_first && timer.succeeded_at.is_none() => Some(format!(
            "baoctl's CronJob {} has not finished a run yet",
            timer.name
        )),
        None if has_unseen_change => {
            Some(format!("{UNSEEN}, and baoctl found no CronJob that will"))
        }
        _ => None,
    }
}
