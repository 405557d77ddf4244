//! Sends a replacement through admission, without creating it.

use k8s_openapi::api::core::v1::{Pod, PodSpec, PodTemplateSpec};
use kube::api::ObjectMeta;
use serde_json::{Value, json};

use super::Comparison;
use crate::{
    k8s::{adapter::Kube, client::wire},
    model::kubernetes::replacement::{Admission, Running},
    ports::{Clock, PortError, WriteMode},
};

pub(super) struct DryRun {
    pub(super) admission: Admission,
    /// The pod with what admission has added.
    pub(super) admitted: Option<Box<Pod>>,
    /// The refusal of a quota, which still counts the running pod.
    pub(super) quota_error: Option<String>,
}

enum Answer {
    Accepted(Box<Pod>),
    /// Quotas come last, so the rest of admission has accepted the pod.
    OverQuota(String),
    NotPermitted,
    Refused(String),
}

/// A template that reproduces a running pod, with what admission has added to it.
pub(super) fn as_template(pod: &Pod) -> PodTemplateSpec {
    PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: pod.metadata.labels.clone(),
            annotations: pod.metadata.annotations.clone(),
            ..ObjectMeta::default()
        }),
        spec: pod.spec.clone().map(|it| PodSpec {
            node_name: None,
            ephemeral_containers: None,
            ..it
        }),
    }
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn dry_run(&self, compared: &Comparison) -> Result<DryRun, PortError> {
        let (admission, admitted, quota_error) = match self
            .admit(compared.manifest(&compared.after, &compared.new_template))
            .await?
        {
            Answer::Accepted(pod) => (Admission::Accepted, Some(pod), None),
            Answer::OverQuota(error) => (Admission::Accepted, None, Some(error)),
            Answer::NotPermitted => (Admission::NotPermitted, None, None),
            Answer::Refused(error) => {
                let running = Box::pin(self.control(compared)).await?;
                (Admission::Refused { error, running }, None, None)
            }
        };
        Ok(DryRun {
            admission,
            admitted,
            quota_error,
        })
    }

    async fn control(&self, compared: &Comparison) -> Result<Running, PortError> {
        let mut copy = compared.before.clone();
        copy.spec.template = as_template(&compared.running);
        let template = compared.manifest(&compared.before, &compared.old_template);
        let pod = compared.manifest(&copy, &Value::Null);
        Ok(
            match futures::try_join!(self.admit(template), self.admit(pod))? {
                (Answer::Accepted(_) | Answer::OverQuota(_), _) => Running::TemplateAccepted,
                (_, Answer::Refused(error)) => Running::PodRefused(error),
                _ => Running::OnlyPodAccepted,
            },
        )
    }

    async fn admit(&self, mut pod: Value) -> Result<Answer, PortError> {
        // Under the running pod's name, the API server would not return the admitted pod.
        let real_name = pod["metadata"]["name"]
            .as_str()
            .unwrap_or_default()
            .to_owned();
        let name = format!("{real_name}-dry-run");
        let what = format!("pod {name}");
        pod["metadata"]["name"] = json!(name);
        let path = format!("/api/v1/namespaces/{}/pods", self.reference.namespace);
        let result = wire::create(&self.own, &what, &path, &pod, WriteMode::DryRun).await;
        let text = match result {
            Ok(pod) => return Ok(Answer::Accepted(pod)),
            Err(PortError::Denied {
                policy: Some(policy),
                ..
            }) if is_lock(&policy) => return Ok(Answer::NotPermitted),
            Err(
                PortError::Denied { message: text, .. }
                | PortError::Forbidden(text)
                | PortError::Invalid(text),
            ) => text,
            Err(error) => return Err(error),
        };
        let text = text
            .trim_start_matches(&format!("pods \"{name}\" is forbidden: "))
            .replace(&name, &real_name);
        Ok(if text.contains("cannot create resource") {
            Answer::NotPermitted
        } else if text.contains("exceeded quota") {
            Answer::OverQuota(text)
        } else {
            Answer::Refused(text)
        })
    }
}

/// Whether this is one of the operator's policies that let only controllers create its pods. The API
/// server reports either one.
fn is_lock(policy: &str) -> bool {
    policy.contains("lock-managed-resource") || policy.contains("protect-bootstrap-voter")
}
