//! Migrations, and the assessment of servers without Raft.

use super::*;
use crate::{
    decide::facts::storage_advice,
    model::{
        advice::next_step::{self, NextStep},
        chart::{Chart, TemplateOwner},
        cluster::Manager,
        config::store::Store,
        kubernetes::workload::UpdateStrategy,
        repair::{ClaimState, FileOperation, MountedStore, Stage},
    },
};

/// A server on `file` storage, whose next pod has Raft.
fn standalone() -> Case {
    let mut case = Case::of(Goal::Migrate);
    case.world = Example::of("2.6.2", 1);
    case.request.snapshot = None;
    case.servers.truncate(1);
    case.use_chart();
    case.run_on("file:/data");
    case.configure("raft:/data/raft");
    case.find("file . 100 2.6.2");
    case
}

fn set_store(config: &mut ServerConfig, store: &str) {
    let store: Store = store.parse().expect("a store");
    (config.storage, config.path) = (Some(store.kind.name().to_owned()), Some(store.path));
}

fn mounted(store: &str, repair: &Repair) -> MountedStore {
    MountedStore {
        store: store.parse().expect("a store"),
        mount: "/data".to_owned(),
        since: repair.started_at,
    }
}

fn commands(steps: &[NextStep]) -> String {
    next_step::commands(steps).join("\n")
}

/// Whether a step has the user put this tag into their values, and apply that file.
fn sets_tag(steps: &[NextStep], tag: &str) -> bool {
    steps.iter().any(|it| {
        it.description
            .contains(&format!("server.image.tag to {tag}"))
            && commands(std::slice::from_ref(it)).ends_with("-f VALUES")
    })
}

impl Case {
    fn use_chart(&mut self) {
        self.world.observed.membership = Fact::not_read("no Raft");
        self.world.cluster().manager = Manager::Chart(Chart {
            is_held: false,
            selector: String::new(),
            headless_service: String::new(),
            owner: Some(TemplateOwner::HelmRelease("prod".to_owned())),
            mixed_tls: false,
        });
    }

    fn run_on(&mut self, store: &str) {
        let config = self.servers[0].running.as_mut().expect("a pod");
        set_store(config, store);
        self.health(0).storage = config.storage.clone();
        self.raft(0).applied_index = store.starts_with("raft").then_some(1);
    }

    fn configure(&mut self, store: &str) {
        set_store(&mut self.servers[0].next, store);
    }

    fn find(&mut self, stores: &str) {
        self.scan = Scan::parse(&format!("100000;{stores};end"), "/data");
    }

    fn stop(&mut self) {
        self.world.down(0);
        self.world.voters_mut().pods[0].container = ContainerState::Absent;
    }

    fn assessed_after_exit(&mut self, line: &str) -> Assessment {
        self.stop();
        self.world.voters_mut().pods[0].container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
        let evidence = Evidence {
            logs: [(pod(0), vec![line.to_owned()])].into(),
            ..Evidence::unread()
        };
        assess(&self.world.observed, &evidence)
    }

    fn at_stage(&self, stage: Stage) -> Repair {
        let repair = self.plan(None).expect("a plan");
        let done = repair
            .steps
            .iter()
            .position(|it| *it == Step::Migrate { pod: pod(0), stage })
            .expect("the stage");
        Repair { done, ..repair }
    }

    fn assessed(&self) -> Assessment {
        assess(
            &self.world.observed,
            &Evidence {
                configuration: Fact::Known(self.servers.clone()),
                inventory: self.inventory.clone(),
                ..Evidence::unread()
            },
        )
    }
}

