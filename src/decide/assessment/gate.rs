//! Which problems stop preflight and the fleet gate.

use crate::model::{assessment::ProblemId, check_id};

/// What a problem means for a new run. The fleet gate comes after the change, so it stops for every
/// problem but a [`Gate::Passes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gate {
    Stops,
    /// New values can end the problem, so it stops a change of the version, and a change that the
    /// affected pods already have.
    StopsNewVersion,
    /// The new pods can end the problem, and the run tests each of them for it.
    StopsFleet,
    /// The state can be intended. Its check decides whether this run can work with it.
    Passes,
}

/// The effect of a problem, and the preflight checks that can report it. If none of them has stopped
/// the run for its own reasons, the first one does.
pub(crate) const fn gate(id: ProblemId) -> (Gate, &'static [&'static str]) {
    use Gate::{Passes, Stops, StopsFleet, StopsNewVersion};
    use ProblemId as P;
    match id {
        P::SeveralClusters => (Stops, &[check_id::BAO_ONE_CLUSTER_ID]),
        P::NoLeader | P::SealStalled => (Stops, &[check_id::RAFT_ONE_LEADER]),
        P::NodeLost
        | P::VolumeUnavailable
        | P::Withheld
        | P::Blocked
        | P::CorruptData
        | P::StartFailing => (Stops, &[check_id::WORKLOAD_REPLICAS_READY]),
        P::Unavailable => (
            Stops,
            &[check_id::WORKLOAD_REPLICAS_READY, check_id::BAO_UNSEALED],
        ),
        P::SealKeyMissing | P::UnsealFailing | P::SealMigration | P::Sealed | P::Empty => {
            (Stops, &[check_id::BAO_UNSEALED])
        }
        P::CertificateExpired => (Stops, &[check_id::BAO_TLS]),
        P::AuditFailing | P::RequestsHang => (Stops, &[check_id::BAO_STANDBY_FORWARDS]),
        P::Removed => (Stops, &[check_id::RAFT_VOTERS_ARE_PODS]),
        P::StaleAddress | P::LoopbackAddress | P::ServiceMissing => {
            (Stops, &[check_id::RAFT_ADDRESSES])
        }
        P::ClaimDeleting | P::UnusedClaims => (Stops, &[check_id::WORKLOAD_VOLUMES]),
        P::AheadOfLeader | P::VolumeFull | P::DataDiffers | P::NotReplicating => {
            (Stops, &[check_id::RAFT_IN_SYNC])
        }
        P::VoterWithoutPod => (Stops, &[check_id::RAFT_NO_STRANGERS]),
        P::DeadEndpoint => (Stops, &[check_id::SERVICE_NOT_READY_ADDRESSES]),
        // A user who migrates the seal with a run has already ignored `config.seal`.
        P::StorageChange | P::SealMigrationFailed => (Stops, &[check_id::WORKLOAD_STORAGE]),
        P::PendingDowngrade => (Stops, &[check_id::VERSION_NO_DOWNGRADE]),
        P::SealChange => (Stops, &[check_id::CONFIG_SEAL]),
        P::TemplateCannotStart => (
            Stops,
            &[
                check_id::CONFIG_CHANGES,
                check_id::CONFIG_PLUGINS,
                check_id::VERSION_REMOVED_SEAL,
                check_id::VERSION_REMOVED_STORAGE,
                check_id::WORKLOAD_STORAGE,
            ],
        ),
        P::Restarting => (StopsNewVersion, &[check_id::WORKLOAD_REPLICAS_READY]),
        P::NoEndpoint => (StopsNewVersion, &[check_id::SERVICE_SELECTORS]),
        P::CannotLead => (StopsFleet, &[check_id::BAO_STANDBY_READS]),
        P::CertificateExpiring => (Passes, &[check_id::BAO_TLS]),
        P::PendingIrreversible => (Passes, &[check_id::VERSION_ONE_WAY_PAIR]),
        P::NonVoter => (Passes, &[check_id::RAFT_VOTERS_ARE_PODS]),
        P::RolloutUnchecked | P::RolloutHeld => (Passes, &[check_id::CHART_STRATEGY]),
        P::NamespaceSealed => (Passes, &[check_id::BAO_NAMESPACE_SEALS]),
        // Only `status` looks for it.
        P::RunnerFailing => (Passes, &[check_id::KUBE_PERMISSIONS]),
        P::WrongLabel => (Passes, &[check_id::SERVICE_SELECTORS]),
    }
}
