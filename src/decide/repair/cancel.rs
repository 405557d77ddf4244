//! The plan of `repair cancel`.

use super::{
    Plan, View, checks, joined, migration, new_volume::has_retired_claim, pins, temporary,
};
use crate::{
    decide::run_choice::Refusal,
    model::{
        assessment::ProblemId,
        kubernetes::workload::Workload,
        names::PodName,
        repair::{Goal, Repair, Request, Restart, Stage, Step},
    },
};

/// Plans or continues the cancellation of the repair `stored`. The plan puts the old data back,
/// unless the cluster has continued without that data.
pub(super) fn cancellation(
    request: &Request,
    stored: &Repair,
    set: &Workload,
    view: &View,
) -> Result<Plan, Refusal> {
    let mut warnings = Vec::new();
    let repair = if stored.goal == Goal::Cancel {
        stored.clone()
    } else {
        let mut steps = [
            stop_foreign(stored, view),
            undo(stored, view, &mut warnings),
        ]
        .concat();
        if let Some(Step::Renew { pod, .. }) =
            stored.step().filter(|it| has_retired_claim(it, view))
        {
            warnings.push(format!(
                "A claim of {pod} is already deleted, so its next pod gets an empty volume"
            ));
        }
        if stored.steps.contains(&Step::HideSelfInit) {
            steps.push(Step::ShowSelfInit);
        }
        // Keep the old steps in the record, because they show where data was set aside.
        let interrupted = stored.step().filter(|it| {
            has_retired_claim(it, view)
                || matches!(it, Step::RemovePeer { .. }) && is_removed(stored, view)
                || matches!(
                    it,
                    Step::SetAside { .. }
                        | Step::Recover { .. }
                        | Step::Lead {
                            restart: Restart::After(_) | Restart::NotNeeded,
                            ..
                        }
                )
        });
        let kept: Vec<Step> = stored.completed().chain(interrupted).cloned().collect();
        Repair {
            goal: Goal::Cancel,
            cancelled: Some(stored.goal.clone()),
            done: kept.len(),
            steps: [kept, steps].concat(),
            replacing: None,
            ..stored.clone()
        }
    };
    let is_stopping = repair
        .remaining()
        .any(|it| matches!(it, Step::Replace { .. }));
    for step in repair.remaining() {
        match step {
            Step::PutBack { pod } if is_stopping || !keeps_running(pod, view) => {
                may_start(&repair, set, view)?;
            }
            Step::Migrate {
                stage: Stage::Return,
                ..
            } if !request.options.skips_unreachable => {
                migration::may_cancel(&repair, set, view)?;
            }
            Step::Reload { .. } if !request.options.skips_unreachable => {
                may_reload(&repair, set, view)?;
            }
            _ => {}
        }
    }
    Ok(Plan { repair, warnings })
}

/// Blocks the emptied servers that another client has initialized, so that they stop serving.
fn stop_foreign(stored: &Repair, view: &View) -> Vec<Step> {
    let has_started_empty = |pod: &&PodName| {
        stored.reached().any(|it| {
            *it == Step::Unblock {
                pod: (*pod).clone(),
            }
        }) || stored.ignores_files_of(pod) && !stored.remaining().any(|it| it.renews(pod))
    };
    let pods: Vec<PodName> = view
        .foreign
        .iter()
        .filter(has_started_empty)
        .cloned()
        .collect();
    if pods.is_empty() {
        Vec::new()
    } else {
        temporary::discards(pods)
    }
}

/// The servers whose new files may have been moved, but whose pods were not replaced yet. Each can
/// still run on those files, even if it does not respond.
fn half_discarded(stored: &Repair) -> Vec<PodName> {
    let discarded = |step: &Step| match step {
        Step::Discard { pod } => Some(pod.clone()),
        _ => None,
    };
    let completed = stored
        .steps
        .iter()
        .take(stored.done)
        .rev()
        .map_while(discarded);
    completed.chain(stored.step().and_then(discarded)).collect()
}

/// A server whose files were just moved must not keep running on them.
fn finish_discard(stored: &Repair) -> Vec<Step> {
    let pods = half_discarded(stored);
    match stored.step() {
        _ if pods.is_empty() => Vec::new(),
        Some(step @ Step::Discard { .. }) => vec![step.clone(), Step::Replace { pods }],
        _ => vec![Step::Replace { pods }],
    }
}

fn undo(stored: &Repair, view: &View, warnings: &mut Vec<String>) -> Vec<Step> {
    if let (Goal::Migrate, [volume]) = (&stored.goal, &stored.volumes[..]) {
        let may_be_locked = stored.has_stage(Stage::Lock) && stored.done > 0;
        let stages = may_be_locked.then_some(Stage::Unlock).into_iter();
        return stages
            .chain([Stage::Clean, Stage::Return])
            .map(|stage| Step::Migrate {
                pod: volume.pod.clone(),
                stage,
            })
            .collect();
    }
    let blocked = set_aside(stored);
    if let Some(Step::Recover { pod, .. } | Step::Lead { pod, .. }) = stored.step() {
        warnings.push(format!(
            "The other servers get their data back only if {pod} cannot have read peers.json"
        ));
        return vec![Step::Withdraw { pod: pod.clone() }];
    }
    let Some(first) = blocked.first() else {
        return [finish_discard(stored), after_upload(stored, view, warnings)].concat();
    };
    let has_led = stored.completed().any(|it| matches!(it, Step::Lead { .. }));
    if stored.has_reinitialized() || has_led || is_removed(stored, view) {
        warnings.push(format!(
            "The old data of {} stays set aside, because the cluster has continued without it",
            joined(&blocked)
        ));
        return finish_discard(stored);
    }
    let mut steps = Vec::new();
    if stored
        .reached()
        .any(|it| matches!(it, Step::Unblock { .. }))
    {
        let unstopped = half_discarded(stored);
        let has_started = |pod: &&PodName| {
            *pod == first
                || view.responds(pod)
                || stored.was_never_blocked(pod)
                || unstopped.contains(pod)
        };
        steps = temporary::discards(blocked.iter().filter(has_started).cloned().collect());
    }
    steps.extend(put_back(stored));
    steps
}

