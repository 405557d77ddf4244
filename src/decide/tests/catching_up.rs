//! Tests with a server that lags far behind the leader.

use std::time::Duration;

use crate::decide::{Decision, example::Example};
use crate::model::{
    fact::Fact,
    run::{blocker::Blocker, halt::HaltReason, intent::Order},
    server::node::LeaderAnswer,
};

/// Receiving a large database can take longer than any fixed timeout (vault#11983), so the timeout
/// runs only while the lag does not shrink.
#[test]
fn catching_up_times_out_only_once_the_lag_stops_shrinking() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    let mut applied = 1000;
    let behind = |world: &mut Example, applied: u64| {
        world.node(2).leader = Fact::Known(LeaderAnswer {
            leader_cluster_address: None,
            is_self: false,
            leader_address: None,
            active_time: None,
            committed_index: Some(applied),
            applied_index: Some(applied),
        });
    };
    for ordinal in [0, 1] {
        if let Fact::Known(answer) = &mut world.node(ordinal).leader {
            answer.committed_index = Some(100_000);
            answer.applied_index = Some(100_000);
        }
    }
    for _ in 0..40 {
        applied += 2000;
        behind(&mut world, applied);
        world.pass(Duration::from_secs(60));
        let Decision::Wait { blockers } = world.decide() else {
            panic!("a wait at {applied}: {:?}", world.decide());
        };
        assert!(
            matches!(&blockers[..], [Blocker::NotCaughtUp { .. }]),
            "{blockers:?}"
        );
    }
    let Decision::Wait { blockers } = world.decide() else {
        panic!("a wait");
    };
    assert!(
        blockers[0].to_string().contains("s left at this rate"),
        "{}",
        blockers[0]
    );
    for _ in 0..9 {
        behind(&mut world, applied);
        world.pass(Duration::from_secs(60));
        assert!(matches!(world.decide(), Decision::Wait { .. }));
    }
    for _ in 0..4 {
        world.pass(Duration::from_secs(60));
    }
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::NotCaughtUp)
    );
}
