//! Reads, creates and deletes the pre-promotion hook's Job, and finds out why it failed.

use k8s_openapi::api::batch::v1::Job;
use kube::ResourceExt;
use serde_json::{Value, json};

use super::{job_pod, job_pod::JobPod};
use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, fields::LONGEST, wire},
        names::{self, MAINTENANCE},
        operator::{
            jobs,
            jobs::{JobOutcome, outcome},
            locked_objects::LockedObject,
        },
    },
    model::{
        blue_green::{
            hook::{HookJob, HookState},
            status::PromotionHook,
        },
        cluster::Cluster,
        names::ResourceVersion,
        text::sanitize::sanitized,
    },
    ports::{Clock, PodEvidence, PortError, WriteMode},
};

impl<C: Clock + 'static> Kube<C> {
    /// Reads the hook's Job from the API server, because the watch does not see a Job without the
    /// operator's labels.
    pub(crate) async fn read_hook(&self, cluster: &Cluster) -> Result<Option<HookJob>, PortError> {
        let name = HookJob::name_of(&cluster.reference.name);
        let path = jobs::path(&self.reference.namespace, &name);
        let what = format!("job {name}");
        match wire::get::<Job>(&self.own, &what, &path).await? {
            Some(job) => parse(&job, name).map(Some),
            None => Ok(None),
        }
    }

    pub(crate) async fn create_hook(
        &self,
        cluster: &Cluster,
        hook: &PromotionHook,
        run: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let what = format!("job {}", HookJob::name_of(&cluster.reference.name));
        let path = format!(
            "/apis/batch/v1/namespaces/{}/jobs",
            self.reference.namespace
        );
        let pod = self.read_job_pod(cluster).await?;
        let mut job = job(cluster, &pod, hook, run, self.uses_maintenance());
        self.mark_owner(&mut job);
        wire::create::<Value>(&self.locked, &what, &path, &job, mode)
            .await
            .map(drop)
    }

    pub(crate) async fn remove_hook(
        &self,
        job: &HookJob,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = LockedObject {
            what: format!("job {}", job.name),
            path: jobs::path(&self.reference.namespace, &job.name),
            open: job.maintenance,
            version: Some(&job.resource_version.0),
        };
        self.delete_locked(&object, &job.uid, mode).await
    }

    pub(crate) async fn gather_hook_evidence(&self, job: &HookJob) -> PodEvidence {
        self.job_evidence(&job.uid, CONTAINER).await
    }
}

fn parse(job: &Job, name: String) -> Result<HookJob, PortError> {
    let uid = job
        .uid()
        .ok_or_else(|| PortError::other(format!("job {name} has no uid")))?;
    let status = job.status.as_ref();
    let state = match outcome(status) {
        JobOutcome::Running => HookState::Running,
        JobOutcome::Succeeded => HookState::Succeeded,
        JobOutcome::Failed => HookState::Failed { why: why(job) },
    };
    Ok(HookJob {
        name,
        uid: sanitized(&uid, LONGEST),
        resource_version: ResourceVersion(job.resource_version().unwrap_or_default()),
        maintenance: job
            .annotations()
            .get(MAINTENANCE)
            .is_some_and(|text| text == "true"),
        run: job
            .annotations()
            .get(HookJob::RUN)
            .map(|run| sanitized(run, LONGEST)),
        state,
        started_at: status
            .and_then(|status| status.start_time.as_ref())
            .or(job.metadata.creation_timestamp.as_ref())
            .map(|time| time.0),
        terminating: job.metadata.deletion_timestamp.is_some(),
    })
}

/// Why the Job failed: the reason and message of its `Failed` condition.
fn why(job: &Job) -> String {
    let mut conditions = job
        .status
        .iter()
        .flat_map(|status| status.conditions.iter().flatten());
    let Some(failed) = conditions.find(|condition| condition.type_ == "Failed") else {
        return "its pod failed".to_owned();
    };
    let words = [&failed.reason, &failed.message];
    let words: Vec<&str> = words.into_iter().flatten().map(String::as_str).collect();
    clean(&words.join(": "))
}

/// The name of the hook's container.
const CONTAINER: &str = "validation";

/// Builds the Job as the operator would (`docs/facts/operator.md` P36).
fn job(
    cluster: &Cluster,
    pod: &JobPod,
    hook: &PromotionHook,
    run: &str,
    maintenance: bool,
) -> Value {
    let reference = &cluster.reference;
    let mut annotations = json!({ HookJob::RUN: run });
    if maintenance {
        annotations[MAINTENANCE] = json!("true");
    }
    let mut container = json!({ "name": CONTAINER, "image": hook.image });
    for (field, words) in [("command", &hook.command), ("args", &hook.args)] {
        if !words.is_empty() {
            container[field] = json!(words);
        }
    }
    let mut job = json!({
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {
            "name": HookJob::name_of(&reference.name),
            "namespace": reference.namespace,
            "annotations": annotations,
            "ownerReferences": [names::owner(cluster)],
        },
        "spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": hook.timeout.as_secs(),
            "ttlSecondsAfterFinished": 3600,
        },
    });
    pod.add_to(&mut job, cluster, "validation-hook", &container);
    if (cluster.operator()).is_some_and(|it| it.profile.confines_hooks()) {
        job_pod::confine(&mut job);
    }
    job
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parsed(status: &Value) -> HookJob {
        let job: Job = serde_json::from_value(json!({
            "metadata": {
                "name": "prod-validation-hook", "uid": "u", "resourceVersion": "7",
                "annotations": { HookJob::RUN: "20261123-abcd" },
            },
            "status": status,
        }))
        .expect("a Job");
        parse(&job, job.name_any()).expect("parsed")
    }

    #[test]
    fn a_hook_job_belongs_to_the_run_in_its_annotation() {
        let job = parsed(&json!({ "active": 1, "startTime": "2026-11-23T10:00:00Z" }));
        assert!(job.is_of("20261123-abcd") && !job.is_of("20261123-abce"));
        assert_eq!(job.state, HookState::Running);
        assert_eq!(job.started_at, "2026-11-23T10:00:00Z".parse().ok());
    }

    #[test]
    fn a_failed_job_reports_its_reason_and_message_on_one_line() {
        let job = parsed(&json!({
            "failed": 1,
            "conditions": [{
                "type": "Failed", "status": "True", "reason": "DeadlineExceeded",
                "message": "Job was active\n\u{1b}[31m longer than specified deadline",
            }],
        }));
        let why = "DeadlineExceeded: Job was active [31m longer than specified deadline".to_owned();
        assert_eq!(job.state, HookState::Failed { why });
    }
}
