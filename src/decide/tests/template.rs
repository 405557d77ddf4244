//! Tests of rolling out a pod template that another tool, such as Helm, has written.

use super::codes;
use crate::{
    decide::{
        Decision,
        diagnosis::another_target::resume_condition,
        example::{Example, image},
        run_choice::{Goal, RunChoice, choose},
        steps::chart_partition,
    },
    model::{
        chart::{Chart, TemplateOwner},
        cluster::Manager,
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        run::{action::Action, halt::HaltReason, intent::Order},
        server::node::NodeView,
    },
};

/// A cluster on `from` just after `helm upgrade`: no pod is replaced yet, and `prod-0` is leader.
pub(super) fn upgraded(from: &str) -> Example {
    let mut world = Example::under_way(from, Order::LeaderLast);
    world.run.target.revision = Some("prod-new".to_owned());
    world.history.begun = false;
    world.history.published = None;
    let cluster = world.cluster();
    cluster.manager = Manager::Chart(Chart {
        is_held: false,
        mixed_tls: false,
        selector: "component=server".to_owned(),
        headless_service: "prod-internal".to_owned(),
        owner: Some(TemplateOwner::HelmRelease("prod".to_owned())),
    });
    cluster.run = Fact::Known(None);
    let voters = world.voters_mut();
    voters.strategy = UpdateStrategy::OnDelete;
    voters.update_revision = "prod-new".to_owned();
    world
}

/// Updates the fixture as the action would update a real cluster.
pub(super) fn perform(world: &mut Example, action: &Action) {
    world.history.acted(action, world.now);
    match action {
        Action::Begin { record } | Action::Record { record } => {
            world.run = (**record).clone();
            world.cluster().run = Fact::Known(Some((**record).clone()));
        }
        Action::Release { pod, .. } => {
            let pods = &world.voters().pods;
            let gone = pods.iter().find(|other| other.pod == *pod);
            let gone = gone.expect("the pod").ordinal;
            if world
                .observed
                .node(&pod.name)
                .is_some_and(NodeView::is_active)
            {
                world.lead(2);
            }
            world.replace(gone);
        }
        Action::StepDown { .. } => world.lead(2),
        Action::RemoveRecord => world.cluster().run = Fact::Known(None),
        other => panic!("{other} writes what is others'"),
    }
    world.settle();
}

/// Like [`upgraded`], with the run record written.
fn begun() -> Example {
    let mut world = upgraded("2.6.2");
    let Decision::Act(begin) = world.decide() else {
        panic!("no beginning")
    };
    perform(&mut world, &begin);
    world
}

/// Runs to completion and returns every action except updates of the run record.
fn acts(world: &mut Example) -> Vec<String> {
    let mut acts = Vec::new();
    loop {
        match world.decide() {
            Decision::Act(action) => {
                perform(world, &action);
                acts.push(action.to_string());
            }
            Decision::Wait { .. } if acts.len() < 20 => world.settle(),
            Decision::Done => break,
            other => panic!("{other:?} after {acts:?}"),
        }
    }
    acts.retain(|act| !act.starts_with("update the run record"));
    acts
}

#[test]
fn without_a_token_the_leader_is_evicted_last_with_no_step_down() {
    let mut world = upgraded("2.6.2");
    if let Fact::Known(members) = &mut world.observed.membership {
        members.assumed = true;
    }
    assert_eq!(
        acts(&mut world),
        [
            "record run 20261123-abcd",
            "evict prod-2",
            "evict prod-1",
            "evict prod-0",
            "remove the run record",
        ]
    );
}

#[test]
fn a_run_only_writes_its_record_evicts_pods_and_steps_down_the_leader() {
    for from in ["2.6.2", "2.7.2"] {
        let mut world = upgraded(from);
        // An earlier run set the image and was then abandoned.
        world.voters_mut().is_managed_by_baoctl = true;
        assert_eq!(
            acts(&mut world),
            [
                "record run 20261123-abcd",
                "evict prod-2",
                "evict prod-1",
                "step down prod-0",
                "evict prod-0",
                "remove the run record",
            ],
            "{from}"
        );
    }
}

