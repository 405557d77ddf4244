//! Tests of the cluster health assessment. The log fixtures come from real servers in the scenarios
//! of `tests/real/scenarios/unhealthy.py`.

mod clients;
mod cure;
mod maintenance;
mod raft;
mod uncertain;

use std::time::Duration;

use super::*;
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        fleet,
    },
    model::{
        advice::{evidence_line, next_step},
        chart::Chart,
        cluster::Manager,
        evidence::TestRead,
        exit_code::ExitCode,
        explanation::Cause,
        fact::Fact,
        kubernetes::workload::ContainerState,
        run::{halt::HaltReason, intent::Order},
        server::{
            connection_failure::ConnectionFailure,
            node::{Health, LeaderAnswer, UnsealKeys},
            raft::Peer,
        },
        version::Version,
    },
};

const AUDIT_FULL: &str = "2026-12-26T15:29:26.175Z [ERROR] audit: backend failed to log response: \
                          backend=disk/ error=\"write /openbao/data/audit.log: file already \
                          closed\"";

struct Case {
    world: Example,
    evidence: Evidence,
}

fn pod(ordinal: u32) -> PodName {
    PodName::of("prod", ordinal)
}

fn recorded(name: &str) -> Vec<String> {
    let folder = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/it/fixtures/unhealthy-logs"
    );
    let text = std::fs::read_to_string(format!("{folder}/{name}.log")).expect("a log");
    text.lines().map(|line| line.trim().to_owned()).collect()
}

impl Case {
    fn healthy() -> Self {
        Self {
            world: Example::three("2.6.2"),
            evidence: Evidence::unread(),
        }
    }

    fn health(&mut self, ordinal: u32) -> &mut Health {
        let Fact::Known(health) = &mut self.world.node(ordinal).health else {
            panic!("no response")
        };
        health
    }

    fn raft(&mut self, ordinal: u32) -> &mut LeaderAnswer {
        let Fact::Known(answer) = &mut self.world.node(ordinal).leader else {
            panic!("no response")
        };
        answer
    }

    fn peers(&mut self) -> &mut Vec<Peer> {
        let Fact::Known(list) = &mut self.world.observed.membership else {
            panic!("no list")
        };
        &mut list.peers
    }

    fn crashes(&mut self, ordinal: u32, log: Vec<String>) {
        *self.world.node(ordinal) = NodeView::unknown("connection refused");
        let crashed = &mut self.world.voters_mut().pods[ordinal as usize];
        (crashed.ready, crashed.container_ready) = (false, false);
        crashed.container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
        self.evidence.logs.insert(pod(ordinal), log);
    }

    fn moves_to_new_cluster(&mut self, ordinal: u32) {
        self.health(ordinal).cluster_id = Some("new".to_owned());
        self.raft(ordinal).applied_index = Some(32);
    }

    fn lists_pod_ips(&mut self) {
        for (peer, last) in self.peers().iter_mut().zip([10, 11, 99]) {
            peer.address = format!("10.244.0.{last}:8201");
        }
    }

    fn assessed(&self) -> Assessment {
        assess(&self.world.observed, &self.evidence)
    }

    /// The ids of the problems, and all of their text.
    fn problems(&self) -> (Vec<&'static str>, String) {
        let problems = self.assessed().problems;
        let text = |it: &Problem| {
            [
                vec![it.message.clone()],
                evidence_line::texts(&it.evidence),
                next_step::lines(&it.next_steps),
            ]
            .concat()
        };
        let lines: Vec<String> = problems.iter().flat_map(text).collect();
        (
            problems.iter().map(|it| it.id.name()).collect(),
            lines.join("\n"),
        )
    }

    #[track_caller]
    fn expect(&self, ids: &[&str], said: &[&str], unsaid: &[&str]) {
        let (found, text) = self.problems();
        assert_eq!(found, ids, "{text}");
        for words in said {
            assert!(text.contains(words), "{words} is not in:\n{text}");
        }
        for words in unsaid {
            assert!(!text.contains(words), "{words} is in:\n{text}");
        }
    }

    fn gate(&self) -> Result<(), ExitCode> {
        let version = "2.6.2".parse().expect("a version");
        let health = fleet::health(&self.world.observed, &self.evidence, &version);
        health.map(drop).map_err(|why| why.code)
    }
}

