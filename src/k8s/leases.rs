//! Implements the `Leases` trait with the Lease `baoctl-<cluster>`.

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::{
    api::coordination::v1::{Lease as Stored, LeaseSpec},
    apimachinery::pkg::apis::meta::v1::MicroTime,
};
use serde_json::json;

use super::adapter::Kube;
use crate::{
    k8s::client::wire,
    model::{names::ResourceVersion, text::sanitize::sanitized},
    ports::{Clock, Lease, Leases, PortError, WriteMode},
};

fn read(stored: &Stored) -> Result<Lease, PortError> {
    let spec = stored.spec.as_ref();
    Ok(Lease {
        // Treat an empty holder as none, because other clients release a Lease that way.
        holder: spec
            .and_then(|spec| spec.holder_identity.as_deref())
            .filter(|holder| !holder.is_empty())
            .map(|holder| sanitized(holder, 400)),
        renewed_at: spec.and_then(|spec| spec.renew_time.as_ref().map(|time| time.0)),
        duration: spec
            .and_then(|spec| spec.lease_duration_seconds)
            .and_then(|seconds| u64::try_from(seconds).ok())
            .map_or(Duration::ZERO, Duration::from_secs),
        annotations: stored.metadata.annotations.clone().unwrap_or_default(),
        resource_version: ResourceVersion(
            stored
                .metadata
                .resource_version
                .clone()
                .ok_or_else(|| PortError::other("the lease has no resourceVersion"))?,
        ),
    })
}

pub(super) fn lease_name(cluster: &str) -> String {
    format!("baoctl-{cluster}")
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) fn lease_name(&self) -> String {
        lease_name(&self.reference.name)
    }

    /// The Lease's kind and name, for messages.
    pub(super) fn lease_what(&self) -> String {
        format!("lease {}", self.lease_name())
    }

    pub(super) fn leases_path(&self) -> String {
        let namespace = &self.reference.namespace;
        format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases")
    }

    pub(super) fn lease_path(&self) -> String {
        format!("{}/{}", self.leases_path(), self.lease_name())
    }
}

impl<C: Clock + 'static> Leases for Kube<C> {
    async fn lease(&self) -> Result<Option<Lease>, PortError> {
        let stored = self.stored_lease().await?;
        self.saw_notes(stored.as_ref());
        stored.as_ref().map(read).transpose()
    }

    fn first_seen(&self, lease: &Lease) -> Option<Duration> {
        let (version, at) = self.lease_seen.borrow().clone()?;
        (version == lease.resource_version.0).then_some(at)
    }

    async fn write_lease(
        &self,
        current: Option<&Lease>,
        holder: Option<&str>,
        duration: Duration,
        now: Timestamp,
        mode: WriteMode,
    ) -> Result<Lease, PortError> {
        let name = self.lease_name();
        let what = self.lease_what();
        let spec = LeaseSpec {
            holder_identity: holder.map(str::to_owned),
            // The API server requires a duration of at least 1 s.
            lease_duration_seconds: Some(
                i32::try_from(duration.as_secs().max(1)).unwrap_or(i32::MAX),
            ),
            renew_time: Some(MicroTime(now)),
            ..LeaseSpec::default()
        };
        let mut body = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": name,
                "namespace": self.reference.namespace,
                "labels": { "app.kubernetes.io/managed-by": "baoctl" },
            },
            "spec": spec,
        });
        let stored: Stored = match current {
            Some(current) => {
                body["metadata"]["resourceVersion"] = json!(current.resource_version.0);
                // The PUT replaces the whole Lease, so keep its annotations.
                body["metadata"]["annotations"] = json!(current.annotations);
                wire::replace(&self.own, &what, &self.lease_path(), &body, mode).await?
            }
            None => wire::create(&self.own, &what, &self.leases_path(), &body, mode).await?,
        };
        // A dry run of a creation returns no resourceVersion. Add an empty one, because `read`
        // requires it.
        let mut stored = stored;
        if mode == WriteMode::DryRun {
            stored
                .metadata
                .resource_version
                .get_or_insert_with(String::new);
        } else {
            self.saw_notes(Some(&stored));
        }
        read(&stored)
    }
}
