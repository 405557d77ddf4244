//! Tests of the pre-promotion hook, which runs once before the first green server is promoted.

use std::time::Duration;

use super::{codes, index, stage::Stage};
use crate::{
    decide::{Decision, example::start},
    model::{
        blue_green::{
            blue_green_run::Until,
            hook::{HookJob, HookState},
            status::PromotionHook,
        },
        fact::Fact,
        names::ResourceVersion,
        run::{action::Action, halt::HaltReason},
    },
};

/// A hook Job that belongs to `run` and is in `state`.
pub(super) fn job(run: &str, state: HookState) -> HookJob {
    HookJob {
        name: "prod-validation-hook".to_owned(),
        uid: "hook-uid".to_owned(),
        resource_version: ResourceVersion("4".to_owned()),
        maintenance: false,
        run: Some(run.to_owned()),
        state,
        started_at: Some(start()),
        terminating: false,
    }
}

fn failed() -> HookState {
    HookState::Failed {
        why: "BackoffLimitExceeded".to_owned(),
    }
}

/// A cluster whose spec has a pre-promotion hook.
fn hooked() -> Stage {
    let mut stage = Stage::of("2.6.2");
    let spec = &mut stage.world.operator().spec.blue_green_spec;
    spec.pre_promotion_hook = Some(PromotionHook {
        image: "check:1".to_owned(),
        command: Vec::new(),
        args: Vec::new(),
        timeout: Duration::from_secs(300),
    });
    stage
}

/// A run whose next action is to start the hook.
fn at_the_hook() -> Stage {
    let mut stage = hooked();
    stage.run_until(|_, decision| is_run(decision));
    stage
}

fn is_run(decision: &Decision) -> bool {
    matches!(decision, Decision::Act(Action::RunHook { .. }))
}

impl Stage {
    /// Adds a hook Job that belongs to the current run and is in `state`.
    fn hook(&mut self, state: HookState) -> &mut HookJob {
        let run = self.world.run.id.clone();
        self.world.observed.hook = Fact::Known(Some(job(&run, state)));
        match &mut self.world.observed.hook {
            Fact::Known(Some(job)) => job,
            other => panic!("{other:?}"),
        }
    }

    /// Marks the hook Job as succeeded if it is running.
    pub(super) fn complete_hook(&mut self) {
        if let Fact::Known(Some(job)) = &mut self.world.observed.hook
            && job.state == HookState::Running
        {
            job.state = HookState::Succeeded;
        }
    }
}

