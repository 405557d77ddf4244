//! Changes and restores the update strategy of a chart cluster.
//!
//! The original strategy is saved in an annotation of the StatefulSet. One write changes both, so
//! a crash cannot separate them.

use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetUpdateStrategy};
use kube::ResourceExt;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::{fields::LONGEST, wire::Patch},
        names::SAVED_STRATEGY,
        workload::statefulsets,
    },
    model::{
        kubernetes::{
            chart_hold::{ALL_PODS, ChartHold},
            workload::Workload,
        },
        names::{Pool, ResourceVersion},
        text::sanitize::sanitized,
    },
    ports::{Clock, Freshness, PortError, WriteMode},
};

/// Prefixes of the field managers that apply manifests without server-side apply.
const CLIENT_SIDE_APPLIERS: [&str; 3] = ["helm", "argocd", "kubectl-client-side-apply"];

pub(super) fn of(set: &StatefulSet) -> ChartHold {
    if let Some(manager) = partition_manager(set) {
        ChartHold::Declared { manager }
    } else if let Some(saved) = saved(set) {
        let partition = saved
            .rolling_update
            .and_then(|it| it.partition?.try_into().ok());
        ChartHold::Set {
            partition_before: partition.unwrap_or_default(),
        }
    } else if strategy(set).and_then(|it| it.type_.as_deref()) == Some("OnDelete") {
        ChartHold::Unneeded
    } else {
        ChartHold::Absent
    }
}

fn strategy(set: &StatefulSet) -> Option<&StatefulSetUpdateStrategy> {
    set.spec.update_strategy.as_ref()
}

/// A lost or unreadable annotation stands for the chart's own strategy, so that the hold can still end.
fn saved(set: &StatefulSet) -> Option<StatefulSetUpdateStrategy> {
    let Some(text) = set.annotations().get(SAVED_STRATEGY) else {
        let partition = strategy(set)?.rolling_update.as_ref()?.partition?;
        return (u32::try_from(partition) == Ok(ALL_PODS)).then(StatefulSetUpdateStrategy::default);
    };
    Some(serde_json::from_str(text).unwrap_or_default())
}

/// The field manager that applied the partition from a manifest.
fn partition_manager(set: &StatefulSet) -> Option<String> {
    set.managed_fields().iter().find_map(|entry| {
        let manager = entry.manager.as_deref()?;
        let fields = entry.fields_v1.as_ref()?;
        fields
            .0
            .pointer("/f:spec/f:updateStrategy/f:rollingUpdate/f:partition")?;
        let applies = entry.operation.as_deref() == Some("Apply")
            || CLIENT_SIDE_APPLIERS
                .iter()
                .any(|it| manager.starts_with(it));
        applies.then(|| sanitized(manager, LONGEST))
    })
}

impl<C: Clock + 'static> Kube<C> {
    /// The hold of the cluster that was read last.
    pub(crate) fn chart_hold(&self) -> ChartHold {
        self.chart_hold.borrow().clone()
    }

    /// Applies a patch of the update strategy. The first one also saves the original strategy.
    pub(in crate::k8s) async fn write_chart_strategy(
        &self,
        workload: &Workload,
        spec: Value,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let set = self.same_set(workload).await?;
        let mut body =
            json!({ "metadata": { "resourceVersion": workload.resource_version.0 }, "spec": spec });
        if !set.annotations().contains_key(SAVED_STRATEGY) {
            let original = saved(&set).or_else(|| strategy(&set).cloned());
            body["metadata"]["annotations"] =
                json!({ SAVED_STRATEGY: json!(original).to_string() });
        }
        self.patch_set(workload, Patch::Merge, &body, mode)
            .await
            .map(drop)
    }

    /// Restores the saved strategy, if there is one. Fails with a conflict if the StatefulSet has
    /// changed since `seen`, because it could have a template that the caller has not checked.
    pub(crate) async fn end_chart_hold(
        &self,
        seen: &ResourceVersion,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let set = self
            .statefulset(&self.reference.name, Pool::Voters, Freshness::Watched)
            .await?;
        let Some((saved, set)) = set.and_then(|set| Some((saved(&set)?, set))) else {
            return Ok(());
        };
        let body = json!({
            "metadata": { "resourceVersion": seen.0, "annotations": { SAVED_STRATEGY: null } },
            "spec": { "updateStrategy": { "type": "RollingUpdate", "rollingUpdate": saved.rolling_update } },
        });
        let mut set = self
            .patch_set(&statefulsets::parse(&set, [])?, Patch::Merge, &body, mode)
            .await?;
        // baoctl now owns the values that it restored, which would make a later server-side apply
        // of other values fail. The controller's status update can conflict with the cleanup.
        for _ in 0..3 {
            let workload = statefulsets::parse(&set, [])?;
            if !workload.is_managed_by_baoctl {
                break;
            }
            match self.disown_set(&workload, mode).await {
                Err(PortError::Conflict { .. }) => {}
                result => return result,
            }
            if let Some(newer) = self
                .statefulset(&workload.name, Pool::Voters, Freshness::Fresh)
                .await?
            {
                set = (*newer).clone();
            }
        }
        Ok(())
    }
}
