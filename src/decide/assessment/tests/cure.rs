//! Which servers an upgrade replaces first.

use jiff::SignedDuration;

use super::*;
use crate::model::{
    config::{
        pending_change::{Difference, Pending, TemplateDifference},
        setting::ChartCopy,
    },
    kubernetes::workload::{ContainerState, LastExit, Pod},
    server::node::UnsealKeys,
};

impl Case {
    fn broken(&mut self) -> &mut Pod {
        &mut self.world.voters_mut().pods[1]
    }

    /// A chart cluster in which `prod-1` keeps crashing, and would get another template.
    fn with_corrected_crash() -> Self {
        let mut case = Self::on_three_nodes(&[]);
        case.world.down(1);
        let pod = case.broken();
        (pod.ready, pod.container_ready, pod.restarts) = (false, false, 3);
        pod.container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
        case.differ(
            TemplateDifference::Settings(vec!["variable BAO_LOG_FORMAT".to_owned()]),
            None,
        );
        case
    }

    fn differ(&mut self, template: TemplateDifference, changed_key: Option<&str>) {
        let difference = Difference {
            pod: self.broken().pod.clone(),
            template,
            config: Ok(Vec::new()),
            is_config_newer: false,
            copy: ChartCopy::Unneeded,
            changed_key: changed_key.map(str::to_owned),
        };
        self.evidence.pending = Pending::of(&[difference], &self.world.observed);
    }

    fn run_for(&mut self, seconds: i64) {
        let since = Some(self.world.observed.at - SignedDuration::from_secs(seconds));
        self.broken().container = ContainerState::Running { since };
    }

    fn respond(&mut self, seconds: i64) {
        self.run_for(seconds);
        self.world.node(1).health = self.world.node(2).health.clone();
    }

    fn fail_to_unseal(&mut self, seconds: i64) {
        self.respond(seconds);
        self.health(1).sealed = true;
        let line =
            "T [WARN]  failed to unseal core: error=\"cipher: message authentication failed\"";
        self.evidence.logs.insert(pod(1), vec![line.to_owned()]);
    }
}

#[test]
fn a_server_that_is_down_is_replaced_if_its_template_or_key_has_changed() {
    let mut case = Case::with_corrected_crash();
    assert_eq!(case.assessed().to_cure, [pod(1)]);
    case.fail_to_unseal(60);
    assert_eq!(case.assessed().to_cure, [pod(1)]);
    case.differ(TemplateDifference::None, Some("/seal/key"));
    assert_eq!(case.assessed().to_cure, [pod(1)]);
}

#[test]
fn no_server_that_may_be_needed_is_replaced() {
    type Change = fn(&mut Case);
    let exceptions: [(&str, Change); 9] = [
        ("votes", |it| it.respond(60)),
        ("is out of reach", |it| it.run_for(60)),
        ("is starting", |it| it.fail_to_unseal(2)),
        ("waits for its keys", |it| {
            it.fail_to_unseal(60);
            it.health(1).keys = Some(UnsealKeys {
                given: 0,
                needed: 3,
            });
        }),
        ("is on a lost node", |it| {
            let node = it.evidence.nodes.by_name.get_mut("node-1");
            node.expect("a node").ready = false;
        }),
        ("served before its last exit", |it| {
            let now = it.world.observed.at;
            it.broken().ready_since = Some(now);
            let exit = LastExit {
                container: "openbao".to_owned(),
                is_server: true,
                count: 1,
                code: 137,
                is_out_of_memory: true,
                started: now - SignedDuration::from_hours(1),
                ended: now,
                running_since: None,
                probe: None,
            };
            it.broken().exits = vec![exit];
        }),
        ("would be the same", |it| {
            it.differ(TemplateDifference::None, None);
        }),
        ("would only get new labels", |it| {
            it.differ(TemplateDifference::Labels([].into()), None);
        }),
        ("was not compared", |it| {
            it.evidence.pending = Pending::Failed("timeout".to_owned());
        }),
    ];
    for (why, change) in exceptions {
        let mut case = Case::with_corrected_crash();
        change(&mut case);
        assert_eq!(case.assessed().to_cure, [], "{why}");
    }
}