#[test]
fn an_unsafe_migration_is_refused() {
    assert_refusals(
        standalone,
        &[
            ("does not have Raft storage yet", |it| {
                it.configure("pebbledb:/data/pebbledb");
            }),
            ("not a new directory", |it| it.configure("raft:/data")),
            ("not a new directory", |it| {
                it.configure("raft:/data/core/raft");
            }),
            ("holds other data", |it| {
                it.find("file . 100 2.6.2;raft ./raft 0 ");
            }),
            ("not on a PersistentVolumeClaim", |it| {
                it.configure("raft:/tmp/raft");
            }),
            ("no readable file storage in /data", |it| {
                it.find("file ./backup 100 2.6.2");
            }),
            ("has OpenBao namespaces", |it| {
                it.find("file . 100 2.6.2 namespaces issuer");
            }),
            ("MiB free", |it| it.find("file . 10000 2.6.2")),
            ("last used by 2.6.2", |it| {
                it.world.voters_mut().image = Some(image("2.7.2"));
            }),
            ("last used by 2.6.2", |it| {
                it.world.voters_mut().image = Some(image("latest"));
            }),
            ("2.5.0 cannot unseal", |it| {
                it.request.options.accepts_new_version = true;
                it.world.voters_mut().image = Some(image("2.5.0"));
            }),
            ("settings of its seal", |it| it.servers[0].next.seal = None),
            ("survive a restart", |it| {
                it.servers[0].next.cluster_address = Some("https://POD_IP:8201".to_owned());
            }),
            ("one replica", |it| it.world.voters_mut().replicas = 2),
            ("only file and pebbledb", |it| {
                it.health(0).storage = Some("postgresql".to_owned());
            }),
            ("already in raft storage", |it| {
                it.run_on("raft:/data/raft");
                it.find("file . 100 2.6.2;raft ./raft 0 ");
            }),
            ("unknown which", |it| {
                it.stop();
                it.find("file . 100 2.6.2;raft ./raft-2 0 ");
            }),
            ("a migration has locked", |it| {
                it.stop();
                it.find("file . 100 2.6.2 locked");
            }),
            ("too old", |it| {
                it.stop();
                it.find("pebbledb ./db 100 ");
                it.request.options.accepts_new_version = true;
            }),
            ("initialized with other data", |it| {
                it.run_on("pebbledb:/data/db");
                it.request.options.source = "file:/data".parse().ok();
            }),
        ],
    );
}

#[test]
fn the_suggested_directory_avoids_the_data_of_an_earlier_migration() {
    let mut case = standalone();
    case.find("file . 100 2.6.2;raft ./raft 0 ");
    let choices = commands(&case.plan(None).expect_err("two stores").next_steps);
    assert!(
        choices.contains("--from file:/data") && choices.contains("--use raft:/data/raft"),
        "{choices}"
    );
    case.request.options.source = "file:/data".parse().ok();
    let refusal = case.plan(None).expect_err("the directory is in use");
    assert!(
        commands(&refusal.next_steps).contains("--storage raft:/data/raft-2"),
        "{refusal:?}"
    );
}

#[test]
fn a_server_that_returned_to_its_old_files_halts_every_later_stage() {
    for stage in [
        Stage::Copy,
        Stage::Start,
        Stage::CheckServer,
        Stage::CheckSource,
    ] {
        let case = standalone();
        let repair = case.at_stage(stage);
        assert!(
            matches!(case.next(&repair, &Memory::default()), Decision::Fail(_)),
            "{stage:?}"
        );
        assert!(case.plan(Some(&repair)).is_err(), "{stage:?}");
    }
}

#[test]
fn an_outdated_copy_can_only_be_cancelled() {
    let mut case = standalone();
    let mut repair = case.at_stage(Stage::CheckServer);
    case.run_on("raft:/data/raft");
    assert_eq!(
        case.plan(Some(&repair)).map(|it| it.done),
        Ok(repair.done - 1),
        "the source is checked again"
    );
    repair.migration.as_mut().expect("a migration").is_outdated = true;
    assert!(matches!(
        case.next(&repair, &Memory::default()),
        Decision::Fail(_)
    ));
    assert!(!commands(&to_continue(&repair, &case.world.cluster().reference)).contains("migrate"));
}

#[test]
fn the_new_server_needs_the_same_cluster_id_and_mounts() {
    let decide = |change: Change| {
        let mut case = standalone();
        case.mounts = Mounts {
            listed: Some(["kv/".to_owned()].into()),
            failed: Some(["old/".to_owned()].into()),
        };
        let repair = case.at_stage(Stage::CheckServer);
        case.run_on("raft:/data/raft");
        change(&mut case);
        let mut view = case.view().0;
        view.foreign
            .extend((case.health(0).cluster_id != repair.cluster_id).then(|| pod(0)));
        view.observed = without(&view.observed, &view.foreign);
        next(
            repair.step().expect("a step"),
            &repair,
            &view,
            &Memory::default(),
        )
    };
    assert_eq!(decide(|_| {}), Decision::Done);
    assert!(matches!(
        decide(|it| it.mounts.listed = None),
        Decision::Warn(..)
    ));
    assert!(matches!(
        decide(|it| it.health(0).cluster_id = Some("other".to_owned())),
        Decision::Fail(_)
    ));
    assert!(
        matches!(decide(|it| it.mounts.listed = Some([].into())), Decision::Allow(_, why) if why.ends_with("kv/"))
    );
    assert!(
        matches!(decide(|it| it.mounts.failed = Some(["auth/ldap/".to_owned()].into())), Decision::Allow(_, why) if why.ends_with("ldap/"))
    );
}

