//! What to type after a halt, for each reason and each state of the cluster.

use std::time::Duration;

use serde_json::json;

use crate::model::{
    fact::Fact,
    halt::{Halt, HaltReason},
    hook::HookJob,
    names::{ClusterRef, PodName},
    observation::Observation,
    record::RunRecord,
    shell::quoted,
};

use super::{
    another_target, blocked_eviction, blue_green, config_advice, heirs, hung_step_down, idle,
    in_the_way::{give_vote, in_the_way},
    leadership, one_way_door,
    out_of_service::out_of_service,
    restore_path,
    safe_to_unpause::replaced_by_unpausing,
    start_steps_done::is_unrecorded,
    unseal,
};

/// What a pod is given at least that was not up in time.
const LONGER: Duration = Duration::from_secs(30 * 60);

/// What to type next. Every line works when pasted. `image_in_question`: nothing
/// says that it is another container, or the server's surroundings, that fail.
#[expect(clippy::too_many_lines, reason = "what to type for each reason")]
#[must_use]
pub fn advice(
    halt: &Halt,
    image_in_question: bool,
    cluster: &ClusterRef,
    run: &RunRecord,
    observed: &Observation,
    start_timeout: Duration,
) -> Vec<String> {
    let on = format!("{} -n {}", cluster.name, cluster.namespace);
    // Where the resource was given back there is no run to resume: that would end with 0
    // and have done nothing.
    let stored = observed.cluster.known().map(|cluster| &cluster.run);
    let resume = if matches!(stored, Some(Fact::Known(None))) {
        run.begin_line(cluster, None)
    } else {
        run.resume_line(cluster)
    };
    let (to, from) = (&run.target.version, &run.from);
    let restored = || restore_path::steps(from, run.snapshot.as_ref(), cluster);
    // A run stops there next, whatever this one halted for: before what goes on.
    let mut lines = if halt.is_by_another() {
        Vec::new()
    } else {
        in_the_way(halt.pod.as_ref(), run, observed)
    };
    let led = leadership::leader(observed).is_ok();
    match halt.reason {
        HaltReason::ImagePullFailed | HaltReason::CrashLoop if !image_in_question => {
            lines.push(format!("to go on once that is mended: {resume}"));
        }
        HaltReason::ImagePullFailed | HaltReason::CrashLoop | HaltReason::UnexpectedRevision => {
            lines.push(if halt.reason == HaltReason::CrashLoop {
                format!("to go on once the server starts: {resume}")
            } else {
                format!("to go on once the image is right: {resume}")
            });
            // Under blue/green another image is another green: this one has to go
            // first. Without a leader only the way back replaces a pod.
            let keeps_image = run.blue_green.is_some() || run.is_restart();
            if !keeps_image && run.abandoned.is_none() && led {
                lines.push(another_target::with_another_image(run, &on, &resume));
            }
        }
        HaltReason::TargetChanged if is_unrecorded(observed) => {
            lines.push(format!(
                "nothing was begun; to see how the cluster stands: baoctl status {on}"
            ));
        }
        HaltReason::TargetChanged => {
            lines.extend(another_target::as_asked_for(run, observed, &on, &resume));
            let when = another_target::when_to_go_on(run, observed);
            lines.push(format!("{when}: {resume}"));
        }
        HaltReason::CannotLead => {
            let others = heirs::that_could_not(observed);
            let others = others.filter(|other| Some(*other) != halt.pod.as_ref());
            // One at a time: each of them votes.
            let mut before = None;
            for pod in halt.pod.iter().chain(others) {
                let when = before.map_or_else(
                    || "once what its log says is mended".to_owned(),
                    |before| format!("once {before} serves again"),
                );
                lines.push(format!(
                    "{when}: kubectl -n {} delete pod {pod}",
                    cluster.namespace
                ));
                before = Some(pod);
            }
            lines.push(format!("then: {resume}"));
        }
        // Its end moves leadership as a step-down does.
        HaltReason::StepDownIgnored | HaltReason::StepDownFailed => {
            let ignored = halt.reason == HaltReason::StepDownIgnored;
            let when = if let Some(pod) = halt.pod.as_ref().filter(|_| ignored || !led) {
                let namespace = &cluster.namespace;
                lines.push(format!(
                    "to have another node lead, restart this one: kubectl -n {namespace} delete pod {pod}"
                ));
                "then"
            } else {
                "to go on once that is mended"
            };
            lines.push(format!("{when}: {resume}"));
        }
        HaltReason::LockLost | HaltReason::LeaseLost => {
            lines.push(format!("to see who drives: baoctl status {on}"));
            let seen = observed.cluster.known();
            let lock = seen.and_then(|cluster| cluster.status.operation_lock.as_ref());
            let lock = lock.filter(|lock| !lock.is_baoctl() && lock.may_be_taken_over());
            if halt.reason == HaltReason::LockLost && lock.is_some() {
                lines.push(format!(
                    "to take the upgrade from the operator and finish it here: baoctl resume {on} --take-over"
                ));
            } else if seen.is_some_and(
                |cluster| matches!(&cluster.run, Fact::Known(Some(stored)) if stored.id == run.id),
            ) {
                lines.push(format!("to go on once nobody else does: {resume}"));
            }
        }
        HaltReason::ClusterGone => {}
        HaltReason::LeaderNotFirst
            if observed
                .cluster
                .known()
                .is_some_and(|cluster| cluster.status.upgrade.is_some()) =>
        {
            lines.push(format!("to try again: {resume}"));
        }
        // The resource was given back: nothing is unfinished.
        HaltReason::LeaderNotFirst => {
            lines.push(format!(
                "to upgrade in the order that needs no particular leader: {}",
                run.begin_line(cluster, Some("leader-last"))
            ));
        }
        HaltReason::VotersAreNoPods => lines.push(format!("then: {resume}")),
        HaltReason::NotVoter => {
            // Between the colours only the pod that was waited for is meant to vote.
            let members = observed.membership.known();
            let listed = |pod: &PodName| members.is_none_or(|list| list.peer(pod).is_some());
            let between = |pod: &&PodName| run.blue_green.is_some() && listed(pod);
            if let Some(pod) = halt.pod.as_ref().filter(between) {
                lines.push(give_vote(pod, members));
            }
            if let Some(pod) = halt.pod.as_ref().filter(|pod| !listed(pod)) {
                lines.push(format!(
                    "if {pod} was removed from the cluster, it can rejoin only with an empty volume"
                ));
            }
            lines.push(format!("then: {resume}"));
        }
        HaltReason::BeyondTheDoor | HaltReason::NoWayBack => {
            lines.extend(another_target::forward(run, &on, &resume));
            if one_way_door::shut_by(from, run, observed).is_some() {
                lines.extend(restored());
            }
        }
        HaltReason::HookFailed => {
            lines.push(format!(
                "to run the hook again once what it found is repaired: {resume}"
            ));
            lines.push(format!("to give green up: baoctl upgrade abort {on}"));
        }
        HaltReason::VerifyFailed if is_unrecorded(observed) => {
            lines.push(format!(
                "nothing was changed; fix the failure, then run: {resume}"
            ));
        }
        HaltReason::VerifyFailed => {
            lines.push(format!("fix the failure, then run: {resume}"));
            lines.push(format!(
                "to continue without the command: baoctl resume {on} --no-verify"
            ));
        }
        HaltReason::HookNotOurs => {
            lines.push(format!(
                "to go on once nobody needs that Job: kubectl -n {} delete job {}, then {resume}",
                cluster.namespace,
                HookJob::name_of(&cluster.name)
            ));
        }
        HaltReason::VolumesOwned => {
            lines.extend(blue_green::disown_commands(run, observed, cluster));
            lines.push(format!("then: {resume}"));
        }
        HaltReason::NodeLost => {
            lines.extend(out_of_service(halt, observed));
            let pod = halt.pod.as_ref().and_then(|pod| observed.pod(pod));
            let node = pod.and_then(|pod| pod.node.as_deref());
            let node = node.unwrap_or("the node");
            lines.push(format!("to go on once {node} is back: {resume}"));
        }
        HaltReason::Sealed => {
            if let Some(pod) = &halt.pod {
                lines.push(format!(
                    "to unseal it, where that takes keys: {}",
                    unseal::line(pod, Some(&cluster.namespace))
                ));
                if !unseal::is_by_people(run) {
                    lines.push(format!(
                        "where it unseals itself, it tries again as it starts: kubectl -n {} delete pod {pod}",
                        cluster.namespace
                    ));
                }
            }
            lines.push(format!("then: {resume}"));
        }
        HaltReason::EvictionBlocked => {
            lines.extend(blocked_eviction::advice(run, observed, cluster));
            lines.push(format!("then: {resume}"));
        }
        // Without a pod, it is the wait for a client's write that timed out.
        HaltReason::NotCaughtUp if halt.pod.is_none() && idle::cannot_write(observed) => {
            lines.push(idle::remedy());
            lines.push(format!("then: {resume}"));
            lines.push(format!("or let baoctl write: {resume} --token-file FILE"));
            return lines;
        }
        HaltReason::NotInitialized | HaltReason::NodeIdChanged | HaltReason::ServiceMismatch => {
            lines.extend(config_advice::steps(halt, cluster, run, &resume));
        }
        HaltReason::NoLeader => {
            if let Some(pod) = hung_step_down::suspect(run, observed) {
                let (pod, namespace) = (&pod.pod.name, &cluster.namespace);
                lines.push(format!(
                    "{pod} does not respond, but the other voters still follow it. If clients cannot write, restart it: kubectl -n {namespace} delete pod {pod}"
                ));
            }
            lines.extend(out_of_service(halt, observed));
            lines.push(format!("to go on once that is mended: {resume}"));
        }
        HaltReason::Unpaused => {
            lines.push(format!("to go on once nobody un-pauses it again: {resume}"));
        }
        HaltReason::NoQuorumMargin
        | HaltReason::NotMember
        | HaltReason::VolumesLeft
        | HaltReason::RecordLost
        | HaltReason::LeaseUnavailable
        | HaltReason::WorkloadChanged
        | HaltReason::ForeignNode
        | HaltReason::Unschedulable
        | HaltReason::PodRefused
        | HaltReason::VolumeFailed
        | HaltReason::NetworkFailed
        | HaltReason::StuckTerminating
        | HaltReason::PodNotReady
        | HaltReason::NotCaughtUp
        | HaltReason::NotReplaced
        | HaltReason::SnapshotFailed
        | HaltReason::Denied
        | HaltReason::Unobservable
        | HaltReason::WaitedTooLong => {
            lines.push(format!("to go on once that is mended: {resume}"));
        }
    }
    let pods = matches!(
        halt.reason,
        HaltReason::ImagePullFailed
            | HaltReason::CrashLoop
            | HaltReason::UnexpectedRevision
            | HaltReason::Unschedulable
            | HaltReason::PodRefused
            | HaltReason::VolumeFailed
            | HaltReason::NetworkFailed
            | HaltReason::NodeLost
            | HaltReason::PodNotReady
            | HaltReason::Sealed
            | HaltReason::CannotLead
    );
    // A green that is no good is given up, whatever is the matter with it.
    let green = run.blue_green.is_some()
        && matches!(
            halt.reason,
            HaltReason::ForeignNode
                | HaltReason::NotMember
                | HaltReason::NotCaughtUp
                | HaltReason::NotReplaced
                | HaltReason::VolumesLeft
        );
    if let Some(pod) =
        one_way_door::stranded(run, observed).filter(|_| halt.reason == HaltReason::NoLeader)
    {
        let namespace = &cluster.namespace;
        // The chart's StatefulSet must stay at OnDelete.
        let replace = if run.follows_template() {
            format!("kubectl -n {namespace} delete pod {}", pod.pod.name)
        } else {
            let held = json!({ "spec": { "updateStrategy": {
                "type": "RollingUpdate", "rollingUpdate": { "partition": pod.ordinal },
            } } });
            let set = observed.set_of(&pod.pod.name).map_or("", |set| &set.name);
            let patch = quoted(&held.to_string());
            format!("kubectl -n {namespace} patch statefulset {set} --type merge -p {patch}")
        };
        lines.push(format!(
            "where their logs say \"failed to load response wrapping policy\", a {to} node has led and no {from} node can any more; one {to} node ends that: {replace}, then {resume}"
        ));
    }
    let passed = one_way_door::shut_by(from, run, observed).is_some();
    let status = observed.cluster.known().map(|cluster| &cluster.status);
    let status = status.and_then(|status| status.blue_green.as_ref());
    let blue_goes = run
        .blue_green
        .as_ref()
        .is_some_and(|colours| status.is_some_and(|it| it.removes_blue(&colours.green)));
    // Without a leader only a pod that the template may mend is replaced.
    let replaced = matches!(
        halt.reason,
        HaltReason::ImagePullFailed | HaltReason::CrashLoop
    );
    let possible = led || (replaced && image_in_question);
    let rejected = halt.reason == HaltReason::VerifyFailed
        && run.abandoned.is_none()
        && !is_unrecorded(observed);
    if (pods || green || rejected) && possible && !passed && !blue_goes && from != to {
        // The pod is made again on the way back, too, and meets the same.
        let met_again = halt.reason.is_of_the_surroundings() || (replaced && !image_in_question);
        let when = if met_again && run.blue_green.is_none() {
            ", once that is mended"
        } else {
            ""
        };
        lines.push(another_target::back(run, &on, &resume, when));
    }
    if matches!(
        halt.reason,
        HaltReason::PodNotReady | HaltReason::NotCaughtUp
    ) {
        let longer = (start_timeout * 2).max(LONGER).as_secs() / 60;
        lines.push(format!(
            "to give it longer: {resume} --start-timeout {longer}m"
        ));
    }
    if let Some(pod) = &halt.pod {
        let look = match halt.reason {
            HaltReason::CannotLead | HaltReason::StepDownIgnored => format!("logs {pod}"),
            _ => format!("describe {}", described(pod, observed)),
        };
        // Kubernetes knows nothing of votes.
        if halt.reason != HaltReason::NotVoter {
            lines.push(format!("to look: kubectl -n {} {look}", cluster.namespace));
        }
    }
    // The operator's own strategy holds every pod of a colour.
    let seen = observed.cluster.known().zip(observed.voters.known());
    if run.blue_green.is_none()
        && !run.follows_template()
        && seen.is_some_and(|(cluster, voters)| !replaced_by_unpausing(cluster, voters).is_empty())
    {
        lines.push(format!(
            "before anybody un-pauses the operator, see what that would replace: baoctl status {on}"
        ));
    }
    if !led {
        lines.push(format!("to see what each node says: baoctl status {on}"));
    }
    lines
}

/// What there is to describe: of a pod that does not exist its StatefulSet tells.
fn described(name: &PodName, observed: &Observation) -> String {
    match observed.set_of(name) {
        Some(set) if observed.pod(name).is_none() => format!("statefulset {}", set.name),
        _ => format!("pod {name}"),
    }
}
