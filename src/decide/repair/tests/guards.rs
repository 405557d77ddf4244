//! Tests of the checks before a repair's first write, and of the changes that halt a repair.

use super::*;
use crate::model::{config::setting::PodScript, repair::Claim};

#[test]
fn a_restore_is_refused_if_the_liveness_probe_or_the_seal_type_would_fail_it() {
    let with_probe: Change = |it| {
        it.contents().bytes = 289 << 20;
        it.servers[0].next.liveness_limit = Some(Duration::from_secs(8));
        it.servers[0].running = Some(it.servers[0].next.clone());
    };
    for case in [running, reinitialize] {
        let with_transit: Change = |it| it.contents().seal = Some("transit".to_owned());
        assert_refusals(
            case,
            &[
                ("liveness probe", with_probe),
                ("needs a transit seal", with_transit),
            ],
        );
        let remedies: [Change; 2] = [
            |it| it.request.options.allows_slow_restore = true,
            |it| it.contents().bytes = 1 << 20,
        ];
        for remedy in remedies {
            let mut case = case();
            with_probe(&mut case);
            remedy(&mut case);
            assert_eq!(case.plan(None).map(drop), Ok(()));
        }
    }
}

#[test]
fn an_upload_must_fit_the_timeout_of_the_server_that_receives_it() {
    for (make, fits) in [(running as fn() -> _, false), (reinitialize, true)] {
        let mut case = make();
        for server in &mut case.servers {
            server.next.read_timeout = Some(Duration::from_secs(300));
        }
        let check = |seconds| {
            check_upload(Duration::from_secs(seconds), &case.request, &case.view().0).is_ok()
        };
        assert_eq!([check(30), check(31), check(301)], [true, fits, false]);
    }
}

#[test]
fn a_script_that_initializes_servers_needs_a_waiver() {
    for case in [member, quorum, reinitialize] {
        let mut case = case();
        for server in &mut case.servers {
            server.next.scripts.push(PodScript {
                place: "container setup".to_owned(),
                initializes: true,
            });
        }
        assert!(
            case.plan(None)
                .is_err_and(|it| it.message.contains("container setup"))
        );
        case.request.options.allows_init_script = true;
        assert_eq!(case.plan(None).map(drop), Ok(()));
    }
}

#[test]
fn every_change_halts_a_repair_and_only_a_harmless_one_lets_it_continue() {
    let rows: [(Change, bool); 6] = [
        (
            |it| it.world.voters_mut().image = Some(image("2.7.2")),
            false,
        ),
        (
            |it| it.servers[2].next.path = Some("/data/new".to_owned()),
            false,
        ),
        (
            |it| {
                let key = SealSetting::Name("new".to_owned());
                it.servers[0].next.seal_settings.insert("key_id", key);
            },
            false,
        ),
        (|it| it.world.voters_mut().replicas = 5, false),
        (
            |it| it.world.voters_mut().update_revision = "new".to_owned(),
            true,
        ),
        (|it| it.world.voters_mut().uid = "new".to_owned(), true),
    ];
    for case in [member, running, reinitialize, quorum] {
        for (row, (change, may_continue)) in rows.into_iter().enumerate() {
            let mut case = case();
            let stored = case.at(|_| true);
            let halts = |case: &Case, repair: &Repair| {
                matches!(case.next(repair, &Memory::default()), Decision::Fail(_))
            };
            assert!(!halts(&case, &stored));
            change(&mut case);
            assert!(halts(&case, &stored), "row {row}");
            let continued = case.plan(Some(&stored)).ok();
            assert_eq!(
                continued.map(|it| halts(&case, &it)),
                may_continue.then_some(false),
                "row {row}"
            );
        }
    }
}

