//! The configuration that a finished blue/green run leaves for the servers.

use super::{
    consecutive_runs::{ConsecutiveRuns, on_a_thread},
    until,
};
use crate::{
    engine::End,
    model::{blue_green::blue_green_run::Until, run::action::Action},
    sim::{
        crash::Side,
        fault::Fault,
        kubernetes::{Key, Kind},
        manifests::rendered_colour,
        scenario::{Planned, When},
    },
};

fn cluster(operator: &str, faults: Vec<Planned>) -> ConsecutiveRuns {
    ConsecutiveRuns::having("2.6.1", "2.6.2", &format!("  {operator}\n"), faults)
}

/// Runs to the end, and compares green's ConfigMap with what the operator renders.
#[track_caller]
fn assert_leaves_voter_config(runs: &mut ConsecutiveRuns) {
    let outcome = runs.run(until(Until::Done));
    assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
    let green = outcome.run.blue_green.expect("blue/green").green;
    let name = green.config_map("prod");
    let rendered = rendered_colour(&runs.scenario.cluster, &green.to_string());
    let rendered = rendered.iter().find(|it| it["metadata"]["name"] == *name);
    let world = runs.world.lock();
    let stored = (world.kubernetes).object(&Key::new(Kind::ConfigMap, "vault", &name));
    assert_eq!(
        stored.expect("stored")["data"],
        rendered.expect("rendered")["data"]
    );
}

#[test]
#[ignore = "long"]
fn green_gets_the_voter_configuration_even_if_the_operator_is_absent_or_paused() {
    on_a_thread(|| {
        for operator in ["operator: absent", "paused: true"] {
            let mut runs = cluster(operator, Vec::new());
            assert_leaves_voter_config(&mut runs);
            assert!(
                !runs
                    .acts
                    .iter()
                    .any(|it| matches!(it, Action::Release { .. }))
            );
            runs.is_done();
        }
    });
}

#[test]
#[ignore = "long"]
fn a_run_killed_near_the_end_writes_the_voter_configuration_on_resume() {
    on_a_thread(|| {
        let mut undisturbed = cluster("operator: absent", Vec::new());
        undisturbed.run(until(Until::Done));
        let writes = undisturbed.world.lock().crash().writes();
        let mut acts = undisturbed.acts.iter().rev();
        let from_end = acts.position(|it| matches!(it, Action::WriteVoterConfig { .. }));
        let write = writes - from_end.expect("it is written") as u64;
        // The last action can take more than one write.
        for (write, side) in [
            (write - 1, Side::Before),
            (write - 1, Side::NoReply),
            (write, Side::NoReply),
        ] {
            let when = When {
                write: Some(write),
                ..When::default()
            };
            let what = Fault::Crash { side, away: None };
            let mut runs = cluster("operator: absent", vec![Planned { when, what }]);
            assert_leaves_voter_config(&mut runs);
            assert_eq!(runs.killed, 1);
        }
    });
}