#[test]
fn a_template_or_replica_change_during_the_run_halts_it() {
    let mutations: [fn(&mut Example); 3] = [
        |world| world.voters_mut().update_revision = "prod-newer".to_owned(),
        |world| world.voters_mut().image = Some("openbao:2.6.2".to_owned()),
        |world| world.voters_mut().replicas = 5,
    ];
    for mutate in mutations {
        let mut world = begun();
        mutate(&mut world);
        assert!(
            matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged)
        );
    }
}

#[test]
fn the_run_halts_once_the_statefulset_is_recreated() {
    let mut world = begun();
    world.cluster().uid = "set-uid-again".to_owned();
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged)
    );
    let between = ("2.6.2".to_owned(), "2.7.2".to_owned());
    assert_eq!(chosen(&world, "2.7.2"), Ok(between));
}

#[test]
fn a_missing_record_halts_the_run_if_old_pods_remain() {
    let mut world = upgraded("2.6.2");
    world.history.begun = true;
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::RecordLost)
    );
}

#[test]
fn the_run_waits_for_a_running_snapshot_job() {
    let mut world = begun();
    world.observed.active_jobs = Fact::Known(vec!["prod-snapshot-1".to_owned()]);
    assert_eq!(codes(&world.decide()), ["JobsRunning"]);
    world.observed.active_jobs = Fact::not_read("forbidden");
    assert_eq!(codes(&world.decide()), ["Unseen"]);
}

/// The source and target versions that an upgrade chooses if the template has `asks_for`, or the
/// reason that it does not run.
fn chosen(world: &Example, asks_for: &str) -> Result<(String, String), String> {
    let mut world = world.clone();
    let is_other = asks_for != world.run.target.version.to_string();
    let voters = world.voters_mut();
    voters.image = Some(image(asks_for));
    if is_other {
        voters.update_revision = format!("prod-{asks_for}");
    }
    asks_for.clone_into(&mut world.cluster().spec.version);
    let goal = Goal::To {
        version: None,
        image: None,
    };
    match choose(&goal, &world.beginning()) {
        Ok(RunChoice::Run { run, .. }) => {
            assert_eq!(run.from_image, Some(image(&run.from.to_string())));
            Ok((run.leaves().to_string(), run.target.version.to_string()))
        }
        Ok(RunChoice::Nothing(why)) => Err(why),
        Ok(other) => panic!("{other:?}"),
        Err(refusal) => Err(refusal.message),
    }
}

#[test]
fn a_reinstalled_cluster_does_not_resume_the_old_run() {
    let mut world = begun();
    let found_another = |world: &mut Example, nodes| {
        for node in world.observed.nodes.values_mut().take(nodes) {
            if let Fact::Known(health) = &mut node.health {
                health.cluster_id = Some("another".to_owned());
            }
        }
    };
    "anew".clone_into(&mut world.cluster().uid);
    assert!(chosen(&world, "2.7.2").is_ok(), "over the same servers");
    found_another(&mut world, 1);
    assert!(chosen(&world, "2.7.2").is_ok(), "one has lost its volume");
    found_another(&mut world, 3);
    let why = chosen(&world, "2.7.2").expect_err("another cluster");
    assert!(why.ends_with("vault/prod belong to another"), "{why}");
}

#[test]
fn an_upgrade_is_not_complete_while_a_pod_is_unready_or_missing() {
    let mut world = begun();
    acts(&mut world);
    let done = Err("vault/prod already runs 2.7.2".to_owned());
    assert_eq!(chosen(&world, "2.7.2"), done);
    let begun = Ok(("2.7.2".to_owned(), "2.7.2".to_owned()));
    world.voters_mut().pods[0].ready = false;
    assert_eq!(chosen(&world, "2.7.2"), begun);
    world.voters_mut().pods.remove(0);
    assert_eq!(chosen(&world, "2.7.2"), begun);
}

