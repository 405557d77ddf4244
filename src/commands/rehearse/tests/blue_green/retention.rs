//! Blue/green runs on StatefulSets whose retention policy deletes claims.

use super::{
    back,
    consecutive_runs::{ConsecutiveRuns, on_a_thread},
    until,
};
use crate::{
    engine::End,
    model::{blue_green::blue_green_run::Until, run::action::Action},
    sim::{
        crash::Side,
        fault::Fault,
        kubernetes::Kind,
        scenario::{Planned, When},
    },
};

const BOTH: &str = "whenScaled: Delete, whenDeleted: Delete";

fn cluster(policy: &str, faults: Vec<Planned>) -> ConsecutiveRuns {
    let more = format!("  retention: {{ {policy} }}\n");
    ConsecutiveRuns::having("2.6.1", "2.6.2", &more, faults)
}

/// The number of claims of blue and of green after a run that must have finished.
fn claims_after(runs: &ConsecutiveRuns, end: &End) -> (usize, usize) {
    assert_eq!(*end, End::Finished, "{:#?}", runs.acts);
    runs.is_done();
    let blue = runs.scenario.cluster.voters();
    let world = runs.world.lock();
    let claims = world
        .kubernetes
        .objects(Kind::PersistentVolumeClaim, "vault");
    let (blue, green): (Vec<_>, Vec<_>) = claims.partition(|(key, _)| key.name.contains(&blue));
    (blue.len(), green.len())
}

#[test]
#[ignore = "long"]
fn blue_volume_claims_survive_an_upgrade_under_each_retention_policy() {
    on_a_thread(|| {
        for policy in ["whenScaled: Delete", "whenDeleted: Delete", BOTH] {
            let mut runs = cluster(policy, Vec::new());
            let end = runs.run(until(Until::Done)).end;
            assert_eq!(claims_after(&runs, &end), (3, 3), "{policy}");
        }
    });
}

#[test]
fn delete_blue_volumes_deletes_the_claims_without_changing_the_retention_policy() {
    on_a_thread(|| {
        let mut runs = cluster(BOTH, Vec::new());
        let outcome = runs.run(|run| {
            run.blue_green
                .as_mut()
                .expect("blue/green")
                .delete_blue_volumes = true;
        });
        assert_eq!(claims_after(&runs, &outcome.end), (0, 3));
        let is_change = |act: &Action| matches!(act, Action::RetainVolumes { .. });
        assert!(!runs.acts.iter().any(is_change));
    });
}

#[test]
#[ignore = "long"]
fn abort_and_rollback_delete_only_green_claims() {
    on_a_thread(|| {
        for gate in [Until::Ready, Until::Cutover] {
            let mut runs = cluster(BOTH, Vec::new());
            runs.run(until(gate));
            runs.world.lock().turn_back(&runs.scenario);
            let end = runs.run(back).end;
            assert_eq!(claims_after(&runs, &end), (3, 0), "{gate:?}");
        }
    });
}

#[test]
#[ignore = "long"]
fn blue_claims_survive_a_crash_during_cleanup() {
    on_a_thread(|| {
        let mut runs = cluster(BOTH, Vec::new());
        runs.run(until(Until::Done));
        let writes = runs.world.lock().crash().writes();
        // The cleanup makes about a dozen writes.
        for (write, side) in (writes - 13..writes)
            .step_by(2)
            .zip(Side::ALL.into_iter().cycle())
        {
            let when = When {
                write: Some(write),
                ..When::default()
            };
            let what = Fault::Crash { side, away: None };
            let mut runs = cluster(BOTH, vec![Planned { when, what }]);
            let end = runs.run(until(Until::Done)).end;
            assert_eq!(runs.killed, 1);
            assert_eq!(claims_after(&runs, &end), (3, 3), "write {write}");
        }
    });
}