#[test]
fn cancelling_with_a_stopped_server_needs_the_old_storage_and_version() {
    let mut case = standalone();
    let repair = case.at_stage(Stage::Copy);
    case.stop();
    assert!(
        commands(&case.cancelled(&repair).expect_err("Raft").next_steps)
            .contains("--storage file:/data")
    );
    case.configure("file:/data");
    assert!(case.cancelled(&repair).is_ok());
    case.world.voters_mut().image = Some(image("2.7.2"));
    assert!(sets_tag(
        &case.cancelled(&repair).expect_err("2.7").next_steps,
        "2.6.2"
    ));
}

#[test]
fn a_pending_change_of_the_storage_type_or_directory_is_critical() {
    for (next, is_changed) in [
        ("file:/data/", false),
        ("file:/data/new", true),
        ("pebbledb:/data", true),
    ] {
        let mut case = standalone();
        case.configure(next);
        let assessment = case.assessed();
        let ids: Vec<_> = assessment.problems.iter().map(|it| it.id).collect();
        assert_eq!(
            (ids, assessment.is_at_risk()),
            (
                Vec::from_iter(is_changed.then_some(ProblemId::StorageChange)),
                is_changed
            ),
            "{next}"
        );
    }
}

#[test]
fn an_empty_server_without_raft_gets_a_migration_instead_of_a_quorum_recovery() {
    let mut case = standalone();
    case.run_on("pebbledb:/data/db");
    case.seal(0);
    let health = case.health(0);
    (health.initialized, health.storage) = (false, None);
    let steps: Vec<_> = case
        .assessed()
        .problems
        .into_iter()
        .flat_map(|it| it.next_steps)
        .collect();
    let refusal = survivor_choice(&case.view().0, &case.world.cluster().reference);
    for text in [commands(&steps), commands(&refusal.next_steps)] {
        assert!(
            text.contains("baoctl migrate")
                && !text.contains("repair")
                && !text.contains("restore"),
            "{text}"
        );
    }
}

#[test]
fn a_server_without_its_raft_directory_gets_the_migration_first() {
    let line = "error initializing storage of type raft: open /data/raft/node-id: no such file or \
                directory";
    let text = commands(&standalone().assessed_after_exit(line).problems[0].next_steps);
    assert!(text.starts_with("baoctl migrate"), "{text}");
}

#[test]
fn no_migration_is_suggested_for_a_server_whose_data_is_in_raft() {
    let mut case = standalone();
    case.configure("file:/data");
    case.world.voters_mut().image = Some(image("2.7.2"));
    let suggests_migration = |case: &Case| {
        let assessment = case.assessed();
        let problem = assessment.problem(ProblemId::TemplateCannotStart);
        commands(&problem.expect("a problem").next_steps).contains("migrate")
    };
    assert!(suggests_migration(&case));
    case.run_on("raft:/data/raft");
    assert!(!suggests_migration(&case));

    // The claim of another server remains after a scale-down.
    case.has_claim(2, ClaimState::Bound);
    case.configure("raft:/data/raft");
    case.seal(0);
    case.health(0).initialized = false;
    let problems = case.assessed().problems;
    let text: String = problems.iter().map(|it| commands(&it.next_steps)).collect();
    assert!(
        text.contains("--replicas=3") && !text.contains("migrate"),
        "{text}"
    );
}

#[test]
fn postgresql_servers_are_replaced_leader_last_and_only_while_all_are_healthy() {
    let mut case = Case::of(Goal::Migrate);
    case.world.lead(1);
    case.use_chart();
    case.world.voters_mut().update_revision = "new".to_owned();
    let order = |case: &Case| -> Vec<String> {
        let steps = storage_advice::to_upgrade("postgresql", &case.world.observed);
        assert!(steps[0].description.contains("irreversible"));
        steps
            .into_iter()
            .filter_map(|it| it.command?.args.pop())
            .collect()
    };
    assert!(
        order(&case).is_empty(),
        "a partition decides which template a pod gets"
    );
    case.world.voters_mut().strategy = UpdateStrategy::OnDelete;
    assert_eq!(order(&case), ["prod-0", "prod-2", "prod-1"]);
    case.seal(2);
    assert!(order(&case).is_empty());
}

#[test]
fn the_loss_of_a_custom_issuer_needs_a_prompt_or_the_printed_flag() {
    let mut case = standalone();
    case.find("file . 100 2.6.2 issuer");
    let refusal = case.plan(None).expect_err("no consent");
    assert_eq!(
        commands(&refusal.next_steps),
        "baoctl migrate prod -n vault --accept-data-loss"
    );
    for is_prompted in [false, true] {
        case.request.options.is_prompted = is_prompted;
        case.request.options.accepts_data_loss = !is_prompted;
        let plan = propose(&case.request, None, None, &case.view().0)
            .expect("a proposal")
            .accepted()
            .expect("a plan");
        assert!(plan.warnings.concat().contains("identity/oidc/config"));
    }
}

