//! A signal or `--timeout` ends a wait that does not reach a safe point.

use std::time::Duration;

use super::cluster::Cluster;
use crate::{engine::StopReason, model::exit_code::ExitCode, sim::executor::Ended};

#[test]
fn a_timeout_or_sigterm_stops_the_wait_for_a_pod_that_does_not_start() {
    for (reason, code) in [
        (StopReason::TimedOut, ExitCode::TimedOut),
        (StopReason::Terminated, ExitCode::Terminated),
    ] {
        let fault = "{ when: { after: 0s }, what: { slowStart: { by: 5m } } }";
        let mut cluster = Cluster::new(&format!("name: x\nto: 2.6.3\nfaults: [{fault}]"));
        (cluster.terminate_after, cluster.terminated_by) = (Some(Duration::from_secs(20)), reason);
        let began = cluster.world.lock().now();
        let ended = cluster.paste("baoctl upgrade rolling prod -n vault --to 2.6.3");
        assert_eq!(ended, Ended::With(code));
        let took = cluster.world.lock().now().since(began);
        assert!(took < Duration::from_secs(75), "{took:?}");
        assert!(cluster.record().is_some(), "the run cannot be resumed");
    }
}

#[test]
fn no_pod_is_evicted_after_the_timeout_even_past_the_point_of_no_return() {
    let mut cluster = Cluster::new("name: x\nto: 2.7.2\ncluster: { strategy: chart }");
    let upgrade = "baoctl upgrade rolling prod -n vault --accept-one-way --allow-no-snapshot";
    cluster.paste(&format!("{upgrade} --until-point-of-no-return"));
    let pods = |cluster: &Cluster| {
        cluster
            .world
            .lock()
            .kubernetes
            .pods()
            .into_iter()
            .map(|it| (it.uid, it.terminating))
            .collect::<Vec<_>>()
    };
    let before = pods(&cluster);
    cluster.terminated_by = StopReason::TimedOut;
    // Find the first timeout that expires after the run has committed to the step-down.
    let has_stepped_down = (1..60).any(|attempt| {
        cluster.terminate_after = Some(Duration::from_millis(250) * attempt);
        assert_eq!(cluster.paste(upgrade), Ended::With(ExitCode::TimedOut));
        cluster.result().leader_moves > 0
    });
    assert!(has_stepped_down);
    assert_eq!(pods(&cluster), before);
    cluster.terminate_after = None;
    cluster.assert_resumes("");
}
