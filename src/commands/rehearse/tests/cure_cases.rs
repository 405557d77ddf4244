//! A cure has the checks and the gates of any other replacement, and starts from the data's version.

use std::time::Duration;

use serde_json::json;

use super::{
    cluster::{Cluster, DONE, KILLED, REFUSED},
    cure::{crash_on, crashing, restart, set_tag},
    everyday::{UPGRADE, installed, pipeline, restarts},
};
use crate::{
    model::{exit_code::ExitCode, run::halt::HaltReason},
    sim::{
        crash::{CrashPoint, Side},
        executor::Ended,
        kubernetes::Kind,
        repair::Scratch,
    },
};

const TIMER: &str = "baoctl upgrade rolling prod -n vault --unattended --accept-one-way=2.6";
const FORWARD: &str = "baoctl upgrade rolling prod -n vault --accept-one-way --allow-no-snapshot";

#[track_caller]
fn assert_refused(cluster: &mut Cluster, line: &str, id: &str) {
    let before = cluster.uids();
    assert_eq!(cluster.paste(line), REFUSED, "{}", cluster.report());
    assert!(cluster.finding(id).verdict.stops(), "{}", cluster.report());
    assert_eq!((cluster.uids(), cluster.record()), (before, None));
}

fn has_helper(cluster: &Cluster) -> bool {
    let world = cluster.world.lock();
    let mut pods = world.kubernetes.objects(Kind::Pod, "vault");
    pods.any(|it| it.0.name.starts_with("baoctl-"))
}

/// The only server was Pending for a while, and has crashed on 2.7.2 ever since.
fn drained_into_a_bad_commit() -> Cluster {
    let cluster = pipeline(1, "");
    crash_on(&cluster, "2.7.2");
    cluster.world.lock().kubernetes.faults().unschedulable = ["prod-0".to_owned()].into();
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(45));
    cluster
        .world
        .lock()
        .kubernetes
        .faults()
        .unschedulable
        .clear();
    cluster.wait(Duration::from_secs(90));
    cluster
}

#[test]
fn a_pod_that_never_served_does_not_give_the_data_its_version() {
    let mut cluster = drained_into_a_bad_commit();
    set_tag(&cluster, "2.7.3");
    assert_eq!(cluster.paste(&format!("{TIMER} --dry-run")), REFUSED);
    assert_refused(&mut cluster, TIMER, "version.one-way-pair");
    set_tag(&cluster, "2.6.2");
    assert_eq!(restarts(&mut cluster, TIMER), 1);
    let result = cluster.result();
    assert!(
        result.warnings[0].ends_with("no snapshot could be taken"),
        "{result:?}"
    );
    assert_eq!(
        (result.pods.len(), result.message, has_helper(&cluster)),
        (1, None, false)
    );
}

#[test]
fn a_dry_run_requires_consent_although_the_history_has_the_new_version() {
    let mut cluster = drained_into_a_bad_commit();
    crash_on(&cluster, "2.7.3");
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.7.2");
    assert_eq!(cluster.paste(&format!("{TIMER} --dry-run")), REFUSED);
    assert_refused(&mut cluster, TIMER, "version.one-way-pair");
}

#[test]
fn the_only_template_counts_if_the_volume_is_not_read() {
    let mut cluster = crashing(1, "2.6.2", &["prod-0"], "");
    set_tag(&cluster, "2.7.2");
    assert_eq!(cluster.paste(&format!("{TIMER} --dry-run")), REFUSED);
    set_tag(&cluster, "2.6.3");
    assert_eq!(cluster.paste(&format!("{TIMER} --dry-run")), DONE);
}

#[test]
fn the_volume_outranks_the_history_of_the_template() {
    let mut cluster = pipeline(1, "");
    set_tag(&cluster, "2.7.2");
    assert_eq!(
        restarts(&mut cluster, &format!("{FORWARD} --allow-downtime")),
        1
    );
    crash_on(&cluster, "2.7.3");
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.2");
    assert_refused(&mut cluster, UPGRADE, "version.no-downgrade");
    set_tag(&cluster, "2.7.2");
    assert_eq!(restarts(&mut cluster, UPGRADE), 1);
}

#[test]
fn a_cure_that_has_failed_on_a_new_version_can_be_reverted() {
    let mut cluster = crashing(1, "2.7.2", &["prod-0"], "");
    crash_on(&cluster, "2.7.3");
    assert_eq!(cluster.paste(FORWARD), Ended::With(ExitCode::HaltedAtRisk));
    set_tag(&cluster, "2.6.2");
    assert_eq!(restarts(&mut cluster, TIMER), 1);
    assert_eq!(cluster.record(), None);
}

