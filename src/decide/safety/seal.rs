//! When a run needs evidence that an external seal works. Without its seal, a restarted server
//! cannot unseal, and a new leader serves no requests until its calls to the seal have failed.

use jiff::SignedDuration;

use super::verification;
use crate::{
    decide::{Decision, facts::leadership, world::World},
    model::{
        action::Action,
        check_id,
        node::NodeView,
        record::RunRecord,
        waiver::Waiver,
        workload::{ContainerState, Pod},
    },
};

/// How long the start of an unsealed server counts as evidence.
const RECENT: SignedDuration = SignedDuration::from_secs(120);

/// Returns the leader if the seal must work for this decision. The steps that end an outage or
/// replace a broken pod need no evidence.
pub(crate) fn to_test<'a>(decision: &Decision, world: &World<'a>) -> Option<&'a Pod> {
    let needs_seal = matches!(decision, Decision::Act(Action::TakeSnapshot { .. }))
        || verification::advances(decision, world);
    let leader = leadership::leader(world.observed).ok()?;
    (needs_seal && !is_waived(world.run)).then_some(leader.pod)
}

fn is_waived(run: &RunRecord) -> bool {
    run.waivers
        .contains(&Waiver::IgnoreCheck(check_id::BAO_SEAL_SERVICE.to_owned()))
}

/// Whether a decision is safe although the leader could not test the seal: a server has just
/// unsealed, or the decision affects neither the leader nor the quorum.
pub(crate) fn is_safe_untested(decision: &Decision, leader: &Pod, world: &World<'_>) -> bool {
    let observed = world.observed;
    let has_just_unsealed = |pod: &Pod| {
        matches!(pod.container, ContainerState::Running { since: Some(at) } if observed.at.duration_since(at) < RECENT)
            && observed
                .node(&pod.pod.name)
                .is_some_and(NodeView::is_unsealed)
    };
    let is_harmless = match decision {
        Decision::Act(Action::Release { pod, .. }) => {
            *pod != leader.pod && world.run.target.replicas > 2
        }
        Decision::Act(Action::TakeSnapshot { .. } | Action::Hold { .. }) | Decision::Reached(_) => {
            true
        }
        _ => false,
    };
    is_harmless || observed.candidates_for_leader().any(has_just_unsealed)
}

/// The server that was elected after this run's step-down, if it does not respond.
pub(crate) fn stalled_successor<'a>(world: &World<'a>) -> Option<&'a Pod> {
    let step_down = world.history.step_downs.last()?;
    leadership::stalled(world.observed).filter(|it| it.pod != step_down.node)
}

pub(crate) fn stall_message(pod: &Pod, seal: &str) -> String {
    format!(
        "{} was elected but has not become active, probably because it is waiting for the service of its {seal} seal",
        pod.pod.name
    )
}
