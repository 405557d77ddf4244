//! Tests of rerunning a command on a Helm chart cluster after its pod template has changed.

use super::{set_image::chosen, template::upgraded};
use crate::{
    decide::run_choice::{Goal, RunChoice},
    model::fact::Fact,
};

/// A pipeline reruns the restart command after a `helm upgrade`.
#[test]
fn resuming_a_restart_is_refused_if_the_template_has_changed() {
    let mut world = upgraded("2.7.2");
    let revision = world.voters().pods[0].revision.clone();
    world.voters_mut().update_revision.clone_from(&revision);
    let Ok(RunChoice::Run { run, .. }) = chosen(&world, &Goal::Restart) else {
        panic!("no run");
    };
    assert_eq!(run.target.revision, Some(revision));
    world.cluster().run = Fact::Known(Some(*run));
    assert!(matches!(
        chosen(&world, &Goal::Restart),
        Ok(RunChoice::Run { resumed: true, .. })
    ));
    world.voters_mut().update_revision = "prod-newer".to_owned();
    let refusal = chosen(&world, &Goal::Restart).expect_err("an upgrade by now");
    assert!(refusal.message.contains("has changed"), "{refusal:?}");
}

/// An upgrade between two images whose tags are not versions could be irreversible.
#[test]
fn the_version_given_for_one_image_is_not_reused_for_another() {
    let again = Goal::To {
        version: None,
        image: None,
    };
    let mut world = upgraded("2.6.2");
    world.run.target.image = "openbao:stable".to_owned();
    let stored = world.run.clone();
    let cluster = world.cluster();
    cluster.run = Fact::Known(Some(stored));
    "unknown".clone_into(&mut cluster.spec.version);
    world.voters_mut().image = Some("openbao:stable".to_owned());
    let Ok(RunChoice::Run { run, .. }) = chosen(&world, &again) else {
        panic!("it was said");
    };
    assert_eq!(run.target.version.to_string(), "2.7.2");
    let voters = world.voters_mut();
    voters.image = Some("openbao:edge".to_owned());
    voters.update_revision = "prod-edge".to_owned();
    let refusal = chosen(&world, &again).expect_err("nobody has said it");
    assert!(refusal.hints[0].ends_with("--to VERSION"), "{refusal:?}");
}
