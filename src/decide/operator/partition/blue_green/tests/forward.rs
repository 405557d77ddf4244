//! Tests of a blue/green upgrade: deploying green, promoting it, the cutover and removing blue.

use super::{
    codes, index,
    stage::{Stage, file},
};
use crate::{
    decide::{Decision, diagnosis::obstacles::obstacles, example::image},
    model::{
        blue_green::{blue_green_run::Until, status::BlueGreenPhase},
        cluster::ClusterSpec,
        fact::Fact,
        names::PodName,
        run::{
            action::{Action, MemberChange},
            halt::HaltReason,
        },
        server::{
            node::NodeView,
            raft::{Peer, quorum},
        },
    },
};

#[test]
fn a_full_upgrade_performs_each_action_once_and_in_order() {
    let mut stage = Stage::of("2.6.2");
    let blue = stage.blue.clone();
    let green = stage.green.clone();
    let acts = stage.run_until(|_, decision| *decision == Decision::Done);
    let order = [
        "set spec.version to 2.7.2".to_owned(),
        "set the phase to DeployingGreen".to_owned(),
        "clear the self-init configuration".to_owned(),
        format!("create the ConfigMap of {green}"),
        format!("create the StatefulSet of {green}"),
        "set the phase to Syncing".to_owned(),
        "set the phase to Promoting".to_owned(),
        format!("promote prod-{green}-0"),
        format!("promote prod-{green}-2"),
        "set the phase to DemotingBlue".to_owned(),
        format!("demote prod-{blue}-1"),
        format!("demote prod-{blue}-2"),
        format!("step down prod-{blue}-0"),
        format!("switch the Service to {green}"),
        format!("demote prod-{blue}-0"),
        "set the phase to Cleanup".to_owned(),
        format!("remove prod-{blue}-0"),
        format!("remove prod-{blue}-2"),
        format!("scale the StatefulSet of {blue} to 0 replicas"),
        "set the phase to Idle".to_owned(),
        format!("write the voter configuration of {green}"),
        "write the final status".to_owned(),
        format!("delete the StatefulSet of {blue}"),
        format!("delete the ConfigMap of {blue}"),
        "return control to the operator".to_owned(),
    ];
    let places: Vec<usize> = order.iter().map(|act| index(&acts, act)).collect();
    assert!(places.is_sorted(), "{acts:#?}");
    assert_eq!(acts.len(), places.len() + 5, "nothing twice: {acts:#?}");
    assert_eq!(stage.voters().len(), 3);
    assert_eq!(
        stage.parts().blue_volumes.len(),
        3,
        "they were not to be deleted"
    );
}

/// The number of voters that respond and are unsealed.
fn alive(stage: &mut Stage) -> usize {
    let voters = stage.voters();
    let nodes = &stage.world.observed.nodes;
    let answers = |id: &&String| nodes[&PodName((*id).clone())].is_unsealed();
    voters.iter().filter(answers).count()
}

#[test]
fn every_step_after_promotion_tolerates_a_failure_even_with_a_blue_standby_down() {
    for down in [None, Some(1), Some(2)] {
        let mut stage = Stage::of("2.6.2");
        stage.run_until(|stage, _| stage.voters().len() == 6);
        // A blue standby that fails after green's promotion must not block the upgrade.
        if let Some(ordinal) = down {
            let name = stage.blue.pod("prod", ordinal);
            let silent = NodeView::unknown("connection refused");
            stage.world.observed.nodes.insert(name, silent);
        }
        stage.run_until(|stage, decision| {
            let voters = stage.voters();
            let alive = alive(stage);
            assert!(alive > quorum(voters.len()), "{down:?}: {voters:?}");
            // When the blue leader steps down, it must be the only blue voter.
            if let Decision::Act(Action::StepDown { node }) = decision {
                let blue = stage.blue.to_string();
                let blues: Vec<_> = voters.iter().filter(|id| id.contains(&blue)).collect();
                assert_eq!(blues, [node.name.as_str()]);
            }
            *decision == Decision::Done
        });
    }
}

