//! Tests with PersistentVolumeClaims that a StatefulSet still owns.

use std::time::Duration;

use super::stage::Stage;
use crate::{
    decide::{Decision, operator::partition::blue_green::disown_commands},
    model::run::{
        action::{Action, ColourPart},
        blocker::Blocker,
        halt::HaltReason,
    },
};

fn deletes_the_statefulset(decision: &Decision) -> bool {
    let part = match decision {
        Decision::Act(Action::DeletePart { part, .. }) => Some(*part),
        _ => None,
    };
    part == Some(ColourPart::StatefulSet)
}

#[test]
fn a_statefulset_that_still_owns_a_claim_is_not_deleted() {
    let mut stage = Stage::of("2.7.1");
    stage.run_until(|_, decision| deletes_the_statefulset(decision));
    let uid = format!("uid-{}", stage.blue);
    stage.parts().blue_volumes[1].owners = vec!["another-owner".to_owned(), uid.clone()];
    let claim = stage.blue.volume("prod", 1);
    let blocker = Blocker::VolumesOwned {
        statefulset: stage.blue.statefulset("prod"),
        volumes: vec![claim.clone()],
    };
    assert_eq!(stage.world.decide(), Decision::wait(blocker.clone()));

    stage.world.history.wait(&[blocker], stage.world.now);
    stage.world.pass(Duration::from_secs(31));
    let Decision::Halt(halt) = stage.world.decide() else {
        panic!("the wait must time out");
    };
    assert_eq!(halt.reason, HaltReason::VolumesOwned);
    let cluster = stage.world.cluster().reference.clone();
    let commands = disown_commands(&stage.world.run, &stage.world.observed, &cluster);
    let [command] = commands.as_slice() else {
        panic!("{commands:?}");
    };
    let command = command.to_string();
    assert!(
        command.contains(&claim) && command.contains(&uid),
        "{command}"
    );

    stage.parts().blue_volumes[1].owners.pop();
    assert!(deletes_the_statefulset(&stage.world.decide()));
}
