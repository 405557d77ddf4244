//! Tests of waivers, and of the checks that only warn on resume because the run waits for them.

use super::{Healthy, Mutation};
use crate::model::{
    check::{finding::Verdict, waiver::Waiver},
    fact::Fact,
};

fn ignore(id: &str) -> Waiver {
    Waiver::IgnoreCheck(id.into())
}

#[test]
fn a_waiver_covers_only_the_named_check_and_a_resume_tolerates_a_down_server() {
    let verdict = Healthy::new().verdict("raft.one-leader", |f| {
        f.world.claims(0, false);
        f.run.waivers = vec![ignore("raft.in-sync")];
    });
    assert_eq!(verdict, Verdict::Fail);
    let verdict = Healthy::new().verdict("raft.one-leader", |f| {
        f.world.claims(0, false);
        f.run.waivers = vec![ignore("raft.one-leader")];
    });
    assert_eq!(verdict, Verdict::Ignored);
    let verdict = Healthy::new().verdict("bao.unsealed", |f| {
        f.world.silent(1);
        f.resuming = true;
    });
    assert_eq!(verdict, Verdict::Warn);
}

#[test]
fn a_waiver_in_the_run_record_still_applies() {
    let verdict = Healthy::new().verdict("raft.one-leader", |f| {
        f.world.claims(0, false);
        f.run.waivers = vec![ignore("raft.one-leader")];
    });
    assert_eq!(verdict, Verdict::Ignored);
}

#[test]
fn a_waived_check_that_passes_is_reported_as_passed() {
    let verdict = Healthy::new().verdict("raft.one-leader", |f| {
        f.run.waivers = vec![ignore("raft.one-leader")];
    });
    assert_eq!(verdict, Verdict::Pass);
}

/// Faults that a resumed run waits out before each step, each with the check that detects it.
const WAITED_FOR: &[(&str, Mutation)] = &[
    ("raft.one-leader", |f| f.world.claims(0, false)),
    ("raft.in-sync", |f| f.world.silent(0)),
    ("raft.voters-are-pods", |f| {
        if let Fact::Known(membership) = &mut f.world.observed.membership {
            membership.peers[2].voter = false;
        }
    }),
    ("raft.voters-are-pods", |f| {
        f.world.observed.membership = Fact::not_read("403");
    }),
    ("bao.unsealed", |f| {
        if let Fact::Known(health) = &mut f.world.node(1).health {
            health.sealed = true;
        }
    }),
    ("bao.tls", |f| f.world.silent(1)),
    ("auth.login", |f| {
        f.survey.login = Fact::not_read("sealed");
    }),
];

#[test]
fn unhealthy_servers_stop_a_new_run_but_only_warn_on_resume_or_take_over() {
    for (id, mutate) in WAITED_FOR {
        assert!(Healthy::new().verdict(id, mutate).stops(), "{id}");
        let resumed = Healthy::new().finding(id, |f| {
            mutate(f);
            f.resuming = true;
        });
        assert_eq!(resumed.verdict, Verdict::Warn, "{id}");
        assert!(resumed.message.contains("waits"), "{}", resumed.message);
        let taken = Healthy::new().verdict(id, |f| {
            mutate(f);
            f.intent.take_over = true;
        });
        assert_eq!(taken, Verdict::Warn, "{id}");
    }
}

#[test]
fn faults_that_the_run_cannot_wait_out_also_stop_a_resume() {
    let mutations: &[(&str, Mutation)] = &[
        ("kube.reachable", |f| {
            f.survey.server_version = Fact::not_read("x");
        }),
        ("version.removed-seal", |f| {
            f.survey.evidence.configuration = Fact::not_read("x");
        }),
        ("bao.one-cluster-id", |f| {
            if let Fact::Known(health) = &mut f.world.node(1).health {
                health.cluster_id = Some("another".to_owned());
            }
        }),
        ("auth.not-root", |f| {
            if let Fact::Known(login) = &mut f.survey.login {
                login.policies = vec!["root".to_owned()];
            }
        }),
    ];
    for (id, mutate) in mutations {
        let verdict = Healthy::new().verdict(id, |f| {
            mutate(f);
            f.resuming = true;
        });
        assert!(verdict.stops(), "{id}");
    }
}

#[test]
fn checks_that_need_a_token_are_skipped_if_the_login_is_deferred() {
    let mut fine = Healthy::new();
    fine.survey.login_deferred = true;
    fine.survey.login = Fact::not_read("no account yet");
    fine.world.observed.membership = Fact::not_read("no account yet");
    let findings = fine.findings(|_| {});
    let skipped: Vec<&str> = findings
        .iter()
        .filter(|finding| finding.verdict == Verdict::Skipped)
        .map(|finding| finding.id.as_str())
        .collect();
    for id in [
        "auth.login",
        "auth.not-root",
        "auth.capabilities",
        "raft.voters-are-pods",
        "raft.autopilot",
    ] {
        assert!(skipped.contains(&id), "{id} is not among {skipped:?}");
    }
    assert!(!findings.iter().any(|finding| finding.verdict.stops()));
}
