//! A run stops a server, or moves leadership, only while its input is the one that its checks have covered.
//! Each strategy compares the template's revision. These rules compare the rest.

use super::gates;
use crate::{
    decide::{Decision, facts::leadership, world::World},
    model::{
        config::checked_input::{CheckedInput, Source},
        observation::Observation,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
        server::node::NodeView,
    },
};

/// Whether the configuration must still be the checked one. The eviction of a hung leader ends an outage,
/// and only this process has the evidence for it.
pub(crate) fn is_needed(decision: &Decision, world: &World<'_>) -> bool {
    match decision {
        Decision::Act(Action::Begin { .. } | Action::StepDown { .. }) => true,
        Decision::Act(Action::Release { pod, .. }) => {
            let step_down = world.history.pending_step_down();
            step_down.is_none_or(|it| it.node != *pod)
        }
        _ => false,
    }
}

pub(crate) fn changed(source: &Source) -> Halt {
    Halt::new(
        HaltReason::TargetChanged,
        format!("{source} changed after the checks"),
    )
}

pub(crate) fn has_old_pod(run: &RunRecord, observed: &Observation) -> bool {
    let set = observed.voters.known();
    set.is_some_and(|set| set.pods.iter().any(|it| !gates::is_new(it, set, run)))
}

/// Keeps a run from starting if another process has done its work during the checks. Its plan and its
/// snapshot would be those of an earlier cluster.
pub(crate) fn already_applied(
    decision: &Decision,
    world: &World<'_>,
    checked: &CheckedInput,
) -> Option<Halt> {
    let run = world.run;
    let observed = world.observed;
    let set = observed.voters.known()?;
    let is_applied = matches!(decision, Decision::Act(_))
        && checked.had_old_pod
        && !world.history.begun
        && observed.recorded_run().is_none()
        && set.pods.len() == set.replicas as usize
        && !has_old_pod(run, observed);
    is_applied.then(|| {
        Halt::new(
            HaltReason::TargetChanged,
            "the pods were replaced after the checks",
        )
    })
}

/// Keeps a run from disturbing a cluster that has a leader again, until the checks that needed one have run.
pub(crate) fn has_recovered(decision: &Decision, world: &World<'_>) -> Option<Halt> {
    let observed = world.observed;
    let disturbs = match decision {
        Decision::Act(Action::Release { pod, .. }) => {
            observed.node(&pod.name).is_some_and(NodeView::is_unsealed)
        }
        decision => matches!(decision, Decision::Act(Action::StepDown { .. })),
    };
    let has_recovered =
        disturbs && world.run.lacks_checks && leadership::find_followed(observed).is_some();
    has_recovered.then(|| {
        Halt::new(
            HaltReason::TargetChanged,
            "the cluster has recovered since the checks",
        )
    })
}
