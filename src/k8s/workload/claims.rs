//! Reads the PersistentVolumeClaims that pods mount.

use std::{collections::BTreeMap, rc::Rc};

use futures::future::try_join_all;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, wire},
        names::core_path,
    },
    model::{
        kubernetes::claim::{FoundClaim, MountedClaim},
        names::{PodName, Pool},
        rights::ReplaceableStorage,
    },
    ports::{Clock, Freshness, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    /// Reads the claims that these pods mount, bypassing the watch caches.
    pub(crate) async fn read_claims(
        &self,
        pods: &[PodName],
    ) -> Result<Vec<MountedClaim>, PortError> {
        let all = self.pods(Freshness::Fresh).await?;
        let what = "persistentvolumeclaims";
        match self.list::<PersistentVolumeClaim>(what, "").await {
            Ok((claims, _)) => Ok(mounted(pods, &all, &claims)),
            // The repair Role of earlier releases may only get claims.
            Err(denied @ PortError::Forbidden(_)) => {
                let named = mounted(pods, &all, &[]);
                match try_join_all(named.iter().map(|it| self.get_claim(&it.name))).await {
                    Ok(claims) => {
                        let claims: Vec<_> = claims.into_iter().flatten().map(Rc::new).collect();
                        Ok(mounted(pods, &all, &claims))
                    }
                    Err(PortError::Forbidden(_)) => Err(denied),
                    Err(error) => Err(error),
                }
            }
            Err(error) => Err(error),
        }
    }

    /// Reads the names of the claims of a StatefulSet's current replicas, and of their volumes.
    pub(crate) async fn replaceable_storage(
        &self,
        statefulset: &str,
    ) -> Result<ReplaceableStorage, PortError> {
        let set = self.statefulset(statefulset, Pool::Voters, Freshness::Fresh);
        let spec = set.await?.map(|it| it.spec.clone());
        let spec = spec.ok_or_else(|| PortError::NotFound(format!("statefulset {statefulset}")))?;
        let mut storage = ReplaceableStorage::default();
        for template in spec.volume_claim_templates.iter().flatten() {
            for ordinal in 0..spec.replicas.unwrap_or(1) {
                let name = format!("{}-{statefulset}-{ordinal}", template.name_any());
                let claim = self.get_claim(&name).await?;
                let volume = claim.and_then(|it| it.spec?.volume_name);
                storage.volumes.extend(volume.filter(|it| !it.is_empty()));
                storage.claims.push(name);
            }
        }
        Ok(storage)
    }

    async fn get_claim(&self, name: &str) -> Result<Option<PersistentVolumeClaim>, PortError> {
        let path = core_path(&self.reference.namespace, "persistentvolumeclaims", name);
        wire::get(&self.own, &format!("persistentvolumeclaim {name}"), &path).await
    }
}

fn mounted(
    names: &[PodName],
    pods: &[Rc<Pod>],
    claims: &[Rc<PersistentVolumeClaim>],
) -> Vec<MountedClaim> {
    let found: BTreeMap<String, FoundClaim> = claims
        .iter()
        .map(|claim| (claim.name_any(), found(claim)))
        .collect();
    let wanted = names.iter().filter_map(|name| {
        let mut pods = pods.iter();
        let pod = pods.find(|pod| pod.name_any() == name.as_str())?;
        Some((name, pod.spec.as_ref()?.volumes.as_ref()?))
    });
    wanted
        .flat_map(|(pod, volumes)| {
            let claims = volumes
                .iter()
                .filter_map(|volume| Some(&volume.persistent_volume_claim.as_ref()?.claim_name));
            claims.map(|name| MountedClaim {
                pod: pod.clone(),
                name: clean(name),
                found: found.get(name).cloned(),
            })
        })
        .collect()
}

fn found(claim: &PersistentVolumeClaim) -> FoundClaim {
    let phase = claim.status.as_ref().and_then(|it| it.phase.as_deref());
    FoundClaim {
        phase: clean(phase.unwrap_or_default()),
        terminating: claim.metadata.deletion_timestamp.is_some(),
        owned_by_pod: claim.owner_references().iter().any(|it| it.kind == "Pod"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn read<T: serde::de::DeserializeOwned>(value: Value) -> Rc<T> {
        Rc::new(serde_json::from_value(value).expect("an object"))
    }

    #[test]
    fn claims_are_found_through_the_volumes_in_the_pod_spec() {
        let pod = |name: &str, claim: &str| {
            read::<Pod>(json!({
                "metadata": { "name": name },
                "spec": {
                    "containers": [],
                    "volumes": [
                        { "name": "config", "configMap": { "name": "prod-config" } },
                        { "name": "data", "persistentVolumeClaim": { "claimName": claim } },
                    ],
                },
            }))
        };
        let claim = |name: &str, deleted: Option<&str>| {
            read::<PersistentVolumeClaim>(json!({
                "metadata": { "name": name, "deletionTimestamp": deleted },
                "status": { "phase": "Bound" },
            }))
        };
        let names = [PodName::of("prod", 0), PodName::of("prod", 1)];
        let pods = [
            pod("prod-0", "data-prod-0"),
            pod("prod-1", "data-prod-1"),
            pod("other-0", "data-other-0"),
        ];
        let claims = [
            claim("data-prod-0", Some("2026-11-18T10:00:00Z")),
            claim("data-other-0", None),
        ];
        let found = mounted(&names, &pods, &claims);
        assert_eq!(found.len(), 2);
        assert_eq!(found[0].name, "data-prod-0");
        assert!(
            found[0]
                .found
                .as_ref()
                .is_some_and(|it| it.terminating && it.phase == "Bound")
        );
        assert_eq!(
            (found[1].name.as_str(), &found[1].found),
            ("data-prod-1", &None)
        );
    }
}
