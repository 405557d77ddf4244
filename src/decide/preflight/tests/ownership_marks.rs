//! Tests with an OpenBaoCluster that a restore, a claim or policy reconciliation controls.

use super::{Healthy, each_is};
use crate::model::{check::finding::Verdict, fact::Fact, operator::status::Condition};

fn policies(f: &mut Healthy, status: &str) {
    let cluster = f.world.cluster();
    cluster.operated().ownership_marks.reconciles_policies = true;
    cluster.operated().status.conditions.push(Condition {
        kind: "PolicyReconciliationReady".to_owned(),
        status: status.to_owned(),
        reason: "Drift".to_owned(),
        message: "openbao-operator-upgrade differs".to_owned(),
        observed_generation: Some(1),
    });
}

fn unseen(f: &mut Healthy) {
    f.world.observed.cluster = Fact::not_read("no answer");
}

#[test]
fn a_cluster_locked_or_created_by_a_restore_fails_the_check() {
    each_is(
        "cluster.restore",
        &[
            (|_| {}, Verdict::Pass),
            (
                |f| f.world.operator().ownership_marks.restore_hold = Some("vault/r1".to_owned()),
                Verdict::Fail,
            ),
            (
                |f| f.world.operator().ownership_marks.restore_origin = Some("vault/r1".to_owned()),
                Verdict::Fail,
            ),
            (unseen, Verdict::Unknown),
        ],
    );
}

#[test]
fn a_cluster_managed_by_a_claim_fails_the_check() {
    each_is(
        "cluster.claim",
        &[
            (|_| {}, Verdict::Pass),
            (
                |f| f.world.operator().ownership_marks.claimed = true,
                Verdict::Fail,
            ),
            (unseen, Verdict::Unknown),
        ],
    );
}

#[test]
fn policies_are_checked_only_if_the_operator_reconciles_them() {
    each_is(
        "cluster.policies",
        &[
            (|_| {}, Verdict::Skipped),
            (|f| policies(f, "True"), Verdict::Pass),
            (|f| policies(f, "False"), Verdict::Warn),
            (|f| policies(f, "Unknown"), Verdict::Warn),
            (unseen, Verdict::Unknown),
        ],
    );
}

#[test]
fn the_remedy_for_a_restore_lock_is_the_acknowledge_annotation() {
    let finding = Healthy::new().finding("cluster.restore", |f| {
        f.world.operator().ownership_marks.restore_hold = Some("vault/r1".to_owned());
    });
    let remedy = finding.remedy.expect("a remedy");
    assert!(
        remedy.ends_with("openbao.org/restore-acknowledge=UID/Abandon"),
        "{remedy}"
    );
}
