//! When the user's `--verify` command must succeed before the run continues.
//!
//! Only steps that advance the upgrade wait for it. Steps that repair or protect the cluster
//! never do, and neither does a rollback: a smoke test is expected to fail then.

use super::{gates, irreversible};
use crate::{
    decide::{Decision, facts::leadership, world::World},
    model::{
        blue_green::{blue_green_run::Until, status::BlueGreenPhase},
        kubernetes::workload::{Pod, Workload},
        names::Pool,
        run::{
            action::{Action, Hold, MemberChange},
            plan::{Plan, PlanStep},
            record::RunRecord,
            verification::{VerifyContext, VerifyPhase, VerifyPoint},
        },
    },
};

/// What a decision means for the upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    /// The decision replaces a healthy pod, moves leadership, promotes a server, or stops before
    /// the promotion as requested.
    Advances,
    /// The decision can let the new version of an irreversible upgrade become leader.
    Irreversible,
    /// The decision starts the removal of blue, or stops between the cutover and that removal.
    FollowsCutover,
    /// The decision records the run as complete.
    Completes,
}

/// The next point at which the `--verify` command must succeed before `decision` is carried out.
/// `next_step` lists, in order, the points at which it succeeded in this process. A resumed run starts
/// with an empty list, so it verifies the new pods again.
pub(crate) fn due(
    decision: &Decision,
    world: &World<'_>,
    resumed: bool,
    passed: &[VerifyPoint],
) -> Option<VerifyPoint> {
    let point = |phase| VerifyPoint { phase, pod: None };
    // An earlier success counts only if no other pod was upgraded since.
    let recent = passed.iter().rev().take_while(|point| point.pod.is_none());
    let pending = |phase| (!recent.clone().any(|it| it.phase == phase)).then(|| point(phase));
    let step = step(decision, world);
    if world.run.abandoned.is_some() {
        return if step == Some(Step::Completes) {
            pending(VerifyPhase::End)
        } else {
            None
        };
    }
    if !resumed && passed.is_empty() && matches!(decision, Decision::Act(_)) {
        return Some(point(VerifyPhase::Start));
    }
    let step = step?;
    let mut upgraded = upgraded_pods(world).map(|pod| VerifyPoint {
        phase: VerifyPhase::AfterPod,
        pod: Some(pod.pod.clone()),
    });
    if let Some(point) = upgraded.find(|point| !passed.contains(point)) {
        return Some(point);
    }
    match step {
        Step::Advances => passed.is_empty().then(|| point(VerifyPhase::Start)),
        Step::Irreversible => pending(VerifyPhase::PointOfNoReturn),
        Step::FollowsCutover => pending(VerifyPhase::AfterCutover),
        Step::Completes => pending(VerifyPhase::End),
    }
}

/// Returns true if the `--verify` command must be skipped because there is no leader. The command
/// would fail, and would block the steps that end the outage, which are the only ones that a run
/// takes then. The verification that completes the run is never skipped.
pub(crate) fn is_suspended(decision: &Decision, world: &World<'_>) -> bool {
    !leadership::is_claimed(world.observed) && step(decision, world) != Some(Step::Completes)
}

/// Whether a decision advances the upgrade. For example, it replaces a healthy pod, moves
/// leadership or promotes a new server.
pub(super) fn advances(decision: &Decision, world: &World<'_>) -> bool {
    matches!(
        step(decision, world),
        Some(Step::Advances | Step::Irreversible)
    )
}

/// Whether a decision completes the run, or follows a cutover.
pub(super) fn concludes(decision: &Decision, world: &World<'_>) -> bool {
    matches!(
        step(decision, world),
        Some(Step::FollowsCutover | Step::Completes)
    )
}

fn step(decision: &Decision, world: &World<'_>) -> Option<Step> {
    let run = world.run;
    let observed = world.observed;
    let action = match decision {
        Decision::Act(action) => action,
        Decision::Reached(Until::Ready) => return Some(Step::Advances),
        Decision::Reached(_) => return Some(Step::FollowsCutover),
        Decision::Wait { .. } | Decision::Done | Decision::Halt(_) => return None,
    };
    // A promotion can be irreversible: once a green server votes, any election can make it leader.
    let promotion = if irreversible::is_ahead(run, observed) {
        Step::Irreversible
    } else {
        Step::Advances
    };
    match action {
        Action::Release { pod, .. } if !world.pod(&pod.name)?.ready => None,
        _ if irreversible::opens(action, run, observed) => Some(Step::Irreversible),
        Action::Hold {
            pool,
            hold: Hold::OnDelete,
        } => is_whole(observed.workload(*pool)?).then_some(Step::Advances),
        Action::Release { .. }
        | Action::StepDown { .. }
        | Action::ClearFailure { .. }
        | Action::HandOver { .. } => Some(Step::Advances),
        Action::ChangeMember {
            change: MemberChange::Promote,
            ..
        } => Some(promotion),
        Action::WritePhase { status } if status.phase == Some(BlueGreenPhase::Cleanup) => {
            Some(Step::FollowsCutover)
        }
        Action::Complete | Action::RemoveRecord => Some(Step::Completes),
        _ => None,
    }
}

fn is_whole(workload: &Workload) -> bool {
    let serving = (workload.pods.iter()).filter(|pod| pod.ready && !pod.terminating);
    serving.count() == workload.replicas as usize
}

/// The Ready pods that run the target, in the order of a rolling upgrade.
pub(super) fn upgraded_pods<'a>(world: &World<'a>) -> impl Iterator<Item = &'a Pod> {
    let run = world.run;
    let observed = world.observed;
    let sets = [
        observed.workload(Pool::ReadReplicas),
        observed.workload(Pool::Voters),
        observed.other_colour(),
    ];
    sets.into_iter().flatten().flat_map(move |set| {
        let ready = set
            .pods
            .iter()
            .rev()
            .filter(|pod| pod.ready && !pod.terminating);
        ready.filter(move |pod| gates::is_new(pod, set, run))
    })
}

/// The context that is passed to the command at a verification point.
pub(crate) fn context(point: &VerifyPoint, world: &World<'_>) -> VerifyContext {
    let leader = || {
        Some(
            leadership::leader(world.observed)
                .ok()?
                .pod
                .pod
                .name
                .clone(),
        )
    };
    let pod = point.pod_name().or_else(leader);
    let node = pod.as_ref().and_then(|pod| world.observed.node(pod));
    VerifyContext {
        phase: point.phase,
        version: node.and_then(|node| node.version().cloned()),
        pod,
        from: world.run.leaves().clone(),
        target: world.run.target.version.clone(),
    }
}

/// Adds a step for the `--verify` command at the start of the plan.
pub(crate) fn add_to_plan(plan: &mut Plan, run: &RunRecord) {
    let when = if run.abandoned.is_some() {
        "at the end"
    } else {
        "at the start, after each pod, before each irreversible step and at the end"
    };
    let text = format!("run the --verify command {when}; halt if it fails");
    plan.steps.insert(0, PlanStep::says(text));
    plan.point_of_no_return = plan.point_of_no_return.map(|step| step + 1);
}