#[test]
fn a_pod_is_reported_missing_only_once_the_previous_pod_is_ready() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| promotes(decision));
    // With OrderedReady, the third pod is created only once the second is Ready.
    let Fact::Known(Some(green)) = &mut stage.world.observed.other_colour else {
        panic!("green is there")
    };
    green.pods.pop();
    green.pods[1].ready = false;
    assert_eq!(codes(&stage.world.decide()), ["PodNotReady"]);
    let Fact::Known(Some(green)) = &mut stage.world.observed.other_colour else {
        panic!("green is there")
    };
    green.pods[1].ready = true;
    assert_eq!(codes(&stage.world.decide()), ["PodMissing"]);
}

#[test]
fn all_three_promotions_complete_in_one_autopilot_round() {
    let mut stage = Stage::of("2.6.2");
    let mut rounds = 0;
    stage.run_until(|stage, decision| {
        rounds += u32::from(
            matches!(decision, Decision::Wait { .. }) && stage.asked.iter().any(|(_, vote)| *vote),
        );
        *decision == Decision::Done
    });
    assert_eq!(rounds, 1, "three promotions in one round");
}

#[test]
fn promotion_waits_if_a_down_voter_would_leave_no_failure_tolerance() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| promotes(decision));
    // A blue standby fails. After one promotion, 3 of 4 voters would be up: failure tolerance 0.
    let name = stage.blue.pod("prod", 2);
    let silent = NodeView::unknown("connection refused");
    stage.world.observed.nodes.insert(name, silent);
    stage.world.settle();
    assert_eq!(codes(&stage.world.decide()), ["NoQuorumMargin"]);
}

fn promotes(decision: &Decision) -> bool {
    matches!(
        decision,
        Decision::Act(Action::ChangeMember {
            change: MemberChange::Promote,
            ..
        })
    )
}

#[test]
fn until_ready_stops_before_promotion_and_until_cutover_continues() {
    let mut stage = Stage::of("2.6.2");
    stage.run().until = Until::Ready;
    stage.store();
    let acts = stage.run_until(|_, decision| *decision == Decision::Reached(Until::Ready));
    assert!(
        acts.iter().all(|act| !act.starts_with("promote")),
        "{acts:#?}"
    );
    let phase = stage
        .world
        .operator()
        .status
        .blue_green
        .clone()
        .and_then(|it| it.phase);
    assert_eq!(phase, Some(BlueGreenPhase::Syncing));
    stage.run().until = Until::Cutover;
    stage.store();
    stage.run_until(|_, decision| *decision == Decision::Reached(Until::Cutover));
    assert_eq!(stage.voters().len(), 3, "blue has no vote any more");
    let green = stage.green.to_string();
    assert!(
        stage
            .leader()
            .is_some_and(|leader| leader.as_str().contains(&green))
    );
}

#[test]
fn promotion_waits_for_the_minimum_sync_duration() {
    let mut stage = Stage::of("2.6.2");
    stage.run().min_sync_s = 60;
    stage.store();
    stage.run_until(|_, decision| matches!(decision, Decision::Wait { blockers } if blockers[0].code() == "Syncing"));
    let began = stage.world.now;
    stage.run_until(|_, decision| promotes(decision));
    assert!(
        stage.world.now.saturating_sub(began).as_secs() >= 57,
        "{began:?}"
    );
}

#[test]
fn a_green_server_with_another_cluster_id_is_not_promoted() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| promotes(decision));
    let name = stage.green.pod("prod", 0);
    let node = stage.world.observed.nodes.get_mut(&name).expect("a node");
    if let Fact::Known(health) = &mut node.health {
        health.cluster_id = Some("another".to_owned());
    }
    // The server leads its own cluster, so it does not count as a second leader of this one.
    if let Fact::Known(leader) = &mut node.leader {
        leader.is_self = true;
    }
    assert_eq!(codes(&stage.world.decide()), ["WrongCluster"]);
    stage.turn_back();
    stage.run_until(|_, decision| *decision == Decision::Done);
}

#[test]
fn a_restored_self_init_config_is_cleared_only_until_all_green_servers_have_joined() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| promotes(decision));
    stage.parts().self_init = Some(file("prod-config-init", "initialize \"kv\" {}"));
    assert!(
        promotes(&stage.world.decide()),
        "nobody is left to found one"
    );
    let name = stage.green.pod("prod", 2);
    stage
        .members()
        .peers
        .retain(|peer| peer.id != name.as_str());
    assert_eq!(stage.world.decide(), Decision::Act(Action::EmptySelfInit));
}

