//! Detects changes to the StatefulSet, the configuration and the claims during a repair.

use super::View;
use crate::{
    decide::{
        facts::{image_version, members, pod_failure, storage_advice::Release},
        run_choice::Refusal,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        config::storage::Backing,
        fact::Fact,
        image::{is_mirror, repository, tag},
        kubernetes::{
            chart_hold::ALL_PODS,
            workload::{Pod, UpdateStrategy, Workload},
        },
        repair::{Goal, Pins, Repair, Stage, Step, Volume},
    },
};

const UNDO: &str = "Undo that change, and restart no pod. Then repeat this command";

/// The current values. `id` is the ID of the repair.
pub(super) fn current(id: &str, set: &Workload, view: &View) -> Pins {
    let server = view.servers.known().and_then(|it| it.first());
    let seal = server.map(|it| it.next.seal_fingerprint(id));
    Pins {
        statefulset_uid: set.uid.clone(),
        revision: set.update_revision.clone(),
        replicas: set.replicas,
        image: set.image.clone(),
        seal: seal.unwrap_or_default(),
        node_id: server.and_then(|it| it.next.node_id.clone()),
    }
}

/// Refuses a plan that differs from the one that the user `confirmed`.
pub(crate) fn check_unchanged(confirmed: &Repair, now: &Repair) -> Result<(), Refusal> {
    let claims =
        |it: &Repair| -> Vec<_> { it.volumes.iter().map(|it| it.claim_uid.clone()).collect() };
    let mut sources = confirmed.migration.iter().zip(&now.migration);
    let changed = if (&now.id, now.done) != (&confirmed.id, confirmed.done) {
        "the repair's record"
    } else if now.cluster_id != confirmed.cluster_id {
        "the cluster ID that the servers report"
    } else if now.has_foreign_snapshot && !confirmed.has_foreign_snapshot {
        "the cluster's data"
    } else if now.pins != confirmed.pins {
        "the StatefulSet or the configuration"
    } else if now.volumes.len() != confirmed.volumes.len() {
        "the list of affected volumes"
    } else if claims(now) != claims(confirmed) {
        "a volume claim"
    } else if sources.any(|(a, b)| a.source != b.source) {
        "the storage to migrate"
    // The steps of a cancellation follow the servers, which may still be starting.
    } else if now.goal != Goal::Cancel && !covers(&confirmed.steps, &now.steps) {
        "the state of a server"
    } else {
        return Ok(());
    };
    Err(Refusal::outdated_plan(changed))
}

/// Whether confirming these steps also confirms those of `now`. A pod that was to be deleted first may
/// have restarted in the meantime.
fn covers(confirmed: &[Step], now: &[Step]) -> bool {
    matches!(
        confirmed.strip_suffix(now),
        Some([] | [Step::Replace { .. }])
    )
}

/// The fingerprint of the seal settings with which a server has unsealed.
pub(super) fn working_seal(id: &str, view: &View) -> Option<String> {
    let mut unsealed = view
        .servers
        .known()?
        .iter()
        .filter(|it| view.is_unsealed(&it.pod));
    unsealed.find_map(|server| {
        let config = server.running.as_ref().filter(|it| it.gap.is_none())?;
        Some(config.seal_fingerprint(id))
    })
}

/// Refuses to start servers on their old data with other seal settings than those that opened it.
pub(super) fn old_seal(repair: &Repair, set: &Workload, view: &View) -> Result<(), Refusal> {
    match &repair.seal {
        Some(old) if *old != current(&repair.id, set, view).seal => Err(Refusal::new(
            "the old data needs the seal settings that the servers had before the repair, but the \
             configuration now has others",
        )
        .hint(UNDO)),
        _ => Ok(()),
    }
}

/// Refuses if a server that keeps its data would restart with another Raft node ID.
pub(super) fn node_ids(repair: &Repair, view: &View) -> Result<(), Refusal> {
    let has_rebuilt = repair.goal != Goal::Cancel
        && repair.reached().any(|it| {
            matches!(
                it,
                Step::Bootstrap { .. }
                    | Step::Join { .. }
                    | Step::Migrate {
                        stage: Stage::Copy,
                        ..
                    }
            )
        });
    let first = view.servers.known().and_then(|it| it.first());
    if has_rebuilt
        && repair
            .pins
            .as_ref()
            .zip(first)
            .is_some_and(|(pins, it)| pins.node_id != it.next.node_id)
    {
        return Err(Refusal::new(
            "the node ID setting has changed, so a rebuilt server would not be a Raft member \
             after its restart",
        )
        .hint(UNDO));
    }
    let keeps_data = |it: &&Volume| match repair.goal {
        Goal::Cancel => !repair.steps.iter().any(|step| step.renews(&it.pod)),
        _ => !repair.reinitializes() && !repair.goal.replaced().contains(&it.pod),
    };
    for Volume { pod, node_id, .. } in repair.volumes.iter().filter(keeps_data) {
        let (Some(old), Some(server)) = (node_id, view.server(pod)) else {
            continue;
        };
        let is_kept = match &server.next.node_id {
            Some(next) => next == old || next.contains(['$', '<']),
            None => server.next.gap.is_some() || members::is_generated_id(old),
        };
        if !is_kept {
            return Err(Refusal::new(format!(
                "the Raft node ID of {pod} is {old}, but it would restart with another one"
            ))
            .hint(
                "Restore the previous node ID setting, such as server.ha.raft.setNodeId, and \
                 restart no pod. Then repeat this command",
            ));
        }
    }
    Ok(())
}