#[test]
fn a_replaced_claim_halts_a_repair_and_its_cancellation_leaves_the_claim_unchanged() {
    let mut case = member();
    let mut stored = case.at(|it| matches!(it, Step::SetAside { .. }));
    stored.volumes[0].claim_uid = Some("old".to_owned());
    let cancelled = case.cancelled(&stored).expect("a plan");
    for uid in ["old", "new"] {
        let mut view = case.view().0;
        let claim = Claim {
            name: "data-prod-2".to_owned(),
            volume: None,
            uid: uid.to_owned(),
            state: ClaimState::Bound,
        };
        view.claims.insert(pod(2), Fact::Known(Some(claim)));
        for repair in [&stored, &cancelled] {
            let decision = next(
                repair.step().expect("a step"),
                repair,
                &view,
                &Memory::default(),
            );
            assert_eq!(
                matches!(decision, Decision::Finish(Act::Files(..))),
                uid == "old",
                "{decision:?}"
            );
        }
    }
}

#[test]
fn discarding_a_server_that_cannot_be_read_needs_consent() {
    let mut case = reinitialize();
    let stored = case.at(|it| matches!(it, Step::Bootstrap { .. }));
    (0..3).for_each(|ordinal| case.world.down(ordinal));
    case.world.voters_mut().pods[0].container = ContainerState::Running { since: None };
    let refusal = case.cancelled(&stored).expect_err("a refusal");
    assert!(
        refusal.message.contains("prod-0 does not respond"),
        "{refusal:?}"
    );

    case.request.options.accepts_data_loss = true;
    let mut cancelled = case.cancelled(&stored).expect("a plan");
    case.request.options.accepts_data_loss = false;
    while matches!(cancelled.step(), Some(Step::Discard { .. })) {
        cancelled = cancelled.advanced();
    }
    assert_eq!(
        case.cancelled(&cancelled).map_err(|it| it.message),
        Err(refusal.message)
    );

    let since = Some(case.world.observed.at);
    for container in [ContainerState::Absent, ContainerState::Running { since }] {
        case.world.voters_mut().pods[0].container = container;
        let refusal = case.cancelled(&stored).expect_err("a refusal");
        assert!(
            refusal.message.contains("prod-0 is stopped or starting"),
            "{refusal:?}"
        );
        let last = refusal.next_steps.last().and_then(|it| it.command.as_ref());
        assert!(last.is_some_and(|it| it.has_flag("--accept-data-loss")));
    }
}

#[test]
fn a_cancellation_needs_no_consent_for_a_server_that_is_empty_or_was_never_started_empty() {
    let mut case = reinitialize();
    let blocked = case.at(|it| matches!(it, Step::Replace { .. }));
    let emptied = case.at(|it| matches!(it, Step::Bootstrap { .. }));
    (1..3).for_each(|ordinal| case.world.down(ordinal));
    case.seal(0);
    case.health(0).initialized = false;
    assert_eq!(case.cancelled(&emptied).map(drop), Ok(()));
    case.world.down(0);
    assert_eq!(case.cancelled(&blocked).map(drop), Ok(()));
}

#[test]
fn a_cancellation_discards_a_server_again_if_it_has_received_a_volume_since() {
    let mut case = reinitialize();
    let stored = case.at(|it| matches!(it, Step::Bootstrap { .. }));
    (0..3).for_each(|ordinal| case.world.down(ordinal));
    case.world.voters_mut().pods.clear();
    case.request.options.accepts_data_loss = true;
    let mut repair = case.cancelled(&stored).expect("a plan");
    while matches!(repair.step(), Some(Step::Discard { .. })) {
        repair = repair.advanced();
    }
    repair.replacing = Some(Vec::new());
    let following = |view: &View| match next(
        repair.step().expect("a step"),
        &repair,
        view,
        &Memory::default(),
    ) {
        Decision::Store(it) => it.step().cloned(),
        other => panic!("{other:?}"),
    };
    let mut view = case.view().0;
    assert_eq!(following(&view), Some(Step::PutBack { pod: pod(0) }));
    let claim = Claim {
        name: "data-prod-2".to_owned(),
        volume: None,
        uid: "new".to_owned(),
        state: ClaimState::Bound,
    };
    view.claims.insert(pod(2), Fact::Known(Some(claim)));
    assert_eq!(following(&view), Some(Step::Discard { pod: pod(2) }));
}

