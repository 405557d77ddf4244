//! Whether `repair start` asks for consent to the image of the pod template.

use super::*;

/// Only the first pod exists, and it has the latest template. `history` has the version and the
/// number of each revision, in the order of their creation. `currentRevision` is the first.
fn withheld(history: &[(&str, i64)]) -> Case {
    let mut case = Case::of(Goal::Start);
    case.inventory = Inventory::default();
    (0..3).for_each(|it| case.world.down(it));
    let revisions = (0..)
        .zip(history)
        .map(|(hour, (version, number))| TemplateRevision {
            name: format!("prod-{hour}"),
            number: *number,
            created: Some(start() + Duration::from_secs(hour * 3600)),
            image: Some(image(version)),
        });
    let revisions: Vec<_> = revisions.collect();
    let latest = revisions.iter().max_by_key(|it| it.number).expect("one");
    let set = case.world.voters_mut();
    (set.ordered_ready, set.strategy) = (true, UpdateStrategy::OnDelete);
    set.pods.truncate(1);
    set.generation = latest.number;
    set.current_revision.clone_from(&revisions[0].name);
    set.update_revision.clone_from(&latest.name);
    set.image.clone_from(&latest.image);
    set.pods[0].image.clone_from(&latest.image);
    case.revisions = Fact::Known(revisions);
    case
}

#[test]
fn a_change_that_keeps_the_image_needs_no_consent() {
    let mut case = withheld(&[("2.6.2", 1), ("2.6.2", 2)]);
    assert_eq!(case.plan(None).map(drop), Ok(()));
    case.revisions = Fact::not_read("forbidden");
    assert!(
        case.plan(None)
            .is_err_and(|it| it.message.contains("forbidden"))
    );
}

#[test]
fn the_image_of_the_first_installation_is_not_presented_as_that_of_the_data() {
    let mut case = withheld(&[("2.6.2", 1), ("2.7.2", 2)]);
    let refusal = format!("{:?}", case.plan(None).expect_err("a refusal"));
    assert!(
        refusal.contains("cannot tell") && !refusal.contains("2.6.2"),
        "{refusal}"
    );
    case.request.options.accepts_new_version = true;
    assert_eq!(case.plan(None).map(drop), Ok(()));
}

#[test]
fn a_return_to_the_first_template_needs_consent() {
    let mut case = withheld(&[("2.6.2", 3), ("2.7.2", 2)]);
    assert!(
        case.plan(None)
            .is_err_and(|it| it.message.contains("other images"))
    );
    case.revisions = Fact::not_read("forbidden");
    let (view, id) = case.view();
    let warnings = plan(&case.request, None, id, &view)
        .expect("a plan")
        .warnings;
    assert!(warnings.concat().contains("may not elect"), "{warnings:?}");
}

#[test]
fn templates_before_a_completed_rollout_do_not_matter() {
    let mut case = withheld(&[("2.6.2", 1), ("2.7.2", 2)]);
    let set = case.world.voters_mut();
    set.current_revision = set.update_revision.clone();
    assert_eq!(case.plan(None).map(drop), Ok(()));
}

#[test]
fn the_image_of_a_remaining_pod_is_named() {
    let mut case = withheld(&[("2.7.2", 1)]);
    case.world.voters_mut().pods[0].image = Some(image("2.6.2"));
    let expected = format!("prod-0 last ran {}", image("2.6.2"));
    assert!(
        case.plan(None)
            .is_err_and(|it| it.message.contains(&expected))
    );
}

#[test]
fn a_leader_without_a_majority_does_not_hide_the_withheld_pods() {
    let mut case = withheld(&[("2.6.2", 1)]);
    let mut healthy = Example::three("2.6.2");
    *case.world.node(1) = healthy.node(1).clone();
    let pods = &mut case.world.voters_mut().pods;
    pods.push(healthy.voters().pods[1].clone());
    case.world.lead(1);
    case.has_claim(2, ClaimState::Bound);
    let (view, _) = case.view();
    assert_eq!(
        view.condition(&PodName("prod-2".to_owned())),
        Some(ProblemId::Withheld)
    );
}
