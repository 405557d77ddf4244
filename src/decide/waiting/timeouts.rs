//! The timeout of each wait, and the halt reason when it expires.

use std::time::Duration;

use super::{blocked_eviction, merge_blockers::joined};
use crate::{
    decide::{
        Decision,
        facts::{limits::START_TIMEOUT, members, pod_failure, pod_state, unseal},
        observed::catch_up_progress::CatchUp,
        safety::{gates, leader_candidates, leaderless},
        world::World,
    },
    model::{
        kubernetes::workload::{Disruption, Pod, Workload},
        names::PodName,
        observation::Observation,
        run::{
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
        server::{connection_failure::ConnectionFailure, dead_servers::Cleanup, node::NodeView},
    },
};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

/// Turns a wait that has timed out into a halt. Deadlines apply to each wait, not to the whole run,
/// so the third pod has as much time as the first (strimzi#3710 shows the problem with a shared
/// deadline).
#[must_use]
pub(crate) fn bounded(mut decision: Decision, world: &World<'_>) -> Decision {
    let Decision::Wait { blockers } = &mut decision else {
        return decision;
    };
    *blockers = joined(std::mem::take(blockers), world);
    blockers.sort();
    blockers.dedup();
    blockers
        .iter()
        .find_map(|blocker| overdue(blocker, world))
        .map_or(decision, Decision::Halt)
}

/// How long until the first of these waits becomes a halt.
#[must_use]
pub(crate) fn left(blockers: &[Blocker], world: &World<'_>) -> Option<Duration> {
    blockers
        .iter()
        .map(|blocker| {
            let (timeout, _) = timeout(blocker, world);
            timeout.saturating_sub(waited(blocker, world))
        })
        .min()
}

/// How long until autopilot's dead server cleanup removes a server that the run is waiting for.
/// Returns `None` if no such removal is expected.
pub(crate) fn until_removal(
    cleanup: Cleanup,
    blockers: &[Blocker],
    world: &World<'_>,
) -> Option<Duration> {
    let limit = cleanup.limit(world.observed.membership.known()?)?;
    let away = |blocker: &Blocker| {
        let pod = world.pod(blocker.pod()?)?;
        let is_up = world
            .observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_unsealed);
        // A new pod is created at about the time that the old server loses contact with the leader.
        // So the pod's age shows how long this Raft member has been absent.
        let created = if is_new(pod, world) && pod.restarts == 0 {
            pod.created
        } else {
            None
        };
        let age =
            created.and_then(|at| Duration::try_from(world.observed.at.duration_since(at)).ok());
        (!is_up).then(|| waited(blocker, world).max(age.unwrap_or_default()))
    };
    let longest = blockers.iter().filter_map(away).max()?;
    // Return `None` if the limit has passed without a removal. Only the run's own timeout then
    // applies.
    limit.checked_sub(longest)
}

/// How much of a blocker's timeout has elapsed.
fn waited(blocker: &Blocker, world: &World<'_>) -> Duration {
    let since = match blocker {
        Blocker::SteppingDown { .. } => world.history.pending_step_down().map(|pending| pending.at),
        // Count from the start of the failure, which may come late in a slow start.
        Blocker::PodNotReady { pod, .. } => world
            .pod(pod)
            .and_then(|pod| world.history.broken.since(pod))
            // Another kind of failure is not progress, so it cannot extend a start forever.
            .filter(|_| {
                world.history.waited(blocker, world.now)
                    < for_start(world.start_timeout, world.observed).max(START_TIMEOUT)
            }),
        // Count from the last progress: a server that is catching up is not stuck, however long it
        // takes (vault#11983).
        Blocker::NotCaughtUp { pod, .. } => {
            let closer = world
                .pod(pod)
                .and_then(|pod| world.history.catch_up(&pod.pod))
                .map(CatchUp::closer_at);
            let waited = world.history.waited(blocker, world.now);
            closer.map(|closer| closer.max(world.now.saturating_sub(waited)))
        }
        _ => None,
    };
    since.map_or_else(
        || world.history.waited(blocker, world.now),
        |since| world.now.saturating_sub(since),
    )
}

