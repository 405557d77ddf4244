//! Finds the configuration that a running server has started with.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt as _;

use super::{
    launch::{CHART_COPY, CHART_PLACEHOLDERS, Description, Launch},
    sources::Sources,
};
use crate::{
    k8s::{adapter::Kube, client::wire::MANAGER, workload::pods},
    model::{
        config::{server_config::Gap, setting::ChartCopy},
        explanation::Cause,
    },
    ports::{Clock, Inspection, PortError},
};

pub(in crate::k8s) const COMPARED_AT: &str = "baoctl.openbao.org/config-compared-at";

/// When baoctl last gave this pod a revision or [`COMPARED_AT`]. It does so only after it has found
/// the configuration unchanged, which a user who may not read the container's copy cannot find out.
///
/// Kubernetes records whole seconds, so that user misses a change that follows within the same
/// second.
pub(super) fn last_compared(pod: &Pod) -> Option<Timestamp> {
    let mut own = pod
        .managed_fields()
        .iter()
        .filter(|it| it.manager.as_deref() == Some(MANAGER));
    own.find_map(|entry| {
        let metadata = &entry.fields_v1.as_ref()?.0["f:metadata"];
        metadata["f:labels"]
            .get("f:controller-revision-hash")
            .or(metadata["f:annotations"].get(format!("f:{COMPARED_AT}")))?;
        Some(entry.time.as_ref()?.0)
    })
}

fn status<'a>(server: &Launch<'a>) -> Option<&'a ContainerStatus> {
    let containers = server.pod?.status.as_ref()?.container_statuses.as_ref()?;
    containers
        .iter()
        .find(|it| it.name == server.container.name)
}

/// A request to any other pod, such as one on a lost node, can keep failing.
fn is_serving(pod: &Pod) -> bool {
    pods::parse_as(pod, 0).is_some_and(|it| it.ready && !it.terminating)
}

impl<C: Clock + 'static> Kube<C> {
    /// If the user may not read the container's copy, a proposal is compared with the live ConfigMap.
    pub(super) async fn describe_running(
        &self,
        server: &Launch<'_>,
        sources: &Sources,
        inspection: Inspection,
        has_proposal: bool,
    ) -> Description {
        if !server.generated.changes_need_restart() {
            return server.describe(sources);
        }
        let describe = |started: Option<Timestamp>, copy: Option<Result<String, String>>| {
            let mut found = Launch {
                started,
                copy: copy.as_ref(),
                ..*server
            }
            .describe(sources);
            found.config.is_assumed |= started.is_none();
            found
        };
        // The kubelet can take minutes to update a volume, so a later container can have the old file.
        let created = server.pod.and_then(Pod::creation_timestamp).map(|it| it.0);
        let since_creation = Launch {
            started: created,
            compared: None,
            ..*server
        }
        .describe(sources);
        let reads_copy = since_creation.needs_copy
            && server.started.is_some()
            && inspection == Inspection::Containers;
        let mut found = if reads_copy {
            let read = Box::pin(self.read_copy(server)).await;
            let is_denied = read.as_ref().is_err_and(|it| {
                matches!(
                    it,
                    PortError::Forbidden(_) | PortError::Denied { .. } | PortError::Invalid(_)
                )
            });
            let has_failed = read.is_err() && !is_denied;
            let may_succeed = status(server).is_some_and(|it| it.ready)
                && server.pod.is_some_and(is_serving)
                && read
                    .as_ref()
                    .is_err_and(|it| it.is_transient() && it.cause() != Cause::Invalid);
            let copy = read
                .map_err(|error| format!("reading {CHART_COPY} through pods/exec failed: {error}"));
            let mut found = describe(server.started, Some(copy));
            let has_exited = status(server).is_some_and(|it| it.restart_count > 0 && !it.ready);
            if found.needs_copy && is_denied {
                let live = has_proposal.then(|| describe(None, None));
                found = live
                    .filter(|it| it.config.syntax_error.is_none())
                    .unwrap_or(found);
                found.config.copy = ChartCopy::Denied;
            } else if has_exited && (has_failed || found.config.syntax_error.is_some()) {
                // The container is about to exit again, so its file says nothing about the data.
                found = describe(None, None);
            } else if found.needs_copy && has_failed {
                found.config.copy = ChartCopy::Failed;
                if may_succeed {
                    found.config.gap =
                        (found.config.gap).map(|it| Gap::RequestFailed(it.to_string()));
                }
            } else if !found.needs_copy && describe(server.started, None).needs_copy {
                found.config.copy = ChartCopy::Current;
            }
            found
        } else {
            describe(server.started, None)
        };
        found.config.is_newer_than_pod = !since_creation.changed.is_empty();
        found
    }

    /// Once `helm upgrade` has overwritten the ConfigMap, only this copy has the server's settings.
    async fn read_copy(&self, server: &Launch<'_>) -> Result<String, PortError> {
        // The file changes only when the container starts, so `status --watch` reads it once.
        let start = server
            .pod
            .and_then(Pod::uid)
            .zip(status(server).map(|it| it.restart_count));
        if let Some(copy) = start
            .as_ref()
            .and_then(|it| self.config_copies.borrow().get(it).cloned())
        {
            return Ok(copy);
        }
        let mut copy = self.exec(server.name, &["cat", CHART_COPY]).await?;
        // baoctl does not resolve these variables, so the next pod's file keeps their placeholders.
        let unresolved = server.container.env.iter().flatten().filter(|it| {
            CHART_PLACEHOLDERS.contains(&it.name.as_str())
                && it
                    .value_from
                    .as_ref()
                    .is_some_and(|it| it.field_ref.is_none())
        });
        for variable in unresolved {
            let script = format!("printf %s \"${}\"", variable.name);
            let value = self.exec(server.name, &["sh", "-c", &script]).await?;
            if !value.is_empty() {
                copy = copy.replace(&value, &variable.name);
            }
        }
        self.config_copies
            .borrow_mut()
            .extend(start.map(|it| (it, copy.clone())));
        Ok(copy)
    }
}
