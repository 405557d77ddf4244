//! Raft's own configuration and log outrank the number of replicas and a pod's readiness.

use super::*;

const LOOPBACK: &str = "127.0.0.1:8201";

#[test]
fn a_leader_at_a_loopback_address_is_the_only_voter_after_a_scale_up() {
    let mut case = Case::healthy();
    case.world.observed.membership = Fact::not_read("no majority");
    for ordinal in [1, 2] {
        let health = case.health(ordinal);
        (health.initialized, health.sealed, health.cluster_id) = (false, true, None);
        case.world.node(ordinal).leader = Fact::not_read("sealed");
    }
    let line = format!(
        "2026-12-26T15:29:26Z [INFO]  storage.raft: initial configuration: \
         servers=\"[{{Suffrage:Voter ID:ad26183e Address:{LOOPBACK}}}]\""
    );
    case.evidence.member_lists.insert(pod(0), vec![line]);
    case.expect(
        &["loopback-address", "empty", "empty"],
        &["--survivor prod-0 --lost prod-1,prod-2"],
        &["writes fail", "repair member"],
    );
    assert_eq!(case.assessed().health.voters, 1);
}

#[test]
fn no_step_down_is_advised_while_raft_has_a_loopback_address() {
    let step_down = [NextStep::run(
        "Move the leader",
        crate::decide::facts::maintenance::step_down(),
    )];
    let mut case = Case::healthy();
    assert_eq!(case.assessed().permitted(&step_down), step_down);
    case.peers()[0].address = LOOPBACK.to_owned();
    case.expect(&["loopback-address"], &["--survivor prod-0"], &[]);
    assert_eq!(case.assessed().permitted(&step_down), []);
}

#[test]
fn a_standby_is_replaced_only_if_its_log_has_diverged() {
    let mut case = Case::healthy();
    case.raft(2).applied_index = Some(3);
    case.evidence.applied_later.insert(pod(2), 3);
    case.expect(&["not-replicating"], &[], &["repair member"]);
    let line = "2027-01-05T20:05:16.570Z [WARN]  storage.raft: failed to get log entry: index=1 \
                error=\"log not found\"";
    case.evidence.logs.insert(pod(2), vec![line.to_owned()]);
    case.expect(
        &["not-replicating"],
        &["diverged", "repair member"],
        &["kubectl"],
    );
}

/// Only `prod-0` is in its own Raft configuration. The others name these leaders.
fn leading_alone(named: [u32; 2]) -> Case {
    let mut case = Case::healthy();
    case.peers().truncate(1);
    for (ordinal, leader) in [1, 2].into_iter().zip(named) {
        let answer = case.raft(ordinal);
        answer.leader_address = Some(format!("https://prod-{leader}.prod:8200"));
        answer.leader_cluster_address = None;
    }
    case
}

#[test]
fn a_majority_is_not_replaced_with_the_data_of_a_leader_that_it_never_followed() {
    leading_alone([1, 1]).expect(&["removed", "removed"], &["newer data"], &["repair member"]);
    // A scale-down removed prod-2 while prod-1 led, and then prod-1.
    leading_alone([0, 1]).expect(&["removed", "removed"], &["repair member"], &["newer data"]);
}
