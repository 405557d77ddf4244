//! Writes Events about the cluster's object, and keeps the history on the Lease `baoctl-<cluster>.history`.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Event;
use kube::api::ListParams;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::{
    adapter::Kube,
    client::{
        errors::port_error,
        wire::{self, Patch},
    },
};
use crate::{
    model::{
        run::{
            history::{self, History},
            notice::Notice,
            past_run::PastRun,
        },
        text::sanitize::sanitized,
    },
    ports::{Clock, PortError, WriteMode},
};

const SUFFIX: &str = "history";
/// The limit of the API group `events.k8s.io`, through which these Events can also be read.
const LONGEST_MESSAGE: usize = 1024;

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn history(&self) -> Result<History, PortError> {
        Ok(History::of(&self.side_annotations(SUFFIX).await?))
    }

    pub(crate) async fn store_run(&self, run: &PastRun) -> Result<(), PortError> {
        self.edit_side_annotations(SUFFIX, |it| history::store(it, run))
            .await
    }

    /// Creates an Event, or counts the one that has the same text. kube's recorder counts only within one
    /// process, and each run of a timer is a new one.
    pub(crate) async fn write_event(
        &self,
        uid: &str,
        at: Timestamp,
        notice: &Notice,
    ) -> Result<(), PortError> {
        let cluster = &self.reference;
        let resource = self.layout().resource;
        let message = sanitized(&notice.message, LONGEST_MESSAGE);
        let digest = Sha256::digest(format!("{uid} {} {message}", notice.reason));
        let name = format!("{}.{}", cluster.name, hex::encode(&digest[..8]));
        let at = at.strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
        let event = json!({
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": { "name": name },
            "involvedObject": {
                "apiVersion": resource.api_version,
                "kind": resource.kind,
                "namespace": cluster.namespace,
                "name": cluster.name,
                "uid": uid,
            },
            "type": if notice.is_warning { "Warning" } else { "Normal" },
            "reason": notice.reason,
            "message": message,
            "source": { "component": Notice::COMPONENT },
            "reportingComponent": Notice::COMPONENT,
            "count": 1,
            "firstTimestamp": at,
            "lastTimestamp": at,
        });
        let what = format!("event {name}");
        let all = format!("/api/v1/namespaces/{}/events", cluster.namespace);
        match wire::create::<Event>(&self.own, &what, &all, &event, WriteMode::Real).await {
            Err(PortError::Conflict { .. }) => {}
            created => return created.map(drop),
        }
        // The Role may list Events, but not get one.
        let same = ListParams::default().fields(&format!("metadata.name={name}"));
        let found = self
            .api::<Event>()
            .list(&same)
            .await
            .map_err(|it| port_error(&what, it))?;
        let count = found.items.first().and_then(|it| it.count).unwrap_or(1);
        let again = json!({ "count": count.saturating_add(1), "lastTimestamp": at });
        let path = format!("{all}/{name}");
        wire::patch::<Event>(
            &self.own,
            &what,
            &path,
            Patch::Merge,
            &again,
            WriteMode::Real,
        )
        .await
        .map(drop)
    }
}
