//! Diagnoses a CronJob or Job of baoctl that cannot report its own fault.

use jiff::{SignedDuration, Timestamp};

use crate::decide::facts::out_of_service;
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    assessment::{Problem, ProblemId},
    kubernetes::{
        runner::{Exit, Job, JobEnd, JobKind, PodState, Runner, Timer},
        warning::Warning,
    },
    names::ClusterRef,
    run::last_result::LastResult,
};

/// A pod waits this long for its claim, and a Job for the end of its pod, without a fault.
const USUAL_DELAY: SignedDuration = SignedDuration::from_secs(10);
const NOT_CREATED: &str = "FailedCreate";
const CORRECT: &str = "Correct that cause. For a pod's settings, see the values of baoctl's chart";

pub(crate) fn runner_problem(
    runner: &Runner,
    result: Option<&LastResult>,
    cluster: &ClusterRef,
    now: Timestamp,
) -> Option<Problem> {
    if let Some(other) = &runner.wrong_cluster {
        let message = format!("baoctl's Job upgrades the cluster {other}, which does not exist");
        let step = format!(
            "In baoctl's chart, set the value cluster to {}",
            cluster.name
        );
        return Some(problem(message).steps([NextStep::note(step)]));
    }
    let timer = runner.timer.as_ref();
    // A later Job shows that an earlier one blocks nothing.
    let mut unfinished = runner.jobs.iter().take_while(|it| it.end.is_none());
    timer
        .and_then(|it| starts_no_job(it, &runner.jobs, cluster))
        .or_else(|| unfinished.find_map(|it| stuck(it, cluster, now)))
        .or_else(|| failed_silently(runner, result, cluster))
}

fn problem(message: String) -> Problem {
    Problem::new(ProblemId::RunnerFailing, message)
}

fn refusal(warnings: &[Warning]) -> Option<&Warning> {
    warnings.iter().find(|it| it.reason == NOT_CREATED)
}

fn starts_no_job(timer: &Timer, jobs: &[Job], cluster: &ClusterRef) -> Option<Problem> {
    let name = &timer.name;
    if timer.is_suspended {
        let patch = Command::kubectl(&cluster.namespace, "patch cronjob").arg(name);
        let patch = patch.merge_patch(&serde_json::json!({ "spec": { "suspend": false } }));
        let message = format!("baoctl's CronJob {name} is suspended, so no change is applied");
        return Some(problem(message).steps([NextStep::run("To resume it", patch)]));
    }
    // The controller retries for a while, so a Job can be created after its scheduled time.
    let runs = jobs.iter().filter(|it| it.kind == JobKind::Run);
    let created = runs
        .map(|it| it.created)
        .chain(timer.scheduled_at)
        .chain(timer.succeeded_at);
    let last_run = created.max();
    let refusal = refusal(&timer.warnings).filter(|it| it.last_seen > last_run)?;
    Some(
        problem(format!(
            "baoctl's CronJob {name} could not create its last Job"
        ))
        .evidence([refusal.message.clone()])
        .steps([NextStep::note(CORRECT)]),
    )
}

