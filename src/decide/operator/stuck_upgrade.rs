//! Why a run or the operator's own upgrade makes no progress, and which commands finish or undo it.

use super::{promotion::has_votes, take_over};
use crate::{
    decide::{
        diagnosis::another_target,
        facts::pod_failure,
        run_choice::{Beginning, declared, declared::Stage, upgrade_subcommand},
        safety::gates,
        stuck_upgrade::{
            Recovery, continuation, continue_evictions, failing_pods, snapshot_flag, way_back_of,
        },
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::Assessment,
        blue_green::{blue_green_run::Until, status::BlueGreenPhase},
        cluster::Cluster,
        kubernetes::workload::{Pod, UpdateStrategy},
        observation::Observation,
        operator::OperatorCluster,
        run::{
            record::RunRecord,
            run_kind::{PartitionRun, RunKind},
            way_back::WayBack,
        },
    },
};

/// Diagnoses the unfinished upgrade. The result is empty if no upgrade is unfinished or declared.
pub(crate) fn diagnose(beginning: &Beginning<'_>, assessment: &Assessment) -> Recovery {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    if let Some(run) = cluster.run.known().and_then(Option::as_ref) {
        let problems = missing_green(run, beginning).into_iter();
        return Recovery {
            problems: problems
                .chain(failing_pods(assessment))
                .chain(warn_of_unheld_pods(run, observed))
                .collect(),
            next: commands(run, beginning),
        };
    }
    let Some(stage) = declared::stage(cluster, observed) else {
        return Recovery::default();
    };
    let run = match take_over::record(beginning) {
        Ok(run) => run,
        Err(refusal) => {
            return Recovery {
                problems: vec![refusal.message],
                next: Vec::new(),
            };
        }
    };
    let mut problems = operator_problems(cluster, stage);
    if declared::corrected_image(cluster, observed).is_some() {
        problems.insert(
            0,
            format!(
                "spec.version is {}, but spec.image is still {}",
                run.target.version, run.target.image
            ),
        );
    }
    if stage == Stage::Declared && !is_renamed(&run, cluster) {
        let command = Command::baoctl(upgrade_subcommand(cluster), &cluster.reference);
        let command = command
            .args(declared::downtime_flag(cluster))
            .optional("--image", declared::corrected_image(cluster, observed))
            .args(snapshot_flag(&run, beginning));
        let next = vec![NextStep::run("To run the declared upgrade", command)];
        return Recovery { problems, next };
    }
    problems.splice(0..0, failing_pods(assessment));
    problems.extend(missing_green(&run, beginning));
    if has_discarded_green(&run, observed) {
        problems.insert(
            0,
            format!(
                "green has volumes but no StatefulSet. The operator deletes green and starts over \
                 each time a green pod fails to start; check that the image {} exists and runs",
                run.target.image
            ),
        );
    }
    Recovery {
        problems,
        next: commands(&run, beginning),
    }
}

/// Warns about outdated pods that would restart on the target version because the update strategy
/// is `OnDelete`. The StatefulSet can be left with that strategy if baoctl crashes, for example
/// while the operator renders the template (`docs/facts/operator.md` P45).
fn warn_of_unheld_pods(run: &RunRecord, observed: &Observation) -> Option<String> {
    let voters = observed.voters.known()?;
    let is_exposed = run.kind() == RunKind::Partition(PartitionRun::Rolling)
        && voters.strategy == UpdateStrategy::OnDelete
        && run.target.is_image(voters.image.as_deref());
    let pods = voters.pods.iter();
    let outdated = pods.filter(|pod| pod.revision != voters.update_revision);
    let names: Vec<&str> = outdated.map(|pod| pod.pod.name.as_str()).collect();
    (is_exposed && !names.is_empty()).then(|| {
        format!(
            "these pods restart on {} if they are deleted or evicted: {}",
            run.target.version,
            names.join(", ")
        )
    })
}

