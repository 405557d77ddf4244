//! A signal or `--timeout` ends a wait that does not reach a safe point.

use std::time::Duration;

use super::cluster::Cluster;
use crate::{engine::StopReason, model::exit_code::ExitCode, sim::executor::Ended};

#[test]
fn a_pod_that_does_not_start_is_not_waited_for() {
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
