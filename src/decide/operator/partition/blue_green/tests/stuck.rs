//! Tests with a blue or green StatefulSet whose scale-down stalls.

use super::stage::Stage;
use crate::{
    decide::Decision,
    model::{blue_green::blue_green_run::Until, run::action::Action},
};

#[test]
fn a_statefulset_whose_scale_down_stalls_is_deleted_after_the_phase_is_idle() {
    for back in [false, true] {
        let mut stage = Stage::of("2.7.1");
        if back {
            stage.run().until = Until::Ready;
            stage.store();
            stage.run_until(|_, decision| *decision == Decision::Reached(Until::Ready));
            stage.turn_back();
        }
        let mut stuck = false;
        let acts = stage.run_until(|stage, decision| {
            if let Decision::Act(Action::ScaleToNone { revision }) = decision {
                let set = stage.set_mut(&revision.statefulset("prod"));
                for pod in &mut set.expect("a StatefulSet").pods[..2] {
                    pod.ready = false;
                }
                stuck = true;
            }
            *decision == Decision::Done
        });
        assert!(stuck, "{acts:#?}");
        let gone = acts
            .iter()
            .position(|act| act.starts_with("delete the StatefulSet"));
        let completed = acts
            .iter()
            .position(|act| act.starts_with("set the phase to Idle"));
        assert!(gone > completed && completed.is_some(), "{acts:#?}");
    }
}