/// The servers whose data the repair has set aside, or has begun to.
fn set_aside(repair: &Repair) -> Vec<PodName> {
    let pods = repair.reached().filter_map(|step| match step {
        Step::SetAside { pod } => Some(pod.clone()),
        _ => None,
    });
    pods.collect()
}

fn put_back(repair: &Repair) -> Vec<Step> {
    let pods = set_aside(repair);
    let mut steps = Vec::new();
    for pod in &pods {
        steps.push(Step::PutBack { pod: pod.clone() });
        // In a new release, this server had no volume yet. It must be able to start empty later.
        if repair.reinitializes() && repair.volume(pod).is_some_and(|it| !it.has_data) {
            steps.push(Step::Unblock { pod: pod.clone() });
        }
    }
    steps.push(Step::Revive { pods });
    steps
}

/// Whether the member is known to have left the Raft configuration. In doubt it gets its data back:
/// a removed server cannot win an election, but a blocked voter can cost the quorum.
fn is_removed(stored: &Repair, view: &View) -> bool {
    match stored.step() {
        Some(Step::RemovePeer { pod }) => view.list().is_some() && view.peer(pod).is_none(),
        // A member that stayed may have voted with its new files, unless it has not joined.
        Some(Step::Unblock { pod } | Step::Join { pod, .. }) if stored.keeps_membership() => {
            match view.condition(pod) {
                Some(ProblemId::Blocked) => false,
                Some(ProblemId::Empty) => view.leader().is_some(),
                _ => true,
            }
        }
        _ => stored
            .completed()
            .any(|it| matches!(it, Step::RemovePeer { .. } | Step::CatchUp { .. })),
    }
}

/// Returns the record to continue with if the survivor had not read the withdrawn `peers.json`.
pub(crate) fn after_withdrawal(repair: &Repair) -> Repair {
    // A survivor that was told to restart can be reading the file while it is withdrawn.
    let may_be_reading =
        repair.cancelled.is_none() || repair.completed().any(|it| matches!(it, Step::Lead { .. }));
    let mut next = repair.clone();
    if !may_be_reading {
        let after = repair.done + 1;
        next.steps.splice(after..after, put_back(repair));
    }
    next
}

/// The steps that make all servers serve the same data after an upload that may have been applied.
fn after_upload(stored: &Repair, view: &View, warnings: &mut Vec<String>) -> Vec<Step> {
    if stored.marker.is_none() && !stored.has_uploaded() {
        return Vec::new();
    }
    let leader = view.leader().map(|it| &it.pod.name);
    let is_repeated = stored
        .steps
        .iter()
        .filter(|it| **it == Step::Upload)
        .count()
        > 1;
    if leader.and_then(|it| view.has_marker(it)) == Some(true) && !is_repeated {
        return vec![Step::Compare];
    }
    warnings.push(
        "The snapshot may have been restored, and cancelling does not undo that. A standby grants \
         access by the old policies until it restarts"
            .to_owned(),
    );
    let is_restart_ahead = stored
        .remaining()
        .any(|it| matches!(it, Step::RollingRestart | Step::Replace { .. }));
    let pods = view
        .observed
        .workloads()
        .flat_map(|set| &set.pods)
        .map(|it| &it.pod);
    let mut stale: Vec<PodName> = pods
        .filter(|pod| {
            is_restart_ahead
                && stored
                    .replacing
                    .as_ref()
                    .is_none_or(|old| old.contains(pod))
        })
        .map(|pod| pod.name.clone())
        .collect();
    stale.sort_by_key(|pod| Some(pod) == leader);
    let reloads = stale.into_iter().map(|pod| Step::Reload {
        pod,
        restart: Restart::Undecided,
    });
    reloads.chain([Step::Compare]).collect()
}

/// Whether a server still runs on the files that were set aside, and so needs no start.
pub(super) fn keeps_running(pod: &PodName, view: &View) -> bool {
    view.responds(pod) && view.observed.pod(pod).is_some_and(|it| !it.terminating)
}

/// Refuses to start a server on its old data with another version, seal, node ID or Raft path.
pub(super) fn may_start(repair: &Repair, set: &Workload, view: &View) -> Result<(), Refusal> {
    // An added server can have joined the restored cluster, and would keep serving it.
    if repair.reinitializes() && set.replicas as usize > repair.volumes.len() {
        pins::replicas(repair, set)?;
    }
    if repair.reinitializes() {
        pins::image(repair.image.as_ref(), set, view)?;
    } else if !checks::belongs_to_upgrade(set.image.as_ref(), set, view) {
        pins::image(pins::expected_image(repair, view), set, view)?;
    }
    pins::paths(repair, view)?;
    pins::node_ids(repair, view)?;
    pins::old_seal(repair, set, view)
}

/// Refuses to restart a container whose configuration has changed. Its image cannot change.
pub(super) fn may_reload(repair: &Repair, set: &Workload, view: &View) -> Result<(), Refusal> {
    pins::paths(repair, view)?;
    pins::seal(repair, set, view)
}
