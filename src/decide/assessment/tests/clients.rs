//! Tests of what clients and Kubernetes see: Services, requests, restarts and nodes.

use std::collections::{BTreeMap, BTreeSet};

use jiff::SignedDuration;

use super::*;
use crate::{
    decide::facts::members,
    model::{
        explanation::Cause,
        kubernetes::{
            kube_node::KubeNode,
            service::{ACTIVE_LABEL, Service},
            warning::Warning,
            workload::LastExit,
        },
    },
};

fn labels(is_active: Option<bool>) -> BTreeMap<String, String> {
    let active = is_active.map(|it| (ACTIVE_LABEL.to_owned(), it.to_string()));
    active
        .into_iter()
        .chain([("component".to_owned(), "server".to_owned())])
        .collect()
}

impl Case {
    /// Creates Services like the chart's, for pods with these values of the active label.
    fn route(&mut self, active: [bool; 3]) {
        let pods = &mut self.world.voters_mut().pods;
        for (pod, is_active) in pods.iter_mut().zip(active) {
            pod.labels = labels(Some(is_active)).into();
        }
        let services = [
            ("prod", None),
            ("main", None),
            ("active", Some(true)),
            ("standby", Some(false)),
        ]
        .map(|(name, wanted)| {
            let selected = pods
                .iter()
                .zip(active)
                .filter(|it| wanted.is_none_or(|wanted| wanted == it.1));
            Service {
                name: name.to_owned(),
                selector: labels(wanted),
                headless: name == "prod",
                publishes_not_ready: true,
                target_ports: [8200].into(),
                endpoints: selected.map(|it| it.0.pod.clone()).collect(),
            }
        });
        self.evidence.services = Fact::Known(services.into());
    }

    /// Adds a node in each of these zones, and puts the pods on the nodes with these indexes.
    fn place(&mut self, zones: &[&str], hosts: [usize; 3]) {
        self.evidence
            .nodes
            .extend(zones.iter().enumerate().map(|(index, zone)| KubeNode {
                name: format!("n{index}"),
                ready: true,
                cordoned: false,
                zone: Some((*zone).to_owned()),
                taints: BTreeSet::new(),
            }));
        self.evidence.nodes.is_complete = true;
        for (pod, host) in self.world.voters_mut().pods.iter_mut().zip(hosts) {
            pod.node = Some(format!("n{host}"));
        }
    }

    fn loses_last_node(&mut self) {
        self.world.silent(2);
        self.world.voters_mut().pods[2].ready = false;
        if let Some(node) = self.evidence.nodes.by_name.get_mut("n2") {
            node.ready = false;
        }
    }
}

#[test]
fn a_lost_leader_leaves_every_service_before_anything_else() {
    let mut case = Case::healthy();
    case.route([true, false, false]);
    case.expect(&[], &[], &[]);
    case.route([true, false, true]);
    case.world.silent(2);
    let label = "label pod prod-2 openbao-active=false";
    case.expect(
        &["unavailable", "wrong-label"],
        &[label],
        &["patch service"],
    );
    case.loses_last_node();
    case.expect(
        &["dead-endpoint", "node-lost"],
        &["Service main, active", label, "patch service main standby"],
        &[],
    );
}

#[test]
fn a_pod_that_refuses_clients_gets_only_a_note() {
    let mut case = Case::healthy();
    case.route([true, false, false]);
    case.health(2).sealed = true;
    case.expect(&["sealed"], &[], &[]);
    assert!(
        case.assessed()
            .notes
            .iter()
            .any(|it| it.ends_with("prod-2 through Service main, standby"))
    );
}

#[test]
fn the_headless_service_is_needed_only_if_raft_uses_its_names() {
    let mut case = Case::healthy();
    case.evidence.services = Fact::Known(Vec::new());
    case.expect(&["service-missing"], &["prod does not exist"], &[]);
    for peer in case.peers() {
        peer.address = format!("{}.example.com:8201", peer.id);
    }
    case.expect(&[], &[], &[]);
}

#[test]
fn a_leader_that_hangs_is_restarted_only_if_the_others_have_a_quorum() {
    let mut case = Case::healthy();
    case.evidence
        .reads
        .insert(pod(0), TestRead::Failed("no response".into()));
    case.expect(&[], &[], &[]);
    case.evidence.reads.insert(pod(0), TestRead::Hung);
    case.expect(&["requests-hang"], &["delete pod prod-0"], &[]);
    case.world.silent(2);
    case.expect(&["requests-hang", "unavailable"], &[], &["delete pod"]);
}