/// Whether `status.blueGreen` already names the run's green revision as blue, which means that the
/// upgrade has only its final cleanup left.
fn is_renamed(run: &RunRecord, cluster: &Cluster) -> bool {
    let green = run.blue_green.as_ref().map(|colours| &colours.green);
    green.is_some() && green == cluster.blue_revision()
}

pub(crate) fn commands(run: &RunRecord, beginning: &Beginning<'_>) -> Vec<NextStep> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let forward = |subcommand| beginning.command(subcommand).words(run.verify_flag());
    if run.is_restart() {
        return continue_evictions(run, beginning);
    }
    let resume = continuation(run, beginning);
    let colours = run.blue_green.as_ref();
    let status = cluster.blue_green().cloned().unwrap_or_default();
    let way_back = way_back_of(run, cluster, observed);
    let can_roll_back = way_back != WayBack::Impossible;
    let may_have_led = colours.is_none() && way_back == WayBack::Unknown;
    if let Some(abandoned) = &run.abandoned {
        let command = forward(upgrade_subcommand(cluster)).flag("--to", abandoned);
        if !can_roll_back {
            let description = "A rollback is no longer possible. To finish the upgrade";
            return vec![NextStep::run(description, command)];
        }
        let description = format!(
            "There is no leader, and {abandoned} may have led. To finish the upgrade, which works \
             in either case"
        );
        let forward = may_have_led.then(|| NextStep::run(description, command));
        return forward.into_iter().chain([resume]).collect();
    }
    let undo = match colours {
        Some(colours) if !has_votes(beginning, colours) => NextStep::run(
            "To remove green and keep the old version",
            beginning.command("upgrade abort"),
        ),
        _ => NextStep::run("To roll back", beginning.command("upgrade rollback")),
    };
    // An operator that has only its lock left to release has forgotten the earlier version.
    let has_way_back =
        (run.from_image.as_ref()).is_some_and(|it| *it != run.target.image || colours.is_some());
    let undo = (can_roll_back && !may_have_led && has_way_back)
        .then(|| another_target::require_git_revert(undo, run, Some(cluster)));
    let mut pods = observed.workloads().flat_map(|set| &set.pods);
    if pods.any(|pod| is_failing_on_target(pod, run, observed)) {
        let retarget = colours.is_none();
        let retarget = retarget.then(|| {
            NextStep::run(
                "To move to a corrected version",
                forward("upgrade rolling").words("--to VERSION"),
            )
        });
        return undo.into_iter().chain(retarget).chain([resume]).collect();
    }
    if has_discarded_green(run, observed) {
        let retry = NextStep::run(
            "To delete green's volumes and try again",
            forward("upgrade bluegreen").arg("--delete-leftover-volumes"),
        );
        return undo.into_iter().chain([retry]).collect();
    }
    let gate = if missing_green(run, beginning).is_none() {
        colours.filter(|colours| colours.may_have_arrived(status.phase.as_ref()))
    } else {
        None
    };
    let may_lose_way_back =
        matches!(&way_back, WayBack::Possible { ends_if_elected } if !ends_if_elected.is_empty());
    let promote = [NextStep::run(
        "To continue past the gate",
        forward("upgrade promote"),
    )]
    .into_iter();
    match gate.map(|colours| colours.until) {
        // Also offer `resume`. This code does not check whether green has caught up, and `resume`
        // waits until it has.
        Some(Until::Ready) => promote.chain(undo).chain([resume]).collect(),
        Some(Until::Cutover) => promote.chain(undo).collect(),
        _ if run.took_over || may_lose_way_back || missing_green(run, beginning).is_some() => {
            [resume].into_iter().chain(undo).collect()
        }
        _ => vec![resume],
    }
}