#[test]
fn the_run_waits_for_a_green_server_missing_from_the_raft_configuration() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| promotes(decision));
    let name = stage.green.pod("prod", 1);
    stage
        .members()
        .peers
        .retain(|peer| peer.id != name.as_str());
    assert!(codes(&stage.world.decide()).contains(&"NotMember"));
}

#[test]
fn a_voter_without_a_pod_blocks_promotion() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| promotes(decision));
    stage.members().peers.push(Peer {
        id: "prod-lost".to_owned(),
        address: "prod-lost:8201".to_owned(),
        pod: None,
        voter: true,
        version: None,
    });
    assert_eq!(codes(&stage.world.decide()), ["VotersAreNoPods"]);
}

#[test]
fn a_reverted_spec_version_or_image_halts_the_run() {
    for mutate in [
        |spec: &mut ClusterSpec| spec.version = "2.6.2".to_owned(),
        |spec: &mut ClusterSpec| spec.image = Some(image("2.6.2")),
    ] {
        let mut stage = Stage::of("2.6.2");
        stage.run_until(|_, decision| promotes(decision));
        mutate(&mut stage.world.cluster().spec);
        let decision = stage.world.decide();
        assert!(
            matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged),
            "{decision:?}"
        );
        // The advice must include the patch command, or a resumed run would halt again.
        let lines = crate::model::advice::next_step::lines(&obstacles(
            None,
            &stage.world.run,
            &stage.world.observed,
        ));
        assert!(
            lines
                .iter()
                .any(|line| line.contains("patch openbaocluster")),
            "{lines:?}"
        );
    }
}

/// A server that was manually removed from Raft would keep reporting the old leader, so the servers
/// would never agree on the new one.
#[test]
fn a_server_manually_removed_from_raft_blocks_the_step_down() {
    let mut stage = Stage::of("2.7.1");
    stage.run_until(|_, decision| matches!(decision, Decision::Act(Action::StepDown { .. })));
    let removed = stage.blue.pod("prod", 2);
    let peers = &mut stage.members().peers;
    peers.retain(|peer| peer.id != removed.as_str());
    assert_eq!(codes(&stage.world.decide()), ["NotVoter"]);
}

#[test]
fn volumes_of_promoted_green_servers_are_not_deleted_as_leftovers() {
    let mut stage = Stage::of("2.7.1");
    stage.run().delete_leftover_volumes = true;
    stage.store();
    let green = stage.green.to_string();
    stage.run_until(|stage, decision| {
        let votes = stage.voters().iter().any(|id| id.contains(&green));
        votes && !matches!(decision, Decision::Act(Action::WritePhase { .. }))
    });
    // A user deleted the green StatefulSet so that it is recreated.
    stage.world.observed.other_colour = Fact::Known(None);
    let decision = stage.world.decide();
    assert!(
        matches!(decision, Decision::Act(Action::CreateStatefulSet { .. })),
        "{decision:?}"
    );
}

#[test]
fn a_promotion_that_never_takes_effect_halts_the_run() {
    let mut stage = Stage::of("2.7.1");
    let mut asked = 0;
    let mut halted = None;
    stage.run_until(|stage, decision| {
        // Autopilot never applies the requested promotions.
        stage.asked.clear();
        asked += u32::from(promotes(decision));
        if let Decision::Halt(halt) = decision {
            halted = Some(halt.reason);
        }
        halted.is_some()
    });
    assert_eq!(halted, Some(HaltReason::NotVoter));
    assert!(asked > 10, "{asked}");
}

#[test]
fn a_green_server_demoted_just_before_completion_is_promoted_again() {
    let mut stage = Stage::of("2.6.2");
    stage.run_until(|_, decision| *decision == Decision::Act(Action::Complete));
    let green = stage.green.clone().pods("prod", 3);
    if let Fact::Known(membership) = &mut stage.world.observed.membership {
        let mut peers = membership.peers.iter_mut();
        let peer = peers.find(|peer| peer.id == green[1].as_str());
        peer.expect("a member").voter = false;
    }
    // Simulate a new baoctl process, which does not know of the earlier promotion requests.
    stage.world.history.members_asked.clear();
    let next = stage.world.decide();
    let is_given_back = matches!(
        &next,
        Decision::Act(Action::ChangeMember { member, change: MemberChange::Promote, .. })
            if *member == green[1]
    );
    assert!(is_given_back, "{next:?}");
}
