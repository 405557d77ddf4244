//! How soon to observe the cluster again during a wait.
//!
//! Watches wake the run when a Kubernetes object changes. Server state must be polled, and each
//! poll costs two requests per server. So the interval is short if the run waits for a change in a
//! server, and long if a watch will report the change.

use std::time::Duration;

use crate::{
    decide::{
        facts::limits::{
            READING_INTERVAL, RECHECK, RECHECK_CUTOVER, RECHECK_ENTRY, RECHECK_LEADER,
            RECHECK_NODE, STEP_DOWN_IS_SLOW, TRANSFER_BEGINS,
        },
        observed::history::Reading,
        world::World,
    },
    model::{
        kubernetes::workload::UpdateStrategy, names::PodName, run::blocker::Blocker,
        server::node::NodeView,
    },
};

/// How long to poll at the fast rate for a change that is expected immediately, such as a new
/// entry.
pub(crate) const SOON: Duration = Duration::from_secs(2);

/// The maximum time until the next observation: the shortest interval that any blocker needs. It is
/// capped at [`RECHECK`], so that a change of leader is noticed.
#[must_use]
pub(crate) fn after(blockers: &[Blocker], world: &World<'_>) -> Duration {
    blockers
        .iter()
        .map(|blocker| after_one(blocker, world))
        .min()
        .unwrap_or(RECHECK)
        .clamp(Duration::from_millis(1), RECHECK)
}

/// The polling interval for one blocker.
pub(crate) fn after_one(blocker: &Blocker, world: &World<'_>) -> Duration {
    match blocker {
        Blocker::SteppingDown { .. } => {
            let asked = since_step_down(world).unwrap_or(TRANSFER_BEGINS);
            let again = if world.run.kind().changes_membership() && asked < STEP_DOWN_IS_SLOW {
                RECHECK_CUTOVER
            } else {
                RECHECK_LEADER
            };
            TRANSFER_BEGINS.saturating_sub(asked).max(again)
        }
        // These waits have a known length, so observe again exactly when they end.
        Blocker::LeaderUnsettled {
            active_ms,
            needed_ms,
            ..
        }
        | Blocker::NotStill {
            still_ms: active_ms,
            needed_ms,
        }
        | Blocker::NotAvailable {
            ready_ms: active_ms,
            needed_ms,
            ..
        }
        | Blocker::Syncing {
            synced_ms: active_ms,
            needed_ms,
        }
        | Blocker::Soaking {
            soaked_ms: active_ms,
            needed_ms,
        } => Duration::from_millis(needed_ms.saturating_sub(*active_ms)),
        Blocker::NotCaughtUp { pod, readings, .. } => {
            if *readings < 2 {
                reading(pod, world)
            } else if world.history.waited(blocker, world.now) < SOON {
                // The server needs only to apply one new entry, either from a client or one that
                // baoctl commits for this check. That takes a few milliseconds.
                RECHECK_ENTRY
            } else {
                RECHECK_NODE
            }
        }
        // The server may respond and catch up long before its pod is Ready. Keep polling so that
        // its first catch-up check is not delayed.
        Blocker::PodNotReady { pod, .. } => {
            let answers = world.observed.node(pod).is_some_and(NodeView::is_unsealed);
            if answers {
                reading(pod, world)
            } else {
                RECHECK_NODE
            }
        }
        // Poll at the rate for server state. This includes `AwaitingReplacement`: if the pod
        // becomes leader before it is deleted, the partition must be raised again immediately (S4).
        Blocker::AwaitingReplacement { .. }
        | Blocker::NoLeader
        | Blocker::TwoLeaders { .. }
        | Blocker::LeaderDisputed { .. }
        | Blocker::NodeSilent { .. }
        | Blocker::NodeSealed { .. }
        | Blocker::NodeEmpty { .. }
        | Blocker::WrongNodeId { .. }
        | Blocker::NotSelected { .. }
        | Blocker::LeaderUnreached { .. }
        | Blocker::WrongVersion { .. }
        | Blocker::WrongCluster { .. }
        | Blocker::VotersAreNoPods { .. }
        | Blocker::NoQuorumMargin { .. }
        | Blocker::NotAsked { .. }
        | Blocker::CannotLead { .. }
        | Blocker::NotMember { .. }
        | Blocker::VotePending { .. }
        | Blocker::EndpointsLag { .. }
        | Blocker::NeedsWrite
        | Blocker::Verifying { .. }
        | Blocker::NotVoter { .. } => RECHECK_NODE,
        Blocker::Unseen { .. }
        | Blocker::OperatorNotPaused
        | Blocker::AwaitingTemplate { .. }
        | Blocker::AwaitingOperator { .. }
        | Blocker::JobsRunning { .. }
        | Blocker::NotObserved { .. }
        | Blocker::PodMissing { .. }
        | Blocker::PodTerminating { .. }
        | Blocker::WrongRevision { .. }
        | Blocker::BudgetExhausted
        | Blocker::BudgetStatus { .. }
        | Blocker::HookRunning { .. }
        | Blocker::HookGoing { .. }
        | Blocker::VolumesGoing { .. }
        | Blocker::VolumesOwned { .. }
        | Blocker::EvictionRefused { .. } => RECHECK,
    }
}

