//! Whether a recorded repair may continue in the cluster as it is now.

use super::{
    Plan, View, cancel, checks, limits, loss, migration, new_volume, pins, receivers, steps,
};
use crate::{
    decide::{facts::versions, run_choice::Refusal},
    model::{
        assessment::ProblemId,
        cluster::Cluster,
        kubernetes::workload::Workload,
        names::PodName,
        repair::{Goal, Repair, Request, SealKey, Step},
    },
};

/// Whether `goal` continues the stored repair. The goals must be equal, except that the user may
/// add or drop `--different-seal-key` until the snapshot is restored.
pub(crate) fn continues(stored: &Repair, goal: &Goal) -> bool {
    let is_restored = stored
        .completed()
        .any(|it| matches!(it, Step::Upload | Step::Bootstrap { .. }));
    match (&stored.goal, goal) {
        (Goal::Restore { sha256, method, .. }, Goal::Restore { seal, .. }) if !is_restored => {
            *goal
                == Goal::Restore {
                    sha256: sha256.clone(),
                    method: *method,
                    seal: *seal,
                }
        }
        (stored, _) => stored == goal,
    }
}

/// Plans the rest of the `stored` repair, or its cancellation.
pub(super) fn resumption(
    request: &Request,
    stored: &Repair,
    cluster: &Cluster,
    set: &Workload,
    view: &View,
) -> Result<Plan, Refusal> {
    let stored = migrated(stored, view);
    migration::check_same_source(request, &stored, &cluster.reference)?;
    if let Some(why) = pins::unknown(&stored, set, view) {
        return Err(Refusal::new(why));
    }
    let mut plan = if request.goal == Goal::Cancel {
        let mut plan = cancel::cancellation(request, &stored, set, view)?;
        receivers::add_steps(
            &mut plan.repair,
            &mut plan.warnings,
            request,
            &cluster.reference,
            view,
        )?;
        plan
    } else {
        new_volume::check_planned(&stored, request, &cluster.reference)?;
        continuation(request, &stored, set, view)?
    };
    checks::keeps_claims(&plan.repair, view, |pod| {
        let mut steps = plan.repair.remaining();
        view.lost_node(pod).is_none() && steps.any(|it| it.changes_files_of() == Some(pod))
    })?;
    if let Some(why) = version_change(request, &stored, &plan.repair, set, view) {
        if !request.options.accepts_new_version {
            let command = plan.repair.command(&cluster.reference);
            return Err(Refusal::new(why).run(
                "To start the servers with that image",
                command.arg("--accept-new-version"),
            ));
        }
        plan.warnings.push(why);
    }
    if let Some(loss) = loss::pending(&plan.repair, view) {
        if !request.options.accepts_data_loss {
            return Err(loss.halt(&plan.repair, &cluster.reference));
        }
        plan.warnings.push(loss.why);
        plan.repair = loss.replanned.unwrap_or(plan.repair);
    }
    Ok(plan)
}

/// Completes a record of format 3 with what its steps imply. The pins stay empty until the cluster
/// has been checked.
fn migrated(stored: &Repair, view: &View) -> Repair {
    if stored.pins.is_some() {
        return stored.clone();
    }
    let is_forced = matches!(
        stored.goal,
        Goal::Restore {
            seal: SealKey::Different,
            ..
        }
    );
    let is_applied = stored.has_uploaded() && !is_forced
        || stored
            .completed()
            .any(|it| matches!(it, Step::Bootstrap { .. }));
    let mut repair = if is_applied {
        stored.applied()
    } else {
        stored.clone()
    };
    if stored.goal != Goal::Cancel
        && stored
            .reached()
            .any(|it| matches!(it, Step::Bootstrap { .. } | Step::Discard { .. }))
    {
        repair.temporary_shares = Some(1);
    }
    // A volume without data is blocked too if its claim was bound during the repair.
    let is_blocked = |pod: &PodName| {
        view.condition(pod) == Some(ProblemId::Blocked)
            || stored
                .completed()
                .any(|it| *it == Step::Discard { pod: pod.clone() })
    };
    for volume in repair
        .volumes
        .iter_mut()
        .filter(|it| it.claim_uid.is_none() && (it.has_data || is_blocked(&it.pod)))
    {
        volume.claim_uid = view.claim(&volume.pod).map(|it| it.uid.clone());
    }
    if repair.volumes.is_empty() {
        let pods = view.all_pods();
        repair.volumes = pods
            .iter()
            .filter_map(|pod| checks::volume(pod, view).ok())
            .collect();
    }
    repair
}