#[test]
fn a_revert_is_refused_once_the_new_version_has_failed_as_leader() {
    let mut cluster = pipeline(1, "");
    let image = set_tag(&cluster, "2.7.2");
    let now = cluster.world.lock().now();
    cluster.world.lock().servers.fail_setups(&image, now);
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.2");
    assert_refused(&mut cluster, TIMER, "version.no-downgrade");
    let remedy = cluster.finding("version.no-downgrade").remedy;
    assert!(
        remedy.as_ref().is_some_and(|it| it.contains("restore")),
        "{remedy:?}"
    );
    set_tag(&cluster, "2.7.3");
    assert_eq!(restarts(&mut cluster, TIMER), 1);
}

#[test]
fn a_patch_that_has_failed_as_leader_can_be_reverted() {
    let mut cluster = pipeline(1, "");
    let image = set_tag(&cluster, "2.6.3");
    let now = cluster.world.lock().now();
    cluster.world.lock().servers.fail_setups(&image, now);
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.2");
    assert_eq!(restarts(&mut cluster, TIMER), 1);
}

#[test]
fn a_second_cure_knows_that_the_new_version_has_led() {
    let mut cluster = pipeline(1, "");
    let image = set_tag(&cluster, "2.7.2");
    let now = cluster.world.lock().now();
    cluster.world.lock().servers.fail_setups(&image, now);
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    crash_on(&cluster, "2.7.3");
    assert_eq!(cluster.paste(TIMER), Ended::With(ExitCode::HaltedAtRisk));
    set_tag(&cluster, "2.6.2");
    assert_eq!(cluster.paste(TIMER), REFUSED, "{}", cluster.report());
    let remedy = cluster.finding("version.no-downgrade").remedy;
    assert!(
        remedy.as_ref().is_some_and(|it| it.contains("restore")),
        "{remedy:?}"
    );
}

#[test]
fn an_accepted_version_that_the_pod_has_needs_no_snapshot_on_a_guess() {
    let mut cluster = pipeline(1, "");
    set_tag(&cluster, "2.7.2");
    assert_eq!(
        restarts(&mut cluster, &format!("{FORWARD} --allow-downtime")),
        1
    );
    crash_on(&cluster, "2.7.3");
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.7.2");
    let line = format!("{UPGRADE} --accept-one-way=2.7 --dry-run");
    assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());
}

#[test]
fn unsealing_into_an_irreversible_upgrade_gets_a_warning_and_can_be_reverted() {
    let mut cluster = super::everyday::with_printed_role(Cluster::new(
        "name: keys\nto: 2.6.2\ncluster: { strategy: chart, replicas: 1, leader: 0, keysAfter: \
         10m }",
    ));
    set_tag(&cluster, "2.7.2");
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    let problems = cluster.status_report(&mut None).assessment.problems;
    assert!(
        problems.iter().any(|it| it
            .message
            .contains("makes the irreversible upgrade from 2.6.2")),
        "{problems:#?}"
    );
    assert_eq!(cluster.paste(TIMER), REFUSED);
    let error = cluster.result().error.expect("an error");
    assert!(error.message.contains("irreversible"), "{error:?}");

    set_tag(&cluster, "2.6.2");
    let before = cluster.uids();
    assert_eq!(
        cluster.paste(TIMER),
        Ended::With(ExitCode::HaltedAtRisk),
        "{}",
        cluster.report()
    );
    assert_eq!(
        cluster.result().halt.map(|it| it.reason),
        Some(HaltReason::Sealed)
    );
    assert_eq!(cluster.replaced_since(&before), 1);
    cluster.wait(Duration::from_mins(11));
    assert_eq!(restarts(&mut cluster, TIMER), 0);
    assert_eq!(cluster.record(), None);
}

#[test]
fn a_pod_is_not_cured_if_its_replacement_cannot_be_created() {
    let mut cluster = crashing(1, "2.6.3", &["prod-0"], "");
    set_tag(&cluster, "2.6.2");
    let root = json!({ "runAsNonRoot": true, "runAsUser": 0 });
    let template = json!({ "spec": { "template": { "spec": { "securityContext": root } } } });
    cluster.edit(Kind::StatefulSet, "prod", template);
    assert_refused(&mut cluster, TIMER, "workload.replacement");
}

#[test]
fn a_check_that_stops_the_rest_of_a_change_stops_its_cure() {
    let mut cluster = crashing(3, "2.6.3", &["prod-1"], "");
    cluster
        .world
        .lock()
        .servers
        .mount("sys/auth", "corp/", "ldap");
    set_tag(&cluster, "2.7.2");
    assert_eq!(cluster.paste(&format!("{FORWARD} --dry-run")), REFUSED);
    assert_refused(&mut cluster, FORWARD, "version.removed-plugins");
}

#[test]
fn a_standby_that_has_restarted_into_a_newer_version_returns_to_the_leaders() {
    let mut cluster = pipeline(3, "");
    set_tag(&cluster, "2.7.2");
    restart(&cluster, "prod-1");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.2");
    assert_eq!(restarts(&mut cluster, TIMER), 1);
}