/// Whether the next observation is likely to lead to a pod's replacement. That decision requires a
/// direct read from the API server, so reading the watch cache first would cost an extra
/// observation.
#[must_use]
pub(crate) fn ends_in_release(blockers: &[Blocker], world: &World<'_>) -> bool {
    match blockers {
        // Under `OnDelete`, the run waits for the controller only just before an eviction.
        [Blocker::NotObserved { .. }] => {
            let voters = world.observed.voters.known();
            voters.is_some_and(|voters| voters.strategy == UpdateStrategy::OnDelete)
        }
        [settling @ Blocker::LeaderUnsettled { .. }] => after_one(settling, world) <= RECHECK,
        _ => false,
    }
}

/// How long ago the last step-down was asked for.
fn since_step_down(world: &World<'_>) -> Option<Duration> {
    let last = world.history.step_downs.last();
    last.map(|step_down| world.now.saturating_sub(step_down.at))
}

/// When to check again whether a pod's server has caught up. It must pass two checks, at least
/// `READING_INTERVAL` apart.
fn reading(pod: &PodName, world: &World<'_>) -> Duration {
    let last = world
        .pod(pod)
        .and_then(|pod| world.history.readings.get(&pod.pod.uid));
    match last {
        Some(Reading { count: 1, last, .. }) => {
            let since = world.now.saturating_sub(*last);
            // If the second check was due but the server did not pass, it is behind, so poll at the
            // normal rate.
            READING_INTERVAL
                .checked_sub(since)
                .filter(|left| !left.is_zero())
                .unwrap_or(RECHECK_NODE)
        }
        Some(Reading { count: 2, .. }) => RECHECK,
        _ => RECHECK_NODE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{
            example::{Example, image},
            example_parts::blue_green_run,
            observed::history::StepDown,
        },
        model::{blue_green::revision::Revision, names::Pool},
    };

    fn name(world: &Example, ordinal: u32) -> PodName {
        world.voters().pod(ordinal).expect("a pod").pod.name.clone()
    }

    fn unsettled(active_ms: u64) -> Blocker {
        Blocker::LeaderUnsettled {
            leader: PodName::of("prod", 0),
            active_ms,
            needed_ms: 12_000,
        }
    }

    #[test]
    fn a_wait_of_known_length_is_rechecked_as_soon_as_it_ends() {
        let world = Example::three("2.6.2");
        assert_eq!(
            after(&[unsettled(11_600)], &world.world()),
            Duration::from_millis(400)
        );
        assert_eq!(after(&[unsettled(1_000)], &world.world()), RECHECK);
    }

    #[test]
    fn the_recheck_delay_of_an_expired_wait_is_not_zero() {
        let world = Example::three("2.6.2");
        assert!(!after(&[unsettled(12_000)], &world.world()).is_zero());
    }

    #[test]
    fn a_wait_that_is_about_to_end_in_a_pod_replacement_is_detected() {
        let mut world = Example::three("2.6.2");
        let lags = [Blocker::NotObserved { pool: Pool::Voters }];
        assert!(!ends_in_release(&lags, &world.world()));
        world.voters_mut().strategy = UpdateStrategy::OnDelete;
        assert!(ends_in_release(&lags, &world.world()));
        assert!(ends_in_release(&[unsettled(11_600)], &world.world()));
        assert!(!ends_in_release(&[unsettled(1_000)], &world.world()));
    }

    #[test]
    fn the_shortest_recheck_interval_of_all_blockers_is_used() {
        let world = Example::three("2.6.2");
        let pod = name(&world, 1);
        let both = [
            Blocker::PodTerminating {
                pod: pod.clone(),
                why: None,
            },
            Blocker::SteppingDown { node: pod },
        ];
        assert_eq!(after(&both, &world.world()), RECHECK_LEADER);
        assert_eq!(after(&both[..1], &world.world()), RECHECK);
    }

    #[test]
    fn polling_is_fastest_during_the_leader_transfer_of_a_cutover() {
        let mut world = Example::three("2.6.2");
        let revision = |version| Revision::of(version, &image(version), 3);
        world.run.blue_green = Some(blue_green_run(revision("2.6.2"), revision("2.7.2")));
        let node = world.voters().pod(0).expect("a pod").pod.clone();
        let stepping = [Blocker::SteppingDown {
            node: node.name.clone(),
        }];
        let at = world.now;
        world.history.step_downs.push(StepDown::accepted(node, at));
        // Until the old leader steps down, there is no new leader to switch the Service to.
        assert_eq!(after(&stepping, &world.world()), TRANSFER_BEGINS);
        world.now = at + TRANSFER_BEGINS;
        assert_eq!(after(&stepping, &world.world()), RECHECK_CUTOVER);
        // A failed step-down is retried only after 15 s, so polling slows down.
        world.now = at + STEP_DOWN_IS_SLOW;
        assert_eq!(after(&stepping, &world.world()), RECHECK_LEADER);
    }
}
