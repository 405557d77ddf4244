//! Assesses the rollout of a chart cluster that uses `RollingUpdate`.

use crate::{
    decide::facts::pod_failure,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId},
        cluster::Cluster,
        fact::Fact,
        kubernetes::{
            chart_hold::{ALL_PODS, ChartHold, switch_to_on_delete},
            workload::Workload,
        },
        names::ClusterRef,
        observation::Observation,
    },
};

/// Reports a hold, or a rollout without one. An unfinished run or repair has its own next steps.
pub(super) fn problem(observed: &Observation, hold: &ChartHold, has_raft: bool) -> Option<Problem> {
    let cluster = observed.with_user_template()?;
    let reference = &cluster.reference;
    let set = observed.voters.known()?;
    let is_idle = cluster.run == Fact::Known(None);
    if is_idle && has_raft && set.is_rolling() {
        let message = match set
            .pods
            .iter()
            .find(|pod| pod_failure::class(pod).is_some())
        {
            Some(pod) => format!(
                "a rollout by Kubernetes is stuck, because {} does not start",
                pod.pod.name
            ),
            None => "Kubernetes is replacing the pods without waiting for Raft or stepping the \
                     leader down"
                .to_owned(),
        };
        let steps = hold
            .obstacle()
            .map(|(_, remedy)| remedy)
            .into_iter()
            .chain(take_over_rollout(reference, set));
        return Some(Problem::new(ProblemId::RolloutUnchecked, message).steps(steps));
    }
    let ChartHold::Set { .. } = hold else {
        return None;
    };
    if is_idle && set.partition().is_some_and(|it| it < ALL_PODS) {
        let message = "the partition of baoctl's hold was reset, so a new template replaces the \
                       pods without checks";
        return Some(
            Problem::new(ProblemId::RolloutUnchecked, message).steps([NextStep::run(
                "To hold the rollout again",
                Command::baoctl("pause", reference),
            )]),
        );
    }
    if set.partition().is_none() {
        return Some(report_switched_hold(cluster, set, hold, has_raft));
    }
    let steps = if !is_idle {
        vec![NextStep::note(
            "Finish the run or repair first, and drain no node. A recreated pod gets the previous \
             version, which may be unable to lead",
        )]
    } else if is_rollout_pending(set, hold) && !has_raft {
        vec![
            switch_to_on_delete(reference),
            NextStep::note(
                "Or revert the template. `baoctl resume` restores the strategy once every pod \
                 matches it",
            ),
        ]
    } else if is_rollout_pending(set, hold) {
        finish_rollout(reference, set)
    } else {
        vec![NextStep::run(
            "To end the hold",
            Command::baoctl("resume", reference),
        )]
    };
    let message =
        "baoctl holds the rollout, so a new template or a restart by Reloader replaces no pod";
    Some(Problem::new(ProblemId::RolloutHeld, message).steps(steps))
}

/// The problem of a hold that the user has replaced with `OnDelete`.
fn report_switched_hold(
    cluster: &Cluster,
    set: &Workload,
    hold: &ChartHold,
    has_raft: bool,
) -> Problem {
    let reference = &cluster.reference;
    let is_pending = is_rollout_pending(set, hold);
    let mut steps = match &cluster.run {
        Fact::Known(None) if !is_pending => vec![NextStep::run(
            "To restore the strategy",
            Command::baoctl("resume", reference),
        )],
        Fact::Known(None) if has_raft => finish_rollout(reference, set),
        _ => Vec::new(),
    };
    if is_pending && !cluster.has_unfinished_repair() {
        steps.push(NextStep::run(
            "Before you run Helm or sync, hold the rollout again",
            Command::baoctl("pause", reference),
        ));
    }
    let message = "the update strategy is temporarily OnDelete, so Helm or a sync either fails or \
                   replaces every outdated pod without checks";
    Problem::new(ProblemId::RolloutHeld, message).steps(steps)
}

/// Whether ending the hold could make Kubernetes replace a pod.
pub(crate) fn is_rollout_pending(set: &Workload, hold: &ChartHold) -> bool {
    let ChartHold::Set { partition_before } = *hold else {
        return false;
    };
    let is_affected = |ordinal| {
        set.pod(ordinal).map_or(set.withholds_template(), |pod| {
            pod.revision != set.update_revision
        })
    };
    !set.is_observed() || (partition_before..set.replicas).any(is_affected)
}

/// The steps that stop a rollout by Kubernetes and finish it with baoctl.
pub(crate) fn take_over_rollout(cluster: &ClusterRef, set: &Workload) -> Vec<NextStep> {
    let mut steps = vec![NextStep::run(
        "To take over, first hold the rollout",
        Command::baoctl("pause", cluster),
    )];
    steps.extend(finish_rollout(cluster, set));
    steps
}

/// The steps that apply a held template. A run starts only if every pod is Ready.
pub(crate) fn finish_rollout(cluster: &ClusterRef, set: &Workload) -> Vec<NextStep> {
    // Without a server that still runs the previous template, returning to it could be a downgrade.
    let can_return = set
        .pods
        .iter()
        .any(|pod| pod.ready && pod.revision == set.current_revision);
    let broken = set.pods.iter().filter(|pod| {
        pod.revision != set.current_revision
            && pod_failure::new_template_may_fix(pod)
            && (can_return || pod_failure::never_ran(pod))
    });
    let mut steps: Vec<NextStep> = broken
        .map(|pod| {
            NextStep::run(
                "Correct the template, and recreate the failing pod from the previous one",
                Command::kubectl(&cluster.namespace, "delete pod").arg(&pod.pod.name),
            )
        })
        .collect();
    let held = set.outdated().find(|pod| {
        pod.revision == set.current_revision
            && pod_failure::classify_server(pod) == Some(pod_failure::Class::CrashLoop)
    });
    steps.extend(held.map(|pod| {
        NextStep::note(format!(
            "{} has the previous template, but reads the current ConfigMap. If that makes it \
             fail, revert the Helm values until it is Ready",
            pod.pod.name
        ))
    }));
    steps.push(NextStep::run(
        "To replace the pods and end the hold",
        Command::baoctl("upgrade rolling", cluster),
    ));
    steps
}
