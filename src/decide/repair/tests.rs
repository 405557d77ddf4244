//! Tests of repair refusals and single decisions. Complete repairs are tested against the simulated
//! cluster and in the real scenarios.

mod guards;
mod inventory;
mod last_image;
mod migrate;
mod origin;
mod receivers;

use std::time::Duration;

use super::*;
use crate::{
    decide::{
        assessment::{assess, without},
        example::{Example, image, start},
        facts::cluster_ids,
        run_choice::Refusal,
    },
    model::{
        config::{
            server_config::{Gap, ServerConfig},
            setting::SealSetting,
            storage::{Backing, Mount},
        },
        evidence::Evidence,
        kubernetes::workload::{ContainerState, UpdateStrategy},
        operation_lock::OperationLock,
        repair::{
            ClaimState, Contents, Goal, Marker, Method, MountIds, Repair, Request, SealKey,
            Snapshot, SnapshotMember, Step, Usage,
        },
        run::record::SnapshotRecord,
        server::node::{LeaderAnswer, UnsealKeys},
        survey::Login,
    },
};

struct Case {
    world: Example,
    servers: Vec<Server>,
    revisions: Fact<Vec<TemplateRevision>>,
    has_self_init: bool,
    inventory: Inventory,
    markers: BTreeMap<PodName, Fact<bool>>,
    request: Request,
    scan: Option<Scan>,
    mounts: Mounts,
    current_mounts: CurrentMounts,
}

fn plan(
    request: &Request,
    stored: Option<&Repair>,
    id: Option<String>,
    view: &View,
) -> Result<Plan, Refusal> {
    propose(request, stored, id, view)?.accepted()
}

fn pod(ordinal: u32) -> PodName {
    PodName::of("prod", ordinal)
}

fn mount_ids(cluster: &str, engines: usize) -> MountIds {
    MountIds {
        engines: (0..engines).map(|it| format!("{cluster}-{it}")).collect(),
        auth_methods: [format!("{cluster}-token")].into(),
    }
}

fn member() -> Case {
    Case::of(Goal::Member { pod: pod(2) })
}

fn restore(method: Method) -> Case {
    Case::of(Goal::Restore {
        sha256: "a".to_owned(),
        method,
        seal: SealKey::Same,
    })
}

fn running() -> Case {
    restore(Method::Running)
}

fn reinitialize() -> Case {
    restore(Method::Reinitialize)
}

/// A quorum repair in which only `prod-2` is up.
fn quorum() -> Case {
    let mut case = Case::of(Goal::Quorum {
        survivor: pod(2),
        lost: vec![pod(0), pod(1)],
    });
    for ordinal in [0, 1] {
        case.world.down(ordinal);
        case.world.voters_mut().pods[ordinal as usize].container = ContainerState::Absent;
    }
    case
}

impl Case {
    fn of(goal: Goal) -> Self {
        let config = |ordinal| ServerConfig {
            node_id: Some(format!("prod-{ordinal}")),
            path: Some("/data".to_owned()),
            seal: Some("static".to_owned()),
            cluster_address: Some(format!("https://prod-{ordinal}.prod:8201")),
            mounts: vec![Mount {
                path: "/data".to_owned(),
                sub_path: String::new(),
                backing: Backing::Claim(format!("data-prod-{ordinal}")),
            }],
            ..ServerConfig::default()
        };
        let server = |ordinal| Server {
            pod: pod(ordinal),
            reported: None,
            running: Some(config(ordinal)),
            next: config(ordinal),
            next_labels: BTreeMap::new(),
            changed_since_start: std::collections::BTreeSet::new(),
            uses_host_network: false,
        };
        let record = SnapshotRecord {
            file: "a.snap".to_owned(),
            index: 1,
            bytes: 1,
            sha256: "a".to_owned(),
            at: start(),
            version: None,
        };
        let contents = Contents {
            has_key_backup: false,
            version: "2.6.2".parse().ok(),
            seal: Some("static".to_owned()),
            bytes: 1,
            mounts: mount_ids("own", 4),
            members: vec![SnapshotMember {
                id: "prod-0".to_owned(),
                address: "prod-0.prod:8201".to_owned(),
            }],
        };
        Self {
            current_mounts: CurrentMounts::Listed(mount_ids("own", 4)),
            world: Example::three("2.6.2"),
            servers: (0..3).map(server).collect(),
            revisions: Fact::not_read("forbidden"),
            has_self_init: false,
            scan: None,
            mounts: Mounts::default(),
            inventory: Inventory {
                claims: Fact::Known(BTreeMap::new()),
                ..Inventory::default()
            },
            markers: BTreeMap::new(),
            request: Request {
                goal,
                id: "1".to_owned(),
                user: "ci".to_owned(),
                at: start(),
                snapshot: Some(Snapshot { record, contents }),
                options: crate::model::repair::Options::default(),
            },
        }
    }

