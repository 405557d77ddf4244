//! Tests recovery from an outage: a 2.7 server led while baoctl was down, and all pods now run 2.6
//! again, so none can lead.

use std::{env, fs, process, time::Duration};

use serde_json::json;

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE, KILLED, REFUSED},
};
use crate::{
    model::run::halt::HaltReason,
    sim::kubernetes::{Key, Kind},
};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way";
const ROLLBACK: &str = "baoctl upgrade rollback prod -n vault";

/// The scenario's YAML without the `name` field. Its faults kill baoctl and cause the outage.
const OUTAGE: &str = "cluster: { leader: 2 }
to: 2.7.2
faults:
  - when: { event: nodeUnsealed, pod: prod-1 }
    what: { slowReplication: { on: prod-0, for: 60s } }
  - when: { event: podReady, pod: prod-1 }
    what: { crash: { away: 90s } }
  - when: { event: podReady, pod: prod-1, after: 5s }
    what: { freezeNode: { on: prod-2, for: 30s } }
  - when: { event: podReady, pod: prod-1, after: 50s }
    what: { drain: { on: prod-1 } }
";

pub(super) fn leaderless(flags: &str) -> Cluster {
    let mut cluster = Cluster::new(&format!("name: leaderless\n{OUTAGE}"));
    assert_eq!(cluster.paste(&format!("{UPGRADE} {flags}")), KILLED);
    cluster.wait(Duration::from_secs(90));
    assert_eq!(cluster.status().health.expect("health").leader, None);
    cluster
}

#[track_caller]
fn assert_upgrades(cluster: &mut Cluster, line: &str) {
    let ended = cluster.paste(line);
    assert_eq!(ended, DONE, "{line}: {}", cluster.report());
    assert_eq!(cluster.status().current_version.as_deref(), Some("2.7.2"));
}

#[test]
#[ignore = "long"]
fn a_rollback_is_refused_with_a_command_that_ends_the_outage() {
    on_a_thread(|| {
        for flags in ["", "--until-point-of-no-return"] {
            let mut cluster = leaderless(&format!("--allow-no-snapshot {flags}"));
            assert_eq!(cluster.paste(ROLLBACK), REFUSED, "{}", cluster.report());
            let steps = cluster.finding("version.no-downgrade").next_steps;
            let forward = steps[0].command.as_ref().expect("a command");
            assert_upgrades(&mut cluster, &forward.to_string());
            assert_eq!(cluster.violations(), []);
        }
    });
}

#[test]
#[ignore = "long"]
fn a_rollback_early_in_the_outage_halts_and_suggests_finishing_the_upgrade() {
    on_a_thread(|| {
        // Preflight refuses the rollback, except for the moment in which no log shows the cause.
        let halted = (48_000..56_000).step_by(250).find_map(|millis| {
            let mut cluster = Cluster::new(&format!("name: early\n{OUTAGE}"));
            let line = format!("{UPGRADE} --allow-no-snapshot");
            assert_eq!(cluster.paste(&line), KILLED);
            cluster.wait(Duration::from_millis(millis));
            cluster.paste(ROLLBACK);
            Some((cluster.result().halt?, cluster))
        });
        let (halt, mut cluster) = halted.expect("a halt");
        assert_eq!(halt.reason, HaltReason::BeyondTheDoor, "{halt:?}");
        let forward = halt.next_steps.iter().find_map(|it| it.command.as_ref());
        assert_upgrades(&mut cluster, &forward.expect("a command").to_string());
        assert_eq!(cluster.violations(), []);
    });
}

#[test]
#[ignore = "long"]
fn a_rollback_that_an_earlier_release_started_can_be_reversed() {
    on_a_thread(|| {
        for order in ["leader-last", "reverse-ordinal"] {
            let mut cluster = leaderless("--allow-no-snapshot");
            let mut record = cluster.record().expect("a record");
            let image = record["fromImage"].clone();
            record["order"] = json!(order);
            record["abandoned"] = json!("2.7.2");
            record["target"]["version"] = json!("2.6.2");
            record["target"]["image"] = image.clone();
            cluster.set_record(&record);
            let spec = json!({ "spec": { "version": "2.6.2", "image": image } });
            cluster.patch((Kind::OpenBaoCluster, "prod"), spec, "baoctl");
            let status = json!({ "status": { "upgrade": { "targetVersion": "2.6.2" } } });
            cluster.patch((Kind::OpenBaoCluster, "prod"), status, "baoctl");
            let set = Key::new(Kind::StatefulSet, "vault", "prod");
            let set = cluster.world.lock().kubernetes.object(&set).cloned();
            let mut template = set.expect("the StatefulSet")["spec"]["template"].take();
            template["spec"]["containers"][0]["image"] = image;
            let spec = json!({ "spec": { "template": template } });
            cluster.patch((Kind::StatefulSet, "prod"), spec, "baoctl");
            assert_upgrades(&mut cluster, UPGRADE);
        }
    });
}

