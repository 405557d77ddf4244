//! The next step of a drain and of a seal migration.

use super::*;
use crate::model::{
    cluster::Manager,
    config::{
        pending_change::{Difference, Pending, TemplateDifference},
        server_config::{self, SealStatus, ServerConfig},
        setting::ChartCopy,
    },
    kubernetes::{kube_node::KubeNode, workload::Pod},
};

impl Case {
    /// A chart cluster that `prod-0` leads, with one server on each node.
    pub(super) fn on_three_nodes(cordoned: &[u32]) -> Self {
        let mut case = Self::healthy();
        case.world.cluster().manager = Manager::Chart(Chart {
            is_held: false,
            selector: String::new(),
            headless_service: "prod".to_owned(),
            owner: None,
            mixed_tls: false,
        });
        for pod in &mut case.world.voters_mut().pods {
            let name = format!("node-{}", pod.ordinal);
            pod.node = Some(name.clone());
            case.evidence.nodes.extend([KubeNode {
                name,
                ready: true,
                cordoned: cordoned.contains(&pod.ordinal),
                ..KubeNode::default()
            }]);
        }
        case.evidence.in_contact = Fact::Known((0..3).map(|it| pod(it).to_string()).collect());
        case
    }

    /// The same with a pending static seal. The `changed` servers have restarted with it, and are unsealed.
    fn migrating(changed: &[u32], is_complete: bool) -> Self {
        let mut case = Self::on_three_nodes(&[]);
        case.world.lead(is_complete.into());
        let config = |seal: &str| ServerConfig {
            seal: Some(seal.to_owned()),
            ..ServerConfig::default()
        };
        let servers = (0..3).map(|ordinal| {
            let is_changed = changed.contains(&ordinal);
            let seal = if is_changed { "static" } else { "shamir" };
            let fails = is_changed != is_complete;
            case.evidence.seal_migrations.insert(pod(ordinal), fails);
            if fails {
                case.world.node(ordinal).health = Fact::not_read("status 500");
            }
            server_config::Server {
                uses_host_network: false,
                pod: pod(ordinal),
                reported: (!fails).then(|| SealStatus {
                    seal: Some(seal.to_owned()),
                    storage: None,
                }),
                running: Some(config(seal)),
                next: config("static"),
                next_labels: [].into(),
                changed_since_start: (!is_changed)
                    .then(|| "ConfigMap prod-config".to_owned())
                    .into_iter()
                    .collect(),
            }
        });
        let servers = servers.collect();
        let difference = |it: &Pod| Difference {
            pod: it.pod.clone(),
            template: TemplateDifference::None,
            config: Ok(Vec::from_iter(
                (!changed.contains(&it.ordinal)).then(|| "config seal".to_owned()),
            )),
            is_config_newer: false,
            copy: ChartCopy::Unneeded,
            changed_key: None,
        };
        let differences: Vec<_> = case.world.voters().pods.iter().map(difference).collect();
        case.evidence.pending = Pending::of(&differences, &case.world.observed);
        case.evidence.configuration = Fact::Known(servers);
        case
    }
}

#[test]
fn no_node_is_safe_to_drain_while_another_voter_is_cut_off() {
    let mut case = Case::on_three_nodes(&[1]);
    case.evidence.in_contact = Fact::Known([0, 1].map(|it| pod(it).to_string()).into());
    let notes = case.assessed().notes.concat();
    assert!(notes.contains("do not drain node node-1"), "{notes}");
}

#[test]
fn only_one_node_is_safe_to_drain_and_the_leader_moves_first() {
    let assessed = Case::on_three_nodes(&[0, 1, 2]).assessed();
    let notes = assessed.notes.concat();
    assert!(
        notes.contains("node-1 is safe to drain")
            && !notes.contains("node-2")
            && assessed.before_restart.is_none(),
        "{notes}"
    );
    let assessed = Case::on_three_nodes(&[0]).assessed();
    assert!(
        assessed.notes.concat().contains("do not drain node node-0")
            && assessed.before_restart.is_some()
    );
    assert!(
        !Case::on_three_nodes(&[])
            .assessed()
            .notes
            .concat()
            .contains("drain")
    );
}

#[test]
fn a_drain_waits_for_a_quorum_of_current_voters_and_for_a_checked_template() {
    let changes: [fn(&mut Case); 6] = [
        |it| it.health(2).sealed = true,
        |it| it.peers()[2].voter = false,
        |it| it.raft(0).applied_index = Some(50_000),
        |it| it.world.voters_mut().pods[2].node = Some("node-1".to_owned()),
        |it| it.world.voters_mut().update_revision = "next".to_owned(),
        |it| it.world.observed.membership = Fact::not_read("no token"),
    ];
    for (number, change) in changes.iter().enumerate() {
        let mut case = Case::on_three_nodes(&[1]);
        change(&mut case);
        assert!(
            case.assessed()
                .notes
                .concat()
                .contains("do not drain node node-1: "),
            "{number}"
        );
    }
}

#[test]
fn each_stage_of_a_seal_migration_has_one_next_command_and_is_no_outage() {
    Case::migrating(&[], false).expect(&["seal-change"], &["--trial"], &["delete pod"]);
    Case::migrating(&[2], false).expect(
        &["seal-migration"],
        &["delete pod prod-1"],
        &["step-down"],
    );
    Case::migrating(&[1, 2], false).expect(&["seal-migration"], &["step-down"], &["delete pod"]);
    Case::migrating(&[1, 2], true).expect(
        &["seal-migration"],
        &["delete pod prod-0"],
        &["step-down"],
    );
    Case::migrating(&[0, 1, 2], true).expect(&[], &[], &[]);
}

#[test]
fn after_a_failed_seal_migration_nothing_is_restarted_or_moved() {
    let mut case = Case::migrating(&[1, 2], false);
    case.evidence.migration_logs.insert(
        pod(1),
        vec!["previous: [INFO]  core: seal migration initiated".to_owned()],
    );
    let (ids, text) = case.problems();
    assert_eq!(ids[0], "seal-migration-failed");
    assert!(
        text.contains("sys/rotate/root")
            && !text.contains("delete pod")
            && !text.contains("step-down"),
        "{text}"
    );
}

#[test]
fn a_seal_migration_in_the_wrong_order_is_reverted_without_losing_a_pod() {
    let mut case = Case::migrating(&[1], false);
    case.world.voters_mut().ordered_ready = true;
    case.world.voters_mut().pods[1].ready = false;
    case.expect(
        &["seal-migration"],
        &["Revert the seal stanza"],
        &["delete pod"],
    );
    let Fact::Known(configuration) = &mut case.evidence.configuration else {
        panic!("no configuration")
    };
    for server in configuration {
        server.next.seal = None;
    }
    case.expect(
        &["seal-migration"],
        &["delete pod prod-1"],
        &["migration complete"],
    );
}

#[test]
fn neither_a_seal_migration_nor_its_remedy_is_suggested_before_2_5_2() {
    for (patch, is_suggested) in [(1, false), (2, true)] {
        let mut case = Case::migrating(&[1, 2], false);
        case.health(0).version = Some(Version::new(2, 5, patch));
        assert_eq!(case.problems().1.contains("step-down"), is_suggested);
        case.evidence
            .migration_logs
            .insert(pod(1), vec!["seal migration initiated".to_owned()]);
        assert_eq!(case.problems().1.contains("sys/rotate/root"), is_suggested);
    }
}