#[test]
fn a_missing_raft_directory_is_named_while_the_container_restarts() {
    let mut case = Case::healthy();
    let line = "previous: error initializing storage of type raft: open \
                /openbao/data/raft/node-id: no such file or directory";
    case.crashes(2, vec![line.to_owned()]);
    let restarted = &mut case.world.voters_mut().pods[2];
    (restarted.container, restarted.restarts) = (ContainerState::Running { since: None }, 1);
    case.expect(&["start-failing"], &["its storage cannot be opened"], &[]);
}

#[test]
fn a_healthy_cluster_has_no_problem() {
    let case = Case::healthy();
    case.expect(&[], &[], &[]);
    let roles: Vec<Role> = case.assessed().servers.iter().map(|it| it.role).collect();
    assert_eq!(roles, [Role::Leader, Role::Voter, Role::Voter]);
    assert_eq!(case.gate(), Ok(()));
}

fn two_volumes_lost() -> Case {
    let mut case = Case::healthy();
    case.moves_to_new_cluster(0);
    case.moves_to_new_cluster(1);
    case.raft(2).leader_address = None;
    case.peers().truncate(2);
    let lists = (0..3).map(|it| (pod(it), recorded(&format!("two-clusters-{it}"))));
    case.evidence.member_lists = lists.collect();
    case
}

#[test]
fn the_server_with_the_last_copy_of_the_data_is_named_and_no_deletion_is_suggested() {
    let case = two_volumes_lost();
    let said = [
        "the original data is on prod-2",
        "Do not delete or empty the volumes of prod-2",
    ];
    case.expect(
        &["several-clusters", "no-leader"],
        &said,
        &["kubectl", "repair member"],
    );
    let health = case.assessed().health;
    assert_eq!((health.leader, health.serving, health.voters), (None, 1, 3));
    assert_eq!(case.gate(), Err(ExitCode::HaltedAtRisk));
    assert!(cluster_ids::leader_for_token(&case.world.observed).is_err());
}

#[test]
fn a_longer_log_alone_does_not_make_a_cluster_the_original() {
    let mut without_logs = two_volumes_lost();
    without_logs.evidence = Evidence::unread();
    let mut busy = two_volumes_lost();
    busy.raft(0).applied_index = Some(5000);
    for case in [&without_logs, &busy] {
        let (ids, text) = case.problems();
        assert_eq!(ids[0], "several-clusters");
        assert!(
            text.contains("it is unknown whether") && !text.contains("repair member"),
            "{text}"
        );
    }
}

#[test]
fn a_server_that_initialized_itself_is_replaced_if_the_original_has_a_quorum() {
    let mut case = Case::healthy();
    case.world.lead(2);
    case.moves_to_new_cluster(0);
    case.raft(0).is_self = true;
    case.world.observed.membership = Fact::not_read("two leaders");
    let lists = [(0, 0), (1, 2), (2, 2)]
        .map(|(it, log)| (pod(it), recorded(&format!("two-clusters-{log}"))));
    case.evidence.member_lists = lists.into();
    case.evidence
        .member_lists
        .get_mut(&pod(0))
        .expect("a log")
        .retain(|line| !line.contains("prod-1"));
    case.expect(
        &["several-clusters"],
        &["on prod-1, prod-2", "repair member prod -n vault prod-0"],
        &["vault prod-1"],
    );
    let health = case.assessed().health;
    assert_eq!((health.leader, health.serving), (Some(pod(2)), 2));
}

#[test]
fn corrupt_data_is_quoted_and_replaced_only_while_a_quorum_has_the_data() {
    let mut case = Case::healthy();
    case.crashes(2, recorded("corrupt"));
    let said = [
        "panic: assertion failed",
        "repair member prod -n vault prod-2",
    ];
    case.expect(&["corrupt-data"], &said, &["image"]);
    case.crashes(1, recorded("corrupt"));
    let ids = ["no-leader", "corrupt-data", "corrupt-data"];
    case.expect(
        &ids,
        &["Do not delete its volume", "repair quorum"],
        &["repair member"],
    );
}

#[test]
fn a_volume_is_kept_unless_the_leader_is_known_to_have_its_data() {
    // The other two servers formed a new cluster, in which prod-2 was never a member.
    let mut survivor = two_volumes_lost();
    survivor.crashes(2, recorded("corrupt"));
    let said = [
        "first make sure that the leader has your data",
        "prod-2 --accept-data-loss",
    ];
    survivor.expect(&["corrupt-data"], &said, &["delete"]);
    let mut ahead = Case::healthy();
    ahead.peers().pop();
    ahead.raft(2).applied_index = Some(500);
    ahead.expect(&["removed"], &["Do not delete"], &["repair member"]);
}