    fn health(&mut self, ordinal: u32) -> &mut Health {
        let Fact::Known(health) = &mut self.world.node(ordinal).health else {
            panic!("no response")
        };
        health
    }

    fn raft(&mut self, ordinal: u32) -> &mut LeaderAnswer {
        let Fact::Known(answer) = &mut self.world.node(ordinal).leader else {
            panic!("no response")
        };
        answer
    }

    fn contents(&mut self) -> &mut Contents {
        &mut self.request.snapshot.as_mut().expect("a snapshot").contents
    }

    fn unlist(&mut self, ordinal: u32) {
        if let Fact::Known(list) = &mut self.world.observed.membership {
            list.peers.retain(|it| it.pod != Some(pod(ordinal)));
        }
    }

    /// Brings a lost server back as a standby.
    fn returns(&mut self, ordinal: u32) {
        *self.world.node(ordinal) = self.world.node(2).clone();
        self.world.voters_mut().pods[ordinal as usize] =
            Example::three("2.6.2").voters().pods[ordinal as usize].clone();
    }

    fn seal(&mut self, ordinal: u32) {
        let health = self.health(ordinal);
        (health.sealed, health.cluster_id) = (true, None);
        health.keys = Some(UnsealKeys {
            given: 0,
            needed: 2,
        });
        self.world.node(ordinal).leader = Fact::not_read("sealed");
    }

    fn upgrading(&mut self) {
        self.world.voters_mut().image = Some(self.world.run.target.image.clone());
        self.world.run.target.cluster_id = self.health(2).cluster_id.clone();
        self.world.cluster().run = Fact::Known(Some(self.world.run.clone()));
    }

    fn view(&self) -> (View, Option<String>) {
        let all = &self.world.observed;
        let evidence = Evidence {
            inventory: self.inventory.clone(),
            ..Evidence::unread()
        };
        let whole = assess(all, &evidence);
        let id = kept_cluster(&self.request, all, &whole);
        let groups = cluster_ids::groups(all).into_iter();
        let others = groups.filter(|(other, _)| id.as_deref().is_some_and(|id| id != *other));
        let foreign: Vec<PodName> = others.flat_map(|(_, pods)| pods).cloned().collect();
        let observed = without(all, &foreign);
        let view = View {
            assessment: assess(&observed, &evidence),
            observed,
            foreign,
            whole,
            servers: Fact::Known(self.servers.clone()),
            revisions: self.revisions.clone(),
            has_self_init: Fact::Known(self.has_self_init),
            other_list: None,
            markers: self.markers.clone(),
            claims: BTreeMap::new(),
            inventory: self.inventory.clone(),
            shares: BTreeMap::new(),
            temporary: BTreeMap::new(),
            reserved: Vec::new(),
            has_tls_mismatch: false,
            blank: Vec::new(),
            replaced_key: None,
            current_mounts: self.current_mounts.clone(),
            scan: self.scan.clone(),
            mounts: self.mounts.clone(),
            removal: Removal::Required,
            nodes_off: self.request.options.nodes_off.clone(),
        };
        (view, id)
    }

    fn plan(&self, stored: Option<&Repair>) -> Result<Repair, Refusal> {
        let (view, id) = self.view();
        plan(&self.request, stored, id, &view).map(|it| it.repair)
    }

    /// The record of a repair that has reached the first step of this kind.
    fn at(&mut self, is_it: fn(&Step) -> bool) -> Repair {
        let repair = self.plan(None).expect("a plan");
        self.world.operator().spec.paused = Some(true);
        Repair {
            done: repair.steps.iter().position(is_it).expect("the step"),
            ..repair
        }
    }

    fn next(&self, repair: &Repair, memory: &Memory) -> Decision {
        next(
            repair.step().expect("a step"),
            repair,
            &self.view().0,
            memory,
        )
    }

    fn cancelled(&mut self, repair: &Repair) -> Result<Repair, Refusal> {
        self.request.goal = Goal::Cancel;
        self.plan(Some(repair))
    }
}