fn overdue(blocker: &Blocker, world: &World<'_>) -> Option<Halt> {
    let waited = waited(blocker, world);
    let pod = blocker.pod().and_then(|name| world.pod(name));
    let (timeout, reason) = timeout(blocker, world);
    if waited < timeout {
        return None;
    }
    let mut halt = Halt::new(
        reason,
        match pod.and_then(pod_state::detail) {
            Some(detail) if matches!(blocker, Blocker::PodNotReady { .. }) => {
                format!(
                    "{} is not Ready: {detail}; waited {} s",
                    name(blocker),
                    waited.as_secs()
                )
            }
            _ if timeout.is_zero() => blocker.to_string(),
            // The reported time covers only this process. An earlier one may have waited too.
            _ => format!("{blocker}; waited {} s", waited.as_secs()),
        },
    );
    halt.pod = leader_candidates::suspect(reason, world)
        .or_else(|| blocker.pod())
        .cloned();
    Some(match blocker {
        Blocker::NoLeader => leaderless::explain(halt, world),
        Blocker::BudgetExhausted => match &world.observed.budget {
            Some(budget) => halt.evidence(budget.to_string()),
            None => halt,
        },
        Blocker::CannotLead { pod } => {
            let others = leader_candidates::that_could_not(world.observed);
            let others: Vec<&str> = others
                .filter(|other| *other != pod)
                .map(PodName::as_str)
                .collect();
            if !others.is_empty() {
                halt.message = format!(
                    "{}; the same applies to {}",
                    halt.message,
                    others.join(", ")
                );
            }
            halt
        }
        _ => halt,
    })
}

fn name(blocker: &Blocker) -> &str {
    blocker.pod().map_or("", PodName::as_str)
}

fn workload_of<'w>(pod: &Pod, world: &World<'w>) -> Option<&'w Workload> {
    let mut workloads = world.observed.workloads();
    workloads.find(|workload| workload.pods.iter().any(|other| other.pod == pod.pod))
}

fn is_new(pod: &Pod, world: &World<'_>) -> bool {
    workload_of(pod, world).is_some_and(|workload| gates::is_new(pod, workload, world.run))
}

/// The pod's termination grace period from its template, capped at one hour.
fn grace(pod: &Pod, world: &World<'_>) -> Duration {
    let seconds = workload_of(pod, world).map_or(0, |workload| workload.grace_seconds);
    Duration::from_secs(seconds.clamp(0, 3600).unsigned_abs())
}

fn is_on_a_lost_node(pod: &Pod) -> bool {
    pod.disruption.as_ref().is_some_and(Disruption::is_by_taint)
}

/// The start timeout. The default is extended if the startup probe allows a longer start.
pub(crate) fn for_start(chosen: Duration, observed: &Observation) -> Duration {
    if chosen != START_TIMEOUT {
        return chosen;
    }
    let probes = observed.workloads().map(|set| set.startup_seconds);
    let probe = Duration::from_secs(probes.max().unwrap_or_default().into());
    START_TIMEOUT.max(probe + 2 * MINUTE)
}