#[test]
fn a_cure_does_not_give_a_reverted_version_its_quorum() {
    let mut cluster = crashing(2, "2.6.3", &["prod-1"], "");
    set_tag(&cluster, "2.7.2");
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.2");
    let before = cluster.uids();
    assert_eq!(cluster.paste(TIMER), REFUSED, "{}", cluster.report());
    let steps = cluster.refusal.clone().expect("an error").next_steps;
    let delete = steps[0].command.as_ref().expect("a command").to_string();
    assert_eq!(
        (delete.as_str(), cluster.uids()),
        ("kubectl -n vault delete pod prod-0", before)
    );
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    assert_eq!(restarts(&mut cluster, TIMER), 1);
}

#[test]
fn a_cured_server_must_be_a_voter() {
    let mut cluster = crashing(3, "2.6.3", &["prod-1"], "");
    let now = cluster.world.lock().now();
    cluster.world.lock().servers.remove_member("prod-1", now);
    set_tag(&cluster, "2.6.2");
    assert_eq!(
        cluster.paste(UPGRADE),
        Ended::With(ExitCode::Halted),
        "{}",
        cluster.report()
    );
    assert_eq!(
        cluster.result().halt.map(|it| it.reason),
        Some(HaltReason::NotVoter)
    );
}

#[test]
fn a_cure_and_the_rest_of_its_change_share_one_snapshot() {
    let mut cluster = crashing(3, "2.6.3", &["prod-1"], "");
    let directory = Scratch::new();
    set_tag(&cluster, "2.7.2");
    let line = format!(
        "{UPGRADE} --accept-one-way --snapshot {}/prod.snap",
        directory.0.display()
    );
    assert_eq!(restarts(&mut cluster, &line), 3);
    let result = cluster.result();
    assert_eq!(
        (result.pods.len(), result.snapshot.is_some()),
        (3, true),
        "{result:?}"
    );
    assert!(directory.0.read_dir().expect("the directory").count() <= 1);
}

/// Kills a cure before and after each of its writes, and repeats the command.
fn sweep(replicas: u32, pods: &[&str], (tag, replaced): (&str, usize), step: usize) {
    for (write, side) in (1..)
        .flat_map(|it| [(it, Side::Before), (it, Side::After)])
        .step_by(step)
    {
        let mut cluster = crashing(replicas, "2.7.2", pods, "");
        set_tag(&cluster, tag);
        let before = cluster.uids();
        let line = format!("{TIMER} --allow-downtime");
        let earlier = cluster.world.lock().crash.writes();
        cluster.world.lock().crash.strike_at(CrashPoint {
            write: earlier + write,
            side,
        });
        let ended = cluster.paste(&line);
        if ended == DONE {
            return assert!(write > 5, "the cure has only {write} writes");
        }
        assert_eq!(ended, KILLED, "{write} {side:?}: {}", cluster.report());
        assert_eq!(
            cluster.paste(&line),
            DONE,
            "{write} {side:?}: {}",
            cluster.report()
        );
        let state = (
            cluster.replaced_since(&before),
            cluster.record(),
            has_helper(&cluster),
        );
        assert_eq!(state, (replaced, None, false), "{write} {side:?}");
        assert_eq!(
            cluster.status_report(&mut None).assessment.problems,
            [],
            "{write} {side:?}"
        );
    }
}

#[test]
fn a_killed_cure_is_finished_by_the_same_command() {
    sweep(1, &["prod-0"], ("2.6.2", 1), 7);
}

#[test]
#[ignore = "long"]
fn a_cure_is_finished_after_a_kill_at_every_write() {
    sweep(1, &["prod-0"], ("2.6.2", 1), 1);
    sweep(3, &["prod-2", "prod-1"], ("2.6.2", 2), 1);
    sweep(3, &["prod-1"], ("2.6.3", 3), 1);
}

#[test]
fn the_next_command_removes_the_helper_of_a_killed_cure() {
    let mut cluster = crashing(1, "2.6.3", &["prod-0"], "");
    set_tag(&cluster, "2.6.2");
    cluster.meanwhile = Some(Box::new(|world| {
        let has_helper = world.kubernetes.objects(Kind::Pod, "vault").count() > 1;
        if has_helper {
            world.crash.strike_at_next_write(Side::Before);
        }
        has_helper
    }));
    assert_eq!(cluster.paste(TIMER), KILLED);
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    assert!(has_helper(&cluster));
    assert_eq!(
        (restarts(&mut cluster, TIMER), has_helper(&cluster)),
        (0, false)
    );
}

#[test]
fn a_server_that_a_person_has_sealed_is_not_replaced() {
    let mut cluster = installed(1, "");
    let now = cluster.world.lock().now();
    cluster
        .world
        .lock()
        .servers
        .keep_sealed("prod-0", true, now);
    restart(&cluster, "prod-0");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.3");
    assert_refused(
        &mut cluster,
        &format!("{TIMER} --allow-downtime"),
        "bao.unsealed",
    );
}
