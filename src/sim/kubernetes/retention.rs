//! Claim retention (`docs/facts/kubernetes.md` K32): the owner references that the
//! StatefulSet controller maintains on claims, and the garbage collector that follows them.

use serde_json::{Value, json};

use super::{Kubernetes, kind::Kind, object::Key, selector::Filter, set_view::Set};
use crate::model::kubernetes::retention::ClaimPolicy::Delete;

impl Kubernetes {
    /// Makes the owner of a pod's claims match the retention policy. `pod_uid` is `None`
    /// if the pod is about to be created.
    pub(super) fn own_claims(&mut self, set: &Set, ordinal: u32, pod_uid: Option<&str>) {
        let pod = format!("{}-{ordinal}", set.key.name);
        let owner = |api_version, kind, name: &str, uid: &str| {
            json!([{
                "apiVersion": api_version, "kind": kind, "name": name, "uid": uid,
                "controller": true, "blockOwnerDeletion": true,
            }])
        };
        let is_condemned = ordinal >= set.replicas;
        let wanted = match pod_uid {
            Some(uid) if is_condemned && set.retention.when_scaled == Delete => {
                owner("v1", "Pod", &pod, uid)
            }
            _ if set.retention.when_deleted == Delete => {
                owner("apps/v1", "StatefulSet", &set.key.name, &set.uid)
            }
            _ => Value::Null,
        };
        for volume in &set.volumes {
            let name = format!("{volume}-{pod}");
            let key = Key::new(Kind::PersistentVolumeClaim, &set.key.namespace, &name);
            let claim = self.store.get(&key);
            let differs = claim.filter(|it| it.value["metadata"]["ownerReferences"] != wanted);
            if let Some(mut value) = differs.map(|claim| claim.value.clone()) {
                set_owners(&mut value, &wanted);
                self.commit(&key, value);
            }
        }
    }

    /// Deletes the claims of an owner that no longer exists.
    pub(super) fn collect_claims(&mut self, owner: &str, namespace: &str) {
        for (key, mut value) in self.claims_of(owner, namespace) {
            value["metadata"]["deletionTimestamp"] = super::object::stamp(self.now);
            self.claims.collected.push(key.name.clone());
            self.commit(&key, value);
        }
    }

    /// Releases the claims of an owner that is deleted with `--cascade=orphan`.
    pub(super) fn orphan_claims(&mut self, owner: &str, namespace: &str) {
        for (key, mut value) in self.claims_of(owner, namespace) {
            set_owners(&mut value, &Value::Null);
            self.commit(&key, value);
        }
    }

    /// The claims that the garbage collector has deleted since the last call.
    pub(in crate::sim) fn take_collected_claims(&mut self) -> Vec<String> {
        std::mem::take(&mut self.claims.collected)
    }

    fn claims_of(&self, owner: &str, namespace: &str) -> Vec<(Key, Value)> {
        self.store
            .list(Kind::PersistentVolumeClaim, namespace, &Filter::default())
            .filter(|(_, claim)| claim.value["metadata"]["ownerReferences"][0]["uid"] == owner)
            .filter(|(_, claim)| !claim.deleting())
            .map(|(key, claim)| (key.clone(), claim.value.clone()))
            .collect()
    }
}

fn set_owners(claim: &mut Value, owners: &Value) {
    if !owners.is_null() {
        claim["metadata"]["ownerReferences"] = owners.clone();
    } else if let Some(metadata) = claim["metadata"].as_object_mut() {
        metadata.remove("ownerReferences");
    }
}
