//! Tests of the checks for Kubernetes and OpenBao permissions, and of their remedies.

use super::{Healthy, Mutation};
use crate::model::{
    check::finding::Verdict,
    fact::Fact,
    names::{PodName, PodRef, Pool},
    run::{
        action::{Action, Hold, ReleaseBy},
        intent::{Order, StepDownVia},
    },
    survey::{DryRun, Login},
};

fn denied(policy: Option<&str>) -> DryRun {
    DryRun::Denied {
        policy: policy.map(str::to_owned),
        message: "prohibited".to_owned(),
    }
}

fn hold(pool: Pool, hold: Hold) -> Action {
    Action::Hold { pool, hold }
}

fn eviction() -> Action {
    Action::Release {
        pool: Pool::Voters,
        pod: PodRef {
            name: PodName::of("prod", 2),
            uid: "uid".to_owned(),
        },
        by: ReleaseBy::Eviction,
    }
}

fn grant(f: &mut Healthy, path: &str, may: &[&str]) {
    let Fact::Known(login) = &mut f.survey.login else {
        panic!("a login")
    };
    login.capabilities.retain(|(found, _)| found != path);
    let may = may.iter().map(|may| (*may).to_owned()).collect();
    login.capabilities.push((path.to_owned(), may));
}

#[test]
fn clocks_may_differ_by_five_seconds_either_way() {
    for (skew, wanted) in [
        (5, Verdict::Pass),
        (-5, Verdict::Pass),
        (6, Verdict::Warn),
        (-6, Verdict::Warn),
    ] {
        let verdict = Healthy::new().verdict("kube.clock-skew", |f| {
            f.survey.clock_skew_s = Fact::Known(skew);
        });
        assert_eq!(verdict, wanted, "{skew}");
    }
}

#[test]
fn a_missing_permission_is_named_and_unchecked_permissions_are_unknown() {
    let finding = Healthy::new().finding("kube.permissions", |f| {
        f.survey.permissions[0].1 = Fact::Known(false);
    });
    assert!(
        finding.message.contains("patch statefulsets.apps"),
        "{}",
        finding.message
    );
    let finding = Healthy::new().finding("kube.permissions", |f| {
        f.survey.permissions[0].1 = Fact::not_read("no answer");
        let mut other = f.survey.permissions[0].clone();
        other.0.verb = "get".to_owned();
        other.1 = Fact::Known(true);
        f.survey.permissions.push(other);
    });
    assert_eq!(finding.verdict, Verdict::Unknown);
    assert!(
        !finding.message.contains("get statefulsets"),
        "{}",
        finding.message
    );
    let verdict = Healthy::new().verdict("kube.permissions", |f| f.survey.permissions.clear());
    assert_eq!(verdict, Verdict::Unknown);
}

#[test]
fn a_denied_write_fails_the_check_only_if_the_chosen_pod_order_needs_it() {
    let cases = [
        (
            Order::ReverseOrdinal,
            hold(Pool::Voters, Hold::OnDelete),
            true,
        ),
        (Order::ReverseOrdinal, eviction(), true),
        (
            Order::ReverseOrdinal,
            hold(Pool::Voters, Hold::Partition(3)),
            false,
        ),
        (
            Order::LeaderLast,
            hold(Pool::Voters, Hold::Partition(3)),
            false,
        ),
        (
            Order::LeaderLast,
            hold(Pool::ReadReplicas, Hold::Partition(3)),
            false,
        ),
        (Order::LeaderLast, hold(Pool::Voters, Hold::OnDelete), false),
        (Order::LeaderLast, eviction(), false),
    ];
    for (order, action, fine) in cases {
        let verdict = Healthy::new().verdict("kube.admission", |f| {
            f.run.order = order;
            f.survey.dry_runs.push((action.clone(), denied(None)));
        });
        let wanted = if fine { Verdict::Pass } else { Verdict::Fail };
        assert_eq!(verdict, wanted, "{order}, {action}");
    }
}

#[test]
fn a_forbidden_dry_run_fails_and_an_untried_one_is_unknown() {
    let mutations: &[(Mutation, Verdict)] = &[
        (
            |f| {
                f.survey.dry_runs[0].1 = DryRun::Forbidden {
                    message: "no".to_owned(),
                };
            },
            Verdict::Fail,
        ),
        (|f| f.survey.dry_runs.clear(), Verdict::Unknown),
        (
            |f| {
                let untried = DryRun::Untried {
                    why: "no pod".into(),
                };
                f.survey.dry_runs.push((Action::Complete, untried));
            },
            Verdict::Unknown,
        ),
    ];
    for (mutate, wanted) in mutations {
        assert_eq!(Healthy::new().verdict("kube.admission", mutate), *wanted);
    }
}

#[test]
fn an_admission_denial_offers_impersonation_only_to_a_user_who_may_use_it() {
    let locked = |as_operator, needs_impersonation| {
        Healthy::new().finding("kube.admission", |f| {
            f.survey.dry_runs[0].1 = denied(Some("openbao-lock"));
            f.intent.as_operator = as_operator;
            f.intent.needs_impersonation = needs_impersonation;
        })
    };
    let finding = locked(false, false);
    assert!(finding.message.contains("by openbao-lock"), "{finding:?}");
    assert_eq!(finding.missing_flags, []);
    assert!(finding.remedy.expect("a Role").contains("baoctl rbac"));
    assert_eq!(
        locked(false, true).missing_flags,
        [crate::model::check::missing_flag::MissingFlag::AsOperator]
    );
    assert_eq!(locked(true, false).missing_flags, []);
    let unnamed =
        Healthy::new().finding("kube.admission", |f| f.survey.dry_runs[0].1 = denied(None));
    assert_eq!(unnamed.remedy, None, "no lock of the operator's");
    assert!(
        unnamed.message.starts_with("the dry run was denied: "),
        "{}",
        unnamed.message
    );
}

