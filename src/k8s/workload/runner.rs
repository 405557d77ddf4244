//! Reads the CronJobs and Jobs that run an unattended upgrade. They are recognized by their
//! arguments, so that every release of baoctl's chart, and a Job of the user's own, is found.

use std::cmp::Reverse;

use futures::future::join_all;
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    batch::v1::{CronJob, Job, JobSpec},
    core::v1::{
        ContainerStateTerminated, ContainerStatus, PersistentVolumeClaim, Pod, PodCondition,
        PodStatus,
    },
};
use kube::{ResourceExt as _, api::ListParams};

use super::own_job::is_hook;
use crate::{
    k8s::{
        adapter::Kube,
        client::errors::{capped, one_line},
        names::is_name,
    },
    model::{
        kubernetes::runner::{self, Exit, JobEnd, JobKind, JobPod, PodState, Runner, Timer},
        text::redact::redacted,
    },
    ports::Clock,
};

/// The oldest of these still shows how the last run has ended, even beside the Job that binds the claim.
const MOST_JOBS: usize = 3;
const MOST_LINES: usize = 6;
const WIDTH: usize = 600;

impl<C: Clock + 'static> Kube<C> {
    /// What cannot be read is left out.
    pub(crate) async fn runner(&self) -> Runner {
        let timers = self.api::<CronJob>();
        let jobs = self.api::<Job>();
        let all = ListParams::default();
        let (timers, jobs) = futures::join!(timers.list(&all), jobs.list(&all));
        let timers = timers.map_or_else(|_| Vec::new(), |it| it.items);
        let mut jobs = jobs.map_or_else(|_| Vec::new(), |it| it.items);
        let own = Some(&self.reference.name);
        let namespace = &self.reference.namespace;
        let of_timer = |it: &CronJob| cluster_of(it.spec.job_template.spec.as_ref()?, namespace);
        let of_job = |it: &Job| cluster_of(it.spec.as_ref()?, namespace);
        let mut named = timers.iter().filter_map(of_timer);
        let other = named.next().or_else(|| jobs.iter().find_map(of_job));
        let timer = timers.iter().find(|it| of_timer(it).as_ref() == own);
        let binds = timer.map(|it| format!("{}-bind-", it.name_any()));
        let is_binding = |it: &Job| {
            end(it).is_none() && binds.as_ref().is_some_and(|b| it.name_any().starts_with(b))
        };
        jobs.retain(|it| of_job(it).as_ref() == own || is_binding(it));
        jobs.sort_by_key(|it| (end(it).is_some(), Reverse(it.creation_timestamp())));
        jobs.truncate(MOST_JOBS);
        jobs.sort_by_key(|it| Reverse(it.creation_timestamp()));
        let mut runner = Runner::default();
        if let Some(timer) = timer {
            runner.timer = Some(self.timer(timer).await);
        } else if let Some(other) = other.filter(|it| Some(it) != own) {
            let found = self.api::<StatefulSet>().get_opt(&other).await;
            runner.wrong_cluster = matches!(found, Ok(None)).then_some(other);
        }
        let jobs = join_all(jobs.iter().map(|it| self.runner_job(it))).await;
        runner.jobs = jobs.into_iter().flatten().collect();
        runner
    }

    async fn timer(&self, timer: &CronJob) -> Timer {
        let status = timer.status.clone().unwrap_or_default();
        Timer {
            name: timer.name_any(),
            schedule: capped(&timer.spec.schedule, WIDTH),
            is_suspended: timer.spec.suspend == Some(true),
            scheduled_at: status.last_schedule_time.map(|it| it.0),
            succeeded_at: status.last_successful_time.map(|it| it.0),
            warnings: self.warnings_about(&timer.uid().unwrap_or_default()).await,
        }
    }

    async fn unbound_claim(&self, pod: &Pod) -> Option<PodState> {
        let mut volumes = pod.spec.as_ref()?.volumes.iter().flatten();
        let name = &volumes
            .find_map(|it| it.persistent_volume_claim.as_ref())?
            .claim_name;
        // The printed Role may only list claims.
        let named = ListParams::default().fields(&format!("metadata.name={name}"));
        let claim = self
            .api::<PersistentVolumeClaim>()
            .list(&named)
            .await
            .ok()?
            .items
            .pop()?;
        if !claim.spec.iter().all(|it| it.volume_name.is_none()) {
            return None;
        }
        let uid = claim.uid()?;
        let warning = self.warnings_about(&uid).await.into_iter().next()?;
        Some(PodState::Unbound(name.clone(), warning))
    }

    async fn runner_job(&self, job: &Job) -> Option<runner::Job> {
        let uid = job.uid()?;
        let mut read = runner::Job {
            name: job.name_any(),
            kind: match cluster_of(job.spec.as_ref()?, &self.reference.namespace) {
                None => JobKind::Binding,
                Some(_) if is_hook(job) => JobKind::Hook,
                Some(_) => JobKind::Run,
            },
            created: job.creation_timestamp()?.0,
            end: end(job),
            pods: Vec::new(),
            warnings: Vec::new(),
        };
        if read.end == Some(JobEnd::Succeeded) {
            return Some(read);
        }
        let own = ListParams::default().labels(&format!("controller-uid={uid}"));
        let mut pods = self.api::<Pod>().list(&own).await.ok()?.items;
        pods.sort_by_key(|it| Reverse(it.creation_timestamp()));
        let containers = &job.spec.as_ref()?.template.spec.as_ref()?.containers;
        for pod in &pods {
            let Some(mut state) = state(pod, &containers.first()?.name) else {
                continue;
            };
            if let PodState::Pending(reasons) = &mut state {
                let warnings = self.warnings_about(&pod.uid()?).await;
                // The scheduler's complaint about an unbound claim outlives the binding.
                let current = warnings.iter().find(|it| it.reason != "FailedScheduling");
                let current = if reasons.is_empty() { current } else { None };
                reasons.extend(current.map(ToString::to_string));
                state = self.unbound_claim(pod).await.unwrap_or(state);
            }
            let name = pod.name_any();
            read.pods.push(JobPod { name, state });
        }
        if (read.pods.iter()).all(|it| matches!(it.state, PodState::Exited(_))) {
            read.warnings = self.warnings_about(&uid).await;
        }
        Some(read)
    }
}

