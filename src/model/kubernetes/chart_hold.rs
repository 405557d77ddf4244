//! The partition that keeps Kubernetes from replacing the pods of a chart cluster with `RollingUpdate`.

use serde_json::json;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    kubernetes::workload::{Pod, UpdateStrategy, Workload},
    names::ClusterRef,
};

/// The partition of a hold. It exceeds any replica count, so that a pod that a scale-up adds also
/// starts from the previous template.
pub(crate) const ALL_PODS: u32 = 1000;

/// Who controls the partition of a chart cluster's StatefulSet.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum ChartHold {
    /// The cluster uses `OnDelete` or the operator.
    #[default]
    Unneeded,
    /// The cluster uses `RollingUpdate`, and baoctl has not changed its partition.
    Absent,
    /// The manifests of this field manager set the partition, so applying them would end a hold.
    Declared { manager: String },
    /// baoctl has changed the update strategy, and has yet to restore it.
    Set { partition_before: u32 },
}

impl ChartHold {
    /// Why baoctl cannot hold the rollout, and the remedy.
    pub(crate) fn obstacle(&self) -> Option<(String, NextStep)> {
        let Self::Declared { manager } = self else {
            return None;
        };
        Some((
            format!("{manager} manages the StatefulSet's partition, and would reset it"),
            NextStep::note("Remove spec.updateStrategy.rollingUpdate from the manifests"),
        ))
    }
}

impl Workload {
    /// The partition, or `None` with `OnDelete`.
    pub(crate) const fn partition(&self) -> Option<u32> {
        match self.strategy {
            UpdateStrategy::RollingUpdate { partition, .. } => Some(partition),
            UpdateStrategy::OnDelete => None,
        }
    }

    /// Whether a pod below the partition is recreated from an earlier template than the latest.
    pub(crate) fn withholds_template(&self) -> bool {
        self.partition().is_some() && self.current_revision != self.update_revision
    }

    /// The pods that differ from the template, lowest ordinal first.
    pub(crate) fn outdated(&self) -> impl Iterator<Item = &Pod> {
        self.pods
            .iter()
            .filter(|pod| pod.revision != self.update_revision)
    }

    /// Whether Kubernetes replaces an outdated pod as soon as the others are Ready.
    pub(crate) fn is_rolling(&self) -> bool {
        self.partition()
            .is_some_and(|lowest| self.outdated().any(|pod| pod.ordinal >= lowest))
    }
}

/// The step after which pods can be replaced in any order. baoctl leaves it to the user, because
/// a tool that restored `RollingUpdate` would release every outdated pod.
pub(crate) fn switch_to_on_delete(cluster: &ClusterRef) -> NextStep {
    let patch =
        json!({ "spec": { "updateStrategy": { "type": "OnDelete", "rollingUpdate": null } } });
    NextStep::run(
        "To replace the pods in any order, suspend Helm upgrades and GitOps syncs until baoctl \
         has finished or you pause again, and run",
        Command::kubectl(&cluster.namespace, "patch statefulset")
            .arg(&cluster.name)
            .merge_patch(&patch),
    )
}

/// The step that prints a Role that may hold the rollout.
pub(crate) fn print_role(cluster: &ClusterRef) -> NextStep {
    NextStep::run(
        "To print a Role that may hold the rollout",
        Command::baoctl("rbac", cluster).arg("--rolling-update"),
    )
}