/// Returns why the current values cannot be compared with the recorded ones, if they cannot.
pub(super) fn unknown(repair: &Repair, set: &Workload, view: &View) -> Option<String> {
    let servers = view.servers.known().into_iter().flatten();
    let mut gaps = servers.filter_map(|it| it.next.gap.as_ref());
    let failed_read = gaps.find(|it| it.is_fault());
    if let Some(why) = view.servers.unknown() {
        Some(format!("cannot read the configuration: {why}"))
    } else if let Some(gap) = failed_read
        && paths(repair, view).is_err()
    {
        Some(format!("cannot read the configuration: {gap}"))
    } else if let Some(why) = view.claims.values().find_map(Fact::unknown) {
        Some(format!("cannot read the claims: {why}"))
    } else {
        (!set.is_observed()).then(|| {
            "Kubernetes has not yet observed the latest change to the StatefulSet".to_owned()
        })
    }
}

/// Refuses if anything differs from what the user confirmed.
pub(super) fn refuse_if_changed(
    repair: &Repair,
    set: &Workload,
    view: &View,
) -> Result<(), Refusal> {
    members(repair, set, view)?;
    image(expected_image(repair, view), set, view)?;
    paths(repair, view)?;
    node_ids(repair, view)?;
    seal(repair, set, view)?;
    if repair.pins.as_ref() == Some(&current(&repair.id, set, view)) {
        return Ok(());
    }
    Err(Refusal::new(format!(
        "StatefulSet {} changed after the plan was confirmed",
        set.name
    ))
    .hint("If that was intended, repeat this command, which checks the new pod template"))
}

pub(super) fn replicas(repair: &Repair, set: &Workload) -> Result<(), Refusal> {
    if let Some(pins) = repair
        .pins
        .as_ref()
        .filter(|it| it.replicas != set.replicas)
    {
        let why = format!(
            "StatefulSet {} was scaled from {} to {} replicas during the {}",
            set.name,
            pins.replicas,
            set.replicas,
            repair.goal.noun()
        );
        return Err(Refusal::new(why).hint(UNDO));
    }
    Ok(())
}

/// Refuses if the number of replicas has changed, or if a claim was deleted or replaced.
pub(super) fn members(repair: &Repair, set: &Workload, view: &View) -> Result<(), Refusal> {
    replicas(repair, set)?;
    match repair.volumes.iter().find(|it| is_replaced(it, view)) {
        Some(Volume { claim, .. }) => Err(Refusal::new(format!(
            "claim {claim} was deleted or replaced, so the plan no longer applies"
        ))
        .hint("Cancel this repair, which leaves that claim unchanged. Then start a new one")),
        None => Ok(()),
    }
}

pub(super) fn is_replaced(volume: &Volume, view: &View) -> bool {
    let now = view.claims.get(&volume.pod).and_then(Fact::known);
    volume.claim_uid.is_some()
        && !view.reserved.contains(&volume.pod)
        && now.is_some_and(|now| now.as_ref().is_none_or(|it| !volume.is_on(it)))
}

pub(super) const fn confirmed_image(repair: &Repair) -> Option<&String> {
    match &repair.pins {
        Some(pins) => pins.image.as_ref(),
        None => repair.image.as_ref(),
    }
}

