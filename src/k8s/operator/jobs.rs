//! Lists the operator's running Jobs for a cluster, and runs the Job that steps the leader down.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    batch::v1::{Job, JobStatus},
    core::v1::Pod,
};
use kube::{ResourceExt, api::ListParams};
use serde_json::{Value, json};

use super::{account::executor_image, partition::job_spec};
use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
        names,
    },
    model::{
        blue_green::hook::HookJob, cluster::Cluster, names::PodName, text::sanitize::sanitized,
    },
    ports::{Clock, PodEvidence, PortError, WriteMode},
};

/// How often to poll a Job that baoctl waits for.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The label that the Job controller puts on a pod to link it to its Job.
const CONTROLLER_UID: &str = "batch.kubernetes.io/controller-uid";

/// How many events, and how many log lines, the error of a step-down Job quotes.
const QUOTED: usize = 4;

/// The outcome of a Job, by the operator's own rules (`docs/facts/operator.md` P29).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobOutcome {
    Running,
    Succeeded,
    Failed,
}

pub(crate) fn outcome(status: Option<&JobStatus>) -> JobOutcome {
    let Some(status) = status else {
        return JobOutcome::Running;
    };
    let is_true = |kind: &str| {
        status
            .conditions
            .iter()
            .flatten()
            .any(|condition| condition.type_ == kind && condition.status == "True")
    };
    let count = |count: Option<i32>| count.unwrap_or_default();
    if is_true("Complete") || count(status.succeeded) > 0 {
        JobOutcome::Succeeded
    } else if is_true("Failed") || (count(status.failed) > 0 && count(status.active) == 0) {
        JobOutcome::Failed
    } else {
        JobOutcome::Running
    }
}

fn is_created_by(job: &Job, cron_job: &str) -> bool {
    let mut owners = job.metadata.owner_references.iter().flatten();
    owners.any(|owner| owner.kind == "CronJob" && owner.name == cron_job)
}

/// A snapshot Job whose pod cannot start never finishes, and downloads nothing.
fn is_stalled(job: &Job, now: Timestamp) -> bool {
    const STARTS: SignedDuration = SignedDuration::from_secs(30);
    job.status.as_ref().is_some_and(|it| it.ready == Some(0))
        && job
            .creation_timestamp()
            .is_some_and(|it| now.duration_since(it.0) > STARTS)
}

/// URL path of a Job.
pub(crate) fn path(namespace: &str, name: &str) -> String {
    format!("/apis/batch/v1/namespaces/{namespace}/jobs/{name}")
}

