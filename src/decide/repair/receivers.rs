//! Keeps a cancelled restore from leaving the snapshot on one server, and the old data on others.
//!
//! Raft accepts such a server. It then lacks writes, passes its data on if it leads, and no response
//! shows that (`docs/facts/openbao.md` O51). A cancellation must therefore block the server or take
//! its volume while the record still identifies it.

use super::{View, checks, new_volume, pins, removal, temporary};
use crate::{
    decide::{facts::absent_servers, run_choice::Refusal},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::ProblemId,
        names::{ClusterRef, PodName},
        repair::{ClaimState, Goal, Repair, Request, Step, Volume},
        server::raft::quorum,
    },
};

/// The servers that a step takes out of the cluster.
fn stopped_by(step: &Step) -> &[PodName] {
    match step {
        Step::Renew { pod, .. } | Step::SetAside { pod } | Step::Discard { pod } => {
            std::slice::from_ref(pod)
        }
        Step::Replace { pods } => pods,
        _ => &[],
    }
}

/// Whether `--reinitialize` may have uploaded the snapshot, while a server other than `pod` has
/// old data that a cancellation would put back.
pub(super) fn would_meet_old_data(pod: &PodName, repair: &Repair) -> bool {
    repair.temporary_server().is_some()
        && repair.marker.is_some()
        && (repair.volumes.iter()).any(|it| it.has_data && it.pod != *pod)
}

/// The servers that may have received the upload of a restore into running servers, and have not
/// shown that they lack the snapshot.
pub(super) fn unchecked(repair: &Repair, view: &View) -> Vec<PodName> {
    let Some(marker) = &repair.marker else {
        return Vec::new();
    };
    let mut pods = (marker.pod.clone()).map_or_else(|| view.all_pods(), |it| vec![it]);
    // The receiver can have passed the snapshot on, and still have left a quorum without it.
    let voters: Vec<PodName> = view.observed.possible_voters().collect();
    let has_old_data = |pod: &PodName| {
        view.has_marker(pod) == Some(true)
            && !repair.was_never_blocked(pod)
            && repair
                .volume(pod)
                .is_some_and(|it| !pins::is_replaced(it, view))
    };
    if voters.len() >= quorum(voters.len()) + 2 && !pods.iter().all(has_old_data) {
        let may_differ = |it: &PodName| !view.is_unsealed(it) || view.has_marker(it) == Some(false);
        pods.extend(voters.into_iter().filter(may_differ));
    }
    pods.retain(|pod| {
        view.has_marker(pod) != Some(true)
            && repair
                .completed()
                .all(|it| it.changes_files_of() != Some(pod))
            && !matches!(
                view.condition(pod),
                Some(ProblemId::CorruptData | ProblemId::Empty)
            )
    });
    pods.sort();
    pods.dedup();
    pods
}

/// The servers that a cancellation must still stop, because they may have the snapshot.
pub(super) fn pending(repair: &Repair, view: &View) -> Vec<PodName> {
    let mut pods: Vec<PodName> = repair.remaining().flat_map(stopped_by).cloned().collect();
    if let Some(first) = repair.temporary_server() {
        // An earlier release can have skipped this server before it was interrupted.
        let changes = (repair.completed()).filter(|it| it.changes_files_of() == Some(first));
        pods.extend(matches!(changes.last(), Some(Step::Unblock { .. })).then(|| first.clone()));
        if !pods.is_empty() {
            // Nothing blocks a server on a new claim, so it can have joined the restored one.
            let replaced = (repair.volumes.iter()).filter(|it| pins::is_replaced(it, view));
            pods.extend(replaced.map(|it| it.pod.clone()));
        }
        pods.retain(|pod| {
            !repair.was_never_blocked(pod)
                || view
                    .claim(pod)
                    .is_some_and(|it| it.state != ClaimState::Pending)
                || repair.steps.iter().any(|it| it.renews(pod))
        });
        let is_kept = |it: &Volume| it.has_data && !pins::is_replaced(it, view);
        // They can form one cluster, so they stop together.
        if !repair.volumes.iter().any(is_kept)
            || !pods.iter().any(|pod| would_meet_old_data(pod, repair))
        {
            pods.clear();
        }
    } else if repair.remaining().any(|it| *it == Step::Compare)
        && view.leader().and_then(|it| view.has_marker(&it.pod.name)) == Some(true)
    {
        pods.extend(unchecked(repair, view));
        // If the quorum needs the server, another repair must come first, and the record prevents it.
        pods.retain(|pod| view.list().is_none() || removal::may_remove(pod, view).is_ok());
    } else {
        pods.clear();
    }
    pods.sort();
    pods.dedup();
    pods
}

