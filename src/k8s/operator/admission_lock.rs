//! Finds out with dry runs whether the operator's admission lock applies to the user
//! (`docs/facts/operator.md` P12). Reading the policy would need a ClusterRole.

use futures::future::join_all;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
        names::{MAINTENANCE, MAINTENANCE_OURS, core_path, statefulset_path},
    },
    model::kubernetes::workload::Workload,
    ports::{Clock, PortError, WriteMode},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LockTest {
    Accepted,
    Denied,
    /// The write is also denied with the maintenance annotation.
    AlwaysDenied,
    /// The user may not change the StatefulSet, even without a lock.
    Forbidden,
    Unknown,
}

impl<C: Clock + 'static> Kube<C> {
    pub(crate) const fn uses_maintenance(&self) -> bool {
        self.uses_maintenance.get()
    }

    /// Adds the maintenance annotation to each later write to an object that the operator manages.
    pub(crate) fn use_maintenance(&self) {
        self.uses_maintenance.set(true);
    }

    pub(crate) async fn test_lock(&self, set: &Workload) -> LockTest {
        // The annotation opens this object, but no other.
        if set.maintenance {
            return LockTest::Unknown;
        }
        let what = format!("statefulset {}", set.name);
        let path = statefulset_path(&self.reference.namespace, &set.name);
        let annotate = async |key: &str| {
            let body = json!({ "metadata": { "annotations": { key: "true" } } });
            let mode = WriteMode::DryRun;
            wire::patch::<Value>(&self.own, &what, &path, Patch::Merge, &body, mode).await
        };
        match futures::join!(annotate(MAINTENANCE_OURS), annotate(MAINTENANCE)) {
            (Ok(_), _) => LockTest::Accepted,
            (Err(PortError::Denied { .. }), Err(PortError::Denied { .. })) => {
                LockTest::AlwaysDenied
            }
            (Err(PortError::Denied { .. }), _) => LockTest::Denied,
            (Err(PortError::Forbidden(_)), _) => LockTest::Forbidden,
            (Err(_), _) => LockTest::Unknown,
        }
    }

    pub(crate) async fn test_pod_lock(&self, set: &Workload) -> LockTest {
        let deletions = set.pods.iter().map(async |it| {
            let what = format!("pod {}", it.pod.name);
            let path = core_path(&self.reference.namespace, "pods", it.pod.name.as_str());
            wire::delete(&self.own, &what, &path, &it.pod.uid, WriteMode::DryRun).await
        });
        let results = join_all(deletions).await;
        let is_denied = |it: &Result<(), PortError>| matches!(it, Err(PortError::Denied { .. }));
        if results.iter().any(is_denied) {
            LockTest::Denied
        } else if results.iter().any(Result::is_ok) {
            LockTest::Accepted
        } else {
            LockTest::Unknown
        }
    }
}
