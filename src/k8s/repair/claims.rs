//! The volume claims of a server.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PersistentVolumeClaim};
use kube::ResourceExt as _;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
    },
    model::{
        fact::Fact,
        inventory::Inventory,
        kubernetes::workload::Workload,
        names::{PodName, Pool},
        repair::{Claim, ClaimState},
    },
    ports::{Clock, Freshness, PortError, WriteMode},
};

pub(super) const KIND: &str = "persistentvolumeclaim";
/// Without the permission to list claims, the search by name ends after this many ordinals without one.
const GAP: u32 = 6;

/// The name of each claim template, and that of the pod's claim.
pub(super) fn names(set: &StatefulSet, pod: &PodName) -> Vec<(String, String)> {
    let templates = set.spec.volume_claim_templates.iter().flatten();
    templates
        .map(|it| (it.name_any(), format!("{}-{pod}", it.name_any())))
        .collect()
}

pub(super) fn parse(claim: PersistentVolumeClaim) -> Claim {
    let name = claim.name_any();
    let spec = claim.spec.unwrap_or_default();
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

/// A StatefulSet copies its selector to its claims, and a release keeps that when it is renamed.
fn is_of_former_name(claim: &PersistentVolumeClaim, set: &StatefulSet) -> bool {
    let selector = set.spec.selector.match_labels.as_ref();
    let name = claim.name_any();
    // The name is TEMPLATE-SET-ORDINAL.
    let Some((stem, _)) = name
        .rsplit_once('-')
        .filter(|it| it.1.parse::<u32>().is_ok())
    else {
        return false;
    };
    let mut templates = set.spec.volume_claim_templates.iter().flatten();
    let owner = templates.find_map(|it| stem.strip_prefix(&format!("{}-", it.name_any())));
    owner.is_some_and(|it| it != set.name_any())
        && claim
            .spec
            .as_ref()
            .is_some_and(|it| it.volume_name.is_some())
        && selector.is_some_and(|it| {
            it.iter()
                .all(|(key, value)| claim.labels().get(key) == Some(value))
        })
}

impl<C: Clock + 'static> Kube<C> {
    /// Finds claims by name, as the StatefulSet controller does. A restored claim can lack the labels.
    pub(super) async fn read_all_claims(&self, set: &Workload) -> Result<Inventory, PortError> {
        let object = self.statefulset(&set.name, Pool::Voters, Freshness::Watched);
        let missing = || PortError::NotFound(format!("statefulset {}", set.name));
        let (object, listed) = futures::join!(
            object,
            self.list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
        );
        let object = object?.ok_or_else(missing)?;
        let unused = (listed.iter().flat_map(|it| &it.0))
            .filter(|it| is_of_former_name(it, &object))
            .map(|it| it.name_any())
            .collect();
        let claims = match listed {
            Ok((claims, _)) => claims.iter().map(|it| parse((**it).clone())).collect(),
            Err(PortError::Forbidden(_)) => self.find_claims(&object, set).await?,
            Err(error) => return Err(error),
        };
        let mut by_pod = BTreeMap::<PodName, Vec<Claim>>::new();
        for claim in claims {
            let ordinal = claim.name.rsplit('-').next().and_then(|it| it.parse().ok());
            let pod = ordinal.map(|it| PodName::of(&set.name, it));
            let is_own = |pod: &PodName| names(&object, pod).iter().any(|it| it.1 == claim.name);
            if let Some(pod) = pod.filter(is_own) {
                by_pod.entry(pod).or_default().push(claim);
            }
        }
        Ok(Inventory {
            claims: Fact::Known(by_pod),
            unused,
            ..Inventory::default()
        })
    }

    async fn find_claims(
        &self,
        object: &StatefulSet,
        set: &Workload,
    ) -> Result<Vec<Claim>, PortError> {
        let mut found = Vec::new();
        let mut ordinals = 0..set.replicas;
        loop {
            let is_beyond = ordinals.start > 0;
            let pods = ordinals.clone().map(|it| PodName::of(&set.name, it));
            let reads = pods
                .flat_map(|pod| names(object, &pod))
                .map(async |(_, name)| self.core_object(KIND, &name).await);
            let before = found.len();
            found.extend(try_join_all(reads).await?.into_iter().flatten().map(parse));
            if is_beyond && found.len() == before {
                return Ok(found);
            }
            ordinals = ordinals.end..ordinals.end + GAP;
        }
    }

    /// The controller creates the claims only together with the pod.
    pub(super) async fn create_missing_claims(
        &self,
        set: &StatefulSet,
        pod: &PodName,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let spec = json!(set.spec);
        for (index, (_, name)) in names(set, pod).into_iter().enumerate() {
            if self.core_object::<Value>(KIND, &name).await?.is_some() {
                continue;
            }
            let template = &spec["volumeClaimTemplates"][index];
            let mut metadata = template["metadata"].clone();
            metadata["name"] = json!(name);
            for (key, value) in spec["selector"]["matchLabels"]
                .as_object()
                .into_iter()
                .flatten()
            {
                metadata["labels"][key] = value.clone();
            }
            let body = json!({
                "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": template["spec"],
            });
            self.create_locked(KIND, &name, body, mode).await?;
        }
        Ok(())
    }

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
        let what = format!("persistentvolume {volume}");
        let path = format!("/api/v1/persistentvolumes/{volume}");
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
            "admission has reverted the reclaim policy of {what}, so deleting its claim would \
             delete the data"
        )))
    }
}