type Setup = fn() -> Case;
type Change = fn(&mut Case);

#[track_caller]
fn assert_refusals(case: fn() -> Case, rows: &[(&str, Change)]) {
    assert_eq!(case().plan(None).map(drop), Ok(()));
    for (words, change) in rows {
        let mut case = case();
        change(&mut case);
        let message = case.plan(None).expect_err(words).message;
        assert!(message.contains(words), "{words} is not in: {message}");
    }
}

fn lock(operation: &str) -> OperationLock {
    OperationLock {
        operation: operation.to_owned(),
        holder: "openbaocluster/x".to_owned(),
        message: None,
        renewed_at: None,
    }
}

#[test]
fn no_repair_starts_while_something_else_changes_the_cluster() {
    for case in [member, running, reinitialize, quorum] {
        assert_refusals(
            case,
            &[
                ("being deleted", |it| it.world.operator().deleting = true),
                ("run record", |it| {
                    it.world.cluster().run = Fact::not_read("newer");
                }),
                ("is restoring", |it| {
                    it.world.operator().status.operation_lock = Some(lock("Restore"));
                }),
                ("read replicas are unknown", |it| {
                    it.world.observed.read_replicas = Fact::not_read(String::new());
                }),
                ("blue/green", |it| {
                    let revision = it.world.cluster().declared_revision();
                    it.world.run.blue_green = Some(crate::decide::example_parts::blue_green_run(
                        revision.clone(),
                        revision,
                    ));
                    it.upgrading();
                }),
                ("Raft path of prod-2 is unknown", |it| {
                    it.servers[2].next.path = None;
                }),
                ("next pod would use", |it| {
                    it.servers[2].next.path = Some("/data/new".to_owned());
                }),
                ("on one PersistentVolumeClaim", |it| {
                    it.servers[2].running = None;
                    it.servers[2].next.mounts.clear();
                }),
            ],
        );
    }
}

#[test]
fn a_member_is_replaced_only_if_the_others_have_its_data() {
    assert_refusals(
        member,
        &[
            ("not one of the voters", |it| {
                it.request.goal = Goal::Member { pod: pod(3) }
            }),
            ("is the leader", |it| it.world.lead(2)),
            ("no leader", |it| it.world.down(0)),
            ("fewer than 2 voters", |it| it.world.down(1)),
            ("cannot read the Raft configuration", |it| {
                it.world.observed.membership = Fact::not_read(String::new());
            }),
            ("original data", |it| {
                it.health(2).cluster_id = Some("another".to_owned());
            }),
            ("may hold data", |it| {
                it.unlist(2);
                it.world.down(2);
            }),
            ("may hold data", |it| {
                it.unlist(2);
                it.raft(2).applied_index = Some(9000);
            }),
            ("would not recreate", |it| {
                it.world.voters_mut().pods[1].ready = false;
            }),
            ("would restart with", |it| {
                it.world.voters_mut().image = Some(image("2.7.2"));
            }),
            ("would restart with", |it| {
                it.world.run.snapshot_wanted = Some("not yet taken".to_owned());
                it.upgrading();
            }),
            ("has initialize stanzas", |it| {
                it.servers[2].next.initializes_itself = true;
            }),
            ("cannot rule out", |it| {
                it.servers[2].next.gap = Some(Gap::Inaccessible(String::new()));
            }),
        ],
    );
}

#[test]
fn a_waiver_or_an_unfinished_upgrade_lets_a_member_be_replaced() {
    let changes: [Change; 3] = [
        Case::upgrading,
        |it| {
            it.unlist(2);
            it.world.down(2);
            it.request.options.accepts_data_loss = true;
        },
        |it| {
            it.servers[2].next.gap = Some(Gap::Inaccessible(String::new()));
            it.request.options.allows_unread_config = true;
        },
    ];
    for change in changes {
        let mut case = member();
        change(&mut case);
        assert_eq!(case.plan(None).map(drop), Ok(()));
    }
}

