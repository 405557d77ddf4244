//! What to type after a run that was asked to stop, and stopped.

use crate::{
    decide::{another_target::how_to_go_back, versions::is_one_way},
    engine::StopReason,
    model::{
        blue_green_run::Until,
        halt::{Halt, HaltReason},
        names::ClusterRef,
        record::RunRecord,
    },
};

/// Where it was asked to stop.
pub(super) fn next_of(
    why: StopReason,
    run: &RunRecord,
    cluster: &ClusterRef,
    on: &str,
) -> Vec<String> {
    let verify = run.verify_flag();
    let mut next = match why {
        StopReason::AtTheDoor => vec![
            run.resume_line(cluster),
            how_to_go_back(run, on, &run.resume_line(cluster)),
        ],
        StopReason::Reached(Until::Ready) => vec![
            format!("baoctl upgrade promote {on}{verify}"),
            format!("baoctl upgrade abort {on}"),
        ],
        StopReason::Reached(_) if is_one_way(&run.from, &run.target.version) => {
            vec![format!("baoctl upgrade promote {on}{verify}")]
        }
        StopReason::Reached(_) => vec![
            format!("baoctl upgrade promote {on}{verify}"),
            format!("baoctl upgrade rollback {on}"),
        ],
        StopReason::HandedOver => {
            return vec![format!("baoctl status {on} --wait")];
        }
        _ => vec![run.resume_line(cluster)],
    };
    next.push(format!("baoctl status {on}"));
    next
}

/// Where it halted and the resource could not be seen: nothing could be advised by it.
pub(super) fn unadvised(
    halt: &Halt,
    run: &RunRecord,
    cluster: &ClusterRef,
    on: &str,
) -> Vec<String> {
    if !halt.next.is_empty() || halt.reason == HaltReason::ClusterGone {
        return Vec::new();
    }
    let resume = run.resume_line(cluster);
    vec![
        format!("to go on once the API server answers: {resume}"),
        format!("to see how the cluster stands then: baoctl status {on}"),
    ]
}
