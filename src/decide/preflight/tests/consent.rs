//! Tests of the checks that need explicit consent: irreversible upgrades and another user's pause.

use super::{Healthy, Mutation};
use crate::{
    decide::example::{Example, start},
    model::{
        check::{finding::Verdict, waiver::Waiver},
        run::{intent::Order, pause::PauseRequest},
    },
};

#[test]
fn a_pause_by_another_user_fails_the_check_unless_end_pause_is_passed() {
    let asked = |by: &str| {
        Some(PauseRequest {
            by: by.to_owned(),
            at: start(),
            reason: Some("new disks".to_owned()),
            paused_before: None,
        })
    };
    let foreign = Healthy::new().finding("cluster.paused-by", |f| {
        f.world.cluster().pause_requested = asked("somebody");
        f.run.waivers = vec![Waiver::IgnoreCheck("cluster.paused-by".into())];
    });
    assert_eq!(foreign.verdict, Verdict::Fail);
    for word in ["somebody", "2026-", "new disks"] {
        assert!(foreign.message.contains(word), "{}", foreign.message);
    }
    assert!(
        foreign
            .remedy
            .is_some_and(|way| way.contains("--end-pause"))
    );
    let taken_over = Healthy::new().verdict("cluster.paused-by", |f| {
        f.world.cluster().pause_requested = asked("somebody");
        f.intent.end_pause = true;
    });
    assert_eq!(taken_over, Verdict::Warn);
    let own = Healthy::new().verdict("cluster.paused-by", |f| {
        f.world.cluster().pause_requested = asked(&f.run.user);
    });
    assert_eq!(own, Verdict::Warn);
}

#[test]
fn an_irreversible_upgrade_requires_a_snapshot_until_the_new_version_has_led() {
    let verdict = |mutate: Mutation| {
        Healthy::new().verdict("backup.snapshot", |f| {
            f.run.waivers = vec![Waiver::AcceptOneWay];
            mutate(f);
        })
    };
    assert_eq!(verdict(|_| ()), Verdict::Fail);
    let by_id = verdict(|f| {
        f.run.waivers = vec![Waiver::IgnoreCheck("backup.snapshot".into())];
    });
    assert_eq!(by_id, Verdict::Fail);
    assert_eq!(
        verdict(|f| f.intent.snapshot = Some("/backup/prod.snap".into())),
        Verdict::Pass
    );
    assert_eq!(
        verdict(|f| f.run.waivers = vec![Waiver::AllowNoSnapshot]),
        Verdict::Ignored
    );
    assert_eq!(
        verdict(|f| f.run.newest_active = Some(f.run.target.version.clone())),
        Verdict::Skipped
    );
}

#[test]
fn an_irreversible_upgrade_requires_accept_one_way_or_a_confirmation_prompt() {
    let finding = |mutate: Mutation| {
        Healthy::new().finding("version.one-way-pair", |f| {
            f.run.waivers = vec![Waiver::AllowNoSnapshot];
            mutate(f);
        })
    };
    let refused = finding(|_| ());
    assert_eq!(refused.verdict, Verdict::Fail);
    let remedy = refused.remedy.expect("a way on");
    assert!(remedy.contains("--accept-one-way"), "{remedy}");
    let by_id = finding(|f| {
        f.run.waivers = vec![Waiver::IgnoreCheck("version.one-way-pair".into())];
    });
    assert_eq!(by_id.verdict, Verdict::Fail);
    let mutations: [Mutation; 3] = [
        |f| f.run.waivers = vec![Waiver::AcceptOneWay],
        |f| f.run.waivers = vec![Waiver::AcceptOneWay],
        |f| f.intent.is_asked = true,
    ];
    for mutate in mutations {
        assert_eq!(finding(mutate).verdict, Verdict::Warn);
    }
    let free: [Mutation; 2] = [
        |f| f.run.from = "2.7.1".parse().expect("a version"),
        |f| f.run.newest_active = Some(f.run.target.version.clone()),
    ];
    for mutate in free {
        assert_eq!(finding(mutate).verdict, Verdict::Pass);
    }
}

#[test]
fn a_resumed_run_does_not_trust_the_snapshot_path_in_the_run_record() {
    let verdict = |mutate: Mutation| {
        Healthy::new().verdict("backup.snapshot", |f| {
            f.resuming = true;
            f.run.from = "2.7.1".parse().expect("a version");
            f.run.snapshot_wanted = Some("/home/other/.ssh/authorized_keys".to_owned());
            f.run.waivers = Vec::new();
            mutate(f);
        })
    };
    assert_eq!(verdict(|_| ()), Verdict::Fail);
    assert_eq!(
        verdict(|f| {
            f.run.waivers = vec![Waiver::IgnoreCheck("backup.snapshot".into())];
        }),
        Verdict::Fail
    );
    assert_eq!(
        verdict(|f| f.intent.snapshot = Some("mine.snap".into())),
        Verdict::Pass
    );
}

#[test]
fn a_resumed_run_repeats_its_trial_only_until_a_server_runs_the_target() {
    let has_trial = |is_recorded: bool, is_served: bool| {
        let mut it = Healthy::new();
        if is_recorded {
            it.world = Example::under_way("2.6.2", Order::LeaderLast);
            it.run = it.world.run.clone();
        }
        if is_served {
            it.world.finish(2);
        }
        it.survey.observed = it.world.observed.clone();
        super::check(&it.intent, &it.run, is_recorded, &it.survey)
            .trial
            .is_some()
    };
    assert!(has_trial(true, false));
    assert!(has_trial(false, true));
    assert!(!has_trial(true, true));
}