#[test]
fn a_survivor_that_receives_entries_needs_new_consent() {
    let mut case = quorum();
    let stored = case.at(|it| matches!(it, Step::SetAside { .. }));
    assert_eq!(check_standstill(&stored, &case.view().0), Ok(()));
    case.raft(2).committed_index = Some(9000);
    assert!(
        case.plan(Some(&stored))
            .is_err_and(|it| it.message.contains("has advanced"))
    );
    case.request.options.accepts_data_loss = true;
    assert_eq!(
        case.plan(Some(&stored)).map(|it| it.survivor_index),
        Ok(Some(9000))
    );
}

const OTHER_SEAL: Change = |it| {
    for server in &mut it.servers {
        server
            .next
            .seal_settings
            .insert("key_id", SealSetting::Name("new".to_owned()));
    }
};
const OTHER_NODE_ID: Change = |it| {
    for server in &mut it.servers {
        server.next.node_id = Some("new".to_owned());
    }
};

#[test]
fn a_pending_change_of_the_seal_or_node_id_is_refused() {
    for case in [member, running, reinitialize, quorum] {
        assert_refusals(case, &[("seal", OTHER_SEAL)]);
    }
    assert_refusals(running, &[("node ID", OTHER_NODE_ID)]);
}

#[test]
fn old_data_is_put_back_only_with_its_seal_node_ids_and_replicas() {
    let scaled: Change = |it| it.world.voters_mut().replicas = 5;
    for (word, change) in [
        ("seal", OTHER_SEAL),
        ("node ID", OTHER_NODE_ID),
        ("scaled", scaled),
    ] {
        let mut case = reinitialize();
        let stored = case.at(|it| matches!(it, Step::Replace { .. }));
        case.world.down(2);
        assert_eq!(case.cancelled(&stored).map(drop), Ok(()));
        change(&mut case);
        assert!(
            case.cancelled(&stored)
                .is_err_and(|it| it.message.contains(word)),
            "{word}"
        );
    }
}

#[test]
fn a_cancellation_restarts_no_server_that_quorum_needs() {
    let mut case = running();
    let reload = Step::Reload {
        pod: pod(1),
        restart: crate::model::repair::Restart::After(0),
    };
    let repair = Repair {
        goal: Goal::Cancel,
        steps: vec![reload],
        ..case.at(|_| true)
    };
    assert_eq!(
        case.next(&repair, &Memory::default()),
        Decision::Act(Act::Terminate(pod(1)))
    );
    case.world.down(2);
    assert!(matches!(
        case.next(&repair, &Memory::default()),
        Decision::Wait(_)
    ));
}

#[test]
fn a_rebuilt_server_with_another_image_is_replaced() {
    let mut case = member();
    let repair = case.at(|it| matches!(it, Step::Join { .. }));
    let rebuilt = &mut case.world.voters_mut().pods[2];
    (rebuilt.image, rebuilt.revision) = (Some(image("2.7.2")), "withdrawn".to_owned());
    let again = repair.preceded_by([Step::replace(&pod(2))]);
    assert_eq!(
        case.next(&repair, &Memory::default()),
        Decision::Store(Box::new(again))
    );
    case.world.down(1);
    assert!(matches!(
        case.next(&repair, &Memory::default()),
        Decision::Wait(_)
    ));
}

#[test]
fn a_shamir_join_starts_again_after_a_leader_change() {
    let mut case = member();
    let repair = case.at(|it| matches!(it, Step::Join { .. }));
    case.seal(2);
    case.unlist(2);
    let asked = |leader| Memory {
        last: Some(Attempt {
            act: Act::Join {
                pod: pod(2),
                leader,
                is_voter: true,
            },
            has_succeeded: true,
            age: Duration::ZERO,
        }),
        ..Memory::default()
    };
    let again = repair.preceded_by([Step::replace(&pod(2))]);
    for memory in [asked(pod(1)), Memory::default()] {
        assert_eq!(
            case.next(&repair, &memory),
            Decision::Store(Box::new(again.clone()))
        );
    }
    for (repair, memory) in [
        (repair, asked(pod(0))),
        (again.advanced(), Memory::default()),
    ] {
        assert!(matches!(
            case.next(&repair, &memory),
            Decision::WaitForKeys(..)
        ));
    }
}