#[test]
fn the_old_image_is_not_suggested_while_kubernetes_rolls_out_a_new_one() {
    for (partition, is_suggested) in [(0, false), (1000, true)] {
        let mut case = standalone();
        let repair = case.at_stage(Stage::Block);
        let set = case.world.voters_mut();
        set.strategy = UpdateStrategy::RollingUpdate {
            partition,
            max_unavailable_above_one: false,
        };
        (set.image, set.update_revision) = (Some(image("2.7.2")), "new".to_owned());
        let refusal = case.plan(Some(&repair)).expect_err("another image");
        assert_eq!(
            sets_tag(&refusal.next_steps, "2.6.2"),
            is_suggested,
            "{refusal:?}"
        );
    }
}

#[test]
fn a_server_that_exits_on_the_lock_gets_a_search_before_any_other_advice() {
    for line in [
        "ERROR! Storage migration in progress (started: 2026-12-29T09:00:00Z). Server",
        r#"error initializing storage of type pebbledb: failed to open database: invalid marker filename: "locked-by-baoctl""#,
        "error initializing storage of type raft: snapshot path not accessible: mkdir \
         /data/raft/raft/snapshots: not a directory",
    ] {
        let mut case = standalone();
        case.configure("file:/data");
        case.scan = None;
        let assessment = case.assessed_after_exit(line);
        let problem = assessment
            .problems
            .iter()
            .find(|it| it.is_locked())
            .expect("the cause");
        assert!(commands(&problem.next_steps).starts_with("baoctl migrate"));
        let view = View {
            whole: assessment.clone(),
            assessment,
            ..case.view().0
        };
        let plan = propose(&case.request, None, None, &view)
            .and_then(Proposal::accepted)
            .expect("a plan");
        assert!(matches!(&plan.repair.steps[..], [it] if it.is_stage(Stage::Search)));
        // Consent to the search is not consent to the migration that it finds.
        let mut found = standalone().plan(None).expect("a migration");
        found.cluster_id = None;
        let refusal = check_unchanged(&plan.repair, &found).expect_err("another plan");
        assert!(refusal.message.contains("affected volumes"), "{refusal:?}");
        case.request.goal = Goal::Start;
        let refusal = propose(&case.request, None, None, &view)
            .err()
            .expect("a refusal");
        assert!(refusal.message.contains("locked"), "{refusal:?}");
    }
}

#[test]
fn the_store_that_baoctl_chose_last_is_recommended_whichever_was_written_last() {
    let raft = "raft ./raft 0  written=150 chosen=100";
    for (stores, first) in [
        (
            "file . 1 2.6.2 written=900 chosen=",
            "--storage raft:/data/raft",
        ),
        ("file . 1 2.6.2 written=900 chosen=200", "--from file:/data"),
        (
            "file . 1 2.6.2 locked chosen=200;raft ./raft-2 0  chosen=300",
            "--storage raft:/data/raft-2",
        ),
    ] {
        for is_stopped in [false, true] {
            let mut case = standalone();
            case.configure("file:/data");
            case.find(&format!("{stores};{raft}"));
            if is_stopped {
                case.stop();
            }
            let steps = case.plan(None).expect_err("several stores").next_steps;
            assert!(commands(&steps[..1]).ends_with(first), "{steps:?}");
            assert_eq!(
                commands(&steps).contains("--use file:"),
                stores.contains("locked")
            );
        }
    }
}

#[test]
fn a_record_without_a_lock_gets_one_and_a_higher_format() {
    for stage in [Stage::Block, Stage::Copy, Stage::Start, Stage::CheckServer] {
        let mut case = standalone();
        let mut old = case.at_stage(stage);
        old.steps.retain(|it| !it.is_stage(Stage::Lock));
        old.done = old.done.saturating_sub(1);
        case.stop();
        let new = case.plan(Some(&old)).expect("a plan");
        assert_eq!((old.format(), new.format()), (4, 5));
        assert!(
            new.remaining().any(|it| it.is_stage(Stage::Lock)),
            "{stage:?}"
        );
        assert_eq!(case.plan(Some(&new)), Ok(new));
    }
}