impl<C: Clock + 'static> Kube<C> {
    /// Returns the sorted names of the cluster's running Jobs: those of the operator, or the
    /// snapshot Jobs of a Helm chart cluster.
    pub(crate) async fn unfinished_jobs(&self) -> Result<Vec<String>, PortError> {
        self.watches.catch_up().await;
        let layout = self.layout();
        let cron_job = layout.snapshot_cron_job.as_ref();
        let jobs = if let Some(jobs) = self.watches.read(|kinds| kinds.jobs.copy.list()) {
            jobs
        } else {
            self.list::<Job>("jobs", &layout.job_selector).await?.0
        };
        let mut unfinished: Vec<String> = jobs
            .iter()
            .filter(|job| outcome(job.status.as_ref()) == JobOutcome::Running)
            // Ignore the hook Jobs that baoctl created.
            .filter(|job| !job.annotations().contains_key(HookJob::RUN))
            .filter(|job| {
                cron_job.is_none_or(|name| {
                    is_created_by(job, name) && !is_stalled(job, self.clock.wall())
                })
            })
            .map(|job| sanitized(&job.name_any(), 253))
            .collect();
        unfinished.sort();
        Ok(unfinished)
    }

    /// Runs the step-down Job and polls until it finishes. Unlike the adapter's other writes, this
    /// waits, because its caller treats the Job as a single action.
    pub(crate) async fn run_step_down_job(
        &self,
        cluster: &Cluster,
        leader: &PodName,
    ) -> Result<(), PortError> {
        let began = self.clock.monotonic();
        let name = job_spec::name(&cluster.reference.name, leader.as_str());
        let what = format!("job {name}");
        let path = path(&self.reference.namespace, &name);
        match wire::get::<Job>(&self.own, &what, &path).await? {
            // A Job for the same step-down is already running, so wait for it.
            Some(job) if outcome(job.status.as_ref()) == JobOutcome::Running => {}
            // Finished Jobs are kept for an hour. Do not mistake an old result for a new one.
            Some(job) => {
                self.remove_job(&what, &path, &job).await?;
                self.create_job(cluster, leader, &what).await?;
            }
            None => self.create_job(cluster, leader, &what).await?,
        }
        loop {
            let job = match wire::get::<Job>(&self.own, &what, &path).await {
                Ok(Some(job)) => job,
                Ok(None) => return Err(PortError::NotFound(what)),
                // The Job continues even if a poll fails.
                Err(error) if error.is_transient() => {
                    self.clock.sleep(POLL_INTERVAL).await;
                    continue;
                }
                Err(error) => return Err(error),
            };
            let waited = self.clock.monotonic().saturating_sub(began);
            let failure = match outcome(job.status.as_ref()) {
                JobOutcome::Running if waited < job_spec::TIMEOUT => {
                    self.clock.sleep(POLL_INTERVAL).await;
                    continue;
                }
                JobOutcome::Running => Some(format!(
                    "{what} did not finish in {} s",
                    job_spec::TIMEOUT.as_secs()
                )),
                JobOutcome::Failed => Some(format!("{what} failed")),
                JobOutcome::Succeeded => None,
            };
            let result = match failure {
                Some(failure) => Err(Box::pin(self.job_error(failure, &job)).await),
                None => Ok(()),
            };
            // A later upgrade by the operator would mistake a finished Job for its own (P6), and an
            // unfinished one could still move leadership.
            if let Err(error) = self.remove_job(&what, &path, &job).await {
                tracing::warn!(%error, "could not delete {what}");
            }
            return result;
        }
    }

    /// Adds the Job's newest events and log lines to `failure`.
    async fn job_error(&self, failure: String, job: &Job) -> PortError {
        let uid = job.uid().unwrap_or_default();
        let PodEvidence { events, log } = self.job_evidence(&uid, job_spec::CONTAINER).await;
        let log = &log[log.len().saturating_sub(QUOTED)..];
        let mut parts = vec![failure];
        parts.extend(events.iter().take(QUOTED).map(|it| format!("event: {it}")));
        parts.extend(log.iter().map(|it| format!("log: {it}")));
        PortError::other(parts.join("; "))
    }

    /// Collects the warning events and logs of a Job and its pods. Read errors are ignored.
    pub(super) async fn job_evidence(&self, uid: &str, container: &str) -> PodEvidence {
        // Include the Job's own events, which are the only ones if admission rejects the pod.
        let mut events = self.warnings_about(uid).await;
        let mut log = Vec::new();
        let params = ListParams::default().labels(&format!("{CONTROLLER_UID}={uid}"));
        if let Ok(pods) = self.api::<Pod>().list(&params).await {
            for pod in pods.items {
                events.extend(self.warnings_about(&pod.uid().unwrap_or_default()).await);
                log.extend(self.log(&pod.name_any(), container, false).await);
            }
        }
        PodEvidence { events, log }
    }

    async fn remove_job(&self, what: &str, path: &str, job: &Job) -> Result<(), PortError> {
        let uid = job.uid().unwrap_or_default();
        if self.uses_maintenance() {
            // The operator's admission policy allows the deletion only if the stored Job has the
            // maintenance annotation, so add it first.
            let body = json!({
                "metadata": {
                    "resourceVersion": job.resource_version(),
                    "annotations": { names::MAINTENANCE: "true" },
                },
            });
            wire::patch::<Value>(
                &self.locked,
                what,
                path,
                Patch::Merge,
                &body,
                WriteMode::Real,
            )
            .await?;
        }
        wire::delete(&self.locked, what, path, &uid, WriteMode::Real).await
    }

    async fn create_job(
        &self,
        cluster: &Cluster,
        leader: &PodName,
        what: &str,
    ) -> Result<(), PortError> {
        let image = match cluster
            .operator()
            .and_then(|it| it.spec.executor_image.as_ref())
        {
            Some(image) => image.clone(),
            None => executor_image(&self.own, self.operator.get(), self.group()).await?,
        };
        self.ensure_upgrade_account().await?;
        let pod = self.read_job_pod(cluster).await?;
        let mut job = job_spec::job(cluster, &pod, leader, &image, self.uses_maintenance());
        self.mark_owner(&mut job);
        let path = format!(
            "/apis/batch/v1/namespaces/{}/jobs",
            self.reference.namespace
        );
        wire::create::<Value>(&self.locked, what, &path, &job, WriteMode::Real)
            .await
            .map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(value: Value) -> JobStatus {
        serde_json::from_value(value).expect("a job status")
    }

    #[test]
    fn the_job_outcome_is_derived_from_its_counts_and_conditions() {
        assert_eq!(outcome(None), JobOutcome::Running);
        assert_eq!(
            outcome(Some(&status(json!({ "active": 1 })))),
            JobOutcome::Running
        );
        assert_eq!(
            outcome(Some(&status(json!({ "succeeded": 1 })))),
            JobOutcome::Succeeded
        );
        assert_eq!(
            outcome(Some(&status(json!({ "failed": 1, "active": 1 })))),
            JobOutcome::Running
        );
        assert_eq!(
            outcome(Some(&status(json!({ "failed": 1 })))),
            JobOutcome::Failed
        );
        let failed = json!({ "conditions": [{ "type": "Failed", "status": "True" }] });
        assert_eq!(outcome(Some(&status(failed))), JobOutcome::Failed);
    }
}
