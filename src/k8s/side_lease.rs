//! Keeps annotations on a Lease `baoctl-<cluster>.<suffix>`. Every released Role can write a Lease, no
//! deployment tool owns this one, and a write to it cannot conflict with the holder of the lock.

use std::collections::BTreeMap;

use k8s_openapi::api::coordination::v1::Lease;
use kube::ResourceExt as _;
use serde_json::json;

use super::{adapter::Kube, client::wire};
use crate::ports::{Clock, PortError, WriteMode};

type Annotations = BTreeMap<String, String>;

impl<C: Clock + 'static> Kube<C> {
    async fn side_lease(&self, name: &str) -> Result<Option<Lease>, PortError> {
        let path = format!("{}/{name}", self.leases_path());
        wire::get(&self.own, &format!("lease {name}"), &path).await
    }

    pub(super) async fn side_annotations(&self, suffix: &str) -> Result<Annotations, PortError> {
        let lease = self
            .side_lease(&format!("{}.{suffix}", self.lease_name()))
            .await?;
        Ok(lease
            .and_then(|it| it.metadata.annotations)
            .unwrap_or_default())
    }

    /// Writes nothing if `edit` changes nothing. The write is conditional on the version that was edited.
    pub(super) async fn edit_side_annotations(
        &self,
        suffix: &str,
        edit: impl FnOnce(&mut Annotations),
    ) -> Result<(), PortError> {
        let name = format!("{}.{suffix}", self.lease_name());
        let stored = self.side_lease(&name).await?;
        let is_new = stored.is_none();
        let mut lease = stored.unwrap_or_default();
        let before = lease.annotations().clone();
        edit(lease.annotations_mut());
        if *lease.annotations() == before {
            return Ok(());
        }
        lease.metadata.name = Some(name.clone());
        lease.metadata.managed_fields = None;
        let owner = "app.kubernetes.io/managed-by".to_owned();
        lease.labels_mut().insert(owner, "baoctl".to_owned());
        let what = format!("lease {name}");
        let all = self.leases_path();
        let body = json!(lease);
        let _: Lease = if is_new {
            wire::create(&self.own, &what, &all, &body, WriteMode::Real).await?
        } else {
            let path = format!("{all}/{name}");
            wire::replace(&self.own, &what, &path, &body, WriteMode::Real).await?
        };
        Ok(())
    }
}
