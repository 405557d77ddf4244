//! Reads PersistentVolumes and StorageClasses.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{core::v1 as core, storage::v1 as storage},
    apimachinery::pkg::api::resource::Quantity,
};
use kube::ResourceExt as _;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::json;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, wire},
        workload::quotas::thousandths,
    },
    model::inventory::{Binding, Capacity, PersistentVolume, Reach, StorageClass, Supply},
    ports::{Clock, PortError},
};

const VOLUMES: &str = "/api/v1/persistentvolumes";
const CLASSES: &str = "/apis/storage.k8s.io/v1/storageclasses";

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn read_volume(
        &self,
        name: &str,
    ) -> Result<Option<PersistentVolume>, PortError> {
        let what = format!("persistentvolume {name}");
        let found = wire::get(&self.own, &what, &format!("{VOLUMES}/{name}")).await?;
        Ok(found.map(|it| parse(it, &self.reference.namespace)))
    }

    pub(super) async fn read_supply(&self, statefulset: &str) -> Result<Supply, PortError> {
        let set = self.voters_object(statefulset).await?;
        let templates = set.spec.volume_claim_templates.iter().flatten();
        let (classes, volumes) = futures::join!(
            self.list_all::<storage::StorageClass>("storageclasses", CLASSES),
            self.list_all::<core::PersistentVolume>("persistentvolumes", VOLUMES),
        );
        let unbound = |all: Vec<core::PersistentVolume>| {
            all.into_iter()
                .map(|it| parse(it, &self.reference.namespace))
                .filter(|it| it.binding != Binding::Taken && !it.is_deleting)
                .collect()
        };
        Ok(Supply {
            templates: templates.map(|it| (it.name_any(), request(it))).collect(),
            classes: classes.map(|it| it.iter().map(class).collect()).into(),
            volumes: volumes.map(unbound).into(),
        })
    }

    async fn list_all<T: DeserializeOwned>(
        &self,
        what: &str,
        path: &str,
    ) -> Result<Vec<T>, PortError> {
        #[derive(Deserialize)]
        struct List<T> {
            items: Vec<T>,
        }
        let list: Option<List<T>> = wire::get(&self.own, what, path).await?;
        list.map(|it| it.items)
            .ok_or_else(|| PortError::NotFound(what.to_owned()))
    }
}

fn class(class: &storage::StorageClass) -> StorageClass {
    let is_set = |key: &str| class.annotations().get(key).is_some_and(|it| it == "true");
    StorageClass {
        name: class.name_any(),
        has_provisioner: class.provisioner != "kubernetes.io/no-provisioner",
        is_default: is_set("storageclass.kubernetes.io/is-default-class")
            || is_set("storageclass.beta.kubernetes.io/is-default-class"),
    }
}

fn bytes(amounts: Option<&BTreeMap<String, Quantity>>) -> u64 {
    let amount = amounts.and_then(|it| thousandths(it.get("storage")?).ok());
    u64::try_from(amount.unwrap_or_default() / 1000).unwrap_or_default()
}

fn request(template: &core::PersistentVolumeClaim) -> Capacity {
    let spec = template.spec.clone().unwrap_or_default();
    let annotated = template
        .annotations()
        .get("volume.beta.kubernetes.io/storage-class");
    Capacity {
        class: annotated
            .or(spec.storage_class_name.as_ref())
            .map(|it| clean(it)),
        bytes: bytes(spec.resources.unwrap_or_default().requests.as_ref()),
        access_modes: spec.access_modes.unwrap_or_default(),
    }
}

fn parse(volume: core::PersistentVolume, namespace: &str) -> PersistentVolume {
    let name = volume.name_any();
    let spec = volume.spec.unwrap_or_default();
    let is_dedicated = is_dedicated(&name, &spec);
    let binding = match &spec.claim_ref {
        None => Binding::Free,
        Some(claim)
            if claim.uid.as_deref().is_none_or(str::is_empty)
                && claim.namespace.as_deref() == Some(namespace) =>
        {
            Binding::Reserved(claim.name.clone().unwrap_or_default())
        }
        Some(_) => Binding::Taken,
    };
    PersistentVolume {
        name,
        binding,
        is_deleting: volume.metadata.deletion_timestamp.is_some(),
        is_dedicated,
        reach: reach(&spec),
        source: source(&spec),
        is_retained: spec.persistent_volume_reclaim_policy.as_deref() == Some("Retain"),
        capacity: Capacity {
            class: spec.storage_class_name,
            bytes: bytes(spec.capacity.as_ref()),
            access_modes: spec.access_modes.unwrap_or_default(),
        },
    }
}

/// A provisioned volume is named after its claim's UID. A disk is new for each volume, but a directory
/// of a shared file system is only known to be new if it has that name.
fn is_dedicated(name: &str, spec: &core::PersistentVolumeSpec) -> bool {
    let format = spec.csi.as_ref().and_then(|it| it.fs_type.as_deref());
    // A provisioner can set a default format even for a shared file system.
    let is_disk =
        matches!(format, Some("ext3" | "ext4" | "xfs" | "btrfs")) && spec.node_affinity.is_some();
    name.starts_with("pvc-") && (is_disk || source(spec).ends_with(name))
}

