//! Tests with existing green state: leftover volumes, a leftover ConfigMap, or promoted servers.

use super::{
    codes, index,
    stage::{CONFIG, Stage, file, volumes},
};
use crate::{
    decide::Decision,
    model::{
        blue_green::blue_green_run::Until,
        fact::Fact,
        run::{action::Action, halt::HaltReason},
    },
};

#[test]
fn terminating_leftover_volumes_make_the_run_wait() {
    let mut stage = Stage::of("2.6.2");
    stage.run().delete_leftover_volumes = true;
    stage.store();
    let mut old = volumes(&stage.green.clone());
    for volume in &mut old {
        volume.terminating = true;
    }
    stage.parts().green_volumes = old;
    stage.run_until(|_, decision| {
        matches!(decision, Decision::Wait { .. }) && codes(decision) == ["VolumesGoing"]
    });
}

#[test]
fn leftover_volumes_halt_the_run_unless_their_deletion_is_allowed() {
    let mut stage = Stage::of("2.6.2");
    let green = stage.green.clone();
    stage.parts().green_volumes = volumes(&green);
    stage.run_until(|_, decision| matches!(decision, Decision::Halt(halt) if halt.reason == HaltReason::VolumesLeft));
    stage.run().delete_leftover_volumes = true;
    stage.store();
    let acts = stage.run_until(|_, decision| {
        matches!(decision, Decision::Act(Action::CreateStatefulSet { .. }))
    });
    index(&acts, "delete the volumes of");
}

#[test]
fn a_leftover_config_map_that_would_join_green_as_voters_is_recreated() {
    let mut stage = Stage::of("2.6.2");
    stage.parts().green_config = Some(file("green", CONFIG));
    let acts = stage.run_until(|_, decision| {
        matches!(decision, Decision::Act(Action::CreateStatefulSet { .. }))
    });
    assert!(index(&acts, "delete the ConfigMap of") < index(&acts, "create the ConfigMap of"));
    let config = stage.parts().green_config.clone().expect("green's");
    assert!(
        config.text.contains("retry_join_as_non_voter"),
        "{config:?}"
    );
}

#[test]
fn until_ready_still_stops_if_another_user_promotes_green() {
    let mut stage = Stage::of("2.6.2");
    stage.run().until = Until::Ready;
    stage.store();
    stage.run_until(|_, decision| *decision == Decision::Reached(Until::Ready));
    for pod in stage.green.clone().pods("prod", 3) {
        if let Fact::Known(membership) = &mut stage.world.observed.membership {
            let peer = membership
                .peers
                .iter_mut()
                .find(|peer| peer.id == pod.as_str());
            peer.expect("a member").voter = true;
        }
        assert_eq!(
            stage.world.decide(),
            Decision::Reached(Until::Ready),
            "{pod}"
        );
    }
}