#[test]
fn no_voter_is_removed_while_the_run_record_is_unreadable() {
    let mut case = Case::healthy();
    let green = Peer {
        id: "green-0".to_owned(),
        pod: None,
        ..case.peers()[1].clone()
    };
    case.peers().push(green);
    case.expect(&["voter-without-pod"], &["remove-peer green-0"], &[]);
    case.world.cluster().run = Fact::not_read("a newer format");
    case.expect(&["voter-without-pod"], &[], &["remove-peer"]);
}

#[test]
fn a_panic_outside_bbolt_is_not_reported_as_corrupt_data() {
    let mut case = Case::healthy();
    let log = recorded("corrupt").into_iter();
    case.crashes(
        2,
        log.map(|line| line.replacen("go.etcd.io/bbolt/internal", "main", 1))
            .collect(),
    );
    case.expect(
        &["start-failing"],
        &["panicked", "panic: "],
        &["repair member"],
    );
}

#[test]
fn a_crash_with_an_unknown_cause_quotes_the_distinct_errors() {
    let mut case = Case::healthy();
    let line = |second, text| format!("2026-12-26T14:00:0{second}.000Z {text}");
    let texts = [
        "[ERROR] core: odd",
        "[ERROR] core: odd",
        "[ERROR] core: once",
        "[INFO] a",
        "[INFO] b",
    ];
    case.crashes(
        2,
        (0..)
            .zip(texts)
            .map(|(second, text)| line(second, text))
            .collect(),
    );
    case.expect(
        &["start-failing"],
        &["core: odd", "core: once"],
        &["00.000Z", "pod: CrashLoopBackOff"],
    );
}

#[test]
fn a_voter_at_an_outdated_pod_ip_is_not_up() {
    let mut case = Case::healthy();
    case.lists_pod_ips();
    case.expect(
        &["stale-address"],
        &["10.244.0.99:8201", "clusterAddr"],
        &[],
    );
    assert_eq!(case.assessed().health.serving, 2);
    // Addresses of Services never match a pod.
    for (peer, last) in case.peers().iter_mut().zip(1..) {
        peer.address = format!("10.96.0.{last}:8201");
    }
    case.expect(&[], &[], &[]);
}

#[test]
fn a_lagging_standby_counts_as_up_only_if_its_applied_index_advances() {
    let mut case = Case::healthy();
    case.raft(2).applied_index = Some(90);
    case.evidence.applied_later.insert(pod(2), 91);
    case.expect(&[], &[], &[]);
    case.evidence.applied_later.insert(pod(2), 90);
    case.expect(&["not-replicating"], &["logs prod-0"], &["repair member"]);
    assert_eq!(case.assessed().health.serving, 2);
}

#[test]
fn a_removed_server_is_distinguished_from_a_non_voter() {
    let mut case = Case::healthy();
    case.peers()[2].voter = false;
    case.expect(&["non-voter"], &["promote"], &["repair member"]);
    case.peers().pop();
    case.expect(
        &["removed"],
        &["repair member prod -n vault prod-2"],
        &["remove-peer", "promote"],
    );
    // A Raft member that matches no pod could be prod-2 under another ID.
    let stranger = Peer {
        id: "a1".to_owned(),
        pod: None,
        ..case.peers()[1].clone()
    };
    case.peers().push(stranger);
    case.expect(&["voter-without-pod"], &[], &["repair member"]);
}

#[test]
fn a_run_does_not_wait_for_a_server_that_cannot_return() {
    type Fault = fn(&mut Case);
    let faults: [(Fault, HaltReason); 2] = [
        (|case| case.peers().truncate(2), HaltReason::NotVoter),
        (Case::lists_pod_ips, HaltReason::NotCaughtUp),
    ];
    for (fault, reason) in faults {
        let mut case = Case::healthy();
        case.world = Example::under_way("2.6.2", Order::LeaderLast);
        case.world.finish(2);
        fault(&mut case);
        case.world.voters_mut().pods[2].pod.uid = "restarted".to_owned();
        case.world.voters_mut().pods[2].ip = Some("10.244.0.12".to_owned());
        case.raft(2).applied_index = Some(1);
        for _ in 0..3 {
            case.world.pass(Duration::from_secs(3));
            case.world.decide();
        }
        let decision = case.world.decide();
        assert!(
            matches!(&decision, Decision::Halt(halt) if halt.reason == reason),
            "{decision:?}"
        );
    }
}

