//! Which problems stop preflight and the fleet gate.

use crate::model::{assessment::ProblemId, check::CheckId};

/// What a problem means for a new run. The fleet gate comes after the change, so it stops for every
/// problem but a [`Gate::Passes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gate {
    Stops,
    /// New values can end the problem, so it stops a change of the version, and a change that the
    /// affected pods already have.
    StopsNewVersion,
    /// The run can end the problem, and tests that it has.
    StopsFleet,
    /// The state can be intended. Its check decides whether this run can work with it.
    Passes,
}

/// The effect of a problem, and the preflight checks that can report it. If none of them has stopped
/// the run for its own reasons, the first one does.
pub(crate) const fn gate(id: ProblemId) -> (Gate, &'static [CheckId]) {
    use Gate::{Passes, Stops, StopsFleet, StopsNewVersion};
    use ProblemId as P;
    match id {
        P::SeveralClusters => (Stops, &[CheckId::BaoOneClusterId]),
        P::NoLeader | P::SealStalled => (Stops, &[CheckId::RaftOneLeader]),
        P::NodeLost
        | P::VolumeUnavailable
        | P::Withheld
        | P::Blocked
        | P::CorruptData
        | P::StartFailing => (Stops, &[CheckId::WorkloadReplicasReady]),
        P::Unavailable => (
            Stops,
            &[CheckId::WorkloadReplicasReady, CheckId::BaoUnsealed],
        ),
        P::SealKeyMissing | P::UnsealFailing | P::SealMigration | P::Sealed | P::Empty => {
            (Stops, &[CheckId::BaoUnsealed])
        }
        P::CertificateExpired => (Stops, &[CheckId::BaoTls]),
        P::AuditFailing | P::RequestsHang => (Stops, &[CheckId::BaoStandbyForwards]),
        P::Removed => (Stops, &[CheckId::RaftVotersArePods]),
        P::StaleAddress | P::LoopbackAddress | P::ServiceMissing => {
            (Stops, &[CheckId::RaftAddresses])
        }
        P::ClaimDeleting | P::UnusedClaims => (Stops, &[CheckId::WorkloadVolumes]),
        P::AheadOfLeader | P::VolumeFull | P::DataDiffers | P::NotReplicating => {
            (Stops, &[CheckId::RaftInSync])
        }
        P::VoterWithoutPod => (Stops, &[CheckId::RaftNoStrangers]),
        P::DeadEndpoint => (Stops, &[CheckId::ServiceNotReadyAddresses]),
        // A user who migrates the seal with a run has already ignored `config.seal`.
        P::StorageChange | P::SealMigrationFailed => (Stops, &[CheckId::WorkloadStorage]),
        P::PendingDowngrade => (Stops, &[CheckId::VersionNoDowngrade]),
        P::SealChange => (Stops, &[CheckId::ConfigSeal]),
        P::TemplateCannotStart => (
            Stops,
            &[
                CheckId::ConfigChanges,
                CheckId::ConfigPlugins,
                CheckId::VersionRemovedSeal,
                CheckId::VersionRemovedStorage,
                CheckId::WorkloadStorage,
            ],
        ),
        P::Restarting => (StopsNewVersion, &[CheckId::WorkloadReplicasReady]),
        P::NoEndpoint => (StopsNewVersion, &[CheckId::ServiceSelectors]),
        P::CannotLead => (StopsFleet, &[CheckId::BaoStandbyReads]),
        P::OperatorFailing => (StopsFleet, &[CheckId::OperatorReconciled]),
        P::OperatorIgnoring => (Stops, &[CheckId::OperatorReconciled]),
        P::VersionDiffers => (StopsFleet, &[CheckId::BaoVersionsUniform]),
        P::CertificateExpiring => (Passes, &[CheckId::BaoTls]),
        P::PendingIrreversible => (Passes, &[CheckId::VersionOneWayPair]),
        P::NonVoter => (Passes, &[CheckId::RaftVotersArePods]),
        P::RolloutUnchecked | P::RolloutHeld => (Passes, &[CheckId::ChartStrategy]),
        P::NamespaceSealed => (Passes, &[CheckId::BaoNamespaceSeals]),
        // Only `status` looks for it.
        P::RunnerFailing => (Passes, &[CheckId::KubePermissions]),
        P::WrongLabel => (Passes, &[CheckId::ServiceSelectors]),
    }
}