/// The cluster in `namespace` that the Job upgrades unattended.
fn cluster_of(job: &JobSpec, namespace: &str) -> Option<String> {
    let container = job.template.spec.as_ref()?.containers.first()?;
    let words = container.command.iter().chain(&container.args).flatten();
    let words: Vec<&str> = words.flat_map(|it| it.splitn(2, '=')).collect();
    let after = |first: &[&str]| {
        let pair = words.windows(2).find(|it| first.contains(&it[0]));
        pair.map(|it| it[1])
    };
    let is_here = after(&["-n", "--namespace"]).is_none_or(|it| it == namespace);
    let name = after(&["rolling", "bluegreen"]).filter(|it| is_name(it))?;
    (is_here && words.contains(&"--unattended")).then(|| name.to_owned())
}

fn end(job: &Job) -> Option<JobEnd> {
    let conditions = job.status.as_ref()?.conditions.iter().flatten();
    let mut met = conditions.filter(|it| it.status == "True");
    met.find_map(|it| match it.type_.as_str() {
        "Complete" => Some(JobEnd::Succeeded),
        "Failed" => Some(JobEnd::Failed),
        _ => None,
    })
}

/// Returns `None` for a pod that has ended before baoctl started.
fn state(pod: &Pod, container: &str) -> Option<PodState> {
    let status = pod.status.as_ref()?;
    let all = status.container_statuses.as_deref().unwrap_or_default();
    let own = all.iter().find(|it| it.name == container);
    let own = own.and_then(|it| it.state.as_ref());
    let node = pod.spec.as_ref()?.node_name.clone();
    if let Some(node) = node
        && is_unreported(status)
    {
        return Some(PodState::Unreported(node));
    }
    let is_running = |it: &&ContainerStatus| it.state.iter().any(|it| it.running.is_some());
    if let Some(ended) = own.and_then(|it| it.terminated.as_ref()) {
        return Some(PodState::Exited(Exit {
            code: ended.exit_code,
            at: ended.finished_at.as_ref()?.0,
            lines: last_lines(ended),
            sidecars: (all.iter().filter(is_running).map(|it| it.name.clone())).collect(),
        }));
    }
    if status.phase.as_deref() == Some("Failed") {
        return None;
    }
    if own.is_some_and(|it| it.running.is_some()) {
        return Some(PodState::Running);
    }
    let containers = status.init_container_statuses.iter().flatten().chain(all);
    let waiting = containers.filter_map(|it| it.state.as_ref()?.waiting.as_ref());
    let reasons = waiting.map(|it| (&it.reason, &it.message));
    let reasons = reasons.chain(unmet(status, "PodScheduled").map(|it| (&it.reason, &it.message)));
    let reasons = reasons.filter_map(|(reason, message)| {
        let text = format!("{}: {}", reason.as_ref()?, message.as_ref()?);
        Some(capped(&text, WIDTH))
    });
    Some(PodState::Pending(reasons.collect()))
}