#[test]
fn a_full_audit_volume_fails_the_fleet_gate() {
    let mut case = Case::healthy();
    case.evidence
        .logs
        .insert(pod(2), vec![AUDIT_FULL.to_owned()]);
    case.evidence.reads.insert(pod(2), TestRead::Served);
    case.expect(&[], &[], &[]);
    case.evidence.reads.insert(
        pod(2),
        TestRead::Failed(Cause::INTERNAL_ERROR.because("status 500")),
    );
    case.expect(
        &["audit-failing"],
        &["backend=disk/", "volume is full"],
        &["8201"],
    );
    assert_eq!(case.gate(), Err(ExitCode::Halted));
}

#[test]
fn a_standby_is_reported_as_unable_to_lead_only_if_its_log_shows_a_cause() {
    let mut case = Case::healthy();
    case.evidence.reads.insert(pod(2), TestRead::Redirected);
    case.expect(&[], &[], &[]);
    case.evidence.logs.insert(pod(2), recorded("audit-setup"));
    case.expect(
        &["cannot-lead"],
        &["is a directory", "delete pod prod-2"],
        &["pvc"],
    );
}

#[test]
fn unsealing_is_not_suggested_if_a_static_seal_lacks_its_key() {
    let mut case = Case::healthy();
    case.health(2).sealed = true;
    case.evidence.logs.insert(pod(2), recorded("seal-key"));
    case.expect(
        &["seal-key-missing"],
        &["unknown key id for data: `1`"],
        &["operator unseal"],
    );
    case.health(2).keys = Some(UnsealKeys {
        given: 0,
        needed: 3,
    });
    case.expect(&["sealed"], &["operator unseal"], &["repair member"]);
}

#[test]
fn a_sealed_namespace_is_reported_with_its_unseal_command() {
    let mut case = Case::healthy();
    let namespace = |parent: &str, name: &str, is_sealed| NamespaceSeal {
        parent: parent.to_owned(),
        name: name.to_owned(),
        is_sealed,
    };
    case.evidence.namespaces.found = vec![
        namespace("", "open", false),
        namespace("open/", "bank", true),
    ];
    let unseal = "bao namespace unseal -namespace=open/ bank";
    case.expect(
        &["namespace-sealed"],
        &["unseal them: open/bank/", unseal],
        &["unseal open"],
    );
}

#[test]
fn a_server_that_was_removed_while_it_was_sealed_keeps_its_volume() {
    let mut case = Case::healthy();
    case.peers().pop();
    let health = case.health(2);
    (health.sealed, health.keys) = (
        true,
        Some(UnsealKeys {
            given: 0,
            needed: 2,
        }),
    );
    case.raft(2).applied_index = None;
    case.expect(
        &["removed"],
        &["was removed from Raft", "operator unseal"],
        &["repair member"],
    );
}

#[test]
fn no_quorum_recovery_is_suggested_while_the_seal_fails() {
    let suggests_recovery = |case: &Case| {
        let problems = assess(&case.world.observed, &case.evidence).problems;
        let mut commands = problems
            .iter()
            .flat_map(|it| &it.next_steps)
            .filter_map(|it| it.command.as_ref());
        commands.any(|it| it.args.contains(&"quorum".to_owned()))
    };
    for (line, expected) in [
        ("Error configuring seal \"awskms\": AccessDenied", false),
        ("error initializing storage: invalid database", true),
    ] {
        let mut case = Case::healthy();
        for ordinal in 0..2 {
            case.crashes(ordinal, vec![line.to_owned()]);
        }
        assert_eq!(suggests_recovery(&case), expected, "{line}");
    }

    let mut case = Case::healthy();
    for ordinal in 0..2 {
        *case.world.node(ordinal) = NodeView::unknown("timed out");
    }
    case.evidence.external_seal = Some("awskms".to_owned());
    case.evidence.logs.insert(
        pod(0),
        vec!["[INFO] core: post-unseal setup starting".to_owned()],
    );
    assert_eq!(
        assess(&case.world.observed, &case.evidence).problems[0].id,
        ProblemId::SealStalled
    );
    assert!(!suggests_recovery(&case));
}

