//! baoctl's own blue/green runs after green was scaled down or deleted from outside.

use std::time::Duration;

use serde_json::json;

use super::{BLUE_GREEN, Cluster, NEW, OLD, cluster};
use crate::{
    commands::rehearse::tests::blue_green::on_a_thread,
    model::exit_code::ExitCode,
    sim::{executor::Ended, kubernetes::Kind},
};

const AT_THE_GATE: Ended<ExitCode> = Ended::With(ExitCode::Paused);

/// Returns two clusters stopped at `--until ready`, with green scaled to zero or deleted. Each
/// comes with the text that `status` must report.
fn without_green() -> [(Cluster, &'static str); 2] {
    ["scaled to 0", "was deleted"].map(|report| {
        let mut cluster = cluster(BLUE_GREEN, None);
        let start = format!("baoctl upgrade bluegreen prod -n vault --to {NEW} --until ready");
        assert_eq!(cluster.paste(&start), AT_THE_GATE);
        let green = cluster.status().colours.expect("colours").green;
        let green = green.statefulset("prod");
        if report == "was deleted" {
            cluster.delete(Kind::StatefulSet, &green);
        } else {
            let scaled = json!({ "spec": { "replicas": 0 } });
            cluster.patch((Kind::StatefulSet, &green), scaled, "kubectl");
        }
        cluster.wait(Duration::from_secs(120));
        (cluster, report)
    })
}

#[test]
#[ignore = "long"]
fn status_reports_missing_green_pods_and_resume_recreates_them() {
    on_a_thread(|| {
        for (mut cluster, report) in without_green() {
            let status = cluster.status();
            assert!(status.problems[0].contains(report), "{:?}", status.problems);
            assert_eq!(
                status.next,
                [
                    "baoctl resume prod -n vault",
                    "baoctl upgrade abort prod -n vault"
                ]
            );
            assert_eq!(
                cluster.paste(&status.next[0]),
                AT_THE_GATE,
                "{}",
                cluster.report()
            );
            let status = cluster.status();
            assert_eq!((status.problems.len(), status.pods.len()), (0, 6));
            cluster.assert_finishes(&status.next[0], NEW);
        }
    });
}

#[test]
#[ignore = "long"]
fn promote_and_abort_succeed_after_green_was_scaled_down_or_deleted() {
    on_a_thread(|| {
        for (mut cluster, _) in without_green() {
            cluster.assert_finishes("baoctl upgrade promote prod -n vault", NEW);
        }
        for (mut cluster, _) in without_green() {
            cluster.expect_rollback();
            cluster.assert_finishes("baoctl upgrade abort prod -n vault", OLD);
        }
    });
}
