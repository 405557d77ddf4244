//! Collects the Kubernetes part of a support bundle.

mod logs;
mod objects;
mod redact_object;
mod redact_text;

use std::time::Duration;

use serde_json::Value;

use self::objects::{PODS, STATEFULSETS};
pub(crate) use self::redact_text::Redactor;
use super::adapter::Kube;
use crate::{
    model::cluster::Cluster,
    ports::{Clock, PortError},
};

/// The results of the reads, each under the name of its file.
pub(crate) type Parts<T> = Vec<(String, Result<T, PortError>)>;

/// The objects and logs for a support bundle. Every text must still pass through `redactor`.
pub(crate) struct Collection {
    /// Objects by kind, without the fields that can hold credentials.
    pub(crate) objects: Parts<Vec<Value>>,
    pub(crate) logs: Parts<String>,
    /// Remembers the credentials that were removed from `objects`, so that it can also remove them
    /// from logs and other text.
    pub(crate) redactor: Redactor,
}

impl Collection {
    /// Whether any StatefulSet or pod of the cluster was found.
    pub(crate) fn has_workload(&self) -> bool {
        self.objects.iter().any(|(resource, list)| {
            [STATEFULSETS, PODS].contains(&resource.as_str())
                && list.as_ref().is_ok_and(|list| !list.is_empty())
        })
    }
}

impl<C: Clock + 'static> Kube<C> {
    /// Reads the cluster's objects and logs, as far as the user's permissions allow. Never requests
    /// Secrets. `limit` is the timeout for each read.
    pub(crate) async fn collect(
        &self,
        cluster: &Cluster,
        log_lines: u32,
        limit: Duration,
    ) -> Collection {
        let mut objects = self.related_objects(cluster, limit).await;
        let logs = match log_lines {
            0 => Vec::new(),
            lines => self.related_logs(&objects, lines, limit).await,
        };
        let mut redactor = Redactor::default();
        for object in objects.iter_mut().flat_map(|(_, list)| list).flatten() {
            redact_object::redact(object, &mut redactor);
        }
        Collection {
            objects,
            logs,
            redactor,
        }
    }
}
