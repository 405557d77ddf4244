//! Where a cluster's objects are under the operator and under the Helm chart, so that the adapter
//! need not branch on which of the two manages the cluster.

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::{core::ApiResource, runtime::watcher};

use super::{names, server_config::Generated};
use crate::model::{
    chart::Chart, names::ClusterRef, operator::profile::OperatorProfile, platform::Platform,
};

/// The object that holds the run record and the pause request.
#[derive(Clone, Copy)]
pub(super) enum RunStore {
    /// The OpenBaoCluster.
    Resource,
    /// baoctl's own Lease, because Helm and GitOps tools overwrite the StatefulSet.
    Lease,
}

pub(super) struct Layout {
    pub(super) platform: Platform,
    pub(super) store: RunStore,
    /// The kind of the object that represents the cluster.
    pub(super) resource: ApiResource,
    /// The label selector of the pods.
    pub(super) selector: String,
    pub(super) statefulsets: watcher::Config,
    /// The label selector of the Jobs, such as backups, that can delay the leader's step-down.
    /// Empty selects every Job in the namespace.
    pub(super) job_selector: String,
    /// If set, baoctl waits only for the Jobs that this CronJob created (`docs/facts/chart.md` H7).
    pub(super) snapshot_cron_job: Option<String>,
    /// The label selector of the operator's own pods. `None` for a chart cluster.
    pub(super) operator_selector: Option<&'static str>,
    pub(super) config: Generated,
}

impl Layout {
    pub(super) fn operator(cluster: &ClusterRef, profile: OperatorProfile) -> Self {
        let selector = names::selector(cluster);
        Self {
            platform: Platform::Operator(profile),
            store: RunStore::Resource,
            resource: names::resource(profile.group),
            statefulsets: watcher::Config::default().labels(&selector),
            selector,
            job_selector: names::job_selector(cluster),
            snapshot_cron_job: None,
            operator_selector: Some(names::OPERATOR_LABEL),
            config: Generated::Operator,
        }
    }

    pub(super) fn chart(cluster: &ClusterRef, chart: &Chart) -> Self {
        let name = &cluster.name;
        Self {
            platform: Platform::Chart,
            store: RunStore::Lease,
            resource: ApiResource::erase::<StatefulSet>(&()),
            selector: chart.selector.clone(),
            // Select the StatefulSet by name, because it lacks some of the labels in the pods'
            // selector.
            statefulsets: watcher::Config::default().fields(&format!("metadata.name={name}")),
            job_selector: String::new(),
            snapshot_cron_job: Some(format!("{name}-snapshot")),
            operator_selector: None,
            config: Generated::Chart,
        }
    }
}