fn stuck(job: &Job, cluster: &ClusterRef, now: Timestamp) -> Option<Problem> {
    let is_overdue = |since| now.duration_since(since) > USUAL_DELAY;
    let again = match job.kind {
        JobKind::Run => Some(NextStep::run(
            "Then delete the Job, which blocks later runs",
            Command::kubectl(&cluster.namespace, "delete job").arg(&job.name),
        )),
        JobKind::Hook => Some(NextStep::note(
            "Then terminate the sync in Argo CD, which waits for this Job, and sync again",
        )),
        JobKind::Binding => None,
    };
    let Some(pod) = job.pods.first() else {
        let message = format!("baoctl's Job {} cannot create its pod", job.name);
        let evidence = [refusal(&job.warnings)?.message.clone()];
        return Some(
            problem(message)
                .evidence(evidence)
                .steps([NextStep::note(CORRECT)])
                .steps(again),
        );
    };
    let name = &pod.name;
    Some(match &pod.state {
        PodState::Pending(reasons) if !reasons.is_empty() && is_overdue(job.created) => {
            problem(format!("baoctl's pod {name} cannot start"))
                .evidence(reasons.clone())
                .steps([NextStep::note(CORRECT)])
                .steps(again)
        }
        PodState::Unbound(claim, warning) if is_overdue(job.created) => problem(format!(
            "baoctl's pod {name} cannot start, because claim {claim} has no volume"
        ))
        .evidence([warning.to_string()])
        .steps([NextStep::run(
            "To change the value snapshots.storageClass, delete this empty claim, and then apply \
             the chart",
            Command::kubectl(&cluster.namespace, "delete persistentvolumeclaim").arg(claim),
        )])
        .steps(again),
        PodState::Unreported(node) => problem(format!(
            "baoctl's pod {name} is on the node {node}, which does not report, so no later run \
             starts"
        ))
        .steps([out_of_service::taint(
            &format!(
                "Unless {node} returns soon, confirm that it is powered off. Then release its pods"
            ),
            [node.as_str()],
        )]),
        PodState::Exited(exit) if !exit.sidecars.is_empty() && is_overdue(exit.at) => {
            let sidecars = exit.sidecars.join(", ");
            let advice = "Let your mesh inject a native sidecar, or opt out with the value \
                          podLabels or podAnnotations of baoctl's chart";
            problem(format!(
                "baoctl has exited, but the sidecar {sidecars} keeps its pod {name} running"
            ))
            .steps([NextStep::note(advice)])
            .steps(again)
        }
        _ => return None,
    })
}

fn last_exit(job: &Job) -> Option<&Exit> {
    job.pods.iter().find_map(|it| match &it.state {
        PodState::Exited(exit) => Some(exit),
        _ => None,
    })
}

/// Whether the termination message has the stored reason. Both are shortened and lose their whitespace differently.
fn has_reason(exit: &Exit, result: Option<&LastResult>) -> bool {
    let letters =
        |text: &str| -> String { text.chars().filter(|it| it.is_alphanumeric()).collect() };
    let reason = letters(
        result
            .and_then(|it| it.reason.as_deref())
            .unwrap_or_default(),
    );
    let start: String = reason.chars().take(200).collect();
    // A Job of the user's own may have no termination message.
    exit.lines.is_empty() || letters(&exit.lines.concat()).contains(&start)
}

