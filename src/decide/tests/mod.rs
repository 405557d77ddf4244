//! Tests of the rolling upgrade logic, one decision at a time.

mod blocked;
mod catching_up;
mod changed_meanwhile;
mod cr_only;
mod gates;
mod hand_over;
mod history;
mod holding;
mod hung_step_down;
mod images;
mod irreversible;
mod leader_candidates;
mod leaderless;
mod new_pods;
mod no_old_leader;
mod ownership;
mod plan;
mod preparing;
mod published_progress;
mod quorum;
mod read_replicas;
mod releasing;
mod repeated_command;
mod restart;
mod reverse_ordinal;
mod sequence;
mod set_image;
mod template;
mod timeouts;
mod unhealthy_servers;

use std::time::Duration;

use super::{Decision, example::Example};
use crate::{
    decide::diagnosis::{advice::Halted, halt_cause::Diagnosis},
    model::{
        advice::next_step,
        fact::Fact,
        kubernetes::workload::{ContainerState, UpdateStrategy},
        names::Pool,
        run::{
            action::{Action, Hold, ReleaseBy},
            blocker::Blocker,
            halt::Halt,
            intent::Order,
        },
    },
};

impl Example {
    /// Shows that every server is in sync: observes, commits one entry, and observes again.
    fn in_step(&mut self) {
        self.pass(Duration::ZERO);
        self.commit();
        self.pass(Duration::ZERO);
    }

    /// Applies pending `Hold` and `Record` actions, and returns the first other decision.
    pub(super) fn behind_holds(&mut self) -> Decision {
        loop {
            let decision = self.decide();
            if let Decision::Act(Action::Record { record }) = decision {
                self.run = *record;
                continue;
            }
            let Decision::Act(hold @ Action::Hold { pool, hold: how }) = &decision else {
                return decision;
            };
            self.history.acted(hold, self.now);
            let strategy = match how {
                Hold::OnDelete => UpdateStrategy::OnDelete,
                Hold::Partition(partition) => UpdateStrategy::RollingUpdate {
                    partition: *partition,
                    max_unavailable_above_one: false,
                },
            };
            let workload = match pool {
                Pool::Voters => &mut self.observed.voters,
                Pool::ReadReplicas => panic!("the voters"),
            };
            if let Fact::Known(workload) = workload {
                workload.strategy = strategy;
            }
        }
    }
}

/// A run that has replaced every voter, the leader last. `prod-1` is now leader.
fn replaced() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(1);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    for ordinal in [2, 1, 0] {
        world.replace(ordinal);
        world.claims(ordinal, ordinal == 1);
    }
    world
}

fn codes(decision: &Decision) -> Vec<&'static str> {
    match decision {
        Decision::Wait { blockers } => blockers.iter().map(Blocker::code).collect(),
        other => panic!("not a wait: {other:?}"),
    }
}

fn released(decision: &Decision) -> (&str, ReleaseBy) {
    match decision {
        Decision::Act(Action::Release { pod, by, .. }) => (pod.name.as_str(), *by),
        other => panic!("not a release: {other:?}"),
    }
}

/// Puts a pod into `ErrImagePull`.
fn break_pod(world: &mut Example, ordinal: usize) {
    let pod = &mut world.voters_mut().pods[ordinal];
    pod.ready = false;
    pod.container = ContainerState::Waiting {
        reason: "ErrImagePull".to_owned(),
        message: None,
    };
}

/// A single-voter cluster with an upgrade in progress.
fn alone(order: Order) -> Example {
    let mut world = Example::under_way("2.6.2", order);
    world.run.target.replicas = 1;
    let stored = world.run.clone();
    let cluster = world.cluster();
    cluster.spec.replicas = 1;
    cluster.run = Fact::Known(Some(stored));
    let workload = world.voters_mut();
    workload.replicas = 1;
    workload.pods.truncate(1);
    world
        .observed
        .nodes
        .retain(|name, _| name.as_str() == "prod-0");
    world.history.published = Some((1, Vec::new()));
    world.settle();
    world
}

/// The next steps after a halt, one line each.
fn advice(halt: &Halt, world: &Example) -> Vec<String> {
    let halted = Halted {
        halt,
        image_in_question: true,
        cluster: &world.observed.cluster.known().expect("a cluster").reference,
        run: &world.run,
        observed: &world.observed,
    };
    next_step::lines(&halted.after(Diagnosis::default(), world.start_timeout))
}
