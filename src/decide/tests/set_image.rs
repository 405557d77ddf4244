//! Tests of runs in which baoctl sets the image in the Helm chart's pod template.

use super::template::{perform, upgraded};
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        run_choice::{Goal, Refusal, RunChoice, choose},
        steps::chart_partition,
    },
    model::{
        chart::TemplateOwner,
        cluster::Manager,
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        run::{action::Action, halt::HaltReason, intent::DriverChange},
    },
};

/// An idle Helm chart cluster whose pod template is not managed by any tool.
fn at_rest() -> Example {
    let mut world = upgraded("2.6.2");
    let cluster = world.cluster();
    "2.6.2".clone_into(&mut cluster.spec.version);
    cluster.spec.image = Some(image("2.6.2"));
    if let Manager::Chart(chart) = &mut cluster.manager {
        chart.owner = None;
    }
    let voters = world.voters_mut();
    voters.image = Some(image("2.6.2"));
    voters.update_revision.clone_from(&voters.pods[0].revision);
    world
}

pub(super) fn chosen(world: &Example, goal: &Goal) -> Result<RunChoice, Refusal> {
    choose(goal, &world.beginning())
}

fn set_image(version: &str) -> Goal {
    Goal::SetImage {
        version: version.parse().expect("a version"),
        image: None,
    }
}

/// Sets the fixture's run to the one that `goal` starts or resumes.
fn runs(mut world: Example, goal: &Goal) -> Example {
    match chosen(&world, goal) {
        Ok(RunChoice::Run { run, .. }) => world.run = *run,
        other => panic!("{other:?}"),
    }
    world.history.begun = false;
    world
}

/// Applies the next action and returns its description, or `None` if the run is complete.
fn step(world: &mut Example) -> Option<String> {
    loop {
        let action = match world.decide() {
            Decision::Act(action) => action,
            Decision::Wait { .. } => {
                world.settle();
                continue;
            }
            Decision::Done => return None,
            other => panic!("{other:?}"),
        };
        let text = action.to_string();
        match &action {
            Action::SetImage { image, .. } => {
                world.history.acted(&action, world.now);
                let voters = world.voters_mut();
                voters.image = Some(image.clone());
                voters.update_revision = "prod-new".to_owned();
                voters.is_managed_by_baoctl = true;
                world.cluster().spec.image = Some(image.clone());
                "2.7.2".clone_into(&mut world.cluster().spec.version);
            }
            Action::DisownTemplate => world.voters_mut().is_managed_by_baoctl = false,
            other => perform(world, other),
        }
        return Some(text);
    }
}

const ACTS: [&str; 9] = [
    "record run 20261123-abcd",
    "set the image of the voters to docker.io/openbao/openbao:2.7.2",
    "update the run record",
    "release ownership of the pod template",
    "evict prod-2",
    "evict prod-1",
    "step down prod-0",
    "evict prod-0",
    "remove the run record",
];

/// The process crashes after each action in turn, and a new one resumes from cluster state alone.
#[test]
fn the_image_is_set_exactly_once_after_a_crash_at_any_step() {
    for died in 0..ACTS.len() {
        let mut world = runs(at_rest(), &set_image("2.7.2"));
        let mut acts: Vec<String> = (0..died).filter_map(|_| step(&mut world)).collect();
        if died > 0 {
            let resume = Goal::Resume {
                driver_change: DriverChange::None,
                end_pause: false,
            };
            world.history = crate::decide::observed::history::History::default();
            world = runs(world, &resume);
            // The new process learns from its first observation that the run has started.
            world.history.begun = true;
            world.settle();
        }
        while let Some(act) = step(&mut world) {
            acts.push(act);
        }
        // A resumed run writes the record again, so record writes are not compared.
        acts.dedup();
        acts.retain(|act| !act.starts_with("record") && !act.starts_with("update the run"));
        let expected: Vec<&str> = ACTS
            .into_iter()
            .filter(|act| !act.starts_with("record") && !act.starts_with("update the run"))
            .collect();
        assert_eq!(acts, expected, "died after {died} acts");
    }
}

