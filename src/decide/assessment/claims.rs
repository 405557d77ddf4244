//! Claims that were deleted while their pods still use them.

use super::{pending_change, servers::Context};
use crate::{
    decide::{facts::maintenance, safety::pod_deletion},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId, Role, Server},
        cluster_health::ClusterHealth,
        evidence::Evidence,
        inventory::{self, Binding, Inventory},
        names::{ClusterRef, PodName},
        observation::Observation,
        repair::{Claim, Repair},
        server::node::NodeView,
    },
};

/// A deletion cannot be undone. But if the volume is retained and reserved by name, the claim that
/// the StatefulSet creates with the next pod is bound to it again.
fn is_saved(claim: &Claim, inventory: &Inventory) -> bool {
    inventory
        .volume(claim)
        .is_some_and(|it| it.is_retained && it.binding == Binding::Reserved(claim.name.clone()))
}

/// The pods that keep a server's claims. Even a helper pod that has finished does.
fn holders(server: &PodName, observed: &Observation, inventory: &Inventory) -> Vec<String> {
    let helper = inventory.helpers.contains(server).then(|| server.helper());
    let own = observed.pod(server).map(|_| server.to_string());
    helper.into_iter().chain(own).collect()
}

/// A claim without a pod is about to disappear, and a repair retains a volume before it deletes its
/// claim.
fn describe_holding_pods<'a>(
    observed: &Observation,
    evidence: &'a Evidence,
) -> Vec<(&'a PodName, &'a Claim)> {
    let inventory = &evidence.inventory;
    let is_retired = |pod: &PodName, claim: &Claim| {
        let mut steps = evidence.repair.iter().flat_map(Repair::reached);
        steps.any(|it| it.renews(pod)) && inventory.volume(claim).is_none_or(|it| it.is_retained)
    };
    inventory
        .deleting()
        .filter(|(pod, claim)| {
            !holders(pod, observed, inventory).is_empty() && !is_retired(pod, claim)
        })
        .collect()
}

/// Whether a server would lose its volume if its pod stopped.
pub(super) fn endanger_volume(observed: &Observation, evidence: &Evidence) -> bool {
    let mut claims = describe_holding_pods(observed, evidence).into_iter();
    let is_listed = |name: &String| evidence.inventory.deleting().any(|it| it.1.name == *name);
    claims.any(|(_, it)| !is_saved(it, &evidence.inventory))
        || evidence.mounted.known().into_iter().flatten().any(|claim| {
            (claim.found.as_ref())
                .is_some_and(|it| it.owned_by_pod || it.terminating && !is_listed(&claim.name))
        })
}

/// Reports the claims that a renamed release has left behind. Once the new servers have data, the
/// user may have moved it on purpose.
pub(super) fn add_unused(assessment: &mut Assessment, context: Context<'_>) {
    let unused = &context.evidence.inventory.unused;
    if unused.is_empty() || !context.observed.has_user_template() {
        return;
    }
    let message = format!(
        "this release has claims from a StatefulSet with another name: {}",
        unused.join(", ")
    );
    let mut responses = context
        .observed
        .nodes
        .values()
        .filter_map(|it| it.health.known());
    if responses.any(|it| it.initialized) || assessment.problem(ProblemId::Empty).is_none() {
        return assessment.notes.push(message);
    }
    let rename = context.apply_values(
        "Do not initialize the servers. To start them on those claims, restore the previous \
         fullnameOverride in your values",
    );
    assessment
        .problems
        .push(Problem::new(ProblemId::UnusedClaims, message).steps([rename]));
}

/// Says why a pod does not return while a lower one lacks a new claim, and how to get it back.
pub(super) fn explain_missing_pods(assessment: &mut Assessment, context: Context<'_>) {
    let Some(set) = context.observed.voters.known() else {
        return;
    };
    let Some(first) = set.first_without_claim() else {
        return;
    };
    let is_missing = |ordinal| set.pods.iter().all(|it| it.ordinal != ordinal);
    let problem = assessment
        .problems
        .iter_mut()
        .find(|it| it.id == ProblemId::Unavailable);
    if let Some(problem) = problem.filter(|_| (first.ordinal..set.replicas).any(is_missing)) {
        let why = format!(
            "Kubernetes recreates no pod above {}, which lacks a new claim. Delete only the \
             StatefulSet, whose pods keep running",
            first.pod.name
        );
        problem.next_steps = vec![
            NextStep::run(
                why,
                context
                    .kubectl("delete statefulset")
                    .arg(&set.name)
                    .arg("--cascade=orphan"),
            ),
            context.apply_values(
                "Then remove that claim, such as server.auditStorage, from your values",
            ),
        ];
    }
}