#[test]
fn an_unfinished_run_follows_the_template_unless_that_downgrades_a_pod() {
    let mut world = begun();
    let between = |from: &str, to: &str| Ok((from.to_owned(), to.to_owned()));
    assert_eq!(chosen(&world, "2.7.2"), between("2.6.2", "2.7.2"));
    assert_eq!(chosen(&world, "2.7.3"), between("2.6.2", "2.7.3"));
    assert_eq!(chosen(&world, "2.6.2"), between("2.7.2", "2.6.2"));
    assert_eq!(chosen(&world, "2.7.1"), between("2.6.2", "2.7.1"));
    world.replace(2);
    let refused = chosen(&world, "2.7.1").expect_err("pods run 2.7.2");
    assert!(refused.contains("2.7.1"), "{refused}");
}

#[test]
fn a_pod_that_is_newer_than_the_template_makes_it_a_downgrade_only_if_it_leads() {
    for (pod, from) in [(2, "2.6.2"), (0, "2.7.2")] {
        let mut world = upgraded("2.6.2");
        world.replace(pod);
        world.lead(0);
        let expected = (from.to_owned(), "2.7.1".to_owned());
        assert_eq!(chosen(&world, "2.7.1"), Ok(expected));
    }
}

/// If an image has only a digest, only the running server can report its version.
#[test]
fn an_outdated_pod_with_an_unknown_version_is_refused() {
    let mut world = upgraded("2.6.2");
    world.observed.nodes.clear();
    for pod in &mut world.voters_mut().pods {
        pod.image = Some(format!("openbao@sha256:{:064}", 7));
    }
    let refused = chosen(&world, "2.7.2").expect_err("nobody knows");
    assert!(refused.contains("prod-0"), "{refused}");
}

/// `helm upgrade` returns before the StatefulSet controller has observed the new template.
#[test]
fn a_run_is_refused_until_the_controller_has_observed_the_template() {
    let mut world = upgraded("2.6.2");
    let voters = world.voters_mut();
    voters.generation = voters.observed_generation + 1;
    for pod in &mut voters.pods {
        pod.revision = "prod-2.7.2".to_owned();
    }
    let refused = chosen(&world, "2.7.2").expect_err("nobody knows yet");
    assert!(refused.contains("StatefulSet controller"), "{refused}");
}

/// A user switches to `RollingUpdate`, so Kubernetes would replace pods while one is starting.
#[test]
fn a_switch_to_rolling_update_during_the_run_gets_a_partition() {
    let mut world = begun();
    let by_itself = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    world.voters_mut().strategy = by_itself;
    assert_eq!(world.decide(), Decision::Act(chart_partition::HOLD));
}

#[test]
fn an_image_tag_that_differs_from_the_server_version_is_refused() {
    let mut world = upgraded("2.6.2");
    let pinned = format!("{}@sha256:01", image("2.7.2"));
    let voters = world.voters_mut();
    voters.image = Some(pinned.clone());
    for pod in &mut voters.pods {
        pod.image = Some(pinned.clone());
        pod.revision.clone_from(&voters.update_revision);
    }
    let goal = Goal::To {
        version: Some("2.7.2".parse().expect("a version")),
        image: None,
    };
    let refusal = choose(&goal, &world.beginning()).expect_err("a refusal");
    assert!(refusal.message.contains("2.6.2"), "{refusal:?}");
}

#[test]
fn a_reverted_template_is_offered_only_before_the_point_of_no_return() {
    let mut world = upgraded("2.6.2");
    world.cluster().spec.version = "2.6.2".to_owned();
    assert_eq!(
        resume_condition(&world.run, &world.observed),
        "To continue with the current template"
    );
    world.run.newest_active = Some(world.run.target.version.clone());
    let advice = resume_condition(&world.run, &world.observed);
    assert!(advice.starts_with("2.6.2 can no longer lead"), "{advice}");
}
