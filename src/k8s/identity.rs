//! Notices if another cluster takes the name of the one that a command started with.

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::BTreeSet,
    rc::Rc,
};

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::{
    ResourceExt,
    core::{Selector, SelectorExt as _},
};

use super::adapter::Kube;
use crate::{
    model::cluster::Cluster,
    ports::{Clock, PortError},
};

/// The UIDs by which a command recognizes its cluster.
///
/// A change to an immutable field needs a new StatefulSet. That is still the same cluster if it has
/// kept a pod or a claim.
#[derive(Default)]
pub(crate) struct ClusterIdentity {
    uid: RefCell<Option<String>>,
    pods: RefCell<BTreeSet<String>>,
    claims: OnceCell<BTreeSet<String>>,
    is_replaced: Cell<bool>,
    /// Whether the user has stated that the token of `bao login` belongs to this cluster. It is `None`
    /// while the command may still ask.
    pub(crate) owns_stored_token: Cell<Option<bool>>,
}

impl ClusterIdentity {
    /// Whether the latest read found another cluster.
    pub(crate) const fn is_replaced(&self) -> bool {
        self.is_replaced.get()
    }

    /// Notes the UID of the OpenBaoCluster or StatefulSet that was just read.
    pub(super) fn saw(&self, uid: &str) {
        let mut own = self.uid.borrow_mut();
        self.is_replaced
            .set(own.get_or_insert_with(|| uid.to_owned()) != uid);
    }
}

/// An object that is being deleted can outlast its cluster, so it proves nothing.
fn lasting_uids<K: ResourceExt>(objects: &[Rc<K>]) -> BTreeSet<String> {
    let lasting = objects
        .iter()
        .filter(|it| it.meta().deletion_timestamp.is_none());
    lasting.filter_map(|it| it.uid()).collect()
}

impl<C: Clock + 'static> Kube<C> {
    /// Remembers the claims of a chart cluster. If they cannot be read, only its pods identify it.
    pub(crate) async fn remember_claims(&self, cluster: &Cluster) {
        if self.identity.claims.get().is_none()
            && let Ok(claims) = self.claim_uids(cluster).await
        {
            self.identity.claims.get_or_init(|| claims);
        }
    }

    async fn claim_uids(&self, cluster: &Cluster) -> Result<BTreeSet<String>, PortError> {
        let Some(chart) = cluster.chart() else {
            return Ok(BTreeSet::new());
        };
        // Without a selector, this is the same request as that of an examination.
        let all = self.list::<PersistentVolumeClaim>("persistentvolumeclaims", "");
        let (mut claims, _) = Box::pin(all).await?;
        let wanted = chart
            .selector
            .split(',')
            .filter_map(|it| it.split_once('='));
        let selector: Selector = wanted
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .collect();
        claims.retain(|it| selector.matches(it.labels()));
        Ok(lasting_uids(&claims))
    }

    /// Compares a chart cluster that was just read with the one that the command started with.
    pub(super) async fn identify_chart(
        &self,
        cluster: &Cluster,
        pods: &[Rc<Pod>],
    ) -> Result<(), PortError> {
        let identity = &self.identity;
        let pods = lasting_uids(pods);
        let is_recreated = identity
            .uid
            .borrow()
            .as_ref()
            .is_some_and(|it| *it != cluster.uid);
        if is_recreated {
            let mut is_same = !identity.pods.borrow().is_disjoint(&pods);
            if !is_same && let Some(claims) = identity.claims.get() {
                is_same = !claims.is_disjoint(&self.claim_uids(cluster).await?);
            }
            if is_same {
                identity.uid.replace(Some(cluster.uid.clone()));
            }
        }
        identity.saw(&cluster.uid);
        if !identity.is_replaced() {
            identity.pods.replace(pods);
        }
        Ok(())
    }
}
