//! Runs that put the image into the chart's template themselves.

use super::template::{perform, upgraded};
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        run_choice::{Goal, Refusal, RunChoice, choose},
        steps::chart_partition,
    },
    model::{
        action::Action, chart::TemplateOwner, fact::Fact, halt::HaltReason, intent::DriverChange,
        workload::UpdateStrategy,
    },
};

/// A cluster of the chart at rest, whose template belongs to nobody.
fn at_rest() -> Example {
    let mut world = upgraded("2.6.2");
    let cluster = world.cluster();
    "2.6.2".clone_into(&mut cluster.spec.version);
    cluster.spec.image = Some(image("2.6.2"));
    cluster.chart.as_mut().expect("a chart").owner = None;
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

/// The run that a command is about.
fn runs(mut world: Example, goal: &Goal) -> Example {
    match chosen(&world, goal) {
        Ok(RunChoice::Run { run, .. }) => world.run = *run,
        other => panic!("{other:?}"),
    }
    world.history.begun = false;
    world
}

/// Does the next thing, as the cluster would; what it was, or nothing once all is done.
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

/// Whoever died after any of its acts is followed by one that knows the cluster alone.
#[test]
fn the_image_is_set_once_wherever_a_run_dies() {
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
            // As its first look shows.
            world.history.begun = true;
            world.settle();
        }
        while let Some(act) = step(&mut world) {
            acts.push(act);
        }
        // The record is written anew by whoever goes on.
        acts.dedup();
        acts.retain(|act| !act.starts_with("record") && !act.starts_with("update the run"));
        let expected: Vec<&str> = ACTS
            .into_iter()
            .filter(|act| !act.starts_with("record") && !act.starts_with("update the run"))
            .collect();
        assert_eq!(acts, expected, "died after {died} acts");
    }
}

/// Admission adds a digest, and the answer that says so is lost with the process.
#[test]
fn its_own_image_is_known_again_where_admission_has_written_it_otherwise() {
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
fn a_template_that_somebody_changes_first_is_not_written_over() {
    let mut world = runs(at_rest(), &set_image("2.7.2"));
    step(&mut world);
    world.voters_mut().update_revision = "prod-other".to_owned();
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged)
    );
}

/// Kubernetes would begin with the highest ordinal at once, and take the leader like any other.
#[test]
fn a_rolling_update_is_held_before_the_image_is_set() {
    let mut world = runs(at_rest(), &set_image("2.7.2"));
    step(&mut world);
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    assert_eq!(world.decide(), Decision::Act(chart_partition::HOLD));
}

#[test]
fn it_can_go_back_before_and_after_the_image_was_set() {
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

/// A pipeline types the same command again, whatever has happened since.
#[test]
fn what_somebody_else_has_put_there_since_is_not_written_over() {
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
fn a_template_that_others_keep_writing_is_left_to_them() {
    let mut world = at_rest();
    let chart = world.cluster().chart.as_mut().expect("a chart");
    chart.owner = Some(TemplateOwner::ArgoCd);
    let refusal = chosen(&world, &set_image("2.7.2")).expect_err("Argo CD writes it");
    assert!(refusal.message.starts_with("Argo CD"));
    assert!(refusal.hints[0].contains("2.7.2"), "{refusal:?}");
    world.cluster().chart = None;
    let refusal = chosen(&world, &set_image("2.7.2")).expect_err("no chart");
    assert!(refusal.is_usage);
}

#[test]
fn an_image_that_is_there_already_is_followed() {
    let world = runs(at_rest(), &set_image("2.7.2"));
    assert_eq!(world.run.target.image, image("2.7.2"));
    let mut done = at_rest();
    done.cluster().run = Fact::Known(None);
    assert!(matches!(
        chosen(&done, &set_image("2.6.2")),
        Ok(RunChoice::Nothing(_))
    ));
}