/// Whether green's volume claims remain although its StatefulSet is gone and its servers never
/// joined Raft. Returns false during a rollback, or if the run may delete those claims.
fn has_discarded_green(run: &RunRecord, observed: &Observation) -> bool {
    let (Some(colours), Some(cluster)) = (&run.blue_green, observed.cluster.known()) else {
        return false;
    };
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let status = cluster.blue_green();
    let names = colours
        .green
        .pods(&cluster.reference.name, run.target.replicas);
    let members = observed.membership.known();
    run.abandoned.is_none()
        && !colours.delete_leftover_volumes
        && !observed.has_green(&colours.green)
        && parts.is_some_and(|parts| !parts.green_volumes.is_empty())
        && !status.is_some_and(|status| status.has_deployed(&colours.green))
        && !members.is_some_and(|members| names.iter().any(|pod| members.peer(pod).is_some()))
}

/// Whether a pod on the target revision fails in a way that another image could fix.
fn is_failing_on_target(pod: &Pod, run: &RunRecord, observed: &Observation) -> bool {
    let set = observed.set_of(&pod.pod.name);
    pod_failure::new_template_may_fix(pod) && set.is_some_and(|set| gates::is_new(pod, set, run))
}

/// Reports a green StatefulSet that was deleted or scaled down after its servers had joined.
fn missing_green(run: &RunRecord, beginning: &Beginning<'_>) -> Option<String> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    if run.abandoned.is_some() {
        return None;
    }
    let colours = run.blue_green.as_ref()?;
    let name = colours.green.statefulset(&cluster.reference.name);
    observed.other_colour.known()?;
    match observed.workloads().find(|set| set.name == name) {
        Some(set) if set.replicas < run.target.replicas => Some(format!(
            "the green StatefulSet {name} was scaled to {} of {} replicas; resuming scales it \
             back up",
            set.replicas, run.target.replicas
        )),
        None if cluster.blue_green()?.has_deployed(&colours.green) => Some(format!(
            "the green StatefulSet {name} was deleted; resuming creates it again"
        )),
        _ => None,
    }
}

/// The reasons why the operator is not making progress, as the OpenBaoCluster's spec and status
/// show them.
fn operator_problems(cluster: &Cluster, stage: Stage) -> Vec<String> {
    let Some(OperatorCluster { spec, status, .. }) = cluster.operator() else {
        return Vec::new();
    };
    let mut problems = Vec::new();
    if cluster.is_paused() {
        problems.push(match stage {
            Stage::Declared => "the spec declares an upgrade, and the operator is paused",
            Stage::Started => "the operator is paused (spec.paused is true)",
        });
    } else if stage == Stage::Declared {
        problems.push("the spec declares an upgrade that the operator has not started");
    }
    if status.break_glass {
        problems.push("the operator is in break-glass mode and waits for spec.breakGlassAck");
    }
    let colours = status.blue_green.as_ref().filter(|it| !it.is_idle());
    let is_syncing = colours.is_some_and(|it| it.phase == Some(BlueGreenPhase::Syncing));
    if is_syncing && !spec.blue_green_spec.auto_promote {
        problems.push("the operator waits because spec.upgrade.blueGreen.autoPromote is false");
    }
    let upgrade = status.upgrade.as_ref();
    let last_error = status.admin_ops_error.as_ref().map(ToString::to_string);
    let reported = [
        (
            "the operator reports",
            upgrade.and_then(|it| it.failure_message.as_ref()),
        ),
        ("the operator's last error is", last_error.as_ref()),
        (
            "the operator's last failed Job is",
            colours.and_then(|it| it.last_job_failure.as_ref()),
        ),
        (
            "the operator rolls back because of",
            colours.and_then(|it| it.rollback_reason.as_ref()),
        ),
    ];
    let reported = reported.into_iter().filter(|_| stage == Stage::Started);
    let reported = reported.filter_map(|(what, text)| Some(format!("{what}: {}", text?)));
    let problems = problems.into_iter().map(str::to_owned);
    problems.chain(reported).collect()
}