#[test]
fn a_container_keeps_restarting_only_if_its_last_stop_may_repeat() {
    for (count, code, ran, runs, has_event, cause) in [
        (2, 0, 70, 30, true, Some("liveness probe (GET /healthz)")),
        (3, 2, 70, 30, false, Some("exits with code 2")),
        (1, 0, 70, 30, true, None),
        (5, 0, 70, 600, true, None),
        (5, 0, 86_400, 30, true, None),
        (5, 1, 30, 10, false, None),
        (5, 2, 1, 1, false, None),
    ] {
        let mut case = Case::healthy();
        let ended = case.world.observed.at - SignedDuration::from_secs(runs);
        let exit = LastExit {
            container: "openbao".to_owned(),
            is_server: true,
            count,
            code,
            is_out_of_memory: false,
            started: ended - SignedDuration::from_secs(ran),
            ended,
            running_since: Some(ended),
            probe: Some("GET /healthz".to_owned()),
        };
        case.world.voters_mut().pods[1].exits.push(exit);
        let event = Warning {
            reason: "Unhealthy".to_owned(),
            message: "Liveness probe failed".to_owned(),
            last_seen: Some(ended),
        };
        case.evidence
            .warnings
            .insert(pod(1), Vec::from_iter(has_event.then_some(event)));
        case.expect(
            cause.map(|_| "restarting").as_slice(),
            cause.as_slice(),
            &[],
        );
    }
}

#[test]
fn a_server_in_a_seal_migration_is_not_told_to_restart() {
    let mut case = Case::healthy();
    case.health(2).sealed = true;
    case.evidence.seal_migrations.insert(pod(2), true);
    case.expect(&["seal-migration"], &["unseal -migrate"], &["delete pod"]);
    case.world.node(2).health = Fact::not_read("status 500");
    case.expect(&["seal-migration"], &["restart no server"], &["-migrate"]);
}

#[test]
fn a_standby_that_has_caught_up_but_names_a_former_leader_has_other_data() {
    let mut case = Case::healthy();
    let agreeing = case.raft(2).clone();
    case.world.names_leader(2, 1);
    assert_eq!(leadership::dissenters(&case.world.observed), [pod(2)]);
    let dissenting = case.raft(2).clone();
    let behind = LeaderAnswer {
        applied_index: Some(90),
        ..dissenting.clone()
    };
    for (later, ids) in [
        (agreeing, &[][..]),
        (behind, &[]),
        (dissenting, &["ahead-of-leader"]),
    ] {
        case.evidence.named_later.insert(pod(2), later);
        case.expect(ids, &[], &[]);
    }
}

#[test]
fn members_without_a_pod_name_are_found_by_their_ip() {
    for (addresses, serving) in [([10, 11, 12], 3), ([10, 11, 99], 2), ([10, 98, 99], 1)] {
        let mut case = Case::healthy();
        for (peer, last) in case.peers().iter_mut().zip(addresses) {
            (peer.pod, peer.address) = (None, format!("10.244.0.{last}:8201"));
        }
        members::match_by_ip(&mut case.world.observed);
        let assessment = case.assessed();
        assert_eq!(assessment.health.serving, serving);
        assert_eq!(
            assessment.problem(ProblemId::StaleAddress).is_some(),
            serving == 2
        );
    }
}

#[test]
fn a_majority_in_one_place_is_noted_only_if_there_is_another() {
    for (zones, hosts, expected) in [
        (&["a"][..], [0, 0, 0], None),
        (&["a", "a"], [0, 0, 0], Some("node n0 has 3 of 3 voters")),
        (&["a", "a", "a"], [0, 1, 2], None),
        (
            &["a", "b", "b"],
            [0, 1, 2],
            Some("zone b has 2 of 3 voters"),
        ),
        (&["a", "b", "c"], [0, 1, 2], None),
    ] {
        let mut case = Case::healthy();
        case.place(zones, hosts);
        let notes = case.assessed().notes;
        assert_eq!(
            notes.iter().find_map(|it| Some(it.split_once(", so")?.0)),
            expected
        );
    }
}

#[test]
fn a_remedy_asks_for_another_node_unless_one_is_free() {
    for (nodes, needs_own_node, is_asked) in [(3, true, true), (4, true, false), (3, false, false)]
    {
        let mut case = Case::healthy();
        case.place(&vec!["a"; nodes], [0, 1, 2]);
        case.world.voters_mut().pods[2].needs_own_node = needs_own_node;
        case.loses_last_node();
        assert_eq!(case.problems().1.contains("add a node first"), is_asked);
    }
}

#[test]
fn a_failing_audit_device_is_an_outage_only_on_the_leader() {
    for ordinal in [0, 1] {
        let mut case = Case::healthy();
        case.evidence.reads.insert(
            pod(ordinal),
            TestRead::Failed(Cause::INTERNAL_ERROR.because("status 500")),
        );
        case.evidence
            .logs
            .insert(pod(ordinal), vec![AUDIT_FULL.to_owned()]);
        case.expect(&["audit-failing"], &[], &[]);
        assert_eq!(case.assessed().is_at_risk(), ordinal == 0);
    }
}

#[test]
fn a_server_that_waits_for_its_keys_shows_that_it_ran_out_of_memory() {
    let mut case = Case::healthy();
    case.health(2).sealed = true;
    case.health(2).keys = Some(UnsealKeys {
        given: 0,
        needed: 3,
    });
    let ended = case.world.observed.at;
    case.world.voters_mut().pods[2].exits.push(LastExit {
        container: "openbao".to_owned(),
        is_server: true,
        count: 1,
        code: 137,
        is_out_of_memory: true,
        started: ended - SignedDuration::from_hours(24),
        ended,
        running_since: Some(ended),
        probe: None,
    });
    case.expect(&["sealed"], &["OOMKilled"], &[]);
}
