//! Chooses how a command passes the operator's admission lock, if no flag says so.

use super::session::KubeSession;
use crate::{
    k8s::{self, LockTest, OperatorAccount},
    model::{
        cluster::Cluster,
        fact::Fact,
        names::Pool,
        run::run_kind::{PartitionRun, RunKind},
        survey::Permission,
    },
    ports::{Checkpoints as _, Clock, Freshness, Workloads as _, of_requests, within, within_or},
};

/// What the user needs to write to the objects that the operator manages.
pub(crate) enum LockNeed {
    Nothing,
    /// The maintenance permission, which the user has.
    Maintenance,
    /// The operator's identity. The account is `None` if the user may not read the policy that names it.
    Impersonation(Option<OperatorAccount>),
}

impl<C: Clock + Clone + 'static> KubeSession<C> {
    /// Uses the maintenance permission if that is needed and enough. Impersonation reaches every tenant
    /// of the operator, so this only notes that it would work.
    pub(crate) async fn prepare_for_lock(&mut self, cluster: &Cluster) {
        if self.operator.is_some() || self.kube.uses_maintenance() {
            return;
        }
        match self.find_lock_need(cluster).await {
            LockNeed::Maintenance => self.kube.use_maintenance(),
            LockNeed::Impersonation(Some(account)) => {
                let answer = self.may(Permission {
                    group: String::new(),
                    resource: "serviceaccounts".to_owned(),
                    verb: "impersonate".to_owned(),
                    name: Some(account.name),
                    namespace: Some(account.namespace),
                    why: String::new(),
                });
                self.needs_impersonation = answer.await == Some(true);
            }
            LockNeed::Nothing | LockNeed::Impersonation(None) => {}
        }
    }

    pub(crate) async fn find_lock_need(&self, cluster: &Cluster) -> LockNeed {
        let is_cr_only = matches!(&cluster.run, Fact::Known(Some(run)) if run.kind() == RunKind::Partition(PartitionRun::CrOnly));
        if !cluster.platform().has_admission_lock() || is_cr_only {
            return LockNeed::Nothing;
        }
        let (test, may_maintain) = Box::pin(self.test_lock(cluster)).await;
        match (test, may_maintain) {
            (LockTest::Accepted, _) => LockNeed::Nothing,
            // Without a lock, the annotation has no effect.
            (LockTest::Denied, Some(true) | None) | (LockTest::Unknown, Some(true)) => {
                LockNeed::Maintenance
            }
            _ => match Box::pin(self.find_operator()).await {
                None if matches!(test, LockTest::Unknown | LockTest::Forbidden) => {
                    LockNeed::Nothing
                }
                account => LockNeed::Impersonation(account),
            },
        }
    }

    pub(crate) async fn find_operator(&self) -> Option<OperatorAccount> {
        let found = k8s::find_operator(&self.own);
        within(&self.clock, self.request_timeout, found).await.ok()
    }

    /// Also returns whether the user has the maintenance permission.
    async fn test_lock(&self, cluster: &Cluster) -> (LockTest, Option<bool>) {
        let may_maintain = self.may(Permission {
            group: cluster.api_group().unwrap_or_default().name().to_owned(),
            resource: "openbaoclusters".to_owned(),
            verb: "maintenance".to_owned(),
            name: Some(cluster.reference.name.clone()),
            namespace: None,
            why: String::new(),
        });
        let kube = self.with_deadlines();
        let set = kube.workload(cluster, Pool::Voters, Freshness::Fresh);
        let (set, may_maintain) = futures::join!(set, may_maintain);
        let Ok(Some(set)) = set else {
            return (LockTest::Unknown, may_maintain);
        };
        let test = async {
            match self.kube.test_lock(&set).await {
                // The Role for repairs cannot change the StatefulSet, but it can delete pods.
                LockTest::Forbidden if may_maintain == Some(true) => {
                    self.kube.test_pod_lock(&set).await
                }
                test => test,
            }
        };
        let limit = of_requests(self.request_timeout);
        (
            within_or(&self.clock, limit, Box::pin(test), |_| LockTest::Unknown).await,
            may_maintain,
        )
    }

    /// Returns `None` if the API server does not say.
    async fn may(&self, permission: Permission) -> Option<bool> {
        let answers = self.with_deadlines().review(&[permission]).await;
        answers.first()?.1.known().copied()
    }
}