#[test]
fn a_snapshot_is_restored_only_if_every_restarted_server_can_use_it() {
    for case in [running, reinitialize] {
        assert_refusals(
            case,
            &[
                ("2.6.2 cannot use it", |it| {
                    it.contents().version = "2.7.2".parse().ok();
                }),
                ("needs a shamir seal", |it| {
                    it.contents().seal = Some("shamir".to_owned());
                }),
                ("another IP", |it| {
                    it.servers[1].next.cluster_address = Some("https://POD_IP:8201".to_owned());
                }),
                ("operation lock", |it| {
                    it.world.operator().status.operation_lock = Some(lock("Backup"));
                }),
                ("upgrade is unfinished", Case::upgrading),
            ],
        );
    }
    assert_refusals(
        running,
        &[
            ("prod-1", |it| it.world.down(1)),
            ("would restart with", |it| {
                it.world.voters_mut().image = Some(image("2.6.1"));
            }),
            ("settings of its seal", |it| {
                drop(
                    it.servers[1]
                        .next
                        .seal_settings
                        .insert("key_id", SealSetting::Name(String::new())),
                );
            }),
        ],
    );
    assert_refusals(
        reinitialize,
        &[
            ("has initialize stanzas", |it| {
                it.servers[1].next.initializes_itself = true;
            }),
            ("partition", |it| {
                set_partition(it);
                it.world.voters_mut().current_revision = "earlier".to_owned();
            }),
            ("read replicas in", |it| {
                it.world.observed.read_replicas = Fact::Known(Some(it.world.voters().clone()));
            }),
        ],
    );
}

fn set_partition(case: &mut Case) {
    case.world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 1,
        max_unavailable_above_one: false,
    };
}

#[test]
fn a_new_cluster_is_reinitialized_before_the_operator_removes_its_partition() {
    let mut case = reinitialize();
    set_partition(&mut case);
    assert_eq!(case.plan(None).map(drop), Ok(()));
}

#[test]
fn quorum_is_recovered_only_from_the_best_survivor() {
    assert_refusals(
        quorum,
        &[
            ("must name every other", |it| {
                it.request.goal = Goal::Quorum {
                    survivor: pod(2),
                    lost: vec![pod(0)],
                }
            }),
            ("must name every other", |it| {
                it.request.goal = Goal::Quorum {
                    survivor: pod(2),
                    lost: (0..3).map(pod).collect(),
                }
            }),
            ("quorum is not lost", |it| it.raft(2).is_self = true),
            ("is not unsealed", |it| it.seal(2)),
            ("does not create its pod", |it| {
                drop(it.world.voters_mut().pods.pop());
            }),
            ("enough for an election", |it| it.returns(1)),
            ("ahead of prod-2", |it| {
                it.returns(1);
                it.raft(1).applied_index = Some(9000);
            }),
            ("ahead of prod-2", |it| {
                it.returns(1);
                it.raft(1).applied_index = it.raft(2).applied_index;
                it.raft(1).committed_index = Some(9000);
            }),
            ("ahead of prod-2", |it| {
                it.returns(1);
                it.raft(1).applied_index = Some(9000);
                it.raft(2).committed_index = Some(9500);
            }),
            ("may have diverged", |it| {
                it.returns(1);
                it.raft(1).applied_index = Some(1);
                it.raft(1).committed_index = Some(9000);
            }),
            ("prod-1 is sealed", |it| {
                it.returns(1);
                it.seal(1);
            }),
            ("original cluster", |it| {
                it.returns(1);
                it.health(1).cluster_id = Some("another".to_owned());
            }),
            ("would restart with", |it| {
                it.world.voters_mut().image = Some(image("2.7.2"));
            }),
        ],
    );
}

#[test]
fn a_repair_needs_a_mountable_claim_enough_disk_space_and_token_capabilities() {
    let repair = member().plan(None).expect("a plan");
    let volume = &repair.volumes[0];
    assert!(check_claim(volume, &repair, Some(ClaimState::Deleting)).is_err());
    assert!(check_claim(volume, &repair, Some(ClaimState::Exclusive)).is_err());
    assert_eq!(check_claim(volume, &repair, None), Ok(false));
    let fits = |used_kib, restored_kib: u64| {
        let mut case = reinitialize();
        case.contents().bytes = restored_kib * 512;
        check_space(
            volume,
            &Usage {
                used_kib,
                free_kib: 100_000,
                node_id: None,
            },
            &case.request,
        )
        .is_ok()
    };
    assert_eq!(
        [fits(100_000, 0), fits(100_001, 0), fits(1, 100_001)],
        [true, false, false]
    );
    let needed = token_paths(&repair);
    let login = |capability: &str| Login {
        capabilities: vec![(needed[0].0.to_owned(), vec![capability.to_owned()])],
        ..Login::root(String::new())
    };
    assert!(
        check_token(&login("update"), &needed).is_ok()
            && check_token(&login("deny"), &needed).is_err()
    );
}

