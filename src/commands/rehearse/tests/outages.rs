//! Tests that baoctl recovers automatically from outages that its own steps cause.

use std::time::Duration;

use super::cluster::{Cluster, DONE, KILLED};
use crate::{
    commands::rehearse::{
        AFTERMATH,
        command_line::{Purpose, command_line},
    },
    model::run::halt::HaltReason,
    sim::oracle::Ending,
};

const EVICTING: &str = "evicting the pod";

/// A download on the leader blocks its step-down for 25 minutes.
fn blocked(shape: &str, rest: &str, faults: &str) -> Cluster {
    Cluster::new(&format!(
        "name: {shape:?}
cluster: {{ {shape} }}
{rest}
faults:
  - when: {{ event: podDone }}
    what: {{ holdDownload: {{ on: leader, for: 1500s }} }}
{faults}"
    ))
}

fn warned(cluster: &Cluster, text: &str) -> bool {
    let warnings = cluster.result().warnings;
    warnings.iter().any(|warning| warning.contains(text))
}

/// Checks the invariants of a finished run, and returns the longest time without a write.
#[track_caller]
fn longest_gap(cluster: &Cluster) -> Duration {
    let mut world = cluster.world.lock();
    world.ended(Ending::Clean, true);
    let verdict = world.settle(AFTERMATH, true);
    assert_eq!(verdict.violations, [], "{}", cluster.scenario.name);
    Duration::from_millis(verdict.longest_gap_ms)
}

#[test]
#[ignore = "long"]
fn service_returns_within_90_seconds_of_a_hung_step_down() {
    for (shape, rest) in [
        ("leader: 0", "to: 2.7.2"),
        ("leader: 2, lock: since0.4, operator: since0.4", "to: 2.7.2"),
        ("version: 2.7.1, replicas: 5", "to: 2.7.2"),
        ("strategy: chart, keysAfter: 40s", "to: 2.7.2"),
        ("strategy: chart", "to: 2.7.2"),
        ("leader: 1", "to: 2.6.2\nrestart: true"),
    ] {
        let mut cluster = blocked(shape, rest, "");
        assert_eq!(
            cluster.start(Purpose::Upgrade),
            DONE,
            "{shape}: {:#?}",
            cluster.result()
        );
        assert!(warned(&cluster, EVICTING), "{shape}");
        let gap = longest_gap(&cluster);
        assert!(gap < Duration::from_secs(90), "{shape}: {gap:?}");
    }
}

#[test]
fn a_hung_blue_leader_is_evicted_at_the_cutover() {
    let mut cluster = Cluster::new(
        "name: blue/green
cluster: { strategy: blueGreen }
to: 2.7.2
faults:
  - when: { after: 20s }
    what: { holdDownload: { on: leader, for: 1500s } }",
    );
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        DONE,
        "{:#?}",
        cluster.result()
    );
    assert!(warned(&cluster, EVICTING));
    assert!(longest_gap(&cluster) < Duration::from_secs(90));
}

#[test]
#[ignore = "long"]
fn a_longer_step_down_timeout_avoids_evicting_a_leader_blocked_by_a_download() {
    let mut cluster = blocked("leader: 0", "to: 2.7.2", "");
    let mut words = command_line(&cluster.scenario, Purpose::Upgrade);
    words.push("--step-down-timeout=1h".to_owned());
    assert_eq!(cluster.run(words), DONE);
    assert!(!warned(&cluster, EVICTING));
}

#[test]
#[ignore = "long"]
fn a_hung_leader_is_not_evicted_in_a_two_voter_cluster() {
    let mut cluster = blocked("replicas: 2", "to: 2.7.2", "");
    let mut words = command_line(&cluster.scenario, Purpose::Upgrade);
    words.retain(|word| word != "--allow-downtime");
    words.push("--allow-downtime".to_owned());
    cluster.run(words);
    assert!(!warned(&cluster, EVICTING), "{:#?}", cluster.result());
    assert_eq!(cluster.result().exit_code.number(), 0);
}

#[test]
fn a_halt_suggests_no_pod_deletion_while_a_claim_is_being_deleted() {
    let crash = "  - when: { event: warning }\n    what: { crash: { side: after } }";
    let mut cluster = blocked("leader: 0", "to: 2.7.2", crash);
    cluster.world.lock().servers.allow_mount_reads();
    assert_eq!(cluster.start(Purpose::Upgrade), KILLED);
    let mut world = cluster.world.lock();
    let now = world.now();
    world
        .kubernetes
        .delete_claim_in_use("vault", "data-prod-0", now);
    drop(world);
    cluster.resume("");
    let next = cluster.result().halt.expect("a halt").next.join("\n");
    assert!(
        next.contains("Stop no pod") && !next.contains("delete pod"),
        "{next}"
    );
}

/// The next process has no evidence that the other voters had caught up.
#[test]
fn a_run_that_is_killed_before_the_eviction_evicts_nothing_when_it_resumes() {
    let crash = "  - when: { event: warning }\n    what: { crash: { side: after } }";
    let mut cluster = blocked("leader: 0", "to: 2.7.2", crash);
    // Otherwise the first warning is about the mounts.
    cluster.world.lock().servers.allow_mount_reads();
    assert_eq!(cluster.start(Purpose::Upgrade), KILLED);
    cluster.resume("");
    let result = cluster.result();
    assert!(!warned(&cluster, EVICTING));
    let halt = result.halt.clone().unwrap_or_else(|| panic!("{result:#?}"));
    assert_eq!(halt.reason, HaltReason::NoLeader);
    assert!(
        halt.next.iter().any(|it| it.contains("delete pod prod-0")),
        "{halt:#?}"
    );
}

#[test]
fn a_cluster_in_which_no_old_voter_can_lead_recovers() {
    let example = include_str!("../../../../examples/none-can-lead.yaml");
    for shape in ["leader: 2", "leader: 2, lock: since0.4, operator: since0.4"] {
        let mut cluster = Cluster::new(&example.replace("leader: 2", shape));
        assert_eq!(
            cluster.start(Purpose::Upgrade),
            DONE,
            "{:#?}",
            cluster.result()
        );
        assert!(warned(&cluster, "upgrading prod-2"), "{shape}");
        let gap = longest_gap(&cluster);
        assert!(gap < Duration::from_secs(120), "{shape}: {gap:?}");
    }
}

#[test]
fn upgraded_non_voters_do_not_block_recovery_when_no_old_voter_can_lead() {
    let mut cluster = Cluster::new(
        "name: x
cluster: { leader: 2, replicas: 5 }
to: 2.7.2
faults:
  - { when: { write: 1 }, what: { demote: { on: prod-4 } } }
  - { when: { write: 2 }, what: { demote: { on: prod-3 } } }
  - when: { event: nodeUnsealed, pod: prod-1 }
    what: { slowReplication: { on: prod-0, for: 60s } }
  - { when: { event: podReady, pod: prod-1 }, what: { suspend: { for: 70s } } }
  - when: { event: podReady, pod: prod-1, after: 5s }
    what: { freezeNode: { on: prod-2, for: 30s } }
  - { when: { event: podReady, pod: prod-1, after: 50s }, what: { drain: { on: prod-1 } } }",
    );
    let ended = cluster.start(Purpose::Upgrade);
    assert_eq!(ended, DONE, "{}", cluster.report());
    assert!(warned(&cluster, "to restore service"));
}
