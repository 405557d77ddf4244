//! When a replaced server gets a new volume, instead of an emptied one.

use super::{View, checks};
use crate::{
    decide::run_choice::Refusal,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::ProblemId,
        names::{ClusterRef, PodName},
        repair::{ClaimState, Goal, OldClaim, Repair, Request, Step, Volume},
    },
};

/// Why the files cannot be set aside on this volume, if they cannot.
pub(super) fn reason(volume: &Volume, request: &Request, view: &View) -> Option<&'static str> {
    let mut claims = view.claims_of(&volume.pod).into_iter().flatten();
    let state = claims.find(|it| it.name == volume.claim).map(|it| it.state);
    Some(match (view.condition(&volume.pod), state) {
        (Some(ProblemId::NodeLost), _) => "its node is lost",
        (Some(ProblemId::VolumeUnavailable), _) => "its volume is unavailable",
        (Some(ProblemId::VolumeFull), _) => "its volume is full",
        (_, Some(ClaimState::Exclusive)) => "its claim is ReadWriteOncePod",
        (_, Some(ClaimState::Deleting)) => "its claim is being deleted",
        (_, Some(_)) if request.options.wants_new_volume => "--new-volume is set",
        _ => return None,
    })
}

/// The value of `rbac --for` that prints the permissions of a repair. `planned` is `None` if a
/// missing permission has prevented the plan.
pub(crate) fn role_for(request: &Request, planned: Option<&Repair>, view: &View) -> &'static str {
    let renews = |pod: &PodName| match planned {
        Some(repair) => repair.steps.iter().any(|it| it.renews(pod)),
        None => checks::volume(pod, view).is_ok_and(|it| reason(&it, request, view).is_some()),
    };
    match &request.goal {
        goal if goal.scans_volume() => "migrate",
        goal if goal.replaced().iter().any(renews) => "new-volume",
        Goal::Cancel
            if request.options.wants_new_volume || !request.options.nodes_off.is_empty() =>
        {
            "new-volume"
        }
        _ => "repair",
    }
}

/// The step that replaces every claim of a pod, and its warning. A remaining claim, such as that
/// of an audit log, could tie the pod to the lost node.
pub(super) fn step(volume: &Volume, why: &str, view: &View) -> Result<(Step, String), Refusal> {
    let Volume { pod, claim, .. } = volume;
    let claims = view.claims_of(pod).unwrap_or_default();
    if claims.iter().all(|it| it.name != *claim) {
        let unknown = view.inventory.claims.unknown();
        let obstacle = unknown.unwrap_or("it is not from the StatefulSet's volumeClaimTemplates");
        return Err(Refusal::new(format!(
            "{pod} needs a new volume because {why}, but baoctl cannot replace claim {claim}: \
             {obstacle}"
        )));
    }
    let names: Vec<&str> = claims.iter().map(|it| it.name.as_str()).collect();
    let warning = format!(
        "{pod} gets empty volumes of the template's size for {}, because {why}. The old volumes \
         are retained, but baoctl does not attach them again",
        names.join(", ")
    );
    let claims = claims
        .iter()
        .map(|it| OldClaim {
            name: it.name.clone(),
            uid: it.uid.clone(),
            volume: it.volume.clone(),
        })
        .collect();
    Ok((
        Step::Renew {
            pod: pod.clone(),
            claims,
        },
        warning,
    ))
}

/// Whether this step replaces claims, and has already deleted one.
pub(super) fn has_retired_claim(step: &Step, view: &View) -> bool {
    let Step::Renew { pod, claims } = step else {
        return false;
    };
    let now = view.claims_of(pod).unwrap_or_default();
    claims.iter().any(|old| {
        now.iter()
            .all(|it| it.uid != old.uid || it.state == ClaimState::Deleting)
    })
}

/// Returns `command` with the statement that the lost nodes of these pods are off, if any is lost.
pub(super) fn with_nodes_off(command: Command, pods: &[PodName], view: &View) -> Option<NextStep> {
    stating_off(command, pods.iter().filter_map(|it| view.lost_node(it)))
}

pub(super) fn stating_off<'a>(
    command: Command,
    nodes: impl Iterator<Item = &'a String>,
) -> Option<NextStep> {
    let mut nodes: Vec<&str> = nodes.map(String::as_str).collect();
    nodes.sort_unstable();
    nodes.dedup();
    (!nodes.is_empty()).then(|| {
        NextStep::run(
            format!(
                "Only if you have powered off {} for good",
                nodes.join(" and ")
            ),
            command.flag("--node-off", nodes.join(",")),
        )
    })
}

/// Refuses unless the user has stated that each lost node of the replaced servers is off. `flags`
/// are added to the command that states this.
pub(super) fn check_nodes_off(
    goal: &Goal,
    flags: Option<&str>,
    view: &View,
) -> Result<(), Refusal> {
    let pods = goal.replaced();
    let unconfirmed = pods
        .iter()
        .find(|it| view.lost_node(it).is_some() && !view.is_node_off(it));
    let Some((pod, cluster)) = unconfirmed.zip(view.observed.cluster.known()) else {
        return Ok(());
    };
    Err(Refusal::new(format!(
        "the node of {pod} is not Ready, but its server may still be running"
    ))
    .steps(view.remedies())
    .steps(with_nodes_off(
        goal.command(&cluster.reference, "").args(flags),
        pods,
        view,
    )))
}

/// Refuses `--new-volume` for a recorded repair that keeps a volume, instead of ignoring the flag.
pub(super) fn check_planned(
    stored: &Repair,
    request: &Request,
    cluster: &ClusterRef,
) -> Result<(), Refusal> {
    let is_kept = |pod: &&PodName| {
        stored.changes_files_of(pod)
            && !stored.is_absent(pod)
            && !stored.steps.iter().any(|it| it.renews(pod))
    };
    let mut pods = stored.goal.replaced().iter();
    match pods
        .find(is_kept)
        .filter(|_| request.options.wants_new_volume)
    {
        None => Ok(()),
        Some(pod) => Err(Refusal::new(format!(
            "--new-volume cannot change the unfinished repair, which keeps the volume of {pod}"
        ))
        .run(
            "First end that repair",
            Goal::Cancel.command(cluster, "").arg("--skip-unreachable"),
        )
        .run(
            "Then start the new one",
            request.command(cluster).arg("--new-volume"),
        )),
    }
}

/// Refuses to take the volume of a server that stays a member and still acknowledges writes.
pub(super) fn check_stopped(pod: &PodName, view: &View) -> Result<(), Refusal> {
    if !view.may_store_writes(pod) {
        return Ok(());
    }
    Err(Refusal::new(format!(
        "{pod} still stores writes, so it must leave Raft before it gets a new volume"
    ))
    .hint("Start the repair with a token that may remove Raft members"))
}

impl Refusal {
    /// Adds the command that avoids an unusable volume, if the repair does not need its data.
    pub(crate) fn or_new_volume(self, volume: &Volume, request: &Request, view: &View) -> Self {
        if !view.all_pods().contains(&volume.pod) {
            return self.steps(view.remedies()).hint(format!(
                "If that volume cannot return, set its reclaim policy to Retain, delete claim {}, \
                 and repeat this command",
                volume.claim
            ));
        }
        let cluster = if request.goal.replaced().contains(&volume.pod) {
            view.observed.cluster.known()
        } else {
            None
        };
        self.steps(cluster.map(|it| {
            NextStep::run(
                "To use a new volume instead, and retain the old one",
                request.command(&it.reference).arg("--new-volume"),
            )
        }))
    }
}
