//! Tests that an unhealthy server blocks the run, and halts it after a timeout.

use std::time::Duration;

use super::{codes, released};
use crate::{
    decide::{Decision, example::Example},
    model::{
        fact::Fact,
        kubernetes::workload::{ContainerState, UpdateStrategy},
        names::{PodName, Pool},
        run::{
            action::{Action, Hold, ReleaseBy},
            halt::HaltReason,
            intent::Order,
        },
    },
};

#[test]
fn a_lock_held_by_another_operation_halts_the_run() {
    let mut world = Example::three("2.6.2");
    world.operator().status.operation_lock = Some(crate::model::operation_lock::OperationLock {
        operation: "Restore".to_owned(),
        holder: "openbaorestore/prod".to_owned(),
        message: None,
        renewed_at: None,
    });
    assert!(matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::LockLost));
}

/// Introduces one fault into a healthy cluster.
type Mutation = fn(&mut Example);

#[test]
fn any_unhealthy_voter_blocks_pod_replacement() {
    let fine = Example::under_way("2.6.2", Order::LeaderLast);
    let mutations: [(&str, Mutation); 7] = [
        ("NodeSilent", |world| world.silent(1)),
        ("PodNotReady", |world| {
            world.voters_mut().pods[1].ready = false;
        }),
        ("PodTerminating", |world| {
            world.voters_mut().pods[1].terminating = true;
        }),
        ("NodeSealed", |world| {
            if let Fact::Known(health) = &mut world.node(1).health {
                health.sealed = true;
            }
        }),
        ("WrongCluster", |world| {
            if let Fact::Known(health) = &mut world.node(1).health {
                health.cluster_id = Some("another".to_owned());
            }
        }),
        ("NotVoter", |world| {
            if let Fact::Known(membership) = &mut world.observed.membership {
                membership.peers[1].voter = false;
            }
        }),
        ("Unseen", |world| {
            world.observed.membership = Fact::not_read("403");
        }),
    ];
    for (code, mutate) in mutations {
        let mut world = fine.clone();
        mutate(&mut world);
        let decision = world.decide();
        assert!(codes(&decision).contains(&code), "{code}: {decision:?}");
    }
}

#[test]
fn a_restarted_server_must_apply_an_entry_committed_after_its_restart() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    // In an idle cluster, equal indexes do not prove that replication works.
    for _ in 0..5 {
        world.pass(Duration::from_secs(3));
    }
    assert_eq!(codes(&world.decide()), ["NotCaughtUp"]);
    world.commit();
    world.pass(Duration::from_secs(1));
    assert_eq!(
        codes(&world.decide()),
        ["NotCaughtUp"],
        "one reading is not two"
    );
    world.pass(Duration::from_secs(2));
    assert!(matches!(world.decide(), Decision::Act(_)));
}

#[test]
fn the_run_waits_if_the_disruption_budget_is_exhausted_or_unreadable() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.observed.disruptions_allowed = Fact::Known(Some(0));
    assert_eq!(codes(&world.decide()), ["BudgetExhausted"]);
    world.observed.disruptions_allowed = Fact::not_read("no answer");
    assert_eq!(codes(&world.decide()), ["Unseen"]);
    world.observed.disruptions_allowed = Fact::Known(None);
    assert_eq!(
        released(&world.decide()),
        ("prod-2", ReleaseBy::Partition(2))
    );
}

#[test]
fn an_image_pull_failure_halts_the_run_with_the_pod_and_the_kubelet_message() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    {
        let pod = &mut world.voters_mut().pods[2];
        pod.ready = false;
        pod.container = ContainerState::Waiting {
            reason: "ImagePullBackOff".to_owned(),
            message: Some("Back-off pulling image".to_owned()),
        };
    }
    world.silent(2);
    world.pass(Duration::ZERO);
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    world.pass(Duration::from_secs(31));
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::ImagePullFailed);
    assert_eq!(halt.pod, Some(PodName::of("prod", 2)));
    assert!(
        halt.message.contains("Back-off pulling image"),
        "{}",
        halt.message
    );
}

#[test]
fn a_broken_pod_on_an_abandoned_revision_is_evicted_if_all_others_are_healthy() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    {
        let workload = world.voters_mut();
        workload.update_revision = "prod-2.7.2-mended".to_owned();
        let pod = &mut workload.pods[2];
        pod.ready = false;
        pod.container = ContainerState::Waiting {
            reason: "ErrImagePull".to_owned(),
            message: None,
        };
    }
    world.silent(2);
    world.settle();
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
    world.silent(1);
    assert!(codes(&world.behind_holds()).contains(&"NodeSilent"));
}