/// Removes the advice to delete an unsealed server's pod while another problem shows that it would not return.
pub(super) fn withhold_deletions(assessment: &mut Assessment, context: Context<'_>) {
    use ProblemId::{
        PendingIrreversible, SealChange, ServiceMissing, StorageChange, TemplateCannotStart,
    };
    let obstacles = [
        StorageChange,
        SealChange,
        ServiceMissing,
        TemplateCannotStart,
        PendingIrreversible,
    ];
    let Some(obstacle) = obstacles
        .into_iter()
        .find(|it| assessment.problem(*it).is_some())
    else {
        return;
    };
    let is_unsealed = |name: &String| {
        context
            .observed
            .node(&PodName(name.clone()))
            .is_some_and(NodeView::is_unsealed)
    };
    let deletes_server = |it: &Command| {
        it.args.windows(2).any(|it| it == ["delete", "pod"]) && it.args.iter().any(is_unsealed)
    };
    let others = assessment
        .problems
        .iter_mut()
        .filter(|it| !obstacles.contains(&it.id));
    for step in others.flat_map(|it| &mut it.next_steps) {
        if step.command.as_ref().is_some_and(deletes_server) {
            *step = NextStep::note(format!(
                "Resolve {} first, because a new pod would be affected by it. Then run baoctl \
                 status again",
                obstacle.entry().name
            ));
        }
    }
}

impl Assessment {
    /// The steps that are safe to follow now.
    pub(crate) fn permitted(&self, steps: &[NextStep]) -> Vec<NextStep> {
        if self.problem(ProblemId::SealMigrationFailed).is_some() {
            let is_harmless = |it: &&NextStep| {
                !it.may_stop_pods()
                    && it
                        .command
                        .as_ref()
                        .is_none_or(|it| it.program != Command::BAOCTL)
            };
            steps.iter().filter(is_harmless).cloned().collect()
        } else if self.has_endangered_volume {
            pod_deletion::without_restarts(steps)
        } else if self.problem(ProblemId::LoopbackAddress).is_some() {
            // No other server could keep the leadership.
            let step_down = Some(maintenance::step_down());
            steps
                .iter()
                .filter(|it| it.command != step_down)
                .cloned()
                .collect()
        } else {
            steps.to_vec()
        }
    }

    /// Removes the steps that are not [`permitted`](Self::permitted) from every problem.
    pub(crate) fn withhold_restarts(&mut self) {
        for index in 0..self.problems.len() {
            self.problems[index].next_steps = self.permitted(&self.problems[index].next_steps);
        }
    }
}

