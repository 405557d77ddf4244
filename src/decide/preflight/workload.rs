//! Checks of the StatefulSets.

use serde_json::json;

use super::{Preflight, Problems, evaluate_fact, print_role};
use crate::model::cluster::Cluster;
use crate::{
    decide::{safety::gates, steps::chart_partition},
    model::{
        advice::command::Command,
        check::{
            CheckId,
            finding::{Finding, Verdict},
            missing_flag::MissingFlag,
            remark::Remark,
            waiver::Waiver,
        },
        fact::Fact,
        kubernetes::{
            kube_node::KubeNode,
            workload::{UpdateStrategy, Workload},
        },
        names::Pool,
        survey::Permission,
    },
};

fn report_other_scale(preflight: &Preflight<'_>, workload: &Workload) -> Finding {
    let message = format!(
        "StatefulSet {} has {} replicas, but spec.replicas is {}",
        workload.name, workload.replicas, preflight.run.target.replicas
    );
    let finding = Finding::fail(CheckId::WorkloadStatefulset, message);
    let cluster = preflight.survey.observed.cluster.known();
    let Some(paused) = cluster.filter(|it| it.is_paused() && !preflight.resuming) else {
        return finding.remedy("Wait for the scaling to finish");
    };
    let reference = &paused.reference;
    let patch = Command::kubectl(&reference.namespace, "patch openbaocluster")
        .arg(&reference.name)
        .merge_patch(&json!({ "spec": { "replicas": workload.replicas } }));
    finding.run(
        "The paused operator does not scale. Scale after this run, and until then restore \
         spec.replicas, in Git if it comes from there",
        patch,
    )
}

pub(super) fn shape(preflight: &Preflight<'_>, workload: &Workload) -> Finding {
    const ID: CheckId = CheckId::WorkloadStatefulset;
    if workload.image.is_none() {
        return Finding::fail(
            ID,
            format!("{} has no container named openbao", workload.name),
        );
    }
    let coloured = preflight.run.kind().changes_membership();
    let cluster = preflight.survey.observed.cluster.known();
    let has_colours = cluster.is_some_and(Cluster::uses_blue_green);
    if coloured && preflight.resuming && workload.replicas == 0 {
        return Finding::pass(ID, format!("{} is being removed", workload.name));
    }
    if workload.replicas != preflight.run.target.replicas {
        return report_other_scale(preflight, workload);
    }
    // While the partition is lowered for one pod, it also exposes the upgraded pods above it. Only
    // `OrderedReady` makes Kubernetes wait for that pod before it replaces them again.
    if !workload.ordered_ready
        && workload.replicas > 1
        && !preflight.resuming
        && chart_partition::descends(preflight.run, workload)
        && super::without_raft::storage(preflight).is_none()
    {
        return Finding::fail(
            ID,
            "with RollingUpdate and Parallel pod management, a change of the template during the \
             run can stop a second pod",
        )
        .remedy(format!(
            "Make sure that neither Reloader, Helm nor a sync changes the template until the run \
             ends, and pass --ignore-check {ID}"
        ))
        .needs(MissingFlag::IgnoreCheck(ID));
    }
    if !workload.ordered_ready && !preflight.run.kind().has_user_template() {
        return Finding::fail(
            ID,
            format!(
                "the podManagementPolicy of StatefulSet {} is not OrderedReady",
                workload.name
            ),
        )
        .remedy(
            "Use OrderedReady. With parallel pod management, one update can replace several pods \
             at once",
        );
    }
    if !workload.is_observed() {
        return Finding::fail(
            ID,
            format!(
                "the StatefulSet controller has not observed the latest spec of {}",
                workload.name
            ),
        );
    }
    match workload.strategy {
        // The partition releases one pod at a time, whatever `maxUnavailable` allows.
        UpdateStrategy::RollingUpdate { .. } if preflight.run.kind().has_user_template() => {
            Finding::pass(ID, format!("{}, RollingUpdate", workload.name))
        }
        UpdateStrategy::RollingUpdate {
            max_unavailable_above_one: true,
            ..
        } => Finding::fail(
            ID,
            "updateStrategy.rollingUpdate.maxUnavailable is larger than 1",
        )
        .remedy("Set maxUnavailable to 1. Otherwise, one step would replace several pods at once"),
        // The operator creates every blue/green StatefulSet with `OnDelete`, which is also the
        // Helm chart's default.
        UpdateStrategy::OnDelete if has_colours || !preflight.run.kind().uses_partition() => {
            Finding::pass(ID, format!("{}, OnDelete", workload.name))
        }
        UpdateStrategy::RollingUpdate { partition: 0, .. } => {
            Finding::pass(ID, format!("{}, RollingUpdate", workload.name))
        }
        UpdateStrategy::RollingUpdate { .. } | UpdateStrategy::OnDelete
            if preflight.resuming || preflight.intent.take_over =>
        {
            Finding::pass(
                ID,
                format!(
                    "{}, {} (set by the unfinished upgrade)",
                    workload.name, workload.strategy
                ),
            )
        }
        // The operator also raises the partition for a template that changes no pod, such as soon
        // after it has created a cluster. It then lowers the partition itself.
        UpdateStrategy::RollingUpdate { .. }
            if cluster.is_some_and(|it| !it.is_paused())
                && workload.outdated().next().is_none() =>
        {
            Finding::pass(ID, format!("{}, {}", workload.name, workload.strategy))
        }
        UpdateStrategy::RollingUpdate { .. } | UpdateStrategy::OnDelete => Finding::warn(
            ID,
            format!(
                "updates to StatefulSet {} are already held back: {}",
                workload.name, workload.strategy
            ),
        ),
    }
}