/// The image with which the repair may start servers.
pub(super) fn expected_image<'a>(repair: &'a Repair, view: &'a View) -> Option<&'a String> {
    let is_upgrading = view.observed.cluster.known().is_some_and(|it| {
        it.operator_upgrade().is_some() || view.observed.recorded_run().is_some()
    });
    // If another image has taken the lead in the meantime, it may have upgraded the data. A return
    // to the pinned image would then leave the cluster without a leader.
    let leader_has_the_data = !repair.remaining().any(|it| {
        matches!(
            it,
            Step::Bootstrap { .. }
                | Step::Migrate {
                    stage: Stage::Copy | Stage::Unlock | Stage::Select,
                    ..
                }
        )
    });
    // Under a hold, a restarted server starts from the leader's template, not from the pinned one.
    let is_held = |leader: &Pod| {
        let pinned = view.observed.voters.known().zip(repair.pins.as_ref());
        !repair.reinitializes()
            && pinned.is_some_and(|(set, pins)| {
                set.partition() == Some(ALL_PODS)
                    && set.update_revision == pins.revision
                    && set.current_revision == leader.revision
            })
    };
    // One member can take a pending patch release, as the first standby of an upgrade does.
    let takes_patch = |leader: &Pod| {
        matches!(repair.goal, Goal::Member { .. })
            && confirmed_image(repair)
                .is_some_and(|it| image_version::is_patch_of(it, leader, &view.observed))
    };
    let leader = view.leader().filter(|it| {
        leader_has_the_data
            && !takes_patch(it)
            && !is_upgrading
            && !is_held(it)
            && repair
                .pins
                .as_ref()
                .is_none_or(|pins| pins.revision != it.revision)
    });
    leader.map_or(confirmed_image(repair), |it| it.image.as_ref())
}

/// Refuses if the pod template does not have the `expected` image.
pub(super) fn image(expected: Option<&String>, set: &Workload, view: &View) -> Result<(), Refusal> {
    let (Some(expected), Some(now), Some(cluster)) =
        (expected, &set.image, view.observed.cluster.known())
    else {
        return Ok(());
    };
    if expected == now || is_mirror(expected, now) {
        return Ok(());
    }
    let command = Command::kubectl(&cluster.reference.namespace, "set image")
        .arg(format!("statefulset/{}", set.name))
        .arg(format!("openbao={expected}"));
    let refusal = Refusal::new(format!(
        "the pod template has {now}, but the data belongs to {expected}, and a repair does not \
         change versions"
    ));
    let tag = if repository(expected) == repository(now) && !expected.contains('@') {
        tag(expected)
    } else {
        None
    };
    let change = match tag {
        Some(tag) => format!("Set server.image.tag to {tag} in your values"),
        None => format!("Set the image to {expected} in your values"),
    };
    let server = view.servers.known().and_then(|it| it.first());
    Err(match cluster.template_owner() {
        // By the time that the user acts, the new version may have led.
        _ if cluster.has_user_template()
            && set.is_rolling()
            && !set.pods.iter().any(|it| pod_failure::class(it).is_some()) =>
        {
            refusal.hint(
                "Kubernetes is replacing the pods, so setting the image back could downgrade \
                 them. Repeat this command when the rollout has finished or is stuck",
            )
        }
        Some(owner) if owner.reverts() => refusal.hint(format!(
            "Set the image to {expected} in the source of {owner}, and restart no pod. Then \
             repeat this command"
        )),
        // After `kubectl set image`, Helm 4 would refuse the next change of the image as a conflict.
        Some(_) => refusal
            .steps([match server {
                Some(server) => Release { cluster, server }.apply(&change),
                None => NextStep::note(format!("{change}, and apply them")),
            }])
            .hint("Then repeat this command"),
        None => refusal.run("Set that image, then repeat this command", command),
    })
}

/// Refuses if a restarted server would look for its data elsewhere.
pub(super) fn paths(repair: &Repair, view: &View) -> Result<(), Refusal> {
    for volume in &repair.volumes {
        let Some(server) = view.server(&volume.pod) else {
            continue;
        };
        let next = server.next.data_location();
        let is_same = next.as_ref().is_some_and(|it| {
            it.directory == volume.directory && it.backing == Backing::Claim(volume.claim.clone())
        });
        if !is_same {
            let Volume {
                pod, path, claim, ..
            } = volume;
            let next = next.map_or_else(|| "an unknown path".to_owned(), |it| it.to_string());
            let why = format!(
                "the data of {pod} is in {path} on claim {claim}, but it would restart with {next}"
            );
            return Err(Refusal::new(why).hint(UNDO));
        }
    }
    Ok(())
}

pub(super) fn seal(repair: &Repair, set: &Workload, view: &View) -> Result<(), Refusal> {
    match &repair.pins {
        Some(pins) if pins.seal != current(&repair.id, set, view).seal => Err(Refusal::new(
            "the seal's settings changed after the plan was confirmed, so a restarted server may \
             stay sealed",
        )
        .hint(UNDO)),
        _ => Ok(()),
    }
}

/// Whether a pod was created while the template had another image.
pub(super) fn has_other_image(pod: &Pod, set: &Workload, view: &View) -> bool {
    !pod.terminating && pod.image != set.image && is_outdated(pod, view)
}

/// Whether a pod would be recreated from another template than its own.
pub(super) fn is_outdated(pod: &Pod, view: &View) -> bool {
    view.observed.set_of(&pod.pod.name).is_some_and(|set| {
        let is_held = matches!(set.strategy, UpdateStrategy::RollingUpdate { partition, .. } if pod.ordinal < partition);
        (!is_held || !set.withholds_template()) && pod.revision != set.update_revision
    })
}
