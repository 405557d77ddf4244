//! Checks that every voter that a step-down can elect is able to become active. Also records the
//! newest version among them, because in an irreversible upgrade its election is the point of no
//! return: the old version can no longer lead afterwards.
//!
//! A new server whose post-unseal setup fails still appears Ready, unsealed, caught up and a voter.
//! If it is elected, it fails to become active but still passes the point of no return
//! (`docs/facts/openbao.md` O2).

use super::{gates, irreversible, verification};
use crate::{
    decide::{
        Decision,
        facts::{leadership, server_log, versions::standbys_read},
        observed::history::History,
        world::World,
    },
    model::{
        advice::evidence_line::EvidenceLine,
        check::{CheckId, waiver::Waiver},
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        log_cause::LogCause,
        names::{PodName, PodRef},
        observation::Observation,
        run::{
            action::Action,
            blocker::Blocker,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
        version::Version,
    },
};

/// Steps the leader down once every possible successor has shown that it can become active.
#[must_use]
pub(crate) fn step_down(world: &World<'_>, workload: &Workload, leader: &Pod) -> Decision {
    before_leadership_moves(world, workload, leader).unwrap_or_else(|| {
        Decision::Act(Action::StepDown {
            node: leader.pod.clone(),
        })
    })
}

/// The next prerequisite for moving leadership, or `None` if all are met. Every possible successor
/// must have shown that it can become active, and the run record must contain the newest version
/// among them.
#[must_use]
pub(crate) fn before_leadership_moves(
    world: &World<'_>,
    workload: &Workload,
    leader: &Pod,
) -> Option<Decision> {
    let candidates = || candidates(workload, leader);
    let blockers: Vec<Blocker> = candidates()
        .filter_map(|pod| require_proof(world, pod))
        .collect();
    if !blockers.is_empty() {
        return Some(Decision::Wait { blockers });
    }
    // Record the version first: a successor can pass the point of no return without ever reporting
    // itself as leader, so later runs can learn this only from the record.
    let newest = candidates().filter_map(|pod| version(world, pod)).max();
    if let Some(newest) = newest
        && world
            .run
            .newest_active
            .as_ref()
            .is_none_or(|known| known < newest)
    {
        return Some(Decision::Act(Action::Record {
            record: Box::new(RunRecord {
                newest_active: Some(newest.clone()),
                ..world.run.clone()
            }),
        }));
    }
    None
}

/// While an old server leads, returns a blocker for each new server that has not shown that it can
/// become active. Replacing more pods before then would remove servers that could take over if the
/// leader fails.
#[must_use]
pub(crate) fn unproven_successors(world: &World<'_>, workload: &Workload) -> Vec<Blocker> {
    let Ok(leader) = leadership::leader(world.observed) else {
        return Vec::new();
    };
    if gates::is_new(leader.pod, workload, world.run) {
        return Vec::new();
    }
    candidates(workload, leader.pod)
        .filter(|pod| gates::is_new(pod, workload, world.run))
        // Skip servers that have already shown that they can become active. Each runs its
        // post-unseal setup only once, so it is checked again only before a step-down.
        .filter(|pod| !world.history.could_lead.contains(&pod.pod.uid))
        .filter_map(|pod| require_proof(world, pod))
        .collect()
}

/// The outdated standby that an earlier template of this run has left unable to lead. It is replaced first, so
/// that a template with the same fault disables no second server.
///
/// # Errors
/// The blockers, until each server that such a template has started was asked.
pub(crate) fn find_unable_standby<'a>(
    world: &World<'_>,
    workload: &Workload,
    standbys: &[&'a Pod],
) -> Result<Option<&'a Pod>, Vec<Blocker>> {
    let World { run, history, .. } = world;
    let is_upgraded = |pod: &&&Pod| {
        run.from != run.target.version && version(world, pod) == Some(&run.target.version)
    };
    let upgraded = || standbys.iter().filter(is_upgraded);
    if let Some(pod) = upgraded().find(|it| history.could_not_lead.contains(&it.pod.uid)) {
        return Ok(Some(pod));
    }
    let open = upgraded().filter(|it| !history.could_lead.contains(&it.pod.uid));
    let mut blockers: Vec<Blocker> = open.filter_map(|it| require_proof(world, it)).collect();
    // A server that gives no answer is replaced in its turn.
    blockers.retain(|it| matches!(it, Blocker::NotAsked { .. }));
    if blockers.is_empty() {
        return Ok(None);
    }
    blockers.extend(unproven_successors(world, workload));
    Err(blockers)
}

/// Stores in the history which servers have shown that they can, or cannot, become active.
pub(crate) fn remember(history: &mut History, observed: &Observation) {
    for pod in observed.candidates_for_leader() {
        match observed.candidates.get(&pod.pod.name) {
            Some(Fact::Known(true)) => {
                history.could_not_lead.remove(&pod.pod.uid);
                history.could_lead.insert(pod.pod.uid.clone());
            }
            Some(Fact::Known(false)) => {
                history.could_not_lead.insert(pod.pod.uid.clone());
            }
            _ => {}
        }
    }
}

/// The pods whose servers showed in this observation that they cannot become active.
pub(crate) fn that_could_not(observed: &Observation) -> impl Iterator<Item = &PodName> {
    let asked = observed.candidates.iter();
    asked.filter_map(|(pod, could)| (*could == Fact::Known(false)).then_some(pod))
}