#[test]
fn baoctl_creates_the_survivor_pod_if_ordered_ready_blocks_it() {
    let mut case = quorum();
    let repair = case.at(|it| matches!(it, Step::Recover { .. }));
    case.world.down(2);
    case.world.voters_mut().pods.pop();
    for is_ordered in [true, false] {
        case.world.voters_mut().ordered_ready = is_ordered;
        let decision = case.next(&repair, &Memory::default());
        assert_eq!(
            decision == Decision::Act(Act::Create(pod(2))),
            is_ordered,
            "{decision:?}"
        );
    }
}

/// The first command that is printed after `stored` has been cancelled.
fn after_cancelling(mut case: Case, stored: &Repair) -> String {
    let mut repair = case.cancelled(stored).expect("a plan");
    repair.done = repair.steps.len();
    let cluster = case.world.cluster().reference.clone();
    let steps = after_cancellation(&repair, &cluster, &case.view().0);
    steps
        .into_iter()
        .find_map(|it| it.command)
        .expect("a command")
        .to_string()
}

#[test]
fn a_cancellation_prints_the_repair_that_the_cluster_needs() {
    let mut case = member();
    let stored = case.at(|it| matches!(it, Step::Join { .. }));
    assert!(after_cancelling(case, &stored).contains("repair member"));

    let mut case = quorum();
    let stored = case.at(|it| matches!(it, Step::Lead { .. }));
    assert!(after_cancelling(case, &stored).contains("repair quorum"));

    let mut case = Case::of(Goal::Restore {
        sha256: "a".to_owned(),
        method: Method::Running,
        seal: SealKey::Different,
    });
    let mut stored = case.at(|it| *it == Step::Verify);
    stored.backup = case.request.snapshot.clone().map(|it| it.record);
    (0..3).for_each(|ordinal| case.seal(ordinal));
    assert!(after_cancelling(case, &stored).ends_with("a.snap --reinitialize"));
}

#[test]
fn a_restored_server_does_not_restart_with_another_node_id() {
    let mut case = reinitialize();
    let stored = case.at(|it| matches!(it, Step::Unseal { .. }));
    assert_eq!(case.plan(Some(&stored)).map(drop), Ok(()));
    OTHER_NODE_ID(&mut case);
    assert!(
        case.plan(Some(&stored))
            .is_err_and(|it| it.message.contains("node ID"))
    );
}

#[test]
fn a_restore_is_suggested_only_if_no_volume_can_have_data() {
    let mut case = member();
    (0..3).for_each(|ordinal| case.seal(ordinal));
    let cluster = case.world.cluster().reference.clone();
    let suggests_restore = |view: &View| {
        survivor_choice(view, &cluster)
            .hints
            .concat()
            .contains("--reinitialize")
    };
    assert!(!suggests_restore(&case.view().0));
    case.health(0).initialized = false;
    case.world.down(1);
    case.world.down(2);
    case.world.voters_mut().pods.truncate(1);
    assert!(suggests_restore(&case.view().0));
    case.inventory = Inventory::default();
    assert!(!suggests_restore(&case.view().0));
}

#[test]
fn a_refusal_names_every_obstacle_once() {
    let mut case = quorum();
    case.world.voters_mut().image = Some(image("2.7.2"));
    case.servers[1].next.initializes_itself = true;
    let refusal = case.plan(None).expect_err("a refusal");
    assert!(refusal.message.contains("prod-0 would restart with"));
    for text in ["prod-1 has initialize stanzas", "Set the image"] {
        assert_eq!(
            refusal.hints.join("\n").matches(text).count(),
            1,
            "{refusal:?}"
        );
    }
}