pub(super) fn replicas_ready(preflight: &Preflight<'_>, workload: &Workload) -> Finding {
    const ID: CheckId = CheckId::WorkloadReplicasReady;
    let problems = &Problems::new(preflight);
    let read = preflight.survey.observed.workload(Pool::ReadReplicas);
    let mut waiting = Vec::new();
    let mut total = 0;
    for workload in [Some(workload), read].into_iter().flatten() {
        total += workload.replicas;
        for ordinal in 0..workload.replicas {
            match workload.pod(ordinal) {
                Some(pod) if pod.ready && !pod.terminating => {}
                Some(pod) => {
                    waiting.push(format!(
                        "{}: {}",
                        pod.pod,
                        crate::decide::facts::pod_state::state(pod)
                    ));
                }
                None => waiting.push(format!("{}-{ordinal} does not exist", workload.name)),
            }
        }
    }
    let verdict = if preflight.resuming {
        Verdict::Warn
    } else {
        Verdict::Fail
    };
    if waiting.is_empty() {
        problems
            .permanent(ID)
            .unwrap_or_else(|| Finding::pass(ID, format!("{total} of {total}")))
    } else if super::problems::cured_pod(preflight).is_some() {
        Finding::warn(
            ID,
            format!("{}; the run replaces this pod first", waiting.join(", ")),
        )
    } else if let Some(finding) = problems.finding(ID, verdict) {
        finding
    } else if preflight.resuming {
        Finding::warn(
            ID,
            format!("{}; the run waits for these pods", waiting.join(", ")),
        )
    } else {
        Finding::new(ID, verdict, waiting.join(", "))
            .remedy("Make sure that every pod is Ready before you upgrade")
    }
}

pub(super) fn grace(_: &Preflight<'_>, workload: &Workload) -> Finding {
    const ID: CheckId = CheckId::WorkloadTerminationGrace;
    // A server that has stepped down can take 10 s to exit after SIGTERM (`docs/facts/openbao.md`
    // O6). baoctl waits that long after a step-down before it replaces the pod, so a short grace
    // period is only a warning.
    if workload.grace_seconds >= 30 {
        Finding::pass(ID, format!("{} s", workload.grace_seconds))
    } else {
        Finding::warn(
            ID,
            format!(
                "the termination grace period is {} s, so an unplanned failover may end in SIGKILL",
                workload.grace_seconds
            ),
        )
        .remedy("Set terminationGracePeriodSeconds to 30 or more")
    }
}