/// The servers because of which this step of a cancellation must not be skipped.
pub(super) fn of_step(step: &Step, repair: &Repair, view: &View) -> Vec<PodName> {
    let mut pods = pending(repair, view);
    pods.retain(|pod| *step == Step::Compare || stopped_by(step).contains(pod));
    pods
}

/// Completes the plan of a cancellation, so that it stops every server that may have the snapshot.
pub(super) fn add_steps(
    repair: &mut Repair,
    warnings: &mut Vec<String>,
    request: &Request,
    cluster: &ClusterRef,
    view: &View,
) -> Result<(), Refusal> {
    // Until a claim is deleted, only the flags of this command decide whether to give it up.
    let rest = repair.steps.split_off(repair.done);
    repair.steps.extend(
        rest.into_iter().filter(|it| {
            !matches!(it, Step::Renew { .. }) || new_volume::has_retired_claim(it, view)
        }),
    );
    let mut pods = pending(repair, view);
    if let Some(pod) =
        (pods.iter()).find(|it| view.lost_node(it).is_some() && !view.is_node_off(it))
    {
        return Err(refusal(pod, repair, cluster, view));
    }
    let mut renewals = Vec::new();
    for volume in repair.volumes.iter().filter(|it| pods.contains(&it.pod)) {
        let pod = &volume.pod;
        let why = new_volume::reason(volume, request, view);
        if !is_given_up(pod, repair, request, view) {
            continue;
        }
        let Some(why) = why else {
            continue;
        };
        if !repair.reinitializes() {
            removal::may_remove(pod, view).map_err(|why| {
                Refusal::new(why)
                    .hint("Pass the token of the restore, so that baoctl can check the quorum")
            })?;
            checks::starts_empty(pod, view, request)?;
        }
        let (step, warning) = new_volume::step(volume, why, view)?;
        renewals.push(step);
        warnings.push(warning);
    }
    // A renewal hides the operator's `initialize` stanzas if it has to.
    if !renewals.is_empty()
        && view.has_self_init.known() == Some(&true)
        && !repair.steps.contains(&Step::ShowSelfInit)
    {
        repair.steps.push(Step::ShowSelfInit);
    }
    for volume in unused_volumes(repair, view)? {
        let pod = volume.pod.clone();
        pods.push(pod.clone());
        repair.steps.push(Step::Unblock { pod });
        repair.volumes.push(volume);
    }
    let is_planned = |pod| repair.remaining().any(|it| stopped_by(it).contains(pod));
    if !renewals.is_empty() || repair.reinitializes() && !pods.iter().all(is_planned) {
        *repair = stopping_first(repair, renewals, pods, view);
    }
    Ok(())
}

/// The unused claims that `--reinitialize` has not blocked. If the StatefulSet was scaled up and down
/// since the upload, their servers can have joined the restored one.
fn unused_volumes(repair: &Repair, view: &View) -> Result<Vec<Volume>, Refusal> {
    let first = repair.temporary_server().and_then(|it| repair.volume(it));
    let first = first.filter(|it| {
        repair.marker.is_some()
            && repair
                .remaining()
                .any(|step| stopped_by(step).contains(&it.pod))
    });
    let Some((first, set)) = first.zip(view.observed.voters.known()) else {
        return Ok(Vec::new());
    };
    if let Some(why) = view.inventory.claims.unknown() {
        return Err(Refusal::new(format!(
            "cannot tell which claims may have the snapshot: {why}"
        )));
    }
    let pods = absent_servers::with_volumes(set, &view.inventory).into_iter();
    let volumes = pods
        .filter(|it| repair.volume(it).is_none())
        .filter_map(|pod| {
            let mut volume = first.of_sibling(&pod);
            let mut claims = view.claims_of(&pod)?.iter();
            volume.pin(
                claims
                    .find(|it| it.name == volume.claim && it.state == ClaimState::Bound)?
                    .clone(),
            );
            Some(volume)
        });
    Ok(volumes.collect())
}