#[test]
fn a_migration_does_not_continue_with_another_source() {
    let mut case = standalone();
    let repair = case.at_stage(Stage::Lock);
    for (from, is_accepted) in [("file:/data", true), ("file:/data/backup", false)] {
        case.request.options.source = from.parse().ok();
        assert_eq!(case.plan(Some(&repair)).is_ok(), is_accepted);
    }
}

#[test]
fn a_cancellation_gives_up_the_writes_to_raft_only_with_consent() {
    let mut case = standalone();
    let repair = case.at_stage(Stage::CheckSource);
    let source = mounted("file:/data", &repair);
    case.stop();
    case.configure("file:/data");
    let cancellation = case.cancelled(&repair).expect("a plan");
    for (consent, operation) in [
        (false, FileOperation::UnlockIfCurrent(source.clone())),
        (true, FileOperation::Select(source)),
    ] {
        let mut memory = Memory::default();
        memory.options.accepts_data_loss = consent;
        assert_eq!(
            case.next(&cancellation, &memory),
            Decision::Finish(Act::Files(pod(0), operation))
        );
    }
}

/// A server on Raft, and a request to return to `file` storage.
fn returning() -> Case {
    let mut case = standalone();
    let store = "file:/data".parse().expect("a store");
    case.request.goal = Goal::Use { store };
    case.run_on("raft:/data/raft");
    case.configure("file:/data");
    case
}

#[test]
fn a_store_is_used_only_if_the_values_name_it_and_its_version() {
    assert_refusals(
        returning,
        &[
            ("would not start", |it| it.configure("raft:/data/raft")),
            ("would not start", |it| {
                it.world.voters_mut().image = Some(image("2.7.2"));
            }),
            ("has no file storage", |it| {
                it.find("file ./backup 100 2.6.2");
            }),
        ],
    );
}

#[test]
fn a_store_is_unlocked_only_after_the_server_has_left_the_other_one() {
    let mut case = returning();
    let repair = case.at_stage(Stage::Select);
    assert_eq!(repair.steps[0], Step::replace(&pod(0)));
    assert!(matches!(
        case.next(&repair, &Memory::default()),
        Decision::Fail(_)
    ));
    assert_eq!(case.plan(Some(&repair)).map(|it| it.done), Ok(0));
    case.stop();
    let select = FileOperation::Select(mounted("file:/data", &repair));
    assert_eq!(
        case.next(&repair, &Memory::default()),
        Decision::Finish(Act::Files(pod(0), select))
    );
    case.configure("raft:/data/raft");
    assert!(matches!(
        case.next(&repair, &Memory::default()),
        Decision::Fail(_)
    ));
}

#[test]
fn the_source_of_a_migration_without_a_lock_can_be_locked_without_a_restart() {
    for (lock, is_suggested) in [("", true), (" locked", false)] {
        let mut case = standalone();
        case.run_on("raft:/data/raft");
        case.find(&format!("file . 1 2.6.2{lock};raft ./raft 0  chosen=100"));
        let steps = case.plan(None).expect_err("Raft is in use").next_steps;
        assert_eq!(
            commands(&steps[..1]).ends_with("--use raft:/data/raft"),
            is_suggested
        );
        let store = "raft:/data/raft".parse().expect("a store");
        case.request.goal = Goal::Use { store };
        let steps = case.plan(None).expect("a plan").steps;
        assert!(steps[0].is_stage(Stage::Select));
    }
}

#[test]
fn the_storage_that_a_server_reports_outranks_a_configuration_that_was_read_completely() {
    let mut case = standalone();
    set_store(
        case.servers[0].running.as_mut().expect("a pod"),
        "raft:/data/raft",
    );
    let ids: Vec<_> = case.assessed().problems.iter().map(|it| it.id).collect();
    assert_eq!(ids, [ProblemId::StorageChange]);
    assert!(case.plan(None).is_ok());
}

#[test]
fn a_return_to_raft_needs_its_version_and_ends_only_when_the_server_serves() {
    let mut case = standalone();
    let store = "raft:/data/raft".parse().expect("a store");
    case.request.goal = Goal::Use { store };
    case.find("file . 1 2.6.2;raft ./raft 0 2.7.2 locked");
    let steps = case.plan(None).expect_err("another version").next_steps;
    assert!(sets_tag(&steps, "2.7.2"), "{steps:?}");
    case.find("file . 1 2.6.2;raft ./raft 0 2.6.2 locked");
    let repair = case.at_stage(Stage::Serve);
    case.run_on("raft:/data/raft");
    assert_eq!(case.next(&repair, &Memory::default()), Decision::Done);
    case.health(0).standby = true;
    assert!(matches!(
        case.next(&repair, &Memory::default()),
        Decision::Wait(_)
    ));
}