#[test]
fn changing_the_target_stops_the_run() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.cluster().spec.version = "2.7.1".to_owned();
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged)
    );
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.cluster().spec.replicas = 5;
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged)
    );
}

/// For example, a tool scales every workload to zero overnight.
#[test]
fn a_statefulset_scaled_to_zero_halts_the_run() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let voters = world.voters_mut();
    voters.replicas = 0;
    voters.pods.clear();
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::WorkloadChanged);
    assert!(halt.message.contains("scaled"), "{}", halt.message);
}

#[test]
fn stopping_is_safe_only_between_pod_replacements_before_the_point_of_no_return() {
    let safe = |world: &Example| {
        crate::decide::strategy::safe_point::safe_point(
            &world.run,
            &world.observed,
            &world.history,
            true,
        )
    };
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    assert!(safe(&world));
    world.replace(2);
    assert!(!safe(&world), "a pod is between two versions");
    world.finish(2);
    assert!(safe(&world));
    world.lead(2);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.pass(Duration::from_millis(1));
    world.settle();
    assert!(
        !safe(&world),
        "past the point of no return with old voters left"
    );
}

#[test]
fn a_corrected_image_is_set_in_spec_and_template_before_the_broken_pod_is_evicted() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 2,
        max_unavailable_above_one: false,
    };
    world.replace(2);
    {
        let pod = &mut world.voters_mut().pods[2];
        pod.ready = false;
        pod.container = ContainerState::Waiting {
            reason: "ErrImagePull".to_owned(),
            message: None,
        };
    }
    world.silent(2);
    // The same run, resumed by another process with another image.
    world.run.target.image = "registry.example/openbao:2.7.2".to_owned();
    world.history.published = None;
    let image = world.run.target.image.clone();
    assert!(
        matches!(world.behind_holds(), Decision::Act(Action::Declare { image: declared, .. }) if declared == image)
    );
    world.cluster().spec.image = Some(image.clone());
    let Decision::Act(publish @ Action::Publish { .. }) = world.decide() else {
        panic!("progress")
    };
    world.history.acted(&publish, world.now);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::SetImage { .. })
    ));
    world.voters_mut().image = Some(image);
    world.voters_mut().update_revision = "prod-mended".to_owned();
    world.settle();
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
}

#[test]
fn a_rollback_evicts_the_broken_pod_without_a_step_down() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    {
        let pod = &mut world.voters_mut().pods[2];
        pod.ready = false;
        pod.container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
    }
    world.silent(2);
    world.run.abandoned = Some("2.7.2".parse().expect("a version"));
    world.run.target.version = "2.6.2".parse().expect("a version");
    world.run.target.image = crate::decide::example::image("2.6.2");
    world.history.published = None;
    assert!(
        matches!(world.decide(), Decision::Act(Action::Declare { version, .. }) if version.to_string() == "2.6.2")
    );
    {
        let cluster = world.cluster();
        cluster.spec.version = "2.6.2".to_owned();
        cluster.spec.image = Some(crate::decide::example::image("2.6.2"));
    }
    let Decision::Act(publish @ Action::Publish { .. }) = world.decide() else {
        panic!("progress")
    };
    world.history.acted(&publish, world.now);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::SetImage { .. })
    ));
    {
        let workload = world.voters_mut();
        workload.image = Some(crate::decide::example::image("2.6.2"));
        workload.update_revision = workload.current_revision.clone();
    }
    world.settle();
    world.publish();
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
    world.finish(2);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Unhold { pool: Pool::Voters })
    ));
}

/// The partition was lowered for a pod that became leader before the controller replaced it. The
/// run raises the partition again and must stop waiting for that replacement.
#[test]
fn the_run_does_not_wait_for_a_cancelled_replacement() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.finish(2);
    let Decision::Act(release) = world.decide() else {
        panic!("the next release")
    };
    assert_eq!(
        released(&Decision::Act(release.clone())),
        ("prod-1", ReleaseBy::Partition(1))
    );
    world.history.acted(&release, world.now);
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 1,
        max_unavailable_above_one: false,
    };
    world.lead(1);
    world.pass(Duration::from_millis(1));
    let Decision::Act(hold) = world.decide() else {
        panic!("the release is taken back")
    };
    assert!(matches!(
        hold,
        Action::Hold {
            hold: Hold::Partition(2),
            ..
        }
    ));
    for heard in [true, false] {
        let mut world = world.clone();
        if heard {
            world.history.acted(&hold, world.now);
        } else {
            world.history.unanswered(&hold, world.now);
        }
        world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
            partition: 2,
            max_unavailable_above_one: false,
        };
        world.settle();
        assert_eq!(
            released(&world.behind_holds()),
            ("prod-0", ReleaseBy::Eviction)
        );
    }
}
