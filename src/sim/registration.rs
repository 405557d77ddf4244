//! Service registration: each server labels its own pod, if its Role allows that
//! (`docs/facts/operator.md` P60).

use serde_json::json;

use super::{
    kubernetes::{Key, Kind},
    world::World,
};

impl World {
    /// Turns service registration on. It is off by default, because its writes slow every run.
    pub(crate) fn start_registration(&mut self) {
        self.registers = true;
        self.label_pods();
    }

    pub(super) fn label_pods(&mut self) {
        let role = format!("{}-serviceaccount-role", self.cluster);
        let role = Key::new(Kind::Role, &self.namespace, &role);
        let role = self.kubernetes.object(&role);
        let allowed = role.and_then(|it| it["rules"][1]["resourceNames"].as_array().cloned());
        for pod in self.kubernetes.pods() {
            let name = &pod.key.name;
            let is_allowed = allowed.as_ref().is_none_or(|it| it.contains(&json!(name)));
            let Some(is_active) = self.servers.is_active(name).filter(|_| is_allowed) else {
                continue;
            };
            let value = json!(is_active.to_string());
            let stored = self.kubernetes.object(&pod.key);
            if stored.is_some_and(|it| it["metadata"]["labels"]["openbao-active"] != value) {
                self.kubernetes.overwrite(&pod.key, |it| {
                    it["metadata"]["labels"]["openbao-active"] = value;
                });
            }
        }
    }
}