#[test]
fn a_repeated_command_ends_the_outage_and_keeps_the_snapshot() {
    on_a_thread(|| {
        let file = env::temp_dir().join(format!("baoctl-leaderless-{}.snap", process::id()));
        let flags = format!("--snapshot {} --force", file.display());
        let mut cluster = leaderless(&flags);
        let mut record = cluster.record().expect("a record");
        record["snapshot"]["at"] = json!("2026-01-01T00:00:00Z");
        cluster.set_record(&record);
        let before = fs::read(&file).expect("a snapshot");
        assert_upgrades(&mut cluster, &format!("{UPGRADE} {flags}"));
        let after = fs::read(&file).expect("a snapshot");
        fs::remove_file(&file).expect("removed");
        assert!(before == after, "the snapshot was overwritten");
        let kept = cluster.result().snapshot.expect("a snapshot");
        assert_eq!(kept.sha256, record["snapshot"]["sha256"]);
    });
}

#[test]
fn an_old_snapshot_is_refreshed_into_another_file_under_the_old_leader() {
    on_a_thread(|| {
        let file = env::temp_dir().join(format!("baoctl-refreshed-{}.snap", process::id()));
        let line = format!("{UPGRADE} --snapshot {} --force", file.display());
        let mut cluster = Cluster::new(
            "name: refreshed\nto: 2.7.2\nfaults: [{ when: { event: podDone }, what: { crash: {} } \
             }]\n",
        );
        assert_eq!(cluster.paste(&line), KILLED);
        cluster.wait(Duration::from_secs(3700));
        let before = fs::read(&file).expect("a snapshot");
        assert_upgrades(&mut cluster, &line);
        let after = fs::read(&file).expect("a snapshot");
        fs::remove_file(&file).expect("removed");
        assert!(before == after, "the snapshot was overwritten");
        let refreshed = cluster.result().snapshot.expect("a snapshot").file;
        assert_eq!(refreshed, format!("{}.2", file.display()));
        fs::remove_file(refreshed).expect("the second file");
    });
}

#[test]
fn no_rollback_is_suggested_and_the_point_of_no_return_is_not_planned_again() {
    on_a_thread(|| {
        let mut cluster = leaderless("--allow-no-snapshot");
        let mut record = cluster.record().expect("a record");
        record["tookOver"] = json!(true);
        cluster.set_record(&record);
        assert_eq!(cluster.status().next, ["baoctl resume prod -n vault"]);
        assert_eq!(cluster.plan(UPGRADE).point_of_no_return, None);
    });
}

#[test]
fn a_snapshot_that_the_new_version_wrote_is_not_offered_for_a_restore() {
    on_a_thread(|| {
        let file = env::temp_dir().join(format!("baoctl-late-{}.snap", process::id()));
        let mut cluster = Cluster::new(
            "name: late\nto: 2.7.2\nfaults:\n- { when: { event: pointOfNoReturn }, what: { crash: \
             {} } }\n- { when: { event: snapshotVerified, after: 1s }, what: { crash: {} } }\n",
        );
        let line = format!("{UPGRADE} --allow-no-snapshot");
        assert_eq!(cluster.paste(&line), KILLED);
        let flags = format!("--snapshot {}", file.display());
        assert_eq!(cluster.resume(&flags), KILLED);
        fs::remove_file(&file).expect("a snapshot");
        let record = cluster.record().expect("a record");
        assert_eq!(record["snapshot"]["version"], "2.7.2");
        assert_eq!(cluster.paste(ROLLBACK), REFUSED);
        let advice = format!("{:?}", cluster.finding("version.no-downgrade").next_steps);
        assert!(advice.contains("one of your own backups"), "{advice}");
    });
}

#[test]
fn a_resume_warns_if_it_drops_a_requested_snapshot() {
    on_a_thread(|| {
        let file = env::temp_dir().join(format!("baoctl-dropped-{}.snap", process::id()));
        let mut cluster = Cluster::new(
            "name: dropped\nto: 2.7.2\nfaults: [{ when: { event: podDone }, what: { crash: {} } \
             }]\n",
        );
        let line = format!("{UPGRADE} --snapshot {}", file.display());
        assert_eq!(cluster.paste(&line), KILLED);
        fs::remove_file(&file).expect("a snapshot");
        let mut record = cluster.record().expect("a record");
        record["snapshotWanted"] = json!("newer.snap");
        cluster.set_record(&record);
        assert_eq!(cluster.resume(""), DONE, "{}", cluster.report());
        let message = cluster.finding("backup.snapshot").message;
        assert!(
            message.contains("by 2.6.2; the newer snapshot newer.snap"),
            "{message}"
        );
    });
}

#[test]
fn force_does_not_overwrite_a_snapshot_that_is_missing_from_the_run_record() {
    on_a_thread(|| {
        let file = env::temp_dir().join(format!("baoctl-unrecorded-{}.snap", process::id()));
        let flags = format!("--snapshot {} --force", file.display());
        let mut cluster = leaderless(&flags);
        let mut record = cluster.record().expect("a record");
        record["snapshot"].take();
        cluster.set_record(&record);
        let before = fs::read(&file).expect("a snapshot");
        assert_upgrades(&mut cluster, &format!("{UPGRADE} {flags}"));
        let after = fs::read(&file).expect("a snapshot");
        fs::remove_file(&file).expect("removed");
        fs::remove_file(format!("{}.2", file.display())).expect("the second file");
        assert!(before == after, "the snapshot was overwritten");
        let warning = cluster.finding("backup.snapshot").message;
        assert!(warning.ends_with("2.6.2 cannot restore it"), "{warning}");
    });
}