/// Checks for evictions, and for nodes that are cordoned or not Ready. A drain would remove pods at
/// the same time as the run, and a pod whose volume is bound to a cordoned node cannot be
/// rescheduled.
pub(super) fn node_drain(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::WorkloadNodeDrain;
    let survey = preflight.survey;
    let voters = &survey.observed.voters;
    evaluate_fact(ID, "the StatefulSet", voters, |workload| {
        let evicted: Vec<String> = workload
            .pods
            .iter()
            .filter_map(|pod| {
                let why = pod.disruption.as_ref()?;
                Some(format!("{}: {}", pod.pod.name, why.reason))
            })
            .collect();
        if !evicted.is_empty() && !preflight.resuming {
            return Finding::fail(
                ID,
                format!("these pods are being evicted: {}", evicted.join(", ")),
            )
            .remedy("Wait for the drain to finish");
        }
        let nodes = match &survey.kube_nodes {
            Fact::Known(Some(nodes)) => nodes,
            Fact::Known(None) => {
                return Finding::skipped(ID, "you do not have permission to read nodes");
            }
            Fact::Unknown(why) => {
                return Finding::unknown(ID, format!("the nodes could not be read: {why}"));
            }
        };
        let told = |wrong: fn(&&KubeNode) -> bool| {
            let names = nodes.iter().filter(wrong).map(|node| node.name.as_str());
            let names: Vec<&str> = names.collect();
            (!names.is_empty()).then(|| names.join(", "))
        };
        if let Some(away) = told(|node| !node.ready) {
            let message = format!("these nodes are not Ready: {away}");
            if preflight.resuming {
                return Finding::warn(ID, message);
            }
            return Finding::fail(ID, message)
                .remedy("Recover each node, or move its pods, before you upgrade");
        }
        match told(|node| node.cordoned) {
            Some(cordoned) => Finding::warn(
                ID,
                format!(
                    "these nodes are cordoned, so their pods must be scheduled elsewhere: \
                     {cordoned}"
                ),
            )
            .remedy(
                "Uncordon the nodes, or make sure that the pods' volumes can attach to another \
                 node",
            ),
            None => Finding::pass(ID, format!("{} nodes Ready, none cordoned", nodes.len())),
        }
    })
}

/// Checks that each pod's PersistentVolumeClaim is bound and outlives the pod. A claim that was
/// deleted while its pod runs disappears with the pod, so the replacement pod starts without data.
pub(super) fn volumes(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::WorkloadVolumes;
    let problems = &Problems::new(preflight);
    let survey = preflight.survey;
    // The claims to check depend on the StatefulSet's pods.
    if let Fact::Unknown(why) = &survey.observed.voters {
        return Finding::unknown(ID, format!("the StatefulSet could not be read: {why}"));
    }
    let mut answers = survey.permissions.iter();
    let denied = answers
        .find(|(permission, allowed)| lists_claims(permission) && allowed.known() == Some(&false));
    if let (Some((permission, _)), Fact::Unknown(_)) = (denied, &survey.claims) {
        let message = format!("volume claims were not checked: you cannot {permission}");
        let finding = match why_claims_are_required(preflight) {
            Some(reason) => Finding::fail(ID, format!("{message}; {reason}")),
            None => Finding::warn(ID, message),
        };
        return finding.steps([print_role(preflight)]);
    }
    evaluate_fact(ID, "the PersistentVolumeClaims", &survey.claims, |claims| {
        let wrong: Vec<String> = claims
            .iter()
            .filter_map(|claim| {
                let what = match &claim.found {
                    None => "does not exist",
                    Some(found) if found.terminating => {
                        "is terminating and is deleted with the pod"
                    }
                    Some(found) if found.owned_by_pod => {
                        "is owned by the pod (metadata.ownerReferences) and is deleted with it"
                    }
                    Some(found)
                        if found.phase != "Bound" && !problems.cures.contains(&claim.pod) =>
                    {
                        "is not Bound"
                    }
                    Some(_) => return None,
                };
                Some(format!(
                    "PersistentVolumeClaim {} of pod {} {what}",
                    claim.name, claim.pod
                ))
            })
            .collect();
        if wrong.is_empty() {
            return Finding::pass(ID, format!("{} claims are Bound", claims.len()));
        }
        let message = wrong.join(", ");
        if preflight.resuming && !is_the_only_copy(preflight) {
            return Finding::warn(ID, message);
        }
        problems.fail_or(ID, || {
            Finding::fail(ID, message).remedy(
                "These servers would restart without their data. Before you upgrade, take a \
                 snapshot and replace them manually, one at a time",
            )
        })
    })
}

