//! The messages that describe each reason for waiting.

use std::{fmt, time::Duration};

use crate::model::{
    names::PodName,
    run::{blocker::Blocker, verification},
};

/// A shell loop for the user to run on an idle cluster. It commits a Raft entry every second and
/// stores nothing, and OpenBao's `default` policy allows it.
pub(crate) const WRITE_LOOP: &str =
    "while sleep 1; do bao write -wrap-ttl=1s sys/wrapping/wrap ping=1 >/dev/null; done";

/// Formats milliseconds as seconds with one decimal.
fn seconds(ms: u64) -> String {
    format!("{:.1} s", Duration::from_millis(ms).as_secs_f64())
}

fn names(pods: &[PodName]) -> String {
    pods.iter()
        .map(PodName::as_str)
        .collect::<Vec<_>>()
        .join(", ")
}

impl Blocker {
    /// Returns the command that the user can run to end this wait, if there is one, as
    /// (description, command). `Display` omits the command, because commands must not be
    /// line-wrapped.
    pub(crate) fn remedy(&self) -> Option<(String, &str)> {
        match self {
            Self::NodeSealed {
                pod,
                unseal: Some(command),
                ..
            } => Some((
                format!("To unseal {pod}, run this once for each key"),
                command.as_str(),
            )),
            Self::NeedsWrite => Some((
                "Run this with any token until the upgrade finishes".to_owned(),
                WRITE_LOOP,
            )),
            _ => None,
        }
    }
}