/// Each CSI driver names its own topology keys, such as `topology.topolvm.io/node`.
fn reach(spec: &core::PersistentVolumeSpec) -> Reach {
    let required = spec.node_affinity.iter().flat_map(|it| &it.required);
    let terms = required.flat_map(|it| &it.node_selector_terms);
    let conditions = terms.flat_map(|it| it.match_expressions.iter().chain(&it.match_fields));
    let each = conditions.flatten().map(|condition| {
        let key = condition.key.rsplit('/').next().unwrap_or_default();
        let has = |words: &[&str]| words.iter().any(|it| key.to_lowercase().contains(it));
        if has(&["zone", "region"]) {
            Reach::Network
        } else if has(&["host", "node", "metadata.name"])
            && condition.operator == "In"
            && condition.values.as_ref().is_some_and(|it| it.len() == 1)
        {
            Reach::OneNode
        } else {
            Reach::Unknown
        }
    });
    each.min().unwrap_or(Reach::Network)
}

fn source(spec: &core::PersistentVolumeSpec) -> String {
    let host = spec.host_path.as_ref().map(|it| &it.path);
    if let Some(path) = host.or(spec.local.as_ref().map(|it| &it.path)) {
        format!("host:{}/{path}", json!(spec.node_affinity))
    } else if let Some(nfs) = &spec.nfs {
        format!("nfs:{}/{}", nfs.server, nfs.path)
    } else if let Some(csi) = &spec.csi {
        // The NFS and SMB drivers give each volume its own handle, even for the same directory.
        let attribute = |name: &str| {
            let mut all = csi.volume_attributes.iter().flatten();
            all.find(|(key, _)| key.eq_ignore_ascii_case(name))
                .map(|(_, value)| value.trim_matches('/'))
        };
        let parts = ["server", "share", "source", "subdir"].map(attribute);
        match parts {
            [None, None, None, None] => format!("{}:{}", csi.driver, csi.volume_handle),
            parts => parts
                .into_iter()
                .flatten()
                .fold(csi.driver.clone(), |path, part| format!("{path}/{part}")),
        }
    } else {
        // An in-tree driver. Two of its volumes are the same if their settings are.
        let mut rest = json!(spec);
        for field in ["claimRef", "persistentVolumeReclaimPolicy", "capacity"] {
            rest[field].take();
        }
        rest.to_string()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn volume(spec: &Value) -> PersistentVolume {
        let object = json!({ "metadata": { "name": "pv" }, "spec": spec });
        parse(serde_json::from_value(object).expect("a volume"), "vault")
    }

    #[test]
    fn a_volume_can_move_unless_its_affinity_names_more_than_a_zone() {
        let with = |keys: &[&str]| {
            let terms: Vec<Value> = keys
                .iter()
                .map(|key| json!({ "key": key, "operator": "In", "values": ["a"] }))
                .collect();
            let required = json!({ "nodeSelectorTerms": [{ "matchExpressions": terms }] });
            volume(&json!({ "nodeAffinity": { "required": required } })).reach
        };
        let zone = "topology.kubernetes.io/zone";
        assert_eq!(volume(&json!({})).reach, Reach::Network);
        assert_eq!(with(&[zone]), Reach::Network);
        assert_eq!(with(&[zone, "kubernetes.io/hostname"]), Reach::OneNode);
        assert_eq!(with(&["topology.topolvm.io/node"]), Reach::OneNode);
        assert_eq!(with(&["example.com/rack"]), Reach::Unknown);
    }

    #[test]
    fn volumes_with_different_handles_can_have_the_same_directory() {
        let nfs = |handle: &str, directory: &str| {
            let attributes = json!({ "server": "nas", "share": "/export", "subDir": directory });
            let csi =
                json!({ "driver": "nfs", "volumeHandle": handle, "volumeAttributes": attributes });
            volume(&json!({ "csi": csi })).source
        };
        assert_eq!(nfs("a", "data-prod-1"), nfs("b", "data-prod-1"));
        assert_ne!(nfs("a", "data-prod-1"), nfs("b", "data-prod-2"));
    }

    #[test]
    fn only_a_disk_or_a_directory_with_the_name_of_its_volume_is_dedicated() {
        let csi = json!({ "driver": "any", "volumeHandle": "vol-9", "fsType": "ext4" });
        for (spec, expected) in [
            (
                json!({ "nfs": { "server": "nas", "path": "/data-prod-1-pvc-7" } }),
                true,
            ),
            (
                json!({ "nfs": { "server": "nas", "path": "/data-prod-1" } }),
                false,
            ),
            (json!({ "csi": csi, "nodeAffinity": {} }), true),
            (json!({ "csi": csi }), false),
        ] {
            let parsed = serde_json::from_value(spec.clone()).expect("a spec");
            assert_eq!(is_dedicated("pvc-7", &parsed), expected, "{spec}");
        }
    }

    #[test]
    fn only_a_claim_reference_without_a_uid_reserves_a_volume() {
        let binding = |claim: Value| volume(&json!({ "claimRef": claim })).binding;
        assert_eq!(
            binding(json!({ "namespace": "vault", "name": "data" })),
            Binding::Reserved("data".to_owned())
        );
        assert_eq!(
            binding(json!({ "namespace": "vault", "name": "data", "uid": "1" })),
            Binding::Taken
        );
        assert_eq!(
            binding(json!({ "namespace": "other", "name": "data" })),
            Binding::Taken
        );
    }
}
