//! Tests of the rules for voters and volumes that the current StatefulSet does not show.

use super::*;
use crate::{
    decide::{facts::absent_servers, repair::next::Grace},
    model::{
        advice::next_step,
        assessment::NodeShortage,
        inventory::{Binding, Capacity, PersistentVolume, Reach, StorageClass, Supply},
        repair::{FileOperation, OldClaim},
    },
};

fn volume(name: &str, source: &str) -> PersistentVolume {
    PersistentVolume {
        name: name.to_owned(),
        reach: Reach::Network,
        is_dedicated: false,
        source: source.to_owned(),
        is_retained: false,
        is_deleting: false,
        binding: Binding::Taken,
        capacity: capacity(10),
    }
}

fn capacity(gibibytes: u64) -> Capacity {
    Capacity {
        class: Some("disk".to_owned()),
        bytes: gibibytes << 30,
        access_modes: vec!["ReadWriteOnce".to_owned()],
    }
}

impl Case {
    pub(super) fn has_claim(&mut self, ordinal: u32, state: ClaimState) {
        let name = format!("pv-{ordinal}");
        let claim = Claim {
            name: format!("data-prod-{ordinal}"),
            uid: format!("uid-{ordinal}"),
            volume: Some(name.clone()),
            state,
        };
        if let Fact::Known(claims) = &mut self.inventory.claims {
            claims.insert(pod(ordinal), vec![claim]);
        }
        let volume = volume(&name, &format!("nfs/data-prod-{ordinal}"));
        self.inventory.volumes.insert(name, volume);
    }

    fn loses_node(&mut self, ordinal: u32) {
        self.has_claim(ordinal, ClaimState::Bound);
        let lost = &mut self.world.voters_mut().pods[ordinal as usize];
        (lost.container_ready, lost.node) = (true, Some(format!("dead-{ordinal}")));
        let node = format!("dead-{ordinal}");
        self.request.options.nodes_off.push(node);
    }

    fn refusal(&self) -> String {
        let refusal = self.plan(None).expect_err("a refusal");
        [vec![refusal.message], next_step::lines(&refusal.next_steps)]
            .concat()
            .join("\n")
    }
}

#[test]
fn a_recovery_needs_consent_to_give_up_a_volume_and_first_suggests_moving_it() {
    let mut case = quorum();
    case.loses_node(0);
    case.loses_node(1);
    let text = case.refusal();
    assert!(text.contains("prod-0, prod-1 may be intact"), "{text}");
    assert!(text.contains("taint nodes dead-0 dead-1 "), "{text}");

    case.inventory.volumes.get_mut("pv-1").expect("pv-1").reach = Reach::OneNode;
    assert!(case.refusal().contains("taint nodes dead-0 node."));
    case.request.options.accepts_data_loss = true;
    assert_eq!(case.plan(None).map(drop), Ok(()));
}

#[test]
fn claims_beyond_the_replica_count_are_blocked_before_the_new_history_begins() {
    let is_start = |it: &Step| matches!(it, Step::Recover { .. } | Step::Bootstrap { .. });
    for make in [quorum, reinitialize] {
        let mut case = make();
        case.has_claim(4, ClaimState::Bound);
        case.request.options.accepts_data_loss = true;
        // The list of members shows that prod-4 was removed.
        assert_eq!(case.plan(None).expect("a plan").volume(&pod(4)), None);
        case.world.observed.membership = Fact::not_read("no token");
        let repair = case.plan(None).expect("a plan");
        let at = |step: Step| repair.steps.iter().position(|it| *it == step);
        let start = repair.steps.iter().position(is_start);
        let blocked = at(Step::SetAside { pod: pod(4) });
        assert!(blocked.is_some() && blocked < start, "{:?}", repair.steps);
        assert!(at(Step::Unblock { pod: pod(4) }) > start);
        let claim = repair.volume(&pod(4)).map(|it| it.claim.as_str());
        assert_eq!(claim, Some("data-prod-4"));

        case.inventory = Inventory::default();
        assert!(case.refusal().contains("cannot tell which claims"));
    }
}

