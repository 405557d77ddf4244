//! Tests of abort and rollback, which use the upgrade's steps with blue and green swapped.

use super::stage::Stage;
use crate::{
    decide::Decision,
    model::{
        blue_green::{blue_green_run::Until, status::BlueGreenStatus},
        fact::Fact,
        run::{
            action::{Action, MemberChange},
            halt::HaltReason,
        },
    },
};

#[test]
fn an_abort_before_promotion_removes_green_and_leaves_blue_unchanged() {
    let mut stage = Stage::of("2.6.2");
    stage.run().until = Until::Ready;
    stage.store();
    stage.run_until(|_, decision| *decision == Decision::Reached(Until::Ready));
    stage.turn_back();
    let acts = stage.run_until(|_, decision| *decision == Decision::Done);
    assert!(
        !acts.iter().any(|act| {
            ["promote", "demote", "step", "switch"]
                .iter()
                .any(|word| act.starts_with(word))
        }),
        "nothing that serves is touched: {acts:#?}"
    );
    let blue = stage.blue.to_string();
    assert!(stage.voters().iter().all(|id| id.contains(&blue)));
    assert_eq!(stage.members().peers.len(), 3);
    assert!(
        stage.parts().green_volumes.is_empty(),
        "a trap for the next try"
    );
    let cluster = stage.world.cluster();
    assert_eq!(cluster.spec.version, "2.6.2");
    assert_eq!(cluster.current_version.as_deref(), Some("2.6.2"));
}

#[test]
fn a_rollback_from_any_step_restores_blue_or_halts_if_it_is_too_late() {
    for from in ["2.7.1", "2.6.2"] {
        for stop in 0..60 {
            let mut stage = Stage::of(from);
            let mut left = stop;
            let mut done = false;
            stage.run_until(|_, decision| {
                done = *decision == Decision::Done;
                left -= i32::from(matches!(decision, Decision::Act(_)));
                done || left < 0
            });
            if done {
                break;
            }
            let cleaning = stage.is_cleaning_up();
            stage.turn_back();
            let green = stage.green.to_string();
            let door = from == "2.6.2"
                && stage
                    .world
                    .run
                    .newest_active
                    .as_ref()
                    .is_some_and(|it| it.to_string() == "2.7.2");
            let mut halted = false;
            let acts = stage.run_until(|stage, decision| {
                assert!(!stage.voters().is_empty());
                let reasons = [HaltReason::BeyondTheDoor, HaltReason::NoWayBack];
                halted = matches!(decision, Decision::Halt(halt) if reasons.contains(&halt.reason));
                halted || *decision == Decision::Done
            });
            if halted {
                assert!(
                    door || cleaning,
                    "only a door that is shut is in the way, or blue gone"
                );
                continue;
            }
            assert!(
                stage.voters().iter().all(|id| !id.contains(&green)) && stage.voters().len() == 3,
                "after {stop}: {:?}, {acts:#?}",
                stage.voters()
            );
            assert!(
                stage
                    .leader()
                    .is_some_and(|it| !it.as_str().contains(&green))
            );
            let cluster = stage.world.cluster().clone();
            assert_eq!(cluster.spec.version, from);
        }
    }
}

#[test]
fn a_rollback_waits_for_pending_blue_demotions_before_demoting_green() {
    let mut stage = Stage::of("2.7.1");
    let demoted = |stage: &Stage| stage.asked.iter().filter(|(_, vote)| !vote).count();
    stage.run_until(|stage, _| demoted(stage) == 2);
    // A new baoctl process starts the rollback before autopilot applies the demotions.
    stage.turn_back();
    let now = stage.world.now;
    stage.world.history.leader.as_mut().expect("a leader").since = now;
    stage.world.history.members_asked.clear();
    let green = stage.green.to_string();
    stage.run_until(|stage, decision| {
        if let Decision::Act(Action::ChangeMember {
            change: MemberChange::Demote,
            ..
        }) = decision
        {
            let mut open = stage.asked.iter();
            assert!(open.all(|(pod, _)| pod.as_str().contains(&green)));
        }
        assert!(stage.voters().len() >= 3);
        *decision == Decision::Done
    });
}

/// Otherwise the demotion would take effect at the next leader change and leave only two voters.
#[test]
fn a_rollback_cancels_the_pending_demotion_of_a_blue_leader() {
    let mut stage = Stage::of("2.7.1");
    let old = stage.blue.pod("prod", 0);
    let demoted = (old.clone(), false);
    stage.run_until(|stage, _| stage.asked.contains(&demoted));
    // The green leader fails before autopilot applies the demotion, and a new process rolls back.
    stage.lead(&old);
    stage.turn_back();
    stage.world.history.members_asked.clear();
    stage.run_until(|_, decision| *decision == Decision::Done);
    assert!(stage.voters().contains(&old.to_string()));
    assert!(!stage.non_voters().contains(&old.to_string()));
}

#[test]
fn a_rollback_restores_spec_version_only_after_green_has_no_voters() {
    let mut stage = Stage::of("2.7.1");
    stage.run().until = Until::Cutover;
    stage.store();
    stage.run_until(|_, decision| *decision == Decision::Reached(Until::Cutover));
    stage.turn_back();
    let green = stage.green.to_string();
    let mut declared = 0;
    stage.run_until(|stage, decision| {
        if let Decision::Act(Action::Declare { version, .. }) = decision {
            declared += 1;
            assert_eq!(version.to_string(), "2.7.1");
            assert!(stage.voters().iter().all(|id| !id.contains(&green)));
        }
        if let Decision::Act(Action::ChangeMember { change, member, .. }) = decision {
            // Blue servers are never removed from Raft, even if they were demoted.
            assert!(*change != MemberChange::Remove || member.as_str().contains(&green));
        }
        // The phase must be idle by now: in `DemotingBlue`, an unpaused operator would switch the
        // Service to green.
        if let Decision::Act(
            Action::ScaleToNone { .. }
            | Action::ChangeMember {
                change: MemberChange::Remove,
                ..
            },
        ) = decision
        {
            let status = stage.world.cluster().blue_green();
            assert!(status.is_some_and(BlueGreenStatus::is_idle));
        }
        *decision == Decision::Done
    });
    assert_eq!(declared, 1);
}

/// A rollback is needed most when green is unhealthy.
#[test]
fn a_rollback_promotes_blue_even_if_a_green_voter_is_down() {
    let mut stage = Stage::of("2.7.1");
    stage.run().until = Until::Cutover;
    stage.store();
    stage.run_until(|_, decision| *decision == Decision::Reached(Until::Cutover));
    let down = stage.green.pod("prod", 2);
    let nodes = &mut stage.world.observed.nodes;
    let node = nodes.get_mut(&down).expect("a node");
    node.health = Fact::not_read("no answer");
    node.leader = Fact::not_read("no answer");
    stage.turn_back();
    let blue = stage.blue.to_string();
    stage.run_until(|_, decision| {
        matches!(decision, Decision::Act(Action::ChangeMember { member, change: MemberChange::Promote, .. })
            if member.as_str().contains(&blue))
    });
}