pub(super) fn find_deleting(
    observed: &Observation,
    evidence: &Evidence,
    servers: &[Server],
    health: &ClusterHealth,
) -> Option<Problem> {
    let cluster = observed.cluster.known()?;
    let inventory = &evidence.inventory;
    let claims = describe_holding_pods(observed, evidence);
    let mut pods: Vec<PodName> = claims.iter().map(|(pod, _)| (*pod).clone()).collect();
    pods.dedup();
    let first = pods
        .iter()
        .min_by_key(|pod| observed.node(pod).is_some_and(NodeView::is_active))?;
    let names: Vec<&str> = claims.iter().map(|(_, it)| it.name.as_str()).collect();
    let unsaved = || {
        claims
            .iter()
            .map(|(_, it)| *it)
            .filter(|it| !is_saved(it, inventory))
    };
    let restart = Command::kubectl(&cluster.reference.namespace, "delete pod")
        .args(holders(first, observed, inventory));
    // The restart waits for the other servers only to keep a quorum. If they need a repair that
    // this claim holds up, they would never become healthy.
    let has_leader = servers.iter().any(|it| it.role == Role::Leader);
    let holds_repair_up = (evidence.repair.iter()).any(|it| it.volume(first).is_some());
    let is_awaited = |server: &&Server| {
        let needs_repair = |id| {
            matches!(id, ProblemId::Blocked | ProblemId::Empty)
                || observed.pod(&server.pod).is_none()
        };
        has_leader
            && server.pod != *first
            && (server.condition).is_some_and(|id| !(holds_repair_up && needs_repair(id)))
    };
    let is_needed = has_leader
        && !holds_repair_up
        && health.voters > health.quorum
        && health.serving == health.quorum
        && !health.away.contains_key(first);
    let pending = pending_change::of_pod(first, observed, evidence);
    let steps = if unsaved().next().is_some() {
        let next = if unsaved().all(|it| inventory.volume(it).is_some()) {
            "Then run baoctl status again"
        } else {
            "baoctl cannot read the volumes. Once that command has succeeded, delete these pods \
             one at a time, and wait until each is Ready"
        };
        let next = pending.unwrap_or_else(|| NextStep::note(next));
        save(
            &unsaved().collect::<Vec<_>>(),
            inventory,
            &cluster.reference,
            next,
        )
    } else if let Some(pending) = pending {
        vec![NextStep::note("The volumes are safe"), pending]
    } else if let Some(down) = servers.iter().find(is_awaited) {
        vec![NextStep::note(format!(
            "The volumes are safe. Run baoctl status again once {} is healthy",
            down.pod
        ))]
    } else if (servers.iter())
        .any(|it| it.pod == *first && it.condition == Some(ProblemId::NodeLost))
    {
        // Without its node, a deleted pod would only stay Terminating.
        vec![NextStep::note(
            "The volumes are safe. Handle the lost node next",
        )]
    } else if is_needed {
        let wait =
            "The volumes are safe. Run baoctl status again once the cluster can spare a voter";
        vec![NextStep::note(wait)]
    } else {
        let description =
            format!("The volumes are safe. To restart {first} with a new claim on its own volume");
        let lower = observed.set_of(first).and_then(|it| it.held_up_by(first));
        let note = lower.map(|it| {
            NextStep::note(format!(
                "The StatefulSet creates that pod and claim only once {} is Ready. If you need \
                 the data of {first} earlier, create a claim with the same name and spec, and run \
                 baoctl repair start",
                it.pod.name
            ))
        });
        [NextStep::run(description, restart)]
            .into_iter()
            .chain(note)
            .collect()
    };
    let message = format!(
        "these claims are being deleted, and disappear when their pods stop: {}",
        names.join(", ")
    );
    Some(Problem {
        pods,
        ..Problem::new(ProblemId::ClaimDeleting, message).steps(steps)
    })
}

/// The steps that keep the volumes of these claims, before the `next` one. Reserving a volume unbinds
/// it, so one that is also being deleted would disappear at once.
fn save(
    claims: &[&Claim],
    inventory: &Inventory,
    cluster: &ClusterRef,
    next: NextStep,
) -> Vec<NextStep> {
    let is_deleting = |name: &&String| {
        inventory
            .volumes
            .get(*name)
            .is_some_and(|it| it.is_deleting)
    };
    let volumes = claims.iter().filter_map(|it| it.volume.as_ref());
    let (deleting, intact): (Vec<&String>, Vec<&String>) = volumes.partition(is_deleting);
    let mut steps = Vec::from_iter((!intact.is_empty()).then(|| inventory::reserve(intact)));
    if deleting.is_empty() {
        steps.push(next);
        return steps;
    }
    let retain = serde_json::json!({ "spec": { "persistentVolumeReclaimPolicy": "Retain" } });
    steps.extend([
        NextStep::run(
            "Restart no pod yet. These volumes are also being deleted, so no new claim can get \
             them. To keep their storage",
            Command::new(Command::KUBECTL, "patch persistentvolume")
                .args(deleting)
                .merge_patch(&retain),
        ),
        NextStep::run(
            "Their servers will restart empty, and must rejoin or be restored. Before you restart \
             them one at a time, save a snapshot",
            Command::baoctl("snapshot save", cluster).arg("now.snap"),
        ),
    ]);
    steps
}