/// A run stores no result if it cannot reach the API server, has a wrong flag, or is killed.
fn failed_silently(
    runner: &Runner,
    result: Option<&LastResult>,
    cluster: &ClusterRef,
) -> Option<Problem> {
    let is_later = |at| result.is_some_and(|it| it.since > at);
    let code = result.map_or(0, |it| i32::from(it.exit_code.number()));
    let mut jobs = runner.jobs.iter();
    if let Some(job) = jobs.find(|it| it.end.is_some() || last_exit(it).is_some()) {
        let name = &job.name;
        return match last_exit(job) {
            Some(exit)
                if exit.code == 0
                    || exit.code == code && has_reason(exit, result)
                    || is_later(exit.at) =>
            {
                None
            }
            Some(exit) => Some(
                problem(format!(
                    "baoctl's Job {name} has exited with code {}, and could not store its result",
                    exit.code
                ))
                .evidence(exit.lines.clone())
                .steps(exit.lines.iter().any(|it| it == "OOMKilled").then(|| {
                    NextStep::note(
                        "Raise the memory limit in the value resources of baoctl's chart",
                    )
                })),
            ),
            None if job.end == Some(JobEnd::Succeeded) || is_later(job.created) => None,
            None => Some(
                problem(format!("baoctl's Job {name} has failed without a result"))
                    .evidence(job.warnings.iter().take(2).map(ToString::to_string)),
            ),
        };
    }
    // The Job has expired.
    if !runner.jobs.is_empty() {
        return None;
    }
    let timer = runner.timer.as_ref()?;
    let at = timer
        .scheduled_at
        .filter(|it| Some(*it) > timer.succeeded_at)?;
    let create = Command::kubectl(&cluster.namespace, "create job")
        .arg(format!("{}-manual", timer.name))
        .arg(format!("--from=cronjob/{}", timer.name));
    (code == 0 && !is_later(at)).then(|| {
        problem(format!("baoctl's run at {at} has ended without a result"))
            .steps([NextStep::run("To repeat it now", create)])
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{exit_code::ExitCode, kubernetes::runner::JobPod};

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).expect("a time")
    }

    fn job(end: Option<JobEnd>, state: Option<PodState>) -> Job {
        let name = || "run".to_owned();
        Job {
            name: name(),
            kind: JobKind::Run,
            created: at(100),
            end,
            pods: Vec::from_iter(state.map(|state| JobPod {
                name: name(),
                state,
            })),
            warnings: Vec::new(),
        }
    }

    fn failed(code: i32, reason: &str) -> Job {
        let lines = vec![format!("failed: {reason}")];
        let sidecars = Vec::new();
        let exit = Exit {
            code,
            at: at(110),
            lines,
            sidecars,
        };
        job(Some(JobEnd::Failed), Some(PodState::Exited(exit)))
    }

    /// `result` is the stored exit code, and its time.
    fn message(timer: Timer, jobs: &[Job], result: (ExitCode, i64), now: i64) -> Option<String> {
        let runner = Runner {
            timer: Some(timer),
            jobs: jobs.to_vec(),
            wrong_cluster: None,
        };
        let result = LastResult {
            since: at(result.1),
            exit_code: result.0,
            reason: Some("sealed".to_owned()),
            is_outdated: false,
            next_steps: Vec::new(),
        };
        let cluster = ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        };
        runner_problem(&runner, Some(&result), &cluster, at(now)).map(|it| it.message)
    }

    #[test]
    fn a_job_is_reported_only_if_it_is_stuck_or_the_result_does_not_explain_it() {
        let pending = job(
            None,
            Some(PodState::Pending(vec!["Unschedulable".to_owned()])),
        );
        let running = job(None, Some(PodState::Running));
        let succeeded = job(Some(JobEnd::Succeeded), None);
        let green = (ExitCode::Ok, 0);
        let red = (ExitCode::PreflightFailed, 0);
        for (jobs, result, now, says) in [
            (vec![pending.clone()], green, 105, ""),
            (vec![pending.clone()], green, 200, "cannot start"),
            (vec![succeeded.clone(), pending], green, 200, ""),
            (vec![failed(3, "sealed")], red, 200, ""),
            (vec![failed(3, "another cause")], red, 200, "code 3"),
            (vec![failed(137, "")], red, 200, "code 137"),
            (vec![running, failed(2, "")], green, 200, "code 2"),
            (vec![failed(2, "")], (ExitCode::Ok, 150), 200, ""),
            (vec![succeeded, failed(2, "")], green, 200, ""),
            (
                vec![job(Some(JobEnd::Failed), None)],
                green,
                200,
                "without a result",
            ),
        ] {
            let found = message(Timer::default(), &jobs, result, now).unwrap_or_default();
            assert!(
                found.contains(says) && found.is_empty() == says.is_empty(),
                "{jobs:?}: {found}"
            );
        }
    }

    #[test]
    fn a_cron_job_is_reported_until_a_later_run_starts_or_explains_itself() {
        let timer = |succeeded, refused: Option<i64>| Timer {
            scheduled_at: Some(at(100)),
            succeeded_at: Some(at(succeeded)),
            warnings: Vec::from_iter(refused.map(|it| Warning {
                reason: NOT_CREATED.to_owned(),
                message: "denied".to_owned(),
                last_seen: Some(at(it)),
            })),
            ..Timer::default()
        };
        for (timer, code, says) in [
            (timer(110, None), ExitCode::Ok, ""),
            (timer(110, Some(50)), ExitCode::Ok, ""),
            (timer(110, Some(105)), ExitCode::Ok, ""),
            (timer(110, Some(400)), ExitCode::Ok, "could not create"),
            (timer(10, None), ExitCode::Ok, "without a result"),
            (timer(10, None), ExitCode::Paused, ""),
        ] {
            let found = message(timer, &[], (code, 0), 1000).unwrap_or_default();
            assert!(
                found.contains(says) && found.is_empty() == says.is_empty(),
                "{says}: {found}"
            );
        }
    }
}