#[test]
fn only_the_same_goal_continues_a_recorded_repair() {
    let stored = member().at(|it| matches!(it, Step::Join { .. }));
    assert_eq!(member().plan(Some(&stored)), Ok(stored.clone()));
    assert!(
        quorum()
            .plan(Some(&stored))
            .is_err_and(|it| it.message.contains("unfinished"))
    );
    let mut case = reinitialize();
    let stored = case.at(|it| matches!(it, Step::Bootstrap { .. }));
    for (sha256, continues) in [("a", true), ("b", false)] {
        let method = Method::Reinitialize;
        let seal = SealKey::Different;
        case.request.goal = Goal::Restore {
            sha256: sha256.to_owned(),
            method,
            seal,
        };
        assert_eq!(case.plan(Some(&stored)).is_ok(), continues);
    }
}

#[test]
fn no_pod_is_deleted_once_the_preconditions_of_the_repair_no_longer_hold() {
    let deletes = |case: &Case, repair: &Repair| {
        let replacing = Some(
            case.world
                .voters()
                .pods
                .iter()
                .map(|it| it.pod.clone())
                .collect(),
        );
        let decision = case.next(
            &Repair {
                replacing,
                ..repair.clone()
            },
            &Memory::default(),
        );
        matches!(decision, Decision::Act(Act::Delete(_)))
    };
    let changes: [(Setup, Change); 4] = [
        (member, |it| it.world.down(1)),
        (member, |it| it.world.lead(2)),
        (member, |it| it.world.operator().spec.paused = None),
        (quorum, |it| it.raft(2).is_self = true),
    ];
    for (case, change) in changes {
        let mut case = case();
        let repair = case.at(|it| matches!(it, Step::Replace { .. }));
        assert!(deletes(&case, &repair));
        change(&mut case);
        assert!(!deletes(&case, &repair));
    }
}

#[test]
fn a_cancellation_restarts_only_servers_that_are_down() {
    let mut case = quorum();
    let stored = case.at(|it| matches!(it, Step::Replace { .. }));
    case.returns(1);
    let mut repair = case.cancelled(&stored).expect("a plan");
    let pods = vec![pod(0), pod(1)];
    let expected = [
        Step::PutBack { pod: pod(0) },
        Step::PutBack { pod: pod(1) },
        Step::Revive { pods },
    ];
    assert_eq!(repair.steps[repair.done..], expected);
    repair.done += 2;
    repair.volumes.iter_mut().for_each(|it| it.has_data = true);
    repair.replacing = Some(
        case.world
            .voters()
            .pods
            .iter()
            .map(|it| it.pod.clone())
            .collect(),
    );
    let down = vec![case.world.voters().pods[0].pod.clone()];
    assert_eq!(
        case.next(&repair, &Memory::default()),
        Decision::Act(Act::Delete(down))
    );
}

#[test]
fn data_is_put_back_only_until_the_cluster_has_continued_without_it() {
    type IsStep = fn(&Step) -> bool;
    let rows: [(Setup, IsStep, bool); 6] = [
        (member, |it| matches!(it, Step::Replace { .. }), true),
        (member, |it| matches!(it, Step::RemovePeer { .. }), true),
        (member, |it| matches!(it, Step::Unblock { .. }), false),
        (quorum, |it| matches!(it, Step::Recover { .. }), false),
        (reinitialize, |it| matches!(it, Step::Unseal { .. }), true),
        (reinitialize, |it| matches!(it, Step::Join { .. }), false),
    ];
    for (case, step, is_put_back) in rows {
        let mut case = case();
        let stored = case.at(step);
        case.request.options.accepts_data_loss = true;
        let mut repair = case.cancelled(&stored).expect("a plan");
        assert_eq!(
            repair
                .steps
                .iter()
                .any(|it| matches!(it, Step::PutBack { .. })),
            is_put_back,
            "{stored:?}"
        );
        repair.done = repair.steps.len();
        repair.volumes.iter_mut().for_each(|it| it.has_data = true);
        let (_, steps) = after_success(
            &repair,
            &case.world.cluster().reference,
            None,
            &Inventory::default(),
        );
        assert!(!format!("{steps:?}").contains("\"rm\""), "{steps:?}");
    }
    let mut case = reinitialize();
    let stored = case.at(|it| matches!(it, Step::Bootstrap { .. }));
    case.world.voters_mut().image = Some(image("2.5.5"));
    assert!(
        case.cancelled(&stored)
            .is_err_and(|it| it.message.contains("the data belongs to"))
    );
}