#[test]
fn a_token_needs_only_the_capabilities_that_the_run_uses() {
    const ID: &str = "auth.capabilities";
    const STEP_DOWN: &str = "sys/step-down";
    const STATE: &str = "sys/storage/raft/autopilot/state";
    const PEERS: &str = "sys/storage/raft/configuration";
    const SNAPSHOT: &str = "sys/storage/raft/snapshot";
    let cases: &[(Mutation, Verdict)] = &[
        (|f| grant(f, STEP_DOWN, &["sudo"]), Verdict::Fail),
        (|f| grant(f, STEP_DOWN, &["root"]), Verdict::Pass),
        (
            |f| {
                grant(f, STEP_DOWN, &["deny"]);
                f.intent.step_down = StepDownVia::Job;
            },
            Verdict::Pass,
        ),
        (
            |f| {
                grant(f, STEP_DOWN, &["deny"]);
                f.run.target.replicas = 1;
            },
            Verdict::Pass,
        ),
        (
            |f| {
                grant(f, STEP_DOWN, &["deny"]);
                f.run.target.replicas = 2;
            },
            Verdict::Fail,
        ),
        (|f| grant(f, STATE, &["deny"]), Verdict::Fail),
        (
            |f| {
                grant(f, STATE, &["deny"]);
                grant(f, PEERS, &["read"]);
            },
            Verdict::Pass,
        ),
        (
            |f| f.intent.snapshot = Some("/backup/prod.snap".into()),
            Verdict::Fail,
        ),
        (
            |f| {
                f.intent.snapshot = Some("/backup/prod.snap".into());
                grant(f, SNAPSHOT, &["read"]);
            },
            Verdict::Pass,
        ),
    ];
    for (nth, (mutate, wanted)) in cases.iter().enumerate() {
        assert_eq!(Healthy::new().verdict(ID, mutate), *wanted, "case {nth}");
    }
}

fn mutated(mutate: impl FnOnce(&mut Login)) -> impl FnOnce(&mut Healthy) {
    |fine| {
        if let Fact::Known(login) = &mut fine.survey.login {
            mutate(login);
        }
    }
}

#[test]
fn a_root_token_is_refused() {
    let root = mutated(|login| login.policies = vec!["root".to_owned()]);
    assert_eq!(Healthy::new().verdict("auth.not-root", root), Verdict::Fail);
}

#[test]
fn a_step_down_needs_both_the_sudo_and_update_capabilities() {
    let update = mutated(|login| login.capabilities[0].1 = vec!["update".to_owned()]);
    let verdict = Healthy::new().verdict("auth.capabilities", update);
    assert_eq!(verdict, Verdict::Fail);
}

#[test]
fn a_token_that_cannot_commit_a_raft_entry_fails_with_the_policy_path_to_add() {
    let finding = Healthy::new().finding("auth.idle-entry", |fine| {
        fine.survey.idle_entry = Fact::Known(false);
    });
    assert_eq!(finding.verdict, Verdict::Fail);
    let remedy = finding.remedy.expect("a remedy");
    assert!(remedy.contains("sys/wrapping/wrap"), "{remedy}");
    let verdict = Healthy::new().verdict("auth.idle-entry", |fine| {
        fine.survey.idle_entry = Fact::not_read("no answer");
    });
    assert_eq!(verdict, Verdict::Unknown);
}

#[test]
fn a_token_must_outlast_the_upgrade_unless_baoctl_logs_in_again() {
    for (ttl_s, is_repeated, wanted) in [
        (20, false, Verdict::Fail),
        (20, true, Verdict::Pass),
        (0, false, Verdict::Pass),
        (600, false, Verdict::Pass),
    ] {
        let verdict = Healthy::new().verdict("auth.lifetime", |f| {
            if let Fact::Known(login) = &mut f.survey.login {
                (login.ttl_s, login.is_repeated) = (ttl_s, is_repeated);
            }
        });
        assert_eq!(verdict, wanted, "{ttl_s} s");
    }
}

#[test]
fn a_token_that_lacks_only_consent_to_plain_http_is_not_to_be_replaced() {
    let finding = Healthy::new().finding("auth.login", |f| {
        f.survey.login = Fact::not_read("the servers do not use TLS");
        f.intent.lacks_plain_http_consent = true;
    });
    assert!(finding.verdict.stops());
    assert_eq!(
        finding.remedy.as_deref(),
        Some("Add --allow-plain-http to this command")
    );
}

#[test]
fn a_root_token_is_refused_with_short_commands_that_create_another() {
    let finding = Healthy::new().finding("auth.not-root", |f| {
        f.survey.login = Fact::Known(Login::root("BAO_TOKEN".to_owned()));
    });
    assert_eq!(finding.verdict, Verdict::Fail);
    assert_eq!(
        crate::model::advice::next_step::commands(&finding.next_steps),
        [
            "baoctl upgrade vault/prod",
            "baoctl rbac --openbao-policy",
            "bao token create -policy=baoctl -ttl=4h -field=token"
        ]
    );
}
