//! Tests of when a blue/green run can be interrupted safely.

use super::stage::Stage;
use crate::{
    decide::{Decision, operator::partition::safe_to_unpause, strategy::safe_point::safe_point},
    model::{fact::Fact, run::action::Action},
};

fn safe(stage: &Stage) -> bool {
    let world = &stage.world;
    safe_point(&world.run, &world.observed, &world.history, true)
}

#[test]
fn stopping_is_unsafe_only_from_the_step_down_until_the_old_leader_is_demoted() {
    let mut stage = Stage::of("2.6.2");
    let mut unsafe_acts = Vec::new();
    stage.run_until(|stage, decision| {
        assert_eq!(
            safe_to_unpause::hold_before_leaving(&stage.world.world()),
            None
        );
        if let Decision::Act(action) = decision
            && !safe(stage)
        {
            unsafe_acts.push(action.to_string());
        }
        *decision == Decision::Done
    });
    let words: Vec<&str> = unsafe_acts
        .iter()
        .filter_map(|act| act.split(' ').next())
        .collect();
    assert_eq!(words, ["switch", "demote"], "{unsafe_acts:#?}");
}

#[test]
fn stopping_is_unsafe_during_a_step_down_or_if_the_service_is_unreadable_after_it() {
    let mut stage = Stage::of("2.6.2");
    assert!(safe(&stage));
    let mut step_down = None;
    stage.run_until(|_, decision| {
        step_down = match decision {
            Decision::Act(action @ Action::StepDown { .. }) => Some(action.clone()),
            _ => None,
        };
        step_down.is_some()
    });
    assert!(safe(&stage), "it is still to be sent");
    let mut asked = stage.clone();
    let now = asked.world.now;
    let action = step_down.expect("a step-down");
    asked.world.history.acted(&action, now);
    assert!(!safe(&asked));
    stage.perform(&action);
    stage.world.settle();
    stage.world.observed.colour_parts = Fact::not_read("no answer");
    assert!(!safe(&stage), "green leads");
}