fn marked(repair: Repair, seconds: u64) -> Repair {
    let marker = Marker {
        token: String::new(),
        expires: start() + Duration::from_secs(seconds),
        pod: Some(pod(0)),
        is_applied: false,
    };
    Repair {
        marker: Some(marker),
        ..repair
    }
}

#[test]
fn a_restore_counts_as_applied_only_once_its_marker_is_gone() {
    let mut case = running();
    let upload = case.at(|it| *it == Step::Upload);
    let saved = Memory {
        backup: Backup::Taken,
        has_marked: true,
        ..Memory::default()
    };
    let accepted = |age| Memory {
        last: Some(Attempt {
            act: Act::Upload,
            has_succeeded: true,
            age: Duration::from_secs(age),
        }),
        ..saved.clone()
    };
    let repair = marked(upload.clone(), 60);
    assert!(matches!(
        case.next(&repair, &accepted(5)),
        Decision::Wait(_)
    ));
    case.markers.insert(pod(0), Fact::Known(true));
    assert_eq!(case.next(&repair, &saved), Decision::Act(Act::Upload));
    assert!(matches!(
        case.next(&repair, &accepted(90)),
        Decision::Fail(_)
    ));
    let with_2_gib = |age| {
        let mut memory = accepted(age);
        memory.contents.bytes = 2 << 30;
        case.next(&repair, &memory)
    };
    assert!(matches!(with_2_gib(90), Decision::Wait(_)));
    assert!(matches!(with_2_gib(300), Decision::Fail(_)));
    // Another process saved the data, and the cluster has accepted writes since.
    let again = case.next(&repair, &Memory::default());
    assert!(matches!(again, Decision::Store(it) if it.step() == Some(&Step::Save)));
    case.markers.insert(pod(0), Fact::Known(false));
    let applied = Box::new(repair.applied().advanced());
    assert!(
        matches!(case.next(&repair, &Memory::default()), Decision::Warn(_, it) if it == applied)
    );
    assert_eq!(case.next(&repair, &saved), Decision::Store(applied));
    let expired = marked(upload, 0);
    assert!(
        case.plan(Some(&expired))
            .is_err_and(|it| it.message.contains("marker has expired"))
    );
    case.request.options.accepts_data_loss = true;
    let again = case.plan(Some(&expired)).expect("a plan");
    assert!(again.has_uploaded() && again.step() == Some(&Step::Save));

    let verify = Repair {
        done: repair.steps.len() - 1,
        ..repair
    };
    let memory = Memory {
        committed: Some(1),
        ..Memory::default()
    };
    case.markers
        .extend([(pod(1), Fact::Known(false)), (pod(2), Fact::Known(true))]);
    assert!(matches!(case.next(&verify, &memory), Decision::Wait(why) if why.contains("prod-2")));
    case.markers.insert(pod(2), Fact::Known(false));
    assert_eq!(case.next(&verify, &memory), Decision::Done);
}

#[test]
fn self_init_is_disabled_before_the_first_pod_starts_without_data() {
    let mut case = reinitialize();
    case.has_self_init = true;
    let repair = case.at(|it| matches!(it, Step::Unblock { .. }));
    assert_eq!(repair.steps[0], Step::HideSelfInit);
    case.world.voters_mut().pods[0].node = Some("node".to_owned());
    let decision = case.next(&repair, &Memory::default());
    assert!(matches!(decision, Decision::Store(it) if it.step() == Some(&Step::HideSelfInit)));
}

#[test]
fn quorum_recovery_is_refused_if_the_survivor_conflicts_with_an_irreversible_upgrade() {
    assert_refusals(
        quorum,
        &[
            ("cannot return to 2.6.2", |it| {
                it.upgrading();
                it.world.replace(2);
            }),
            ("cannot lead since 2.7.2", |it| {
                it.world.run.newest_active = "2.7.2".parse().ok();
                it.upgrading();
            }),
        ],
    );
}

#[test]
fn members_can_be_added_to_a_single_voter() {
    let mut case = Case::of(Goal::Member { pod: pod(1) });
    case.request.options.accepts_data_loss = true;
    for ordinal in [1, 2] {
        case.unlist(ordinal);
        case.world.down(ordinal);
    }
    assert_eq!(case.plan(None).map(drop), Ok(()));
}
