//! One cause is reported once, however many checks it blocks.

use super::Healthy;
use crate::model::{
    check::{
        finding::{Finding, Verdict, reported},
        waiver::Waiver,
    },
    fact::Fact,
    server::{connection_failure::ConnectionFailure, node::NodeView},
};

const WRONG_NAME: &str = "the certificate is not valid for bao.example";

fn no_login(f: &mut Healthy, why: &str) {
    f.survey.login = Fact::not_read(why.to_owned());
    f.survey.idle_entry = Fact::not_read(why.to_owned());
    f.survey.autopilot = Fact::not_read(why.to_owned());
    f.world.observed.membership = Fact::not_read(why.to_owned());
}

fn no_leader(f: &mut Healthy) {
    no_login(f, "no leader");
    f.survey.certificate = Fact::not_read("no leader");
}

fn wrong_name(f: &mut Healthy) {
    for ordinal in 0..3 {
        *f.world.node(ordinal) = NodeView::unknown(WRONG_NAME);
    }
    no_leader(f);
}

/// The reported findings that stop the upgrade, each with the number of checks that it blocks.
fn causes(findings: &[Finding]) -> Vec<(&str, usize)> {
    reported(findings)
        .into_iter()
        .filter(|(finding, _)| finding.verdict.stops())
        .map(|(finding, blocked)| (finding.id.as_str(), blocked))
        .collect()
}

fn mentions(findings: &[Finding], text: &str) -> usize {
    reported(findings)
        .into_iter()
        .map(|(finding, _)| finding.message.matches(text).count())
        .sum()
}

#[test]
fn a_root_token_is_reported_once() {
    let findings = Healthy::new().findings(|f| no_login(f, "the token is a root token"));
    assert_eq!(causes(&findings), [("auth.login", 9)]);
    assert_eq!(mentions(&findings, "root token"), 1);

    let findings = Healthy::new().findings(|f| {
        if let Fact::Known(login) = &mut f.survey.login {
            login.policies = vec!["root".to_owned()];
        }
        f.survey.idle_entry = Fact::not_read("the token is a root token");
        f.survey.autopilot = Fact::not_read("the token is a root token");
    });
    assert_eq!(causes(&findings), [("auth.not-root", 5)]);
    assert_eq!(mentions(&findings, "root token"), 1);
}

#[test]
fn a_wrong_certificate_name_is_reported_once_for_all_pods() {
    let findings = Healthy::new().findings(wrong_name);
    assert_eq!(causes(&findings), [("bao.unsealed", 16)]);
    assert_eq!(mentions(&findings, WRONG_NAME), 1);
    assert_eq!(mentions(&findings, "prod-0, prod-1, prod-2: "), 1);
}

#[test]
fn the_most_fundamental_cause_is_the_one_reported() {
    let findings = Healthy::new().findings(|f| {
        wrong_name(f);
        f.survey.no_trust = Some("no CA".to_owned());
    });
    assert_eq!(causes(&findings), [("bao.tls", 16)]);

    let findings = Healthy::new().findings(|f| {
        no_leader(f);
        f.world.observed.voters = Fact::not_read("forbidden");
    });
    let found = causes(&findings);
    assert!(
        matches!(found[..], [("workload.statefulset", _)]),
        "{found:?}"
    );

    let findings = Healthy::new().findings(|f| {
        no_leader(f);
        f.world.claims(0, false);
    });
    let found = causes(&findings);
    assert!(matches!(found[..], [("raft.one-leader", _)]), "{found:?}");
}

#[test]
fn an_unrelated_failure_is_still_reported() {
    let findings = Healthy::new().findings(|f| {
        no_login(f, "denied");
        f.world.operator().deleting = true;
    });
    assert_eq!(
        causes(&findings),
        [("auth.login", 9), ("cluster.exists", 0)]
    );
}

#[test]
fn waiving_a_cause_does_not_waive_or_hide_the_checks_that_it_blocks() {
    let findings = Healthy::new().findings(|f| {
        no_login(f, "denied");
        f.run.waivers.push(Waiver::IgnoreCheck("auth.login".into()));
    });
    assert!(causes(&findings).contains(&("auth.capabilities", 0)));
}

#[test]
fn a_blocked_check_keeps_its_verdict_and_is_shown_if_its_cause_is_filtered_out() {
    let mut findings = Healthy::new().findings(wrong_name);
    findings.retain(|finding| finding.id == "raft.in-sync");
    assert_eq!(findings[0].verdict, Verdict::Unknown);
    assert_eq!(findings[0].blocked_by, Some("bao.unsealed".into()));
    assert_eq!(causes(&findings), [("raft.in-sync", 0)]);
}

#[test]
fn an_expired_certificate_is_reported_once() {
    let why = ConnectionFailure::ExpiredCertificate;
    let findings = Healthy::new().findings(|f| {
        for ordinal in 0..3 {
            *f.world.node(ordinal) = NodeView::unknown(why);
        }
        no_leader(f);
    });
    assert_eq!(causes(&findings), [("bao.tls", 16)]);
}
