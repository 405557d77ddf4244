//! The stable code of each reason for waiting.

use crate::model::run::blocker::Blocker;

impl Blocker {
    /// A stable code, for machine-readable output and the reasons of status conditions.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Unseen { .. } => "Unseen",
            Self::AwaitingTemplate { .. } => "AwaitingTemplate",
            Self::AwaitingOperator { .. } => "AwaitingOperator",
            Self::OperatorNotPaused => "OperatorNotPaused",
            Self::NotStill { .. } => "NotStill",
            Self::JobsRunning { .. } => "JobsRunning",
            Self::NotObserved { .. } => "NotObserved",
            Self::NoLeader => "NoLeader",
            Self::TwoLeaders { .. } => "TwoLeaders",
            Self::LeaderDisputed { .. } => "LeaderDisputed",
            Self::LeaderUnsettled { .. } => "LeaderUnsettled",
            Self::SteppingDown { .. } => "SteppingDown",
            Self::PodMissing { .. } => "PodMissing",
            Self::PodTerminating { .. } => "PodTerminating",
            Self::NotAvailable { .. } => "NotAvailable",
            Self::AwaitingReplacement { .. } => "AwaitingReplacement",
            Self::PodNotReady { .. } => "PodNotReady",
            Self::WrongRevision { .. } => "WrongRevision",
            Self::NodeSilent { .. } => "NodeSilent",
            Self::NodeSealed { .. } => "NodeSealed",
            Self::NodeEmpty { .. } => "NodeEmpty",
            Self::WrongNodeId { .. } => "WrongNodeId",
            Self::NotSelected { .. } => "NotSelected",
            Self::LeaderUnreached { .. } => "LeaderUnreached",
            Self::WrongVersion { .. } => "WrongVersion",
            Self::WrongCluster { .. } => "WrongCluster",
            Self::NotVoter { .. } => "NotVoter",
            Self::VotersAreNoPods { .. } => "VotersAreNoPods",
            Self::NoQuorumMargin { .. } => "NoQuorumMargin",
            Self::NotCaughtUp { .. } => "NotCaughtUp",
            Self::NotAsked { .. } => "NotAsked",
            Self::CannotLead { .. } => "CannotLead",
            Self::NotMember { .. } => "NotMember",
            Self::VotePending { .. } => "VotePending",
            Self::Syncing { .. } => "Syncing",
            Self::HookRunning { .. } => "HookRunning",
            Self::Verifying { .. } => "Verifying",
            Self::HookGoing { .. } => "HookGoing",
            Self::VolumesGoing { .. } => "VolumesGoing",
            Self::VolumesOwned { .. } => "VolumesOwned",
            Self::EndpointsLag { .. } => "EndpointsLag",
            Self::Soaking { .. } => "Soaking",
            Self::NeedsWrite => "NeedsWrite",
            Self::BudgetStatus { .. } => "BudgetStatus",
            Self::BudgetExhausted => "BudgetExhausted",
            Self::EvictionRefused { .. } => "EvictionRefused",
        }
    }
}
