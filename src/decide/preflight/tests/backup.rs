//! Tests of the checks for backups, snapshots, non-voters and request forwarding.

use std::time::Duration;

use super::{Healthy, each_is};
use crate::{
    decide::example::start,
    model::{
        check::finding::Verdict,
        fact::Fact,
        names::PodName,
        operator::status::Backup,
        server::{node::NodeView, raft::Autopilot},
    },
};

/// Configures a daily backup that last succeeded `hours` ago.
fn backed_up(f: &mut Healthy, hours: u64, failures: u32) {
    let cluster = f.world.cluster();
    cluster.operated().spec.backup_schedule = Some("0 3 * * *".to_owned());
    cluster.operated().status.backup = Some(Backup {
        at: start() - Duration::from_secs(hours * 3600),
        bytes: Some(100 * 1024 * 1024),
        failures,
        failed: (failures > 0).then(|| "upload failed".to_owned()),
    });
}

fn listed(f: &mut Healthy, ids: &[&str]) {
    f.survey.autopilot = Fact::Known(Some(Autopilot {
        in_contact: Vec::new(),
        healthy: true,
        failure_tolerance: 1,
        non_voters: ids.iter().map(|id| (*id).to_owned()).collect(),
    }));
}

fn free(f: &mut Healthy, mib: u64) {
    f.survey.free_bytes = Fact::Known(Some(mib * 1024 * 1024));
}

fn forwards(f: &mut Healthy, last: Fact<()>) {
    f.survey.forwards = vec![
        (PodName::of("prod", 1), Fact::Known(())),
        (PodName::of("prod", 2), last),
    ];
}

#[test]
fn a_missing_failing_or_over_a_day_old_backup_causes_a_warning() {
    each_is(
        "backup.recent",
        &[
            (|_| {}, Verdict::Skipped),
            (
                |f| f.world.operator().spec.backup_schedule = Some("0 3 * * *".to_owned()),
                Verdict::Warn,
            ),
            (|f| backed_up(f, 24, 0), Verdict::Pass),
            (|f| backed_up(f, 25, 0), Verdict::Warn),
            (|f| backed_up(f, 2, 1), Verdict::Warn),
            (
                |f| f.world.observed.cluster = Fact::not_read("no answer"),
                Verdict::Unknown,
            ),
        ],
    );
    let finding = Healthy::new().finding("backup.recent", |f| backed_up(f, 2, 3));
    assert!(
        finding
            .message
            .contains("3 have failed since: upload failed"),
        "{}",
        finding.message
    );
}

#[test]
fn a_run_that_takes_a_snapshot_needs_no_recent_backup() {
    let verdict = Healthy::new().verdict("backup.recent", |f| {
        backed_up(f, 200, 5);
        f.intent.snapshot = Some("/backup/prod.snap".into());
    });
    assert_eq!(verdict, Verdict::Pass);
}

#[test]
fn a_snapshot_needs_free_space_of_125_percent_of_the_last_backup() {
    each_is(
        "backup.space",
        &[
            (|_| {}, Verdict::Skipped),
            (|f| free(f, 255), Verdict::Warn),
            (|f| free(f, 256), Verdict::Pass),
            (
                |f| {
                    backed_up(f, 1, 0);
                    free(f, 125);
                },
                Verdict::Pass,
            ),
            (
                |f| {
                    backed_up(f, 1, 0);
                    free(f, 124);
                },
                Verdict::Fail,
            ),
            (
                |f| f.survey.free_bytes = Fact::not_read("no such folder"),
                Verdict::Unknown,
            ),
        ],
    );
}

#[test]
fn the_next_snapshot_must_fit_beside_the_last_one_unless_no_server_leads() {
    for (free_mib, last_mib, has_leader, expected) in [
        (50, Some(40), true, Verdict::Pass),
        (499, Some(400), true, Verdict::Fail),
        (0, None, true, Verdict::Fail),
        (499, Some(400), false, Verdict::Pass),
    ] {
        let verdict = Healthy::new().verdict("backup.space", |f| {
            free(f, free_mib);
            f.survey.last_snapshot_bytes = last_mib.map(|it: u64| it * 1024 * 1024);
            if !has_leader {
                for ordinal in 0..3 {
                    *f.world.node(ordinal) = NodeView::unknown("no answer");
                }
            }
        });
        assert_eq!(
            verdict, expected,
            "{free_mib} MiB, {last_mib:?}, {has_leader}"
        );
    }
}

#[test]
fn a_running_operator_job_causes_a_warning() {
    each_is(
        "raft.snapshot-in-progress",
        &[
            (|_| {}, Verdict::Pass),
            (
                |f| f.world.observed.active_jobs = Fact::Known(vec!["backup-prod-1".to_owned()]),
                Verdict::Warn,
            ),
            (
                |f| f.world.observed.active_jobs = Fact::not_read("forbidden"),
                Verdict::Unknown,
            ),
        ],
    );
}

#[test]
fn a_voter_on_the_non_voter_list_fails_and_an_unknown_id_on_it_warns() {
    each_is(
        "raft.non-voter-list",
        &[
            (|f| listed(f, &[]), Verdict::Pass),
            (|f| listed(f, &["prod-1"]), Verdict::Fail),
            (|f| listed(f, &["prod-old-0"]), Verdict::Warn),
            (
                |f| {
                    listed(f, &["prod-2"]);
                    if let Fact::Known(members) = &mut f.world.observed.membership {
                        members.peers[2].voter = false;
                    }
                },
                Verdict::Pass,
            ),
            (|f| f.survey.autopilot = Fact::Known(None), Verdict::Skipped),
            (
                |f| f.survey.autopilot = Fact::not_read("no answer"),
                Verdict::Unknown,
            ),
        ],
    );
}

#[test]
fn a_standby_that_does_not_forward_writes_fails_the_check() {
    each_is(
        "bao.standby-forwards",
        &[
            (|f| forwards(f, Fact::Known(())), Verdict::Pass),
            (|f| forwards(f, Fact::not_read("307")), Verdict::Fail),
            (
                |f| {
                    f.resuming = true;
                    forwards(f, Fact::not_read("307"));
                },
                Verdict::Warn,
            ),
            (
                |f| f.survey.idle_entry = Fact::Known(false),
                Verdict::Skipped,
            ),
            (
                |f| f.survey.idle_entry = Fact::not_read("no answer"),
                Verdict::Unknown,
            ),
            (|f| f.world.silent(1), Verdict::Unknown),
        ],
    );
}
