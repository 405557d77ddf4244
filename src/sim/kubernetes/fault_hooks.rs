//! Lets a scenario set faults and change the cluster directly, without an API request.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    Kubernetes,
    caller::Caller,
    faults::Faults,
    kind::Kind,
    object::Key,
    write::{Change, Terms},
};
use crate::{model::rights::Role, sim::sim_time::SimTime};

impl Kubernetes {
    /// The active faults, which the caller can set and clear.
    pub fn faults(&mut self) -> &mut Faults {
        &mut self.faults
    }

    /// Whether any injected write failures remain.
    #[must_use]
    pub fn refuses_writes(&self) -> bool {
        self.faults.writes.iter().any(|fault| fault.left > 0)
    }

    /// Denies a user a verb on a resource, such as `pods/eviction`. `*` matches every user or every
    /// verb.
    pub fn deny(&mut self, user: &str, verb: &str, resource: &str) {
        self.rights.deny(user, verb, resource);
    }

    /// Limits a user to a Role. A user can have one Role and one ClusterRole.
    pub fn bind_role(&mut self, user: &str, role: Role) {
        self.rights.bind(user, role);
    }

    /// Each permission that the user limited by `bind_role` has needed, such as `get nodes`, and
    /// whether the Role grants it.
    #[must_use]
    pub const fn asked_for(&self) -> &BTreeMap<String, bool> {
        &self.rights.asked_for
    }

    /// Removes a denial that `deny` added.
    pub fn grant(&mut self, user: &str, verb: &str, resource: &str) {
        self.rights.grant(user, verb, resource);
    }

    /// Compacts the change history. A watch that is behind, or that starts from an old revision,
    /// then gets 410 Gone.
    pub fn drop_history(&mut self) {
        let revision = self.store.revision();
        self.store.history.compact(revision);
    }

    /// Applies a merge patch as `manager`, bypassing admission and authorization. A patch that
    /// contains only `status` goes to the status subresource. Returns false if the patch is
    /// rejected.
    pub fn edit(&mut self, key: &Key, patch: Value, manager: &str, now: SimTime) -> bool {
        self.now = self.now.max(now);
        let only_status = patch
            .as_object()
            .is_some_and(|map| map.len() == 1 && map.contains_key("status"));
        let terms = Terms {
            caller: &Caller::masters("system:scenario"),
            manager: manager.to_owned(),
            sub: if only_status { "status" } else { "" }.to_owned(),
            dry_run: false,
            skips_admission: true,
        };
        self.change(key, Change::Merge(patch), &terms).is_ok()
    }

    /// Deletes a PersistentVolumeClaim, which stays Terminating while a pod uses it.
    #[cfg(test)]
    pub(crate) fn delete_claim_in_use(&mut self, namespace: &str, name: &str, now: SimTime) {
        self.now = self.now.max(now);
        let key = Key::new(Kind::PersistentVolumeClaim, namespace, name);
        let mut claim = self.object(&key).expect("a claim").clone();
        claim["metadata"]["deletionTimestamp"] = now.wall().to_string().into();
        self.commit(&key, claim);
    }

    /// Deletes a pod, bypassing admission. `force` skips the grace period.
    pub fn delete_pod(&mut self, namespace: &str, name: &str, force: bool, now: SimTime) {
        self.now = self.now.max(now);
        let key = Key::new(Kind::Pod, namespace, name);
        self.begin_deletion(&key, force.then_some(0));
    }
}
