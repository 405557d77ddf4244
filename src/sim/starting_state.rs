//! States that a cluster can be in before baoctl's first command, and that no scenario describes.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    kubernetes::{Key, Kind},
    scenario::Scenario,
    world::World,
};

impl World {
    /// Removes `spec.image`. Green's name is then a hash without the image.
    #[cfg(test)]
    pub(crate) fn unset_spec_image(&mut self, scenario: &Scenario) {
        let key = self.operator.key().clone();
        let now = self.now();
        let patch = json!({ "spec": { "image": null } });
        self.kubernetes.edit(&key, patch, "kubectl", now);
        if let Some(green) = self.sets.get_mut(1) {
            let shape = &scenario.cluster;
            let revision = super::strategy::revision(&scenario.to.to_string(), "", shape.replicas);
            *green = format!("{}-{revision}", shape.name);
        }
    }

    /// Declares the target and lets the operator upgrade for `span`. The scenario's faults then
    /// count from the end of that time.
    pub(crate) fn let_operator_upgrade(&mut self, scenario: &Scenario, span: Duration) {
        self.plan(&[]);
        let spec = json!({ "version": scenario.to, "image": self.target_image });
        self.edit(Kind::OpenBaoCluster, json!({ "spec": spec }));
        self.go_on_alone(self.now() + span);
        self.oracle.start_after_operator();
        self.plan(&scenario.faults);
    }

    /// Gives a chart cluster the `RollingUpdate` strategy. With `paused_by`, the cluster is as
    /// `baoctl pause` leaves it.
    pub(crate) fn use_rolling_update(&mut self, paused_by: Option<&str>) {
        let key = Key::new(Kind::StatefulSet, &self.namespace, self.first_set());
        let now = self.now();
        let strategy = json!({ "type": "RollingUpdate" });
        self.kubernetes.edit(
            &key,
            json!({ "spec": { "updateStrategy": strategy } }),
            "helm",
            now,
        );
        if let Some(user) = paused_by {
            let pause = json!({ "by": user, "at": now.wall() }).to_string();
            let lease = json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
                "metadata": {
                    "name": format!("baoctl-{}", self.cluster), "namespace": self.namespace,
                    "annotations": { "baoctl.openbao.org/pause-requested": pause },
                },
            });
            self.kubernetes.insert(lease, "baoctl", now);
            let hold = json!({
                "metadata": { "annotations": { "baoctl.openbao.org/update-strategy": strategy.to_string() } },
                "spec": { "updateStrategy": { "rollingUpdate": { "partition": 1000 } } },
            });
            self.kubernetes.edit(&key, hold, "baoctl", now);
        }
        self.oracle.expect_strategy(strategy);
    }

    /// Sets the target version in the OpenBaoCluster's spec and status, but keeps the old image.
    pub(crate) fn name_target_without_image(&mut self, scenario: &Scenario) {
        for patch in [
            json!({ "status": { "currentVersion": scenario.to } }),
            json!({ "spec": { "version": scenario.to } }),
        ] {
            self.edit(Kind::OpenBaoCluster, patch);
        }
    }

    /// Creates volume claims for the green pods, as if an earlier upgrade had left them behind.
    pub(crate) fn keep_earlier_claims(&mut self, replicas: u32) {
        let Some(green) = self.sets.get(1).cloned() else {
            return;
        };
        let now = self.now();
        for ordinal in 0..replicas {
            let pod = format!("{green}-{ordinal}");
            self.kubernetes
                .insert(claim(&self.namespace, &pod), "kubectl", now);
        }
        self.oracle.protect_green_claims();
        // Creation times have a resolution of one second.
        self.go_on_alone(now + Duration::from_secs(2));
    }
}

fn claim(namespace: &str, pod: &str) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": { "name": format!("data-{pod}"), "namespace": namespace },
        "spec": { "accessModes": ["ReadWriteOnce"] },
        "status": { "phase": "Bound" },
    })
}