#[test]
fn an_absent_voter_is_not_emptied_if_it_would_initialize_itself() {
    let mut case = quorum();
    case.has_claim(4, ClaimState::Bound);
    case.request.options.accepts_data_loss = true;
    case.world.observed.membership = Fact::not_read("no token");
    let repair = case.at(|it| *it == Step::Unblock { pod: pod(4) });
    let decide = |case: &Case| format!("{:?}", case.next(&repair, &Memory::default()));
    assert!(decide(&case).contains("Unblock"), "{}", decide(&case));
    // No other check reads this from the survivor, which is the only server after a scale-down to one.
    case.servers[2].next.initializes_itself = true;
    let planned = case.refusal();
    let decided = decide(&case);
    case.world.voters_mut().update_revision = "next".to_owned();
    let resumed = format!("{:?}", case.plan(Some(&repair)));
    for text in [planned, decided, resumed] {
        assert!(text.contains("prod-4 has initialize stanzas"), "{text}");
    }
}

#[test]
fn a_voter_that_was_scaled_away_needs_consent_but_a_removed_one_does_not() {
    let mut case = quorum();
    case.has_claim(3, ClaimState::Bound);
    assert_eq!(case.plan(None).map(drop), Ok(()));
    case.world.observed.membership = Fact::not_read("no leader");
    for ordinal in [0, 1] {
        case.returns(ordinal);
    }
    let text = case.refusal();
    assert!(text.contains("prod-3 may be intact"), "{text}");
    assert!(text.contains(r#""replicas":4"#), "{text}");
}

#[test]
fn no_repair_restarts_a_pod_whose_claim_is_being_deleted() {
    for setup in [running, reinitialize, quorum] {
        let mut case = setup();
        case.has_claim(2, ClaimState::Deleting);
        let text = case.refusal();
        assert!(text.contains("patch persistentvolume pv-2"), "{text}");
        assert!(!text.contains("delete pod"), "{text}");
    }
}

#[test]
fn a_volume_that_is_being_deleted_is_retained_but_not_unbound() {
    let mut case = running();
    case.has_claim(2, ClaimState::Deleting);
    case.inventory
        .volumes
        .get_mut("pv-2")
        .expect("pv-2")
        .is_deleting = true;
    let text = case.refusal();
    assert!(
        text.contains("Retain") && text.contains("snapshot save"),
        "{text}"
    );
    assert!(!text.contains("claimRef"), "{text}");
}

#[test]
fn a_saved_claim_waits_for_a_spare_voter_and_a_checked_seal_key() {
    let mut case = running();
    case.has_claim(2, ClaimState::Deleting);
    let volume = case.inventory.volumes.get_mut("pv-2").expect("pv-2");
    (volume.is_retained, volume.binding) = (true, Binding::Reserved("data-prod-2".to_owned()));
    let suggests_restart = |case: &Case, replaced_key: Option<&str>| {
        let evidence = Evidence {
            inventory: case.inventory.clone(),
            replaced_key: replaced_key.map(str::to_owned),
            ..Evidence::unread()
        };
        let problems = assess(&case.world.observed, &evidence).problems;
        assert_eq!(problems[0].id, ProblemId::ClaimDeleting);
        problems[0].next_steps.iter().any(NextStep::may_stop_pods)
    };
    assert!(suggests_restart(&case, None));
    assert!(!suggests_restart(&case, Some("Secret seal")));

    // A scale-down has left a voter without a pod.
    let Fact::Known(members) = &mut case.world.observed.membership else {
        panic!("no members")
    };
    let mut absent = members.peers[2].clone();
    (absent.id, absent.pod) = ("prod-3".to_owned(), None);
    members.peers.push(absent);
    assert!(!suggests_restart(&case, None));
}

#[test]
fn the_last_unsealed_server_restarts_with_a_replaced_seal_key_only_with_consent() {
    let plans = |case: &Case| {
        let (mut view, id) = case.view();
        view.replaced_key = Some("Secret seal".to_owned());
        plan(&case.request, None, id, &view)
            .map(drop)
            .map_err(|it| it.message)
    };
    let mut case = quorum();
    assert!(plans(&case).is_err_and(|it| it.contains("Secret seal changed")));
    case.request.options.accepts_data_loss = true;
    assert_eq!(plans(&case), Ok(()));
    // A standby restarts first, and so tests the key.
    assert_eq!(plans(&running()), Ok(()));
    assert!(plans(&reinitialize()).is_err_and(|it| it.contains("Secret seal changed")));

    let mut view = case.view().0;
    view.replaced_key = Some("the file /seal/key".to_owned());
    let choice = survivor_choice(&view, &case.world.cluster().reference);
    assert!(
        choice.hints.iter().any(|it| it.contains("/seal/key")),
        "{choice:?}"
    );
}

#[test]
fn the_claims_of_a_scale_down_come_before_a_restore_and_after_a_warning_about_the_image() {
    let mut case = member();
    case.world.observed.membership = Fact::not_read("no leader");
    case.world.observed.nodes.clear();
    let set = case.world.voters_mut();
    (set.replicas, set.pods) = (0, Vec::new());
    case.has_claim(0, ClaimState::Bound);
    let refusal = survivor_choice(&case.view().0, &case.world.cluster().reference);
    let text = refusal.hints.join("\n");
    assert!(
        text.contains("no pod shows which image") && text.contains("replicas"),
        "{text}"
    );
    assert!(!text.contains("No server has usable data"), "{text}");
}

#[test]
fn a_recovery_waits_until_the_new_volumes_cannot_hold_a_quorum() {
    let mut case = quorum();
    case.loses_node(0);
    case.loses_node(1);
    case.request.options.accepts_data_loss = true;
    let repair = case.at(|it| matches!(it, Step::Recover { .. }));
    let recovers = |case: &Case| {
        let decision = case.next(&repair, &Memory::default());
        matches!(
            decision,
            Decision::Finish(Act::Files(_, FileOperation::Recover(_)))
        )
    };
    case.world.voters_mut().ordered_ready = false;
    for ordinal in [0, 1] {
        case.world.down(ordinal);
    }
    assert!(!recovers(&case));
    for ordinal in [0, 1] {
        case.returns(ordinal);
    }
    assert!(!recovers(&case));
    for ordinal in [0, 1] {
        let health = case.health(ordinal);
        (health.initialized, health.sealed, health.cluster_id) = (false, true, None);
    }
    assert!(recovers(&case));
}

#[test]
fn a_recovery_succeeds_only_if_every_server_has_its_marker() {
    let mut repair = quorum().at(|it| *it == Step::Verify);
    let mut case = member();
    case.world.operator().spec.paused = Some(true);
    let memory = Memory {
        committed: Some(0),
        ..Memory::default()
    };
    assert_eq!(
        case.next(&repair, &memory),
        Decision::Act(Act::CreateMarker)
    );
    repair.recovery_marker = Some(Marker {
        token: "marker".to_owned(),
        expires: jiff::Timestamp::MAX,
        pod: Some(pod(2)),
        is_applied: false,
    });
    for lacking in [None, Some(0), Some(1)] {
        let answer = |it| (pod(it), Fact::Known(lacking != Some(it)));
        case.markers = (0..3).map(answer).collect();
        let decision = case.next(&repair, &memory);
        assert_eq!(
            decision == Decision::Done,
            lacking.is_none(),
            "{decision:?}"
        );
    }
}

#[test]
fn the_deletion_of_an_old_volume_is_printed_only_if_no_claim_uses_its_storage() {
    let mut case = member();
    let mut repair = case.plan(None).expect("a plan");
    let claims = vec![OldClaim {
        name: "data-prod-2".to_owned(),
        uid: "old".to_owned(),
        volume: Some("old".to_owned()),
    }];
    repair.steps = vec![Step::Renew {
        pod: pod(2),
        claims,
    }];
    repair.done = 1;
    case.has_claim(2, ClaimState::Bound);
    let cluster = case.world.cluster().reference.clone();
    for (source, is_printed) in [
        (None, false),
        (Some("nfs/data-prod-2"), false),
        (Some("nfs"), false),
        (Some("nfs/data-prod-22"), true),
    ] {
        let old = source.map(|it| ("old".to_owned(), volume("old", it)));
        case.inventory.volumes.extend(old);
        let (_, steps) = after_success(&repair, &cluster, None, &case.inventory);
        let has_command = steps.iter().any(|it| it.command.is_some());
        assert_eq!(has_command, is_printed, "{source:?}");
    }
}

#[test]
fn new_volume_is_refused_instead_of_ignored_for_an_unfinished_repair() {
    let mut case = member();
    let stored = case.at(|it| matches!(it, Step::SetAside { .. }));
    assert_eq!(case.plan(Some(&stored)).map(drop), Ok(()));
    case.request.options.wants_new_volume = true;
    let refusal = case.plan(Some(&stored)).expect_err("a refusal");
    assert!(refusal.message.contains("--new-volume cannot change"));
}

#[test]
fn each_new_claim_needs_a_provisioner_or_a_free_volume_of_its_own() {
    let free = |gibibytes| PersistentVolume {
        binding: Binding::Free,
        capacity: capacity(gibibytes),
        ..volume("free", "")
    };
    let check = |has_provisioner: Option<bool>, volumes| {
        let class = has_provisioner.map(|has_provisioner| StorageClass {
            name: "disk".to_owned(),
            has_provisioner,
            is_default: false,
        });
        let supply = Supply {
            templates: [("data".to_owned(), capacity(10))].into(),
            classes: Fact::Known(Vec::from_iter(class)),
            volumes,
        };
        let result = check_supply(&[&pod(1), &pod(2)], &supply, &Inventory::default());
        result.ok().map(|warnings| warnings.len())
    };
    let unknown = || Fact::not_read("forbidden");
    assert_eq!(check(Some(true), unknown()), Some(0));
    assert_eq!(check(Some(false), unknown()), Some(1));
    assert_eq!(check(None, Fact::Known(Vec::new())), None);
    assert_eq!(check(None, Fact::Known(vec![free(10), free(20)])), Some(0));
    assert_eq!(check(None, Fact::Known(vec![free(10), free(5)])), None);
}

#[test]
fn a_recovery_is_refused_if_a_quorum_of_voters_has_neither_pods_nor_claims() {
    let mut case = Case::of(Goal::Quorum {
        survivor: pod(0),
        lost: Vec::new(),
    });
    case.world.claims(0, false);
    case.world.observed.nodes.retain(|it, _| *it == pod(0));
    let set = case.world.voters_mut();
    set.replicas = 1;
    set.pods.truncate(1);
    case.request.options.accepts_data_loss = true;
    let text = case.refusal();
    assert!(text.contains("prod-1, prod-2 have no volumes"), "{text}");
    assert!(text.contains("--replicas=3"), "{text}");
    case.has_claim(1, ClaimState::Bound);
    assert_eq!(case.plan(None).map(drop), Ok(()));
}

#[test]
fn a_restart_for_a_saved_claim_is_not_suggested_while_the_template_has_another_image() {
    let mut case = running();
    case.has_claim(2, ClaimState::Deleting);
    let saved = case.inventory.volumes.get_mut("pv-2").expect("pv-2");
    (saved.is_retained, saved.binding) = (true, Binding::Reserved("data-prod-2".to_owned()));
    assert!(case.refusal().contains("delete pod prod-2"));
    case.world.voters_mut().image = Some(image("2.7.2"));
    let text = case.refusal();
    assert!(!text.contains("delete pod"), "{text}");
    assert!(text.contains("would restart with the image"), "{text}");
}

#[test]
fn a_scale_up_is_not_suggested_while_the_only_server_is_sealed() {
    let mut case = member();
    case.world.claims(0, false);
    case.world.observed.nodes.retain(|it, _| *it == pod(0));
    let set = case.world.voters_mut();
    set.replicas = 1;
    set.pods.truncate(1);
    for ordinal in [1, 2] {
        case.has_claim(ordinal, ClaimState::Bound);
    }
    let warning =
        |case: &Case| absent_servers::scale_up_warning(&case.world.observed, &case.inventory);
    assert_eq!(warning(&case), None);
    assert_eq!(case.view().0.remedies().len(), 1);
    case.unlist(1);
    case.unlist(2);
    assert!(warning(&case).is_some());
    case.world.observed.membership = Fact::not_read("no leader");
    case.seal(0);
    assert_eq!(case.view().0.remedies(), []);
}

#[test]
fn a_recovery_does_not_wait_for_new_nodes_if_the_old_volumes_are_tied_to_the_dead_ones() {
    let no_node = "0/3 nodes are available";
    let no_claim = "persistentvolumeclaim not found";
    for (reach, why, waited, recovers) in [
        (Reach::OneNode, no_node, 0, true),
        (Reach::OneNode, no_claim, 0, false),
        (Reach::OneNode, no_claim, 30, true),
        (Reach::Network, no_node, 30, false),
    ] {
        let mut case = quorum();
        case.loses_node(0);
        case.loses_node(1);
        case.request.options.accepts_data_loss = true;
        let repair = case.at(|it| matches!(it, Step::Recover { .. }));
        case.world.voters_mut().ordered_ready = false;
        for ordinal in [0, 1] {
            case.world.down(ordinal);
            let pod = &mut case.world.voters_mut().pods[ordinal as usize];
            (pod.node, pod.container_ready) = (None, false);
            pod.unschedulable = Some(why.to_owned());
        }
        for volume in case.inventory.volumes.values_mut() {
            volume.reach = reach;
        }
        let memory = Memory {
            grace: Some((Grace::Reconnection, Duration::from_secs(waited))),
            ..Memory::default()
        };
        let decision = case.next(&repair, &memory);
        assert_eq!(
            matches!(decision, Decision::Finish(_)),
            recovers,
            "{decision:?}"
        );
    }
}

#[test]
fn a_confirmed_plan_may_lose_a_first_deletion_but_not_gain_one() {
    let plain = member().plan(None).expect("a plan");
    let mut deleting = plain.clone();
    deleting
        .steps
        .insert(0, Step::replace(&PodName("prod-0".to_owned())));
    assert_eq!(check_unchanged(&deleting, &plain), Ok(()));
    assert!(check_unchanged(&plain, &deleting).is_err());
    let mut later = plain.clone();
    later.steps.remove(0);
    assert!(check_unchanged(&plain, &later).is_err());
}

#[test]
fn an_outdated_plan_names_what_changed() {
    let mut case = member();
    let confirmed = case.plan(None).expect("a plan");
    let changed = |now: &Repair| check_unchanged(&confirmed, now).map_err(|it| it.message);
    assert_eq!(changed(&confirmed), Ok(()));
    let mut shorter = confirmed.clone();
    shorter.steps.pop();
    assert!(changed(&shorter).is_err_and(|it| it.contains("state of a server")));
    case.world.voters_mut().uid = "another".to_owned();
    let recreated = case.plan(None).expect("a plan");
    assert!(changed(&recreated).is_err_and(|it| it.contains("StatefulSet")));
}

#[test]
fn another_snapshot_is_not_told_to_continue_an_unfinished_restore() {
    let mut case = running();
    let stored = case.plan(None).expect("a plan");
    let Goal::Restore { sha256, .. } = &mut case.request.goal else {
        panic!("not a restore")
    };
    *sha256 = "b".to_owned();
    let refusal = case.plan(Some(&stored)).expect_err("a refusal");
    assert!(refusal.message.contains("another snapshot"), "{refusal:?}");
    let commands = refusal
        .next_steps
        .iter()
        .filter_map(|it| it.command.clone());
    let cancel = Goal::Cancel.command(&case.world.cluster().reference, "");
    assert_eq!(commands.collect::<Vec<_>>(), [cancel]);
}

#[test]
fn a_recovery_keeps_reusable_directories_until_a_new_pod_could_check_them() {
    for (is_dedicated, pending, is_refused) in [
        (false, Some(2), true),
        (false, Some(1), false),
        (false, None, false),
        (true, Some(2), false),
    ] {
        let mut case = quorum();
        case.loses_node(0);
        case.loses_node(1);
        case.request.options.accepts_data_loss = true;
        for volume in case.inventory.volumes.values_mut() {
            volume.is_dedicated = is_dedicated;
        }
        let (mut view, id) = case.view();
        view.whole.node_shortage = Some(NodeShortage {
            advice: "Add a node".to_owned(),
            pending,
        });
        let refusal = plan(&case.request, None, id, &view).err();
        let advice = refusal.map(|it| {
            next_step::lines(&it.next_steps)
                .concat()
                .contains("Add a node")
        });
        assert_eq!(
            advice,
            is_refused.then_some(true),
            "{is_dedicated} {pending:?}"
        );
    }
}