#[test]
fn a_mirror_of_the_template_image_is_not_an_image_change() {
    for (pulled, is_current, is_accepted) in [
        ("mirror.example/cache/openbao:2.6.2", false, true),
        ("mirror.example/renamed:2.6.2", true, true),
        ("mirror.example/openbao@sha256:ab", true, true),
        ("mirror.example/openbao@sha256:ab", false, false),
        ("mirror.example/openbao-hsm:2.6.2", false, false),
        ("mirror.example/openbao:2.6.1", true, false),
    ] {
        let mut case = member();
        let set = case.world.voters_mut();
        for pod in &mut set.pods {
            pod.image = Some(pulled.to_owned());
        }
        if !is_current {
            set.update_revision.push('x');
        }
        resolve_mirrors(&mut case.world.observed);
        assert_eq!(case.plan(None).is_ok(), is_accepted, "{pulled}");
    }
}

#[test]
fn a_removed_server_on_a_lost_node_gets_a_complete_command() {
    let mut case = member();
    case.world.down(2);
    case.world.voters_mut().pods[2].container_ready = true;
    case.unlist(2);
    let steps = remaining_problems(&case.view().0);
    let command = steps
        .iter()
        .find_map(|it| it.command.as_ref())
        .expect("a command")
        .to_string();
    assert!(
        command.ends_with("prod-2 --node-off node-a --accept-data-loss"),
        "{command}"
    );
}

#[test]
fn a_repair_continues_with_a_new_claim_only_if_it_has_the_same_volume() {
    let mut case = member();
    let mut stored = case.at(|it| matches!(it, Step::SetAside { .. }));
    stored.volumes[0].claim_uid = Some("old".to_owned());
    stored.volumes[0].bound_to = Some("own".to_owned());
    for volume in ["own", "other"] {
        let mut view = case.view().0;
        let claim = Claim {
            name: "data-prod-2".to_owned(),
            volume: Some(volume.to_owned()),
            uid: "new".to_owned(),
            state: ClaimState::Bound,
        };
        view.claims.insert(pod(2), Fact::Known(Some(claim)));
        let proposal = propose(&case.request, Some(&stored), None, &view);
        assert_eq!(proposal.is_ok(), volume == "own");
    }
}

#[test]
fn a_recovery_that_was_interrupted_between_its_deletions_compares_only_the_old_pods() {
    let mut case = quorum();
    let mut repair = case.at(|it| matches!(it, Step::Replace { .. }));
    let pods = &mut case.world.voters_mut().pods;
    repair.replacing = Some(pods[..2].iter().map(|it| it.pod.clone()).collect());
    let running = ContainerState::Running {
        since: Some(start()),
    };
    (pods[0].container, pods[0].restarts) = (running, 0);
    let is_refused = |case: &Case, words| {
        case.plan(Some(&repair))
            .is_err_and(|it| it.message.contains(words))
    };
    assert!(is_refused(&case, "prod-0 does not respond"));

    case.world.voters_mut().pods[0].pod.uid = "new".to_owned();
    assert_eq!(case.plan(Some(&repair)).map(drop), Ok(()));

    case.returns(1);
    case.raft(1).applied_index = Some(9000);
    assert!(is_refused(&case, "prod-1 is at Raft index 9000"));
}

#[test]
fn a_snapshot_is_staged_if_a_direct_upload_is_neither_safe_nor_faster() {
    for (megabytes, direct, staged) in [
        (200, Some(15), None),
        (200, Some(16), Some(2)),
        (200, None, Some(2)),
        (2000, Some(20), None),
        (2000, Some(70), Some(25)),
    ] {
        let mut case = running();
        case.request
            .snapshot
            .as_mut()
            .expect("a snapshot")
            .record
            .bytes = megabytes << 20;
        let direct = direct.map(Duration::from_secs);
        let found = staged_upload_time(direct, &case.request, &case.view().0);
        assert_eq!(found, staged.map(Duration::from_secs), "{direct:?}");
    }
}
