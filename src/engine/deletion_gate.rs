//! The gate for every request that deletes a server's pod. `decide::safety::pod_deletion` has its
//! rules.

use std::{cell::Cell, time::Duration};

use super::{Kube, Ports};
use crate::{
    decide::safety::pod_deletion::{AgeLimit, ClaimAtRisk, Claims, PodDeletion},
    model::{kubernetes::claim::MountedClaim, survey::Permission},
    ports::{Checkpoints, Clock, PortError, SendBy, Workloads},
};

#[derive(Debug, Default)]
pub(super) struct DeletionGate {
    /// When the latest observation began.
    observed_at: Cell<Duration>,
    limit: Cell<AgeLimit>,
    send_by: SendBy,
}

impl DeletionGate {
    pub(super) fn new(send_by: SendBy) -> Self {
        Self {
            send_by,
            ..Self::default()
        }
    }

    /// Runs the observation that the next decision is based on.
    pub(super) async fn observe<T>(&self, clock: &impl Clock, read: impl Future<Output = T>) -> T {
        self.observed_at.set(clock.monotonic());
        let observed = read.await;
        let mut limit = self.limit.get();
        limit.observed_in(self.age(clock));
        self.limit.set(limit);
        observed
    }

    fn age(&self, clock: &impl Clock) -> Duration {
        clock.monotonic().saturating_sub(self.observed_at.get())
    }

    /// Reads the claims of the pods that `request` deletes, and runs it unless one is at risk. If
    /// the observation gets too old before the write leaves, fails with a transient error.
    pub(super) async fn send<K: Kube, B, C: Clock, T>(
        &self,
        Ports { kube, clock, .. }: Ports<'_, K, B, C>,
        deletion: Option<PodDeletion>,
        request: impl Future<Output = Result<T, PortError>>,
    ) -> Result<Result<T, PortError>, ClaimAtRisk> {
        let Some(deletion) = deletion else {
            return Ok(request.await);
        };
        match Box::pin(read_claims(&kube, &deletion)).await {
            Ok(claims) => deletion.check(&claims)?,
            Err(error) => return Ok(Err(error)),
        }
        let mut limit = self.limit.get();
        let _limited = self.send_by.limit(self.observed_at.get() + limit.get());
        let result = match self.send_by.check(clock) {
            Ok(()) => request.await,
            Err(late) => Err(late),
        };
        limit.ended_at(self.age(clock));
        self.limit.set(limit);
        Ok(result)
    }
}

async fn read_claims(
    kube: &(impl Workloads + Checkpoints),
    deletion: &PodDeletion,
) -> Result<Vec<MountedClaim>, PortError> {
    if deletion.claims == Claims::Unneeded {
        return Ok(Vec::new());
    }
    match kube.claims(&deletion.pods).await {
        Err(PortError::Forbidden(_))
            if deletion.claims == Claims::IfPermitted && lacks_permission(kube).await =>
        {
            Ok(Vec::new())
        }
        // Callers take `NoAnswer` to mean that the write may have been applied.
        Err(error) if error.is_transient() => Err(PortError::other(format!(
            "cannot read the volume claims: {error}"
        ))),
        result => result,
    }
}

/// A denied read does not prove this, because an API server that has just started forbids
/// everything (`docs/facts/kubernetes.md` K31).
async fn lacks_permission(kube: &impl Checkpoints) -> bool {
    let permission = Permission {
        group: String::new(),
        resource: "persistentvolumeclaims".to_owned(),
        verb: "list".to_owned(),
        name: None,
        namespace: None,
        why: String::new(),
    };
    let answers = kube.review(&[permission]).await;
    answers.iter().any(|(_, it)| it.known() == Some(&false))
}
