//! A report claims no more than its evidence shows.

use std::collections::BTreeMap;

use super::*;
use crate::model::repair::{Claim, ClaimState};

impl Case {
    fn reported(&self) -> Assessment {
        let mut assessment = self.assessed();
        withdraw_outage(&mut assessment, &self.world.observed);
        assessment
    }

    fn leading_alone(logged_voters: u32) -> Self {
        let mut case = Self::healthy();
        case.world.observed.membership = Fact::not_read("no majority");
        case.world.down(1);
        case.world.down(2);
        let voter = |it| format!("{{Suffrage:Voter ID:prod-{it} Address:prod-{it}.prod:8201}}");
        let voters: Vec<String> = (0..logged_voters).map(voter).collect();
        let line = format!(
            "2026-12-26T15:29:26Z [INFO]  storage.raft: initial configuration: servers=\"[{}]\"",
            voters.join(" ")
        );
        case.evidence.member_lists.insert(pod(0), vec![line]);
        case
    }
}

#[test]
fn a_lone_leader_stops_changes_but_is_an_outage_only_if_it_lists_other_voters() {
    for (logged_voters, is_outage) in [(0, false), (1, false), (3, true)] {
        let case = Case::leading_alone(logged_voters);
        let (ids, text) = case.problems();
        assert!(
            ids.contains(&"no-leader") && !text.contains("repair member"),
            "{text}"
        );
        assert_eq!(text.contains("writes fail"), is_outage, "{text}");
        let reported = case.reported();
        assert_eq!(reported.is_at_risk(), is_outage, "{reported:?}");
        assert!(!reported.problems.is_empty());
    }
}

#[test]
fn a_ready_leader_that_cannot_be_verified_is_no_outage() {
    let mut case = Case::leading_alone(0);
    *case.world.node(0) = NodeView::unknown("the certificate is for another name");
    let labels = BTreeMap::from([("openbao-active".to_owned(), "true".to_owned())]);
    case.world.voters_mut().pods[0].labels = labels.into();
    assert!(!case.reported().is_at_risk() && !case.problems().1.contains("writes fail"));
    case.crashes(0, Vec::new());
    assert!(case.reported().is_at_risk());
}

#[test]
fn an_audit_claim_has_no_raft_data() {
    let mut inventory = Evidence::unread().inventory;
    let claim = Claim {
        name: "audit-prod-1".to_owned(),
        uid: String::new(),
        volume: Some("volume".to_owned()),
        state: ClaimState::Bound,
    };
    inventory.claims = Fact::Known([(pod(1), vec![claim])].into());
    assert!(inventory.may_have_volume(&pod(1)));
    inventory.data_prefix = Some("data-".to_owned());
    assert!(!inventory.may_have_volume(&pod(1)));
}

#[test]
fn an_empty_server_shows_the_setting_that_it_ignores_and_repeats_no_line() {
    let mut case = Case::healthy();
    case.health(2).initialized = false;
    let warning = "2026-12-26T15:29:00Z [WARN]  unknown or unsupported field retry_join found";
    let waiting = (10..20).map(|it| format!("2026-12-26T15:29:{it}Z [INFO]  core: barrier"));
    case.evidence.logs.insert(
        pod(2),
        [warning.to_owned()].into_iter().chain(waiting).collect(),
    );
    let text = case.problems().1;
    assert!(
        text.contains("field retry_join") && text.matches("core: barrier").count() == 1,
        "{text}"
    );
}

#[test]
fn the_server_that_has_run_longer_has_the_outdated_tls_key() {
    for (restarted, older) in [(2, "delete pod prod-0"), (0, "delete pod prod-2")] {
        let mut case = Case::healthy();
        let now = case.world.observed.at;
        for it in &mut case.world.voters_mut().pods {
            let age = Duration::from_secs(if it.ordinal == restarted { 60 } else { 600 });
            it.container = ContainerState::Running {
                since: Some(now - age),
            };
        }
        case.raft(2).applied_index = Some(1);
        case.evidence.applied_later.insert(pod(2), 1);
        let error = format!("{now} [ERROR] storage.raft: remote error: tls: unrecognized name");
        case.evidence.logs.insert(pod(0), vec![error]);
        case.expect(&["not-replicating"], &[older], &[]);
    }
}
