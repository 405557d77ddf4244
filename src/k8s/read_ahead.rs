//! Sends the reads that a command will need, as soon as their paths are known.
//!
//! Each new connection costs two round trips. Sending these reads together also opens the connections that
//! the port-forwards then use. Only a read that every Role for the command allows belongs here.

use kube::{api::ListParams, core::Request};

use super::{
    adapter::Kube,
    names::{core_path, statefulset_path},
};
use crate::ports::{Clock, Freshness};

impl<C: Clock + 'static> Kube<C> {
    pub(crate) fn read_ahead_for_observation(&self) {
        let cluster = &self.reference;
        self.shared_reads.read_ahead(
            &self.own,
            [
                statefulset_path(&cluster.namespace, &cluster.name),
                statefulset_path(&cluster.namespace, &format!("{}-read", cluster.name)),
                self.lease_path(),
            ],
        );
        self.list_ahead(&[("apis/policy/v1", "poddisruptionbudgets")]);
    }

    pub(crate) fn read_ahead_for_examination(&self) {
        self.list_ahead(&[
            ("api/v1", "persistentvolumeclaims"),
            ("api/v1", "services"),
            ("apis/discovery.k8s.io/v1", "endpointslices"),
        ]);
    }

    /// If the cluster is a chart's, requests its objects without waiting until an OpenBaoCluster is ruled out.
    pub(crate) async fn read_ahead_for_chart(&self) {
        if !self.shared_reads.is_on() {
            return;
        }
        let Ok(Some((_, chart))) = self.chart_set(Freshness::Fresh).await else {
            return;
        };
        let cluster = &self.reference;
        let pods = Request::new(format!("/api/v1/namespaces/{}/pods", cluster.namespace));
        let pods = pods
            .list(&ListParams::default().labels(&chart.selector))
            .map(|it| it.uri().to_string());
        let config = core_path(
            &cluster.namespace,
            "configmaps",
            &format!("{}-config", cluster.name),
        );
        self.shared_reads
            .read_ahead(&self.own, pods.into_iter().chain([config]));
        self.list_ahead(&[
            ("api/v1", "persistentvolumeclaims"),
            ("apis/batch/v1", "jobs"),
        ]);
    }

    fn list_ahead(&self, kinds: &[(&str, &str)]) {
        let namespace = &self.reference.namespace;
        let paths = kinds
            .iter()
            .map(|(api, plural)| format!("/{api}/namespaces/{namespace}/{plural}"));
        self.shared_reads.read_ahead(&self.own, paths);
    }
}