/// Admission adds a digest, and the process crashes before it records the response.
#[test]
fn a_resumed_run_recognizes_its_image_after_admission_added_a_digest() {
    let resume = Goal::Resume {
        driver_change: DriverChange::None,
        end_pause: false,
    };
    for goal in [resume, set_image("2.7.2")] {
        let mut world = runs(at_rest(), &set_image("2.7.2"));
        step(&mut world);
        step(&mut world);
        let digest = format!("{}@sha256:{:064}", image("2.7.2"), 7);
        world.voters_mut().image = Some(digest.clone());
        world.cluster().spec.image = Some(digest.clone());
        let mut world = runs(world, &goal);
        world.history.begun = true;
        world.settle();
        assert_eq!(step(&mut world).as_deref(), Some("update the run record"));
        assert_eq!(world.run.target.admitted_image, Some(digest));
        assert_eq!(
            step(&mut world).as_deref(),
            Some("release ownership of the pod template")
        );
    }
}

#[test]
fn an_external_template_change_before_the_image_is_set_halts_the_run() {
    let mut world = runs(at_rest(), &set_image("2.7.2"));
    step(&mut world);
    world.voters_mut().update_revision = "prod-other".to_owned();
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged)
    );
}

/// Otherwise Kubernetes would start the rollout at once and replace the leader without a step-down.
#[test]
fn a_rolling_update_gets_a_partition_before_the_image_is_set() {
    let mut world = runs(at_rest(), &set_image("2.7.2"));
    step(&mut world);
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    assert_eq!(world.decide(), Decision::Act(chart_partition::HOLD));
}

#[test]
fn a_rollback_is_possible_before_and_after_the_image_is_set() {
    for done in [1, 2, 5] {
        let mut world = runs(at_rest(), &set_image("2.7.2"));
        for _ in 0..done {
            step(&mut world);
        }
        let world = runs(world, &set_image("2.6.2"));
        assert_eq!(world.run.leaves().to_string(), "2.7.2", "after {done} acts");
        assert_eq!(world.run.target.image, image("2.6.2"));
    }
}

/// A pipeline reruns the same command regardless of what has changed since.
#[test]
fn a_rerun_does_not_overwrite_an_image_set_by_another_user() {
    let mut world = runs(at_rest(), &set_image("2.7.2"));
    for _ in 0..5 {
        step(&mut world);
    }
    let voters = world.voters_mut();
    voters.image = Some(image("2.7.1"));
    voters.update_revision = "prod-other".to_owned();
    let refusal = chosen(&world, &set_image("2.7.2")).expect_err("another image");
    assert!(refusal.message.contains("openbao:2.7.1"), "{refusal:?}");
    assert!(refusal.hints[1].contains("set image statefulset/prod openbao="));
}

#[test]
fn set_image_is_refused_if_argo_cd_or_the_operator_manages_the_template() {
    let mut world = at_rest();
    let chart = world.chart();
    chart.owner = Some(TemplateOwner::ArgoCd);
    let refusal = chosen(&world, &set_image("2.7.2")).expect_err("Argo CD writes it");
    assert!(refusal.message.starts_with("Argo CD"));
    assert!(refusal.hints[0].contains("2.7.2"), "{refusal:?}");
    world.cluster().manager = Manager::Operator(Box::default());
    let refusal = chosen(&world, &set_image("2.7.2")).expect_err("no chart");
    assert!(refusal.is_usage);
}

#[test]
fn set_image_starts_a_run_only_if_the_image_changes() {
    let world = runs(at_rest(), &set_image("2.7.2"));
    assert_eq!(world.run.target.image, image("2.7.2"));
    let mut done = at_rest();
    done.cluster().run = Fact::Known(None);
    assert!(matches!(
        chosen(&done, &set_image("2.6.2")),
        Ok(RunChoice::Nothing(_))
    ));
}