/// Whether the user gives up the current volume of this server. Repeating a command does not also
/// give up the new one, unless that has failed too.
fn is_given_up(pod: &PodName, repair: &Repair, request: &Request, view: &View) -> bool {
    let is_new = repair.completed().any(|it| it.renews(pod))
        && view.condition(pod) != Some(ProblemId::VolumeUnavailable);
    !repair.remaining().any(|it| it.renews(pod))
        && (view.is_node_off(pod) || request.options.wants_new_volume && !is_new)
}

/// Returns a record that performs `renewals`, and then blocks `pods` together with the servers that
/// it already stops. A new claim is blocked too, because it can have the old directory.
fn stopping_first(
    repair: &Repair,
    renewals: Vec<Step>,
    mut pods: Vec<PodName>,
    view: &View,
) -> Repair {
    let mut next = repair.clone();
    let (mut first, rest): (Vec<Step>, Vec<Step>) =
        (next.steps.drain(repair.done..)).partition(|it| !stopped_by(it).is_empty());
    next.steps.extend(rest);
    pods.extend(first.iter().flat_map(stopped_by).cloned());
    pods.sort();
    pods.dedup();
    first.retain(|it| matches!(it, Step::Renew { .. }));
    first.extend(renewals);
    // No helper can mount a ReadWriteOncePod claim. `Compare` then asks the server itself.
    pods.retain(|pod| {
        view.claim(pod)
            .is_none_or(|it| it.state != ClaimState::Exclusive)
    });
    if !pods.is_empty() {
        first.extend(temporary::discards(pods));
    }
    next.preceded_by(first)
}

fn cancel_command(repair: &Repair, cluster: &ClusterRef) -> (Command, &'static str) {
    let command = Goal::Cancel.command(cluster, "");
    if repair.reinitializes() {
        let loss = ". This gives up what clients wrote since the restore";
        (command.arg("--accept-data-loss"), loss)
    } else {
        (command, "")
    }
}

/// The command that cancels the restore without the volumes on these lost nodes.
pub(super) fn cancel_without(nodes: &[&str], repair: &Repair, cluster: &ClusterRef) -> NextStep {
    let (command, loss) = cancel_command(repair, cluster);
    NextStep::run(
        format!(
            "Only if you have powered off {} for good, return to the old data{loss}",
            nodes.join(" and ")
        ),
        command.flag("--node-off", nodes.join(",")),
    )
}

/// The refusal to leave this server as it is.
pub(super) fn refusal(
    pod: &PodName,
    repair: &Repair,
    cluster: &ClusterRef,
    view: &View,
) -> Refusal {
    let (obstacle, way_out) = if let Some(node) = view.lost_node(pod) {
        let pods = pending(repair, view);
        let nodes = pods.iter().filter_map(|it| view.lost_node(it));
        let mut nodes: Vec<&str> = nodes.chain([node]).map(String::as_str).collect();
        nodes.sort_unstable();
        nodes.dedup();
        (
            format!("its node {node} is not Ready"),
            cancel_without(&nodes, repair, cluster),
        )
    } else {
        let (command, loss) = cancel_command(repair, cluster);
        let description =
            format!("If you cannot fix {pod}, retain its volume and give it a new one{loss}");
        (
            "baoctl cannot check or change its data".to_owned(),
            NextStep::run(description, command.arg("--new-volume")),
        )
    };
    Refusal::new(format!(
        "{pod} may have the snapshot, and {obstacle}. If it rejoined the servers with the old \
         data, it would lack writes"
    ))
    .steps(view.remedies())
    .steps([way_out])
}