#[test]
fn diverged_data_is_reported_only_if_the_leader_still_has_the_restore_marker() {
    let mut case = Case::healthy();
    case.evidence.repair = serde_json::from_value(serde_json::json!({
        "id": "1", "user": "ci", "startedAt": case.world.observed.at,
        "goal": { "kind": "restore", "sha256": "", "method": "running", "seal": "same" },
        "steps": [], "done": 0, "volumes": [],
        "marker": { "token": "t", "expires": case.world.observed.at },
    }))
    .expect("a record");
    let markers = |has: [bool; 3]| (0..3).map(pod).zip(has.map(Fact::Known)).collect();
    case.evidence.markers = markers([false, false, true]);
    case.expect(&[], &[], &[]);
    case.evidence.markers = markers([true, true, false]);
    case.expect(&["data-differs"], &["prod-2 serves", "repair cancel"], &[]);
}

#[test]
fn a_full_volume_is_reported_only_while_the_server_fails() {
    let line = "2026-12-27T19:00:00.000Z [ERROR] storage.raft: failed to append to logs: \
                error=\"write /openbao/data/raft/raft.db: no space left on device\"";
    let mut case = Case::healthy();
    case.evidence.logs.insert(pod(2), vec![line.to_owned()]);
    case.expect(&[], &[], &[]);
    case.raft(2).applied_index = Some(90);
    case.evidence.applied_later.insert(pod(2), 90);
    case.expect(
        &["volume-full"],
        &["raft.db", "Expand", "repair member"],
        &[],
    );
    case.crashes(1, vec![line.to_owned()]);
    case.expect(
        &["no-leader", "volume-full", "volume-full"],
        &["1 of 3 voters"],
        &["repair"],
    );
}

#[test]
fn servers_too_old_to_lead_get_upgrade_advice_instead_of_waiting_for_an_election() {
    let line = "2026-12-27T19:00:00.000Z [ERROR] core: post-unseal setup failed: failed to load \
                response wrapping policy: check-and-set parameter required";
    let mut case = Case::healthy();
    case.raft(0).is_self = false;
    case.health(0).standby = true;
    case.evidence.logs.insert(pod(0), vec![line.to_owned()]);
    case.expect(
        &["no-leader", "cannot-lead"],
        &["--to VERSION"],
        &["An election"],
    );
}

#[test]
fn a_later_post_unseal_setup_clears_a_standby_failure_but_not_a_leader_failure() {
    for (kind, expected) in [("read-only ", &[][..]), ("", &["cannot-lead"])] {
        let mut case = Case::healthy();
        case.evidence.reads.insert(pod(2), TestRead::Redirected);
        let log = vec![
            format!("[ERROR] core: {kind}post-unseal setup failed"),
            "[INFO] core: post-unseal setup complete".to_owned(),
        ];
        case.evidence.logs.insert(pod(2), log);
        case.expect(expected, &[], &[]);
    }
}

#[test]
fn a_recovered_single_voter_counts_as_leader_if_the_other_servers_are_blocked() {
    let list = "2026-12-27T19:00:00.000Z [INFO]  storage.raft: initial configuration: index=1 \
                servers=\"[{Suffrage:Voter ID:prod-0 Address:prod-0.prod:8201}]\"";
    let mut case = Case::healthy();
    case.world.observed.membership = Fact::not_read("no majority");
    case.evidence
        .member_lists
        .insert(pod(0), vec![list.to_owned()]);
    for ordinal in [1, 2] {
        case.crashes(
            ordinal,
            vec!["error initializing storage: open vault.db: is a directory".to_owned()],
        );
    }
    case.expect(
        &["blocked", "blocked"],
        &["repair member"],
        &["repair quorum"],
    );
    case.crashes(2, recorded("corrupt"));
    case.expect(
        &["no-leader", "corrupt-data", "blocked"],
        &[],
        &["repair member"],
    );
}

#[test]
fn both_clusters_get_the_same_treatment_if_the_original_is_unknown() {
    let mut case = two_volumes_lost();
    case.raft(0).applied_index = Some(5000);
    for server in case.assessed().servers {
        assert_eq!(server.condition, Some(ProblemId::SeveralClusters));
        assert_ne!(server.role, Role::Foreign);
    }
    let ways = next_step::lines(&ways_to_keep(&case.world.observed)).join("\n");
    for command in [
        "--survivor prod-2 --lost prod-0,prod-1",
        "repair member prod -n vault prod-2",
    ] {
        assert!(ways.contains(command), "{ways}");
    }
}

