//! The volume claims of a server.

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PersistentVolumeClaim};
use kube::ResourceExt as _;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
    },
    model::{
        names::PodName,
        repair::{Claim, ClaimState},
    },
    ports::{Clock, PortError, WriteMode},
};

pub(super) const KIND: &str = "persistentvolumeclaim";

/// The name of each claim template, and that of the pod's claim.
pub(super) fn names(set: &StatefulSet, pod: &PodName) -> Vec<(String, String)> {
    let templates = set
        .spec
        .iter()
        .flat_map(|it| it.volume_claim_templates.iter().flatten());
    templates
        .map(|it| (it.name_any(), format!("{}-{pod}", it.name_any())))
        .collect()
}

pub(super) fn parse(claim: PersistentVolumeClaim) -> Claim {
    let (name, spec) = (claim.name_any(), claim.spec.unwrap_or_default());
    let volume = spec.volume_name.filter(|it| !it.is_empty());
    let mut modes = spec.access_modes.iter().flatten();
    let state = if claim.metadata.deletion_timestamp.is_some() {
        ClaimState::Deleting
    } else if modes.any(|mode| mode == "ReadWriteOncePod") {
        ClaimState::Exclusive
    } else if volume.is_none() {
        ClaimState::Pending
    } else {
        ClaimState::Bound
    };
    Claim {
        name,
        uid: claim.metadata.uid.unwrap_or_default(),
        volume,
        state,
    }
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn retain_and_delete(
        &self,
        claim: &Claim,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let found = self
            .core_object::<PersistentVolumeClaim>(KIND, &claim.name)
            .await?;
        let Some(found) = found.filter(|it| it.uid().as_ref() == Some(&claim.uid)) else {
            return Ok(());
        };
        if let Some(volume) = parse(found.clone()).volume {
            self.retain(&volume, mode).await?;
        }
        match self
            .delete_locked(&self.locked(KIND, &found), &claim.uid, mode)
            .await
        {
            Err(PortError::NotFound(_)) => Ok(()),
            result => result,
        }
    }

    async fn retain(&self, volume: &str, mode: WriteMode) -> Result<(), PortError> {
        const POLICY: &str = "persistentVolumeReclaimPolicy";
        let (what, path) = (
            format!("persistentvolume {volume}"),
            format!("/api/v1/persistentvolumes/{volume}"),
        );
        let is_retained = |it: &Value| it["spec"][POLICY] == "Retain";
        if wire::get(&self.own, &what, &path)
            .await?
            .as_ref()
            .is_none_or(is_retained)
        {
            return Ok(());
        }
        let body = json!({ "spec": { POLICY: "Retain" } });
        if is_retained(&wire::patch(&self.own, &what, &path, Patch::Merge, &body, mode).await?) {
            return Ok(());
        }
        Err(PortError::Invalid(format!(
            "admission has reverted the reclaim policy of {what}, so deleting its claim would delete the data"
        )))
    }
}