/// Whether this is the permission to list PersistentVolumeClaims, and the run is safe without it.
/// A missing permission stops a run only if it could lose data or could not finish
/// (`docs/reference/compatibility.md`).
pub(super) fn is_optional(preflight: &Preflight<'_>, permission: &Permission) -> bool {
    lists_claims(permission) && why_claims_are_required(preflight).is_none()
}

fn lists_claims(permission: &Permission) -> bool {
    permission.verb == "list" && permission.resource == "persistentvolumeclaims"
}

/// Why the run must be able to list the claims. Returns `None` if skipping the check of the claims
/// cannot lose data. That holds if the cluster's only server has already been replaced. It also
/// holds with several voters: the others have a copy, and a server that restarts empty must catch
/// up before the next pod is replaced.
fn why_claims_are_required(preflight: &Preflight<'_>) -> Option<&'static str> {
    if preflight.run.kind().changes_membership() {
        return Some("a blue/green upgrade must not start servers on leftover volumes");
    }
    let is_replaced = preflight.resuming && !is_the_only_copy(preflight);
    (preflight.run.target.replicas == 1 && !is_replaced)
        .then_some("if the only server's claim was deleted, replacing its pod loses all data")
}

/// Whether the cluster has a single server that is still to be replaced, so that its volume holds
/// the only copy of the data.
fn is_the_only_copy(preflight: &Preflight<'_>) -> bool {
    let observed = &preflight.survey.observed;
    observed.voters.known().is_some_and(|voters| {
        let is_old = |pod| !gates::on_target(pod, voters, preflight.run, observed);
        voters.replicas == 1 && voters.pods.iter().any(is_old)
    })
}

pub(super) fn downtime(preflight: &Preflight<'_>, workload: &Workload) -> Finding {
    let allowed = preflight.run.waives(&Waiver::AllowDowntime);
    match (workload.replicas, allowed) {
        // Blue/green needs no downtime at any size, because green takes over before blue is
        // removed.
        _ if preflight.run.kind().changes_membership() => {
            Finding::pass(CheckId::WorkloadDowntime, "the cluster stays available")
        }
        (1, false) => Finding::fail(
            CheckId::WorkloadDowntime,
            "the cluster has only one voter, so it is unavailable while that voter restarts",
        )
        .remedy("Pass --allow-downtime to accept the downtime")
        .needs(MissingFlag::AllowDowntime),
        (1, true) => Finding::warn(
            CheckId::WorkloadDowntime,
            "the cluster has only one voter; you accepted the downtime",
        )
        .remark(Remark::AcceptedDowntime),
        (2, false) => Finding::fail(
            CheckId::WorkloadDowntime,
            "the cluster has only two voters and quorum requires both, so it is unavailable while \
             each restarts",
        )
        .remedy("Pass --allow-downtime, or scale the cluster to three replicas first")
        .needs(MissingFlag::AllowDowntime),
        (2, true) => Finding::warn(
            CheckId::WorkloadDowntime,
            "the cluster has only two voters; you accepted the downtime",
        )
        .remark(Remark::AcceptedDowntime),
        _ => Finding::pass(CheckId::WorkloadDowntime, "the cluster stays available"),
    }
}