#[test]
fn one_command_reloads_every_expired_certificate() {
    let why = ConnectionFailure::ExpiredCertificate;
    let mut case = Case::healthy();
    for (ordinal, ids, pods) in [
        (2, &["certificate-expired"][..], "exec prod-2 -c openbao"),
        (
            1,
            &["no-leader", "certificate-expired"],
            "'prod-1 prod-2' kubectl",
        ),
        (
            0,
            &["certificate-expired"],
            "'prod-0 prod-1 prod-2' kubectl",
        ),
    ] {
        *case.world.node(ordinal) = NodeView::unknown(why);
        case.expect(ids, &["First renew", pods, "kill -HUP"], &["repair"]);
    }
    assert_eq!(case.assessed().problems[0].pods, [0, 1, 2].map(pod));
}

#[test]
fn old_servers_of_a_chart_cluster_get_a_newer_image_and_new_pods() {
    let line = "[ERROR] core: post-unseal setup failed: failed to load response wrapping policy: \
                check-and-set";
    let mut case = Case::healthy();
    case.world.cluster().manager = Manager::Chart(Chart {
        is_held: false,
        selector: String::new(),
        headless_service: String::new(),
        owner: None,
        mixed_tls: false,
    });
    case.world.claims(0, false);
    case.evidence.logs = [0, 1].map(|it| (pod(it), vec![line.to_owned()])).into();
    let ids = ["no-leader", "cannot-lead"];
    let set = "set image statefulset/prod openbao=";
    let delete = "delete pod prod-0 prod-1 prod-2";
    case.expect(&ids, &[set, delete], &[]);
    case.world.voters_mut().image = Some(image("2.7.2"));
    case.expect(&ids, &[delete], &[set]);
    case.health(2).version = Some(Version::new(2, 7, 2));
    case.expect(&ids, &["delete pod prod-0 prod-1"], &[delete]);

    for (partition, present, absent) in
        [(0, &[][..], &["OnDelete"][..]), (1000, &["OnDelete"], &[])]
    {
        case.world.voters_mut().strategy =
            crate::model::kubernetes::workload::UpdateStrategy::RollingUpdate {
                partition,
                max_unavailable_above_one: false,
            };
        case.expect(&ids, present, absent);
    }
}

#[test]
fn a_standby_is_ahead_only_if_the_leader_is_still_behind_it_afterwards() {
    let mut case = Case::healthy();
    let index = case.raft(0).committed_index.expect("an index");
    case.raft(2).applied_index = Some(index + 17);
    let examine = |case: &mut Case, end| {
        case.evidence.leader_behind = leadership::ahead_of(&case.world.observed, end);
    };
    examine(&mut case, index + 17);
    case.expect(&[], &[], &[]);
    // A halt assesses the same evidence again, after clients have written more.
    case.raft(2).applied_index = Some(index + 40);
    case.expect(&[], &[], &[]);
    examine(&mut case, index + 39);
    case.expect(&["ahead-of-leader"], &["prod-2 --accept-data-loss"], &[]);
    assert!(case.assessed().is_at_risk());
}

#[test]
fn an_election_that_keeps_failing_is_not_reported_as_new() {
    let mut case = Case::healthy();
    case.raft(0).is_self = false;
    case.health(0).standby = true;
    let now = case.world.observed.at;
    for (ages, said, unsaid) in [
        (&[300, 5][..], "just begun", "do not elect"),
        (&[35, 20, 5], "do not elect", "just begun"),
    ] {
        let line = |age| {
            let at = now - jiff::SignedDuration::from_secs(age);
            format!("{at} [WARN]  storage.raft: heartbeat timeout reached, starting election")
        };
        for ordinal in 0..3 {
            let log = ages.iter().copied().map(line).collect();
            case.evidence.logs.insert(pod(ordinal), log);
        }
        case.expect(&["no-leader"], &[said], &[unsaid]);
    }
}

#[test]
fn a_recovery_is_suggested_only_after_an_election_has_failed() {
    let mut case = Case::healthy();
    case.raft(0).is_self = false;
    case.health(0).standby = true;
    let corrupt = "error initializing storage of type raft: failed to create fsm: failed to open \
                   bolt file: invalid database";
    case.crashes(2, vec![corrupt.to_owned()]);
    let ids = ["no-leader", "corrupt-data"];
    case.expect(&ids, &["repair quorum"], &[]);
    let line = format!("{} [INFO]  core: vault is unsealed", case.world.observed.at);
    case.evidence.logs.insert(pod(0), vec![line]);
    case.expect(&ids, &["just begun"], &["repair quorum"]);
}
