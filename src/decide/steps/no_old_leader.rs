//! Ends the outage in which no voter can lead after an irreversible upgrade.
//!
//! A server of the new version became leader, and its pod was then recreated on the old version
//! because it is below the partition. The old servers win elections but fail to become active
//! (`docs/facts/openbao.md` O1). Service returns when a server of the new version is elected. Any
//! old voter can prevent that, so it can take every pod.

use std::time::Duration;

use super::next_pod;
use crate::{
    decide::{
        Decision,
        facts::{leadership, pod_failure, versions::is_one_way},
        observed::outage_watch::Failing,
        safety::irreversible,
        world::World,
    },
    model::{
        check::waiver::Waiver,
        kubernetes::workload::{Pod, Workload},
        names::Pool,
        run::{action::Action, intent::DriverChange, record::RunRecord},
        version::Version,
    },
};

/// How long the cluster must have had no leader before baoctl acts. The slowest measured election
/// took 18.9 s (O30).
const LEADERLESS_FOR: Duration = Duration::from_secs(20);

/// The minimum time between two searches of the logs.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// Whether the decision depends on the servers' logs, and they were not searched recently.
pub(crate) fn needs_logs(world: &World<'_>) -> bool {
    let seen = &world.history.stranded;
    let is_due = |at| world.now.saturating_sub(at) >= LOG_INTERVAL;
    !seen.confirmed
        && seen.logs_read_at.is_none_or(is_due)
        && (candidate(world).is_some() || find_doubtful_version(world).is_some())
}

/// The version that a rolling rollback is abandoning, if it is unknown whether that version has
/// been leader.
fn find_doubtful_version<'w>(world: &World<'w>) -> Option<&'w Version> {
    let run = world.run;
    if run.abandoned.is_none() || !run.kind().replaces_pods() {
        return None;
    }
    irreversible::may_have_led(run, world.observed)
}

/// Keeps a rollback from reverting the template while there is no leader, because only the new
/// version may be able to end the outage.
///
/// If the logs show that the new version has led, this writes that fact to the run record, and the
/// rollback then halts. Otherwise it waits for a leader, unless the template is already reverted or
/// a pod is broken.
pub(crate) fn during_rollback(world: &World<'_>) -> Option<Decision> {
    let newest = find_doubtful_version(world)?;
    if world.history.stranded.confirmed {
        let record = Box::new(RunRecord {
            newest_active: Some(newest.clone()),
            ..world.run.clone()
        });
        return Some(Decision::Act(Action::Record { record }));
    }
    let voters = world.observed.voters.known()?;
    let is_reverted = world.run.target.is_image(voters.image.as_deref());
    let mut pods = voters.pods.iter();
    if is_reverted || pods.any(|pod| pod_failure::class(pod).is_some()) {
        return None;
    }
    leadership::leader(world.observed).err().map(Decision::wait)
}

/// The next action to upgrade one voter so that it can become leader. Returns `None` if that is not
/// needed or not possible; a run without a leader then times out and prints the manual fix.
pub(crate) fn next(world: &World<'_>) -> Option<Decision> {
    if !world.history.stranded.confirmed {
        return None;
    }
    let (pod, set) = candidate(world)?;
    let run = world.run;
    if irreversible::is_ahead(run, world.observed) {
        // First record that the new version has led, as the logs show, so that later runs refuse a
        // rollback.
        let record = Box::new(RunRecord {
            newest_active: Some(run.target.version.clone()),
            ..run.clone()
        });
        return Some(Decision::Act(Action::Record { record }));
    }
    let old: Vec<&Pod> = set.pods.iter().collect();
    let release = next_pod::release(world, set, Pool::Voters, pod, &old);
    matches!(release, Decision::Act(_)).then_some(release)
}

/// The warning that explains why a pod is upgraded while there is no leader. Returns `None` for any
/// other decision.
pub(crate) fn warning(world: &World<'_>, decision: &Decision) -> Option<String> {
    let Decision::Act(Action::Release { pod, .. }) = decision else {
        return None;
    };
    let from = &world.run.from;
    let to = &world.run.target.version;
    (next(world).as_ref() == Some(decision)).then(|| {
        if irreversible::pod_to_end_outage(world.run, world.observed).is_none() {
            return format!(
                "the cluster has no leader: a {from} voter can no longer lead, but can still win \
                 the election; upgrading {pod} to restore service"
            );
        }
        format!(
            "the cluster has no leader: the server logs show that {to} has led, and all voters \
             run {from}, which can no longer lead; upgrading {pod} to restore service"
        )
    })
}

/// The pod to upgrade, with its StatefulSet, if the logs turn out to show that a newer version has
/// led.
fn candidate<'w>(world: &World<'w>) -> Option<(&'w Pod, &'w Workload)> {
    let run = world.run;
    let history = world.history;
    let since = history.stranded.leaderless_since?;
    let may_pass = run.waives(&Waiver::AcceptOneWay)
        && !run.until_no_return
        && (run.snapshot_wanted.is_none() || run.snapshot.is_some());
    // Require the user's consent and the requested snapshot only before the point of no return.
    // After it, they protect nothing.
    let is_allowed = (may_pass || irreversible::needs_new_leader(run, world.observed))
        && !run.cr_only
        && world.driver_change != DriverChange::ToOperator;
    if !is_allowed || world.now.saturating_sub(since) < LEADERLESS_FOR {
        return None;
    }
    let pod = irreversible::pod_to_end_outage(run, world.observed)
        .or_else(|| blocking_election(world))?;
    let set = world.observed.voters.known()?;
    // Act only if every server responds and none is being replaced. One that does not respond may
    // be the leader, and a released pod is about to stop.
    let is_idle = |pod: &Pod| {
        let node = world.observed.node(&pod.pod.name);
        node.is_some_and(|node| node.leader.known().is_some())
            && !pod.terminating
            && !history.released.contains_key(&pod.pod.uid)
    };
    let is_due = set.is_observed() && pod.revision != set.update_revision;
    (is_due && !next_pod::is_past(set, pod) && set.pods.iter().all(is_idle)).then_some((pod, set))
}

/// Returns the old voter with the highest ordinal, if there is still no leader `LEADERLESS_FOR`
/// after all servers were unsealed. Two old voters can elect each other indefinitely (O7), and a
/// single one can keep Raft leadership without becoming active (O1).
///
/// Waiting longer for a new server to win may not help: the new servers may all be non-voters,
/// which cannot be checked without a leader.
fn blocking_election<'w>(world: &World<'w>) -> Option<&'w Pod> {
    let run = world.run;
    let observed = world.observed;
    let voters = observed.voters.known()?;
    let since = world.history.stranded.unsealed_since?;
    let is_old = |pod: &&Pod| {
        let version = observed.node(&pod.pod.name).and_then(|node| node.version());
        version.is_some_and(|it| is_one_way(it, &run.target.version))
    };
    let old = voters.pods.iter().filter(is_old);
    // If a new server was elected and gave up, one old voter does not explain the outage.
    let failing = &world.history.stranded.failing;
    let gave_up =
        |pod: &Pod| !is_old(&pod) && failing.get(&pod.pod.uid) == Some(&Failing::AsLeader);
    let is_stuck = run.kind().replaces_pods()
        && run.target.is_image(voters.image.as_deref())
        && irreversible::is_leaderless(observed)
        && world.now.saturating_sub(since) >= LEADERLESS_FOR
        && (old.clone().count() >= 2 || !voters.pods.iter().any(gave_up));
    if !is_stuck {
        return None;
    }
    old.max_by_key(|pod| pod.ordinal)
}
