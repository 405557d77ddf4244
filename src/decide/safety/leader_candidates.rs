//! Who leads after a step-down: whether each of them could, and what it makes
//! of the one-way door.
//!
//! A new node whose setup fails is Ready, unsealed, caught up and a voter. When
//! it is elected it fails to become active, and has shut the door behind it all
//! the same (`docs/facts/openbao.md` O2).

use super::{gates, irreversible};
use crate::{
    decide::{
        Decision,
        facts::{leadership, versions::standbys_read},
        observed::history::History,
        world::World,
    },
    model::{
        action::Action,
        blocker::Blocker,
        check_id,
        fact::Fact,
        halt::{Halt, HaltReason},
        names::{PodName, PodRef},
        observation::Observation,
        record::RunRecord,
        version::Version,
        waiver::Waiver,
        workload::{Pod, Workload},
    },
};

/// Steps the leader down, once everybody who may be elected then has shown that
/// it could lead.
#[must_use]
pub(crate) fn step_down(world: &World<'_>, workload: &Workload, leader: &Pod) -> Decision {
    before_leadership_moves(world, workload, leader).unwrap_or_else(|| {
        Decision::Act(Action::StepDown {
            node: leader.pod.clone(),
        })
    })
}

/// What has to come before the leader lets go: whoever may be elected then has shown
/// that it could lead, and the record says what that makes of the door.
#[must_use]
pub(crate) fn before_leadership_moves(
    world: &World<'_>,
    workload: &Workload,
    leader: &Pod,
) -> Option<Decision> {
    let heirs = || heirs(workload, leader);
    let blockers: Vec<Blocker> = heirs().filter_map(|pod| unproven(world, pod)).collect();
    if !blockers.is_empty() {
        return Some(Decision::Wait { blockers });
    }
    // None of them need ever say that it leads for the door to be shut: whoever
    // asks later must find it in the record.
    let newest = heirs().filter_map(|pod| version(world, pod)).max();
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

/// The new nodes that have not shown that they could lead, while an old one
/// does. Each pod that is let go before they have takes away somebody who could
/// take over, should the leader fail.
#[must_use]
pub(crate) fn unproven_successors(world: &World<'_>, workload: &Workload) -> Vec<Blocker> {
    let Ok(leader) = leadership::leader(world.observed) else {
        return Vec::new();
    };
    if gates::is_new(leader.pod, workload, world.run) {
        return Vec::new();
    }
    heirs(workload, leader.pod)
        .filter(|pod| gates::is_new(pod, workload, world.run))
        // Its setup is done once: asked again before a step-down alone.
        .filter(|pod| !world.history.could_lead.contains(&pod.pod.uid))
        .filter_map(|pod| unproven(world, pod))
        .collect()
}

/// Remembers which nodes have shown that they could lead, and which that they could not.
pub fn remember(history: &mut History, observed: &Observation) {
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

/// The nodes that have just said that they could not lead.
pub(crate) fn that_could_not(observed: &Observation) -> impl Iterator<Item = &PodName> {
    let asked = observed.candidates.iter();
    asked.filter_map(|(pod, could)| (*could == Fact::Known(false)).then_some(pod))
}

/// The pods whose nodes a decision waits to ask.
#[must_use]
pub fn to_be_asked(decision: &Decision) -> Vec<PodName> {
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

/// The halt of a run that has asked its leader often enough to step down.
pub(crate) fn still_leads(world: &World<'_>, leader: &PodRef, tries: usize) -> Halt {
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

/// Whose log tells why leadership went where nobody wanted it after a step-down
/// of ours: a node of the target that was to take over, not the one that had
/// led well. Or why nobody leads, where all could.
#[must_use]
pub(crate) fn suspect<'a>(reason: HaltReason, world: &World<'a>) -> Option<&'a PodName> {
    if !matches!(reason, HaltReason::StepDownFailed | HaltReason::NoLeader) {
        return None;
    }
    let stranded = irreversible::pod_to_end_outage(world.run, world.observed);
    if let Some(pod) = stranded.filter(|_| reason == HaltReason::NoLeader) {
        return Some(&pod.pod.name);
    }
    // What it is busy with keeps leadership where it is.
    let pending = world.history.pending_step_down();
    if let Some(pending) = pending.filter(|_| reason == HaltReason::StepDownFailed) {
        return world.pod(&pending.node.name).map(|pod| &pod.pod.name);
    }
    let asked = &world.history.step_downs.last()?.node;
    let voters = world.observed.voters.known()?;
    let mut pods = voters.pods.iter();
    let new = |pod: &&Pod| pod.pod != *asked && gates::is_new(pod, voters, world.run);
    pods.find(new).map(|pod| &pod.pod.name)
}

fn heirs<'a>(workload: &'a Workload, leader: &'a Pod) -> impl Iterator<Item = &'a Pod> {
    workload.pods.iter().filter(|pod| pod.pod != leader.pod)
}

fn version<'a>(world: &World<'a>, pod: &Pod) -> Option<&'a Version> {
    world.observed.node(&pod.pod.name)?.version()
}

/// The check for `disable_standby_reads`, with which no standby can show that it could lead.
pub(crate) const STANDBY_READS_CHECK: &str = check_id::BAO_STANDBY_READS;

fn is_waived(run: &RunRecord) -> bool {
    let mut waivers = run.waivers.iter();
    waivers.any(|waiver| matches!(waiver, Waiver::IgnoreCheck(id) if id == STANDBY_READS_CHECK))
}

pub(crate) fn unproven(world: &World<'_>, pod: &Pod) -> Option<Blocker> {
    let name = &pod.pod.name;
    if version(world, pod).is_some_and(|version| !standbys_read(version)) || is_waived(world.run) {
        return None;
    }
    match world.observed.candidates.get(name) {
        Some(Fact::Known(true)) => None,
        Some(Fact::Known(false)) => Some(Blocker::CannotLead { pod: name.clone() }),
        Some(Fact::Unknown(why)) => Some(Blocker::Unseen {
            what: format!("whether {name} can become leader"),
            why: why.clone(),
        }),
        None => Some(Blocker::NotAsked { pod: name.clone() }),
    }
}