/// The pods that must be probed for their ability to lead before this wait can end.
#[must_use]
pub(crate) fn to_be_asked(decision: &Decision) -> Vec<PodName> {
    let Decision::Wait { blockers } = decision else {
        return Vec::new();
    };
    blockers
        .iter()
        .filter_map(|blocker| match blocker {
            Blocker::NotAsked { pod } => Some(pod.clone()),
            _ => None,
        })
        .collect()
}

/// The new servers that may have been elected in vain, if this decision repeats a step-down.
/// `follows_attempt` is set if an earlier process may have requested one.
pub(crate) fn tried_successors<'a>(
    decision: &Decision,
    world: &World<'a>,
    follows_attempt: bool,
) -> Vec<&'a Pod> {
    let is_repeated = follows_attempt || !world.history.step_downs.is_empty();
    match decision {
        Decision::Act(Action::StepDown { node }) if is_repeated => {
            verification::upgraded_pods(world)
                .filter(|it| it.pod != *node)
                .collect()
        }
        _ => Vec::new(),
    }
}

/// The halt for a server that has given up its leadership for a cause that each election meets again.
pub(crate) fn failed_election(pod: &Pod, log: &[String]) -> Option<Halt> {
    let logged = server_log::causes(log).find(|it| {
        matches!(
            it.cause,
            LogCause::AuditSetup | LogCause::PluginRegistration
        )
    })?;
    let name = &pod.pod.name;
    let message = format!("{name} was elected, but {}", logged.what);
    let halt = Halt::new(HaltReason::StepDownFailed, message)
        .about(name)
        .evidence(EvidenceLine::log(None, logged.line));
    Some(Halt {
        cause: logged.cause.origin(),
        ..halt
    })
}

/// The halt for a server that is still the leader after the maximum number of step-downs.
pub(crate) fn halt_for_same_leader(world: &World<'_>, leader: &PodRef, tries: usize) -> Halt {
    let name = &leader.name;
    let mut step_downs = world.history.step_downs.iter();
    if step_downs.any(|step_down| step_down.node == *leader && step_down.left) {
        let halt = Halt::new(
            HaltReason::StepDownFailed,
            format!("{name} is still the leader after {tries} step-downs"),
        );
        return halt.about(suspect(HaltReason::StepDownFailed, world).unwrap_or(name));
    }
    let halt = Halt::new(
        HaltReason::StepDownIgnored,
        format!("{name} did not step down after {tries} requests"),
    );
    halt.about(name)
}

/// The pod whose log is most likely to explain a `StepDownFailed` or `NoLeader` halt. After a
/// step-down, that is usually a new server that should have taken over, rather than the previous
/// leader.
#[must_use]
pub(crate) fn suspect<'a>(reason: HaltReason, world: &World<'a>) -> Option<&'a PodName> {
    if !matches!(reason, HaltReason::StepDownFailed | HaltReason::NoLeader) {
        return None;
    }
    let stranded = irreversible::pod_to_end_outage(world.run, world.observed);
    if let Some(pod) = stranded
        && reason == HaltReason::NoLeader
    {
        return Some(&pod.pod.name);
    }
    // The step-down is still pending, so the cause is whatever is keeping the leader busy.
    let pending = world.history.pending_step_down();
    if let Some(pending) = pending
        && reason == HaltReason::StepDownFailed
    {
        return world.pod(&pending.node.name).map(|pod| &pod.pod.name);
    }
    let asked = &world.history.step_downs.last()?.node;
    let voters = world.observed.voters.known()?;
    let mut pods = voters.pods.iter();
    let new = |pod: &&Pod| pod.pod != *asked && gates::is_new(pod, voters, world.run);
    pods.find(new).map(|pod| &pod.pod.name)
}

fn candidates<'a>(workload: &'a Workload, leader: &'a Pod) -> impl Iterator<Item = &'a Pod> {
    workload.pods.iter().filter(|pod| pod.pod != leader.pod)
}

fn version<'a>(world: &World<'a>, pod: &Pod) -> Option<&'a Version> {
    world.observed.node(&pod.pod.name)?.version()
}

/// The ID of the preflight check for `disable_standby_reads`. With that setting, no standby can
/// show that it could become leader.
pub(crate) const STANDBY_READS_CHECK: CheckId = CheckId::BaoStandbyReads;

fn is_waived(run: &RunRecord) -> bool {
    run.waives(&Waiver::IgnoreCheck(STANDBY_READS_CHECK))
}

pub(crate) fn require_proof(world: &World<'_>, pod: &Pod) -> Option<Blocker> {
    let name = &pod.pod.name;
    if version(world, pod).is_some_and(|version| !standbys_read(version)) || is_waived(world.run) {
        return None;
    }
    match world.observed.candidates.get(name) {
        Some(Fact::Known(true)) => None,
        Some(Fact::Known(false)) => Some(Blocker::CannotLead { pod: name.clone() }),
        Some(Fact::Unknown(why)) => Some(Blocker::Unseen {
            what: format!("whether {name} can become leader"),
            why: why.to_string(),
        }),
        None => Some(Blocker::NotAsked { pod: name.clone() }),
    }
}
