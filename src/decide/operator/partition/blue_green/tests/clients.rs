//! Tests that the Service selects the leader's revision, or the next leader's during a step-down.

use std::time::Duration;

use super::{codes, stage::Stage};
use crate::{
    decide::{Decision, strategy::safe_point::safe_point},
    model::{
        blue_green::revision::Revision, fact::Fact, run::action::Action, server::node::NodeView,
    },
};

#[test]
fn the_service_switches_to_green_right_after_an_unplanned_election() {
    let mut stage = Stage::of("2.6.2");
    // Green wins an unplanned election while the blue servers are still voters.
    let mut promoted = 0;
    stage.run_until(|stage, decision| {
        promoted = stage.voters().len();
        promoted == 6 && matches!(decision, Decision::Act(Action::ChangeMember { .. }))
    });
    let heir = stage.green.pod("prod", 1);
    stage.lead(&heir);
    let decision = stage.world.decide();
    // The run first records the newest version that has been leader.
    let Decision::Act(action @ Action::Record { .. }) = decision else {
        panic!("{decision:?}")
    };
    stage.perform(&action);
    let green = stage.green.clone();
    assert_eq!(
        stage.world.decide(),
        Decision::Act(Action::MoveService { revision: green })
    );
}

#[test]
fn the_service_does_not_switch_to_a_hung_server_that_is_still_ready() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| matches!(decision, Decision::Act(Action::StepDown { .. })));
    stage.lead(&stage.green.pod("prod", 1));
    let hung = stage.green.pod("prod", 0);
    let nodes = &mut stage.world.observed.nodes;
    let healthy = nodes.insert(hung.clone(), NodeView::unknown("timed out"));
    while let Decision::Act(action @ Action::Record { .. }) = stage.world.decide() {
        stage.perform(&action);
    }
    assert_eq!(codes(&stage.world.decide()), ["NodeSilent"]);
    let nodes = &mut stage.world.observed.nodes;
    nodes.insert(hung, healthy.expect("a server"));
    let revision = stage.green.clone();
    assert_eq!(
        stage.world.decide(),
        Decision::Act(Action::MoveService { revision })
    );
}

#[test]
fn the_service_switches_to_a_new_leader_before_the_standbys_report_it() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| matches!(decision, Decision::Act(Action::StepDown { .. })));
    let blue = stage.leader().expect("a leader");
    let heir = stage.green.pod("prod", 1);
    stage.lead(&heir);
    for (name, node) in &mut stage.world.observed.nodes {
        if let Fact::Known(answer) = &mut node.leader
            && *name != heir
        {
            answer.leader_address = Some(format!("https://{blue}.prod.vault.svc:8200"));
        }
    }
    stage.world.observed.membership = Fact::not_read("no leader is agreed on");
    let moved = Decision::Act(Action::MoveService {
        revision: stage.green.clone(),
    });
    assert_eq!(stage.world.decide(), moved);
    // The Service does not switch while a second server also claims to be leader.
    for (name, node) in &mut stage.world.observed.nodes {
        if let Fact::Known(answer) = &mut node.leader {
            answer.is_self |= *name == blue;
        }
    }
    assert_eq!(codes(&stage.world.decide()), ["TwoLeaders"]);
}

#[test]
fn the_service_switches_to_green_once_the_blue_leader_has_stepped_down() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| matches!(decision, Decision::Act(Action::StepDown { .. })));
    let Decision::Act(step_down) = stage.world.decide() else {
        panic!("no step-down")
    };
    let blue = stage.leader().expect("a leader");
    let led = stage.world.observed.clone();
    // The blue server briefly still reports that it is leader, so the run only waits.
    let mut at_it = stage.clone();
    at_it.world.history.acted(&step_down, at_it.world.now);
    at_it.world.observed.membership = Fact::not_read("it steps down");
    assert_eq!(codes(&at_it.world.decide()), ["SteppingDown"]);
    let observed = &mut stage.world.observed;
    observed.nodes.insert(blue, NodeView::unknown("no answer"));
    for node in observed.nodes.values_mut() {
        if let Fact::Known(answer) = &mut node.leader {
            answer.leader_address = None;
        }
    }
    observed.membership = Fact::not_read("nobody leads");
    // If the step-down gets no response, it is unknown whether the leader has stepped down.
    let mut unheard = stage.clone();
    let now = stage.world.now;
    unheard.world.history.unanswered(&step_down, now);
    assert_eq!(codes(&unheard.world.decide()), ["SteppingDown"]);

    stage.world.history.acted(&step_down, now);
    let serves = |revision: &Revision| Action::MoveService {
        revision: revision.clone(),
    };
    let moved = serves(&stage.green);
    assert_eq!(stage.world.decide(), Decision::Act(moved.clone()));
    stage.perform(&moved);
    assert_eq!(codes(&stage.world.decide()), ["SteppingDown"]);
    // The blue server remains leader after all, so the Service switches back to blue.
    let parts = stage.world.observed.colour_parts.clone();
    stage.world.observed = led;
    stage.world.observed.colour_parts = parts;
    stage.world.pass(Duration::from_secs(16));
    let back = serves(&stage.blue);
    assert_eq!(stage.world.decide(), Decision::Act(back.clone()));
    let safe = |stage: &Stage| {
        let world = &stage.world;
        safe_point(&world.run, &world.observed, &world.history, true)
    };
    assert!(!safe(&stage), "nobody would send them back");
    let mut without_one = stage.clone();
    without_one.world.voters_mut().pods.pop();
    assert!(safe(&without_one), "they cannot be sent back now");
    stage.perform(&back);
    assert!(safe(&stage));
}
