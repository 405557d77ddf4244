//! The recent logs of the servers and the operator.

use std::time::Duration;

use futures::future::join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt};
use serde::Deserialize as _;
use serde_json::Value;

use super::{
    Parts,
    objects::{PODS, selected},
};
use crate::{
    k8s::{
        adapter::Kube,
        client::errors::port_error,
        names::{CONTAINER, is_name},
        operator::account::find_operator,
        workload::evidence::log_tail,
    },
    ports::{Clock, PortError, within},
};

const MAX_LOG_BYTES: i64 = 4 << 20;

/// The log of a container's current or previous run.
struct Log {
    file: String,
    namespace: String,
    pod: String,
    container: String,
    previous: bool,
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn related_logs(
        &self,
        objects: &Parts<Vec<Value>>,
        lines: u32,
        limit: Duration,
    ) -> Parts<String> {
        let mut wanted = Vec::new();
        let mut parts = Parts::new();
        for (_, pods) in objects.iter().filter(|(resource, _)| resource == PODS) {
            match pods {
                // Collect only the OpenBao container's log. Sidecars, init containers and hooks run
                // the user's code, which can print anything.
                Ok(pods) => wanted.extend(logs_of("servers", pods, |name| name == CONTAINER)),
                Err(error) => parts.push(("servers".to_owned(), Err(error.clone()))),
            }
        }
        if let Some(selector) = self.layout().operator_selector {
            match self.operator_pods(selector, limit).await {
                Ok(pods) => wanted.extend(logs_of("operator", &pods, |_| true)),
                Err(error) => parts.push(("operator".to_owned(), Err(error))),
            }
        }
        let reads = wanted.into_iter().map(|log| async move {
            let read = async {
                let api = Api::namespaced(self.own.clone(), &log.namespace);
                let size = (i64::from(lines), MAX_LOG_BYTES);
                let text = log_tail(&api, &log.pod, &log.container, log.previous, size).await;
                text.map_err(|error| port_error("log", error))
            };
            let text = within(self.clock.as_ref(), limit, read).await;
            (log.file, text)
        });
        parts.extend(join_all(reads).await);
        parts
    }

    async fn operator_pods(
        &self,
        selector: &str,
        limit: Duration,
    ) -> Result<Vec<Value>, PortError> {
        // Search only the operator's namespace if it is known, because listing pods in all
        // namespaces needs a permission that fewer users have.
        let path = match within(self.clock.as_ref(), limit, find_operator(&self.own)).await {
            Ok(account) => format!("/api/v1/namespaces/{}/pods", account.namespace),
            Err(_) => "/api/v1/pods".to_owned(),
        };
        let path = selected(&path, selector);
        let pods = self.objects_at(PODS, &path, limit).await?;
        if pods.is_empty() {
            return Err(PortError::other(format!("no pod has the label {selector}")));
        }
        Ok(pods)
    }
}

fn logs_of(directory: &str, pods: &[Value], is_wanted: impl Fn(&str) -> bool) -> Vec<Log> {
    let mut logs = Vec::new();
    for pod in pods.iter().filter_map(|pod| Pod::deserialize(pod).ok()) {
        let namespace = pod.namespace().unwrap_or_default();
        let name = pod.name_any();
        let statuses = pod.status.and_then(|status| status.container_statuses);
        for status in statuses.iter().flatten().filter(|it| is_wanted(&it.name)) {
            // Skip invalid names, because they become part of a URL and of a path in the archive.
            if ![&namespace, &name, &status.name]
                .iter()
                .all(|it| is_name(it))
            {
                continue;
            }
            let log = |previous: bool, suffix: &str| Log {
                file: format!("{directory}/{name}/{}{suffix}.log", status.name),
                namespace: namespace.clone(),
                pod: name.clone(),
                container: status.name.clone(),
                previous,
            };
            logs.push(log(false, ""));
            logs.extend((status.restart_count > 0).then(|| log(true, ".previous")));
        }
    }
    logs
}
