//! The next steps to suggest after a run has stopped or halted.

use crate::{
    decide::{diagnosis::another_target, facts::versions::is_one_way},
    engine::StopReason,
    model::{
        blue_green_run::Until,
        cluster::Cluster,
        command::Command,
        halt::{Halt, HaltReason},
        names::ClusterRef,
        next_step::NextStep,
        record::RunRecord,
    },
};

/// The next steps after a requested stop.
pub(super) fn next_of(why: StopReason, run: &RunRecord, seen: &Cluster) -> Vec<NextStep> {
    let cluster = &seen.reference;
    let undo = |step| another_target::after_revert(step, run, Some(seen));
    let command = |subcommand| Command::baoctl(subcommand, cluster);
    let resume = NextStep::run("To continue", run.resume_command(cluster));
    let promote = |description| {
        NextStep::run(
            description,
            command("upgrade promote").words(run.verify_flag()),
        )
    };
    let mut next = match why {
        StopReason::AtTheDoor => vec![resume, undo(another_target::back(run, cluster, ""))],
        StopReason::Reached(Until::Ready) => vec![
            promote("To promote green and finish"),
            undo(NextStep::run("To remove green", command("upgrade abort"))),
        ],
        StopReason::Reached(_) if is_one_way(&run.from, &run.target.version) => {
            vec![promote("To remove blue and finish")]
        }
        StopReason::Reached(_) => vec![
            promote("To remove blue and finish"),
            undo(another_target::back(run, cluster, "")),
        ],
        StopReason::HandedOver => {
            return vec![NextStep::run(
                "To wait for the operator",
                command("status").arg("--wait"),
            )];
        }
        _ => vec![resume],
    };
    next.push(NextStep::run(
        "To see the cluster's state",
        command("status"),
    ));
    next
}

/// Returns default next steps for a halt that has none. That happens if the cluster could not be
/// read.
pub(super) fn unadvised(halt: &Halt, run: &RunRecord, cluster: &ClusterRef) -> Vec<NextStep> {
    if !halt.next.is_empty() || halt.reason == HaltReason::ClusterGone {
        return Vec::new();
    }
    vec![
        NextStep::run(
            "When the API server responds again, run",
            run.resume_command(cluster),
        ),
        NextStep::run(
            "To see the cluster's state",
            Command::baoctl("status", cluster),
        ),
    ]
}