/// The timeout for one blocker, and the halt reason when it expires.
#[expect(clippy::too_many_lines, reason = "one arm for each wait")]
fn timeout(blocker: &Blocker, world: &World<'_>) -> (Duration, HaltReason) {
    let pod = blocker.pod().and_then(|name| world.pod(name));
    let start = |old| {
        if pod.is_some_and(|pod| is_new(pod, world)) {
            for_start(world.start_timeout, world.observed)
        } else {
            old
        }
    };
    match blocker {
        // Halt early after a connection error that does not resolve by itself, unless the user
        // changed the start timeout. Two minutes is enough: baoctl has already reloaded the CA, and
        // a renewed Secret reaches a pod within about 90 s.
        Blocker::NodeSilent { why, .. }
            if why
                .cause()
                .connection_failure()
                .is_some_and(ConnectionFailure::is_permanent)
                && world.start_timeout == START_TIMEOUT =>
        {
            (2 * MINUTE, HaltReason::PodNotReady)
        }
        Blocker::Unseen { .. } | Blocker::NotObserved { .. } | Blocker::NotAsked { .. } => {
            (2 * MINUTE, HaltReason::Unobservable)
        }
        Blocker::OperatorNotPaused
        | Blocker::NotStill { .. }
        | Blocker::AwaitingOperator { .. } => (5 * MINUTE, HaltReason::WaitedTooLong),
        // One minute is enough: a change of the spec wakes the operator at once (P23), and
        // verifying an image takes seconds.
        Blocker::AwaitingTemplate { .. } if world.run.kind().holds_lock() => {
            (MINUTE, HaltReason::TemplateNotRendered)
        }
        // An operator that keeps its own record first watches Raft for several passes (P67).
        Blocker::AwaitingTemplate { .. } => (2 * MINUTE, HaltReason::TemplateNotRendered),
        // Allow more than the 10 minutes after which the operator's executor Job gives up
        // (`docs/facts/operator.md` P29).
        Blocker::JobsRunning { .. } => (12 * MINUTE, HaltReason::WaitedTooLong),
        // The slowest measured election took 18.9 s (`docs/facts/openbao.md` O30), so two minutes
        // leaves a wide margin.
        Blocker::NoLeader | Blocker::TwoLeaders { .. } | Blocker::LeaderDisputed { .. } => {
            (2 * MINUTE, HaltReason::NoLeader)
        }
        Blocker::LeaderUnsettled { .. } => (5 * MINUTE, HaltReason::NoLeader),
        // Allow a long time: the leader first finishes the requests in progress, and a snapshot
        // download has no time limit (O10). This timeout is reached only if `hung_step_down` cannot
        // evict the leader.
        Blocker::SteppingDown { .. } => (30 * MINUTE, HaltReason::StepDownFailed),
        Blocker::PodMissing { why: None, .. } => (5 * MINUTE, HaltReason::NotReplaced),
        // Wait longer for an unresponsive webhook, which usually recovers within minutes. A
        // rejection by a quota or a policy persists.
        Blocker::PodMissing { why: Some(why), .. } if why.contains("failed calling webhook") => {
            (5 * MINUTE, HaltReason::PodRefused)
        }
        Blocker::PodMissing { why: Some(_), .. } => (MINUTE, HaltReason::PodRefused),
        Blocker::NotAvailable { needed_ms, .. } => (
            Duration::from_millis(*needed_ms) + 2 * MINUTE,
            HaltReason::WaitedTooLong,
        ),
        Blocker::AwaitingReplacement { .. } => (2 * MINUTE, HaltReason::NotReplaced),
        Blocker::PodTerminating { .. } if pod.is_some_and(is_on_a_lost_node) => {
            (MINUTE, HaltReason::NodeLost)
        }
        // Wait at least a minute longer than the grace period. The default is 30 s, and a server
        // that has just stepped down needs up to 10 s of it.
        Blocker::PodTerminating { .. } => (
            (3 * MINUTE).max(pod.map_or(Duration::ZERO, |pod| grace(pod, world)) + MINUTE),
            HaltReason::StuckTerminating,
        ),
        Blocker::PodNotReady { .. } => match pod.and_then(pod_failure::class) {
            Some(class) => (class.timeout(), class.reason()),
            None => (start(START_TIMEOUT), HaltReason::PodNotReady),
        },
        Blocker::NodeSilent { .. } => (start(5 * MINUTE), HaltReason::PodNotReady),
        Blocker::NodeSealed {
            unseal: Some(_), ..
        } => (unseal::TIMEOUT.max(world.start_timeout), HaltReason::Sealed),
        Blocker::NodeSealed { .. } => (90 * SECOND, HaltReason::Sealed),
        // With `retry_join`, an empty server joins within seconds.
        Blocker::NodeEmpty { .. } => (90 * SECOND, HaltReason::NotInitialized),
        Blocker::WrongNodeId { .. } => (Duration::ZERO, HaltReason::NodeIdChanged),
        // Allow a short delay: the server labels its own pod as it starts, and retries a failed
        // attempt.
        Blocker::NotSelected { .. } => (30 * SECOND, HaltReason::ServiceMismatch),
        Blocker::LeaderUnreached { .. } => (2 * MINUTE, HaltReason::ServiceMismatch),
        Blocker::WrongVersion { .. } | Blocker::WrongRevision { .. } => {
            (10 * SECOND, HaltReason::UnexpectedRevision)
        }
        Blocker::WrongCluster { .. } => (10 * SECOND, HaltReason::ForeignNode),
        // Give autopilot a minute to remove dead servers, which it does if cleanup is enabled.
        Blocker::VotersAreNoPods { .. } => (MINUTE, HaltReason::VotersAreNoPods),
        // Halt at once if every voter is already up, because waiting cannot add another.
        Blocker::NoQuorumMargin { alive, voters, .. }
            if alive == voters && world.run.kind().replaces_pods() =>
        {
            (Duration::ZERO, HaltReason::NoQuorumMargin)
        }
        Blocker::NoQuorumMargin { .. } => (5 * MINUTE, HaltReason::NoQuorumMargin),
        // Halt quickly for a removed server, a permanent non-voter or an outdated Raft address.
        // None of these is corrected automatically.
        Blocker::NotVoter { pod }
            if (members::is_removed(pod, world.observed)
                || members::is_permanent_non_voter(pod, world.observed))
                && world.run.kind().replaces_pods() =>
        {
            (5 * SECOND, HaltReason::NotVoter)
        }
        Blocker::NotCaughtUp { pod, .. }
            if members::stale_address(pod, world.observed).is_some() =>
        {
            (5 * SECOND, HaltReason::NotCaughtUp)
        }
        // Allow time for a server that lost its volume to catch up, after which it is promoted
        // again.
        Blocker::NotVoter { .. } => (start(10 * MINUTE), HaltReason::NotVoter),
        Blocker::NotCaughtUp { .. } => (start(10 * MINUTE), HaltReason::NotCaughtUp),
        Blocker::NeedsWrite => (
            world.start_timeout.max(10 * MINUTE),
            HaltReason::NotCaughtUp,
        ),
        // A short wait is enough: a server joins Raft before it is unsealed, or not at all (O25,
        // O26).
        Blocker::NotMember { .. } => (MINUTE, HaltReason::NotMember),
        // One minute allows for six of autopilot's promotion rounds, which are 10 s apart (O29).
        Blocker::VotePending { vote: true, .. } => (MINUTE, HaltReason::NotVoter),
        Blocker::VotePending { vote: false, .. } => (MINUTE, HaltReason::WaitedTooLong),
        // These waits end after the requested duration, so the timeout is only a backstop.
        Blocker::Syncing { needed_ms, .. } | Blocker::Soaking { needed_ms, .. } => (
            Duration::from_millis(*needed_ms) + 10 * MINUTE,
            HaltReason::WaitedTooLong,
        ),
        // The Job normally fails at its own deadline. This timeout is a backstop in case Kubernetes
        // does not enforce that deadline.
        Blocker::HookRunning { limit_ms, .. } => (
            Duration::from_millis(*limit_ms) + 2 * MINUTE,
            HaltReason::HookFailed,
        ),
        Blocker::Verifying { limit_ms, .. } => {
            (Duration::from_millis(*limit_ms), HaltReason::VerifyFailed)
        }
        Blocker::HookGoing { .. } => (3 * MINUTE, HaltReason::WaitedTooLong),
        Blocker::VolumesGoing { .. } => (5 * MINUTE, HaltReason::VolumesLeft),
        // A short wait is enough: the controller updates owner references at once or never, and
        // baoctl reads the claims every 10 s.
        Blocker::VolumesOwned { .. } => (30 * SECOND, HaltReason::VolumesOwned),
        // Endpoints normally update within 0.5 s of a change to the Service's selector
        // (`docs/facts/kubernetes.md` K26), so two minutes leaves a wide margin.
        Blocker::EndpointsLag { .. } => (2 * MINUTE, HaltReason::WaitedTooLong),
        // A short wait is enough: a server's post-unseal setup is quick, and is not retried after a
        // failure.
        Blocker::CannotLead { .. } => (15 * SECOND, HaltReason::CannotLead),
        _ if blocked_eviction::is_permanent(blocker, world) => {
            (Duration::ZERO, HaltReason::EvictionBlocked)
        }
        Blocker::BudgetExhausted
        | Blocker::BudgetStatus { .. }
        | Blocker::EvictionRefused { .. } => (10 * MINUTE, HaltReason::WaitedTooLong),
    }
}