fn unmet<'a>(status: &'a PodStatus, kind: &str) -> Option<&'a PodCondition> {
    let mut conditions = status.conditions.iter().flatten();
    conditions.find(|it| it.type_ == kind && it.status == "False")
}

/// The node controller marks a Ready pod of a lost node at once, and evicts any other five minutes later.
fn is_unreported(status: &PodStatus) -> bool {
    let mut reasons = status
        .conditions
        .iter()
        .flatten()
        .map(|it| it.reason.as_deref());
    matches!(status.phase.as_deref(), Some("Pending" | "Running"))
        && (unmet(status, "Ready").is_some() && unmet(status, "ContainersReady").is_none()
            || reasons.any(|it| it == Some("DeletionByTaintManager")))
}

/// An unattended command repeats its reason after `failed: `. A usage error begins with its own.
fn last_lines(ended: &ContainerStateTerminated) -> Vec<String> {
    let message = redacted(ended.message.as_deref().unwrap_or_default());
    let lines: Vec<&str> = message.lines().filter(|it| !it.trim().is_empty()).collect();
    let begins = |it: &&str| it.starts_with("failed: ") || it.starts_with("error: ");
    let first = lines.iter().rposition(begins);
    let first = first.unwrap_or(lines.len().saturating_sub(MOST_LINES));
    let is_cause = |it: &&String| !["Error", "Completed"].contains(&it.as_str());
    let reason = ended.reason.iter().filter(is_cause).map(String::as_str);
    let lines = lines[first..].iter().copied();
    // The command that shows these lines is the one that they would suggest.
    let lines = lines.take_while(|it| !it.starts_with(runner::SEE_STATUS));
    let all = reason.chain(lines.take(MOST_LINES));
    all.map(|it| one_line(it, WIDTH)).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_job_is_recognized_by_its_arguments() {
        for (words, cluster) in [
            (
                "upgrade rolling prod --namespace=vault --unattended",
                Some("prod"),
            ),
            ("upgrade rolling prod --unattended", Some("prod")),
            ("upgrade bluegreen prod --unattended", Some("prod")),
            ("upgrade rolling prod -n other --unattended", None),
            ("upgrade rolling prod --yes", None),
            ("upgrade rolling --unattended", None),
        ] {
            let container =
                json!({ "name": "baoctl", "args": words.split(' ').collect::<Vec<_>>() });
            let job = from_value(json!({ "template": { "spec": { "containers": [container] } } }));
            let found = cluster_of(&job.expect("a Job"), "vault");
            assert_eq!(found.as_deref(), cluster, "{words}");
        }
    }
}