fn halt(stage: &mut Stage) -> (HaltReason, String) {
    match stage.world.decide() {
        Decision::Halt(halt) => (halt.reason, halt.message),
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_hook_runs_once_after_green_is_in_sync_and_before_promotion() {
    let mut stage = hooked();
    let green = stage.green.clone();
    let acts = stage.run_until(|_, decision| *decision == Decision::Done);
    let order = [
        "set the phase to Syncing".to_owned(),
        "run the pre-promotion hook check:1".to_owned(),
        "update the run record".to_owned(),
        "set the phase to Promoting".to_owned(),
        format!("promote prod-{green}-0"),
        "delete the Job prod-validation-hook".to_owned(),
        "return control to the operator".to_owned(),
    ];
    let places: Vec<usize> = order.iter().map(|act| index(&acts, act)).collect();
    assert!(places.is_sorted(), "{acts:#?}");
    let runs = acts.iter().filter(|act| act.starts_with("run the")).count();
    assert_eq!(runs, 1, "{acts:#?}");
}

#[test]
fn the_hook_waits_for_the_minimum_sync_duration() {
    let mut stage = hooked();
    stage.run().min_sync_s = 60;
    stage.store();
    let mut waited = false;
    stage.run_until(|_, decision| {
        waited |= matches!(decision, Decision::Wait { blockers }
            if blockers.iter().any(|blocker| blocker.code() == "Syncing"));
        is_run(decision)
    });
    assert!(waited);
}

#[test]
fn the_run_waits_if_the_hook_job_cannot_be_read() {
    let mut stage = at_the_hook();
    stage.world.observed.hook = Fact::not_read("403");
    assert_eq!(codes(&stage.world.decide()), ["Unseen"]);
}

#[test]
fn the_run_waits_for_a_running_hook_and_reports_the_elapsed_time() {
    let mut stage = at_the_hook();
    let at = stage.world.observed.at;
    stage.hook(HookState::Running).started_at = Some(at - Duration::from_secs(12));
    let decision = stage.world.decide();
    assert_eq!(codes(&decision), ["HookRunning"]);
    let Decision::Wait { blockers } = decision else {
        panic!("{decision:?}")
    };
    let text = blockers[0].to_string();
    assert!(text.contains("12.0 s (timeout 300.0 s)"), "{text}");
}

#[test]
fn manually_promoting_a_green_server_does_not_skip_the_hook() {
    let mut stage = at_the_hook();
    let green = stage.green.clone().pods("prod", 3);
    if let Fact::Known(membership) = &mut stage.world.observed.membership {
        let mut peers = membership.peers.iter_mut();
        let peer = peers.find(|peer| peer.id == green[0].as_str());
        peer.expect("a member").voter = true;
    }
    let next = stage.world.decide();
    assert!(is_run(&next), "{next:?}");
}

#[test]
fn until_ready_runs_the_hook_and_does_not_rerun_it_after_its_job_expires() {
    let mut stage = hooked();
    stage.run().until = Until::Ready;
    stage.store();
    let acts = stage.run_until(|_, decision| *decision == Decision::Reached(Until::Ready));
    index(&acts, "run the pre-promotion hook");
    // The Job's TTL expires while the run is stopped before promotion.
    stage.world.observed.hook = Fact::Known(None);
    assert_eq!(stage.world.decide(), Decision::Reached(Until::Ready));
    stage.run().until = Until::Done;
    stage.store();
    let acts = stage.run_until(|_, decision| *decision == Decision::Done);
    assert!(
        !acts.iter().any(|act| act.starts_with("run the")),
        "{acts:#?}"
    );
}

#[test]
fn a_failed_hook_halts_the_run_with_the_reason_from_the_job() {
    let mut stage = at_the_hook();
    stage.world.pass(Duration::ZERO);
    stage.hook(failed());
    stage.world.pass(Duration::ZERO);
    let (reason, message) = halt(&mut stage);
    assert_eq!(reason, HaltReason::HookFailed);
    assert!(message.contains("prod-validation-hook) failed: BackoffLimitExceeded"));
}

#[test]
fn a_hook_that_failed_before_this_process_started_is_run_again() {
    let mut stage = at_the_hook();
    stage.world.history.hook = crate::decide::observed::hook_seen::HookSeen::default();
    stage.hook(failed());
    stage.world.pass(Duration::ZERO);
    let acts = stage.run_until(|_, decision| matches!(decision, Decision::Wait { .. }));
    assert_eq!(
        acts,
        [
            "delete the Job prod-validation-hook",
            "run the pre-promotion hook check:1"
        ]
    );
    // This process observes the second failure itself, so the run halts.
    stage.hook(failed()).uid = "another".to_owned();
    stage.world.pass(Duration::ZERO);
    assert_eq!(halt(&mut stage).0, HaltReason::HookFailed);
}

#[test]
fn the_run_waits_for_a_terminating_hook_job() {
    let mut stage = at_the_hook();
    stage.hook(failed()).terminating = true;
    assert_eq!(codes(&stage.world.decide()), ["HookGoing"]);
}

#[test]
fn a_hook_job_that_does_not_belong_to_this_run_halts_it() {
    for run in [None, Some("20261122-ffff".to_owned())] {
        let mut stage = at_the_hook();
        stage.hook(HookState::Succeeded).run = run;
        let (reason, message) = halt(&mut stage);
        assert_eq!(reason, HaltReason::HookNotOurs);
        assert!(message.contains("prod-validation-hook"), "{message}");
    }
}

#[test]
fn a_rollback_deletes_the_hook_job_and_does_not_run_the_hook() {
    for state in [HookState::Running, HookState::Succeeded, failed()] {
        let mut stage = at_the_hook();
        stage.hook(state);
        stage.turn_back();
        let acts = stage.run_until(|_, decision| *decision == Decision::Done);
        assert!(
            !acts.iter().any(|act| act.starts_with("run the")),
            "{acts:#?}"
        );
        index(&acts, "delete the Job prod-validation-hook");
    }
}

#[test]
fn a_rollback_keeps_a_hook_job_that_does_not_belong_to_this_run() {
    let mut stage = at_the_hook();
    stage.hook(HookState::Succeeded).run = None;
    stage.turn_back();
    let acts = stage.run_until(|_, decision| *decision == Decision::Done);
    assert!(!acts.iter().any(|act| act.contains("Job")), "{acts:#?}");
}