fn continuation(
    request: &Request,
    stored: &Repair,
    set: &Workload,
    view: &View,
) -> Result<Plan, Refusal> {
    let repair = Repair {
        goal: request.goal.clone(),
        file: request.snapshot.as_ref().map(|it| it.record.file.clone()),
        pins: Some(pins::current(&stored.id, set, view)),
        ..migration::resumed(stored, view)
    };
    let mut warnings = Vec::new();
    let is_upload_ahead = stored
        .remaining()
        .any(|it| matches!(it, Step::Upload | Step::Bootstrap { .. }));
    // The user may have to configure the snapshot's seal after a failed attempt.
    let may_change_seal = matches!(
        request.goal,
        Goal::Restore {
            seal: SealKey::Different,
            ..
        }
    ) || is_upload_ahead
        && stored.marker.is_none()
        && stored
            .reached()
            .any(|it| matches!(it, Step::Unblock { .. }));
    migration::check_storage(stored, view)?;
    pins::members(stored, set, view)?;
    if knows_image(request, stored, set, view) {
        pins::image(pins::expected_image(stored, view), set, view)?;
    }
    pins::paths(stored, view)?;
    pins::node_ids(stored, view)?;
    checks::template_fits_config(&stored.goal, set, view)?;
    match pins::seal(stored, set, view) {
        Err(refusal) if may_change_seal => warnings.push(refusal.message),
        result => result?,
    }
    for pod in set.pod_names() {
        if stored.pins.is_none() {
            checks::volume(&pod, view)?;
            if !may_change_seal {
                checks::keeps_seal(&pod, view)?;
            }
        }
        if let Some(snapshot) = &request.snapshot {
            checks::snapshot_fits(&pod, set, &snapshot.contents, view)?;
            checks::keeps_address(&pod, view)?;
        }
    }
    if stored.pins != repair.pins {
        for step in stored.remaining() {
            if let Step::Unblock { pod } | Step::Renew { pod, .. } = step {
                checks::starts_empty(pod, view, request)?;
            }
        }
        if is_upload_ahead {
            warnings.extend(limits::check_liveness(request, view)?);
        }
        if stored.pins.is_some() {
            warnings.push(format!(
                "StatefulSet {} or its configuration has changed. Restarted servers get that \
                 change",
                set.name
            ));
        }
    }
    warnings.extend(steps::consequences(&repair, view));
    Ok(Plan { repair, warnings })
}

/// Whether the record shows the image that the user confirmed. Format 3 names only the image of the
/// old data, which an upgrade or `--reinitialize` can be meant to replace.
fn knows_image(request: &Request, stored: &Repair, set: &Workload, view: &View) -> bool {
    let is_upgrading =
        checks::belongs_to_upgrade(set.image.as_ref(), set, view) && request.snapshot.is_none();
    stored.pins.is_some() || !is_upgrading && stored.temporary_server().is_none()
}

/// Describes a change of version that `planned` would make, and that the user has not confirmed.
fn version_change(
    request: &Request,
    stored: &Repair,
    planned: &Repair,
    set: &Workload,
    view: &View,
) -> Option<String> {
    let now = set.image.as_ref()?;
    let puts_back = || {
        planned
            .remaining()
            .any(|it| matches!(it, Step::PutBack { .. }))
    };
    if planned.goal == Goal::Cancel && (planned.reinitializes() || !puts_back()) {
        return None;
    }
    if knows_image(request, stored, set, view) {
        let before = pins::confirmed_image(stored).filter(|it| *it != now)?;
        return (pins::expected_image(stored, view) == Some(now)).then(|| {
            format!(
                "the plan was made for {before}, but the leader now runs {now}, and may have \
                 upgraded the data irreversibly"
            )
        });
    }
    let next = checks::next_version(set, view);
    let snapshot = request.snapshot.as_ref()?.contents.version.as_ref();
    let pair = snapshot.zip(next.as_ref());
    let is_one_way = pair.is_some_and(|(from, to)| versions::is_one_way(from, to));
    let is_kept =
        pair.is_some_and(|(from, to)| from == to) || set.image == stored.image && !is_one_way;
    (!is_kept).then(|| {
        format!(
            "the pod template has {now}, which may upgrade the snapshot's data, and the record \
             does not show that this was intended"
        )
    })
}