impl fmt::Display for Blocker {
    #[expect(clippy::too_many_lines, reason = "a sentence for each")]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unseen { what, why } => write!(f, "{what} could not be observed: {why}"),
            Self::AwaitingTemplate { error } | Self::AwaitingOperator { error } => {
                f.write_str(if matches!(self, Self::AwaitingTemplate { .. }) {
                    "the operator has not rendered the pod template"
                } else {
                    "the operator has not completed its record of the upgrade"
                })?;
                error
                    .iter()
                    .try_for_each(|error| write!(f, "; it reports {error}"))
            }
            Self::OperatorNotPaused => {
                f.write_str("the operator has not acknowledged spec.paused yet")
            }
            Self::NotStill {
                still_ms,
                needed_ms,
            } => write!(
                f,
                "the OpenBaoCluster and StatefulSet have been unchanged for {} of the required {}",
                seconds(*still_ms),
                seconds(*needed_ms)
            ),
            Self::JobsRunning { jobs } => {
                write!(f, "these Jobs are running: {}", jobs.join(", "))
            }
            Self::NotObserved { pool } => write!(
                f,
                "the StatefulSet controller has not acted on the latest spec of the {pool} yet"
            ),
            Self::NoLeader => f.write_str("no server reports being the leader"),
            Self::TwoLeaders { claims } => {
                write!(
                    f,
                    "more than one server reports being the leader: {}",
                    names(claims)
                )
            }
            Self::LeaderDisputed {
                leader,
                agree,
                needed,
                others,
            } => {
                write!(f, "{leader} reports being the leader")?;
                if agree < needed {
                    write!(f, ", confirmed by {agree} of the required {needed} voters")?;
                }
                if others.is_empty() {
                    Ok(())
                } else {
                    write!(
                        f,
                        "; a different leader is still reported by {}",
                        names(others)
                    )
                }
            }
            Self::LeaderUnsettled {
                leader,
                active_ms,
                needed_ms,
            } => write!(
                f,
                "{leader} has been the leader for {} of the required {}",
                seconds(*active_ms),
                seconds(*needed_ms)
            ),
            Self::SteppingDown { node } => {
                write!(
                    f,
                    "{node} accepted the step-down, but leadership has not moved yet"
                )
            }
            Self::PodMissing { pod, why: None } => {
                write!(
                    f,
                    "{pod} has not been recreated by the StatefulSet controller yet"
                )
            }
            Self::PodMissing {
                pod,
                why: Some(why),
            } => write!(f, "{pod} cannot be created: {why}"),
            Self::PodTerminating { pod, why: None } => write!(f, "{pod} is terminating"),
            Self::PodTerminating {
                pod,
                why: Some(why),
            } => write!(f, "{pod} is terminating: {why}"),
            Self::NotAvailable {
                pod,
                ready_ms,
                needed_ms,
            } => write!(
                f,
                "{pod} has been Ready for {} of the required {} (minReadySeconds)",
                seconds(*ready_ms),
                seconds(*needed_ms)
            ),
            Self::AwaitingReplacement { pod } => {
                write!(
                    f,
                    "the replacement of {pod} was requested but has not started yet"
                )
            }
            Self::PodNotReady { pod, state, .. } => write!(f, "{pod} is not Ready: {state}"),
            Self::WrongRevision {
                pod,
                revision,
                wanted,
            } => write!(f, "{pod} has revision {revision}, not {wanted}"),
            Self::NodeSilent { pod, why } => write!(f, "{pod} is not responding: {why}"),
            Self::NodeSealed { pod, keys, .. } => {
                write!(f, "{pod} is sealed")?;
                if let Some(keys) = keys {
                    write!(
                        f,
                        ", {} of {} unseal keys provided",
                        keys.given, keys.needed
                    )?;
                }
                Ok(())
            }
            Self::NodeEmpty { pod } => {
                write!(
                    f,
                    "{pod} is empty: its server is not initialized and has no data"
                )
            }
            Self::WrongNodeId { pod, id, listed } => write!(
                f,
                "{pod} uses the node ID {id:?}, but Raft lists it as {listed:?}, so it cannot be \
                 elected"
            ),
            Self::NotSelected {
                pod,
                service,
                label,
            } => write!(
                f,
                "{pod} lacks the label {label}, which Service {service} used to select the old \
                 pods"
            ),
            Self::LeaderUnreached { leader, services } => write!(
                f,
                "Service {} no longer reaches the leader, which is now {leader}",
                services.join(", ")
            ),
            Self::WrongVersion {
                pod,
                version,
                wanted,
            } => write!(f, "{pod} runs {version}, not {wanted}"),
            Self::WrongCluster { pod } => {
                write!(f, "{pod} reports a different cluster_id")
            }
            Self::NotVoter { pod } => write!(f, "{pod} is not a voter in the Raft configuration"),
            Self::VotersAreNoPods { ids } => write!(
                f,
                "these Raft voters have no matching pod: {}",
                ids.join(", ")
            ),
            Self::NoQuorumMargin {
                alive,
                voters,
                needed,
            } => write!(
                f,
                "{alive} of {voters} voters are up and quorum requires {needed}, so no voter can \
                 be taken down"
            ),
            Self::NotCaughtUp {
                pod,
                applied,
                wanted,
                readings,
                left_s,
            } => {
                if applied >= wanted {
                    return write!(
                        f,
                        "{pod} has caught up with the leader at index {applied}; {readings} of 2 \
                         checks passed"
                    );
                }
                write!(
                    f,
                    "{pod} is catching up: applied {applied}, leader committed {wanted}, \
                     {readings} of 2 checks passed"
                )?;
                match left_s {
                    Some(left) => write!(f, ", about {left} s left at this rate"),
                    None => Ok(()),
                }
            }
            Self::NotAsked { pod } => write!(
                f,
                "baoctl has not checked yet whether {pod} can become leader"
            ),
            Self::CannotLead { pod } => write!(
                f,
                "{pod} cannot become leader: its setup failed, so it only forwards requests"
            ),
            Self::NotMember { pod } => {
                write!(f, "{pod} is not in the Raft configuration")
            }
            Self::VotePending { pod, vote: true } => write!(f, "{pod} is not a voter yet"),
            Self::VotePending { pod, vote: false } => write!(f, "{pod} is still a voter"),
            Self::Syncing {
                synced_ms,
                needed_ms,
            } => write!(
                f,
                "green has been in sync for {} of the required {}",
                seconds(*synced_ms),
                seconds(*needed_ms)
            ),
            Self::HookRunning {
                running_ms,
                limit_ms,
            } => write!(
                f,
                "the pre-promotion hook has been running for {} (timeout {})",
                seconds(*running_ms),
                seconds(*limit_ms)
            ),
            Self::Verifying { phase, pod, .. } => {
                write!(
                    f,
                    "{} is running",
                    verification::describe(*phase, pod.as_ref())
                )
            }
            Self::HookGoing { job } => write!(f, "Job {job} is still being deleted"),
            Self::VolumesGoing { volumes } => {
                write!(
                    f,
                    "these volumes are still being deleted: {}",
                    volumes.join(", ")
                )
            }
            Self::VolumesOwned {
                statefulset,
                volumes,
            } => write!(
                f,
                "deleting StatefulSet {statefulset} would also delete these volume claims, \
                 because of their ownerReferences: {}",
                volumes.join(", ")
            ),
            Self::EndpointsLag { pods } => {
                let pods = names(pods);
                write!(
                    f,
                    "the Service's endpoints are not updated yet for these pods: {pods}"
                )
            }
            Self::Soaking {
                soaked_ms,
                needed_ms,
            } => write!(
                f,
                "green has served traffic for {} of the {} soak time",
                seconds(*soaked_ms),
                seconds(*needed_ms)
            ),
            Self::NeedsWrite => write!(
                f,
                "a write is required to confirm that the standbys follow the leader, but no \
                 client is writing and baoctl has no token"
            ),
            Self::BudgetStatus { budget } => budget.fmt(f),
            Self::BudgetExhausted => {
                f.write_str("the disruption budget does not currently allow an eviction")
            }
            Self::EvictionRefused { pod, why } => {
                write!(f, "{pod} cannot be evicted yet: {why}")
            }
        }
    }
}
