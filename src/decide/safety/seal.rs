//! When a run needs evidence that an external seal works. Without its seal, a restarted server
//! cannot unseal, and a new leader serves no requests until its calls to the seal have failed.

use std::time::Duration;

use super::{irreversible, verification};
use crate::{
    decide::{
        Decision,
        facts::{downtime, leadership},
        world::World,
    },
    model::{
        check::{CheckId, finding::Finding, waiver::Waiver},
        kubernetes::workload::{ContainerState, Pod},
        observation::Observation,
        run::{action::Action, halt_cause::HaltCause, record::RunRecord},
        server::node::NodeView,
    },
};

/// How long the start of an unsealed server counts as evidence if the leader cannot test the seal.
pub(crate) const WITHOUT_TEST: Duration = Duration::from_secs(120);

/// Returns the leader if the seal must work for this decision: it moves the leader, or stops a
/// server that is not spare. A standby tests the seal itself when it restarts. The steps that end
/// an outage or replace a broken pod need no evidence.
pub(crate) fn to_test<'a>(decision: &Decision, world: &World<'a>) -> Option<&'a Pod> {
    let leader = leadership::leader(world.observed).ok()?.pod;
    let needs_seal = match decision {
        Decision::Act(Action::Release { pod, .. }) => {
            *pod == leader.pod || world.run.target.replicas <= 2
        }
        Decision::Act(Action::StepDown { .. } | Action::ChangeMember { .. }) => true,
        // The record of an irreversible step already rules out a rollback.
        Decision::Act(action) => irreversible::opens(action, world.run, world.observed),
        _ => false,
    };
    (needs_seal && verification::advances(decision, world) && !is_waived(world.run))
        .then_some(leader)
}

/// Whether the seal must be known to work before the run changes anything.
pub(crate) fn is_tested_first(run: &RunRecord, observed: &Observation) -> bool {
    downtime::is_unavoidable(run) && observed.recorded_run().is_none() && !is_waived(run)
}

fn is_waived(run: &RunRecord) -> bool {
    run.waives(&Waiver::IgnoreCheck(CheckId::BaoSealService))
}

/// Refuses a run because the leader cannot use its seal.
pub(crate) fn refusal(message: String) -> Finding {
    const ID: CheckId = CheckId::BaoSealService;
    Finding::fail(ID, message)
        .steps(HaltCause::Seal.remedy())
        .remedy(format!(
            "If the new pods get working credentials, pass --ignore-check {ID}"
        ))
}

/// Whether a server that started less than `age` ago is unsealed.
pub(crate) fn has_just_unsealed(observed: &Observation, age: Duration) -> bool {
    observed.candidates_for_leader().any(|pod| {
        matches!(pod.container, ContainerState::Running { since: Some(at) } if observed.at.duration_since(at).unsigned_abs() < age)
            && observed.node(&pod.pod.name).is_some_and(NodeView::is_unsealed)
    })
}

/// The server that was elected after this run's step-down, if it does not respond.
pub(crate) fn stalled_successor<'a>(world: &World<'a>) -> Option<&'a Pod> {
    let step_down = world.history.step_downs.last()?;
    leadership::find_stalled(world.observed).filter(|it| it.pod != step_down.node)
}

pub(crate) fn stall_message(pod: &Pod, seal: &str) -> String {
    format!(
        "{} was elected but has not become active, probably because it is waiting for the service \
         of its {seal} seal",
        pod.pod.name
    )
}
