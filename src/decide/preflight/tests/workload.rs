//! Tests of the checks for the StatefulSets and their pods.

use super::{Healthy, Mutation, each_is};
use crate::{
    decide::example::Example,
    model::{
        check::{finding::Verdict, waiver::Waiver},
        fact::Fact,
        kubernetes::{
            claim::{FoundClaim, MountedClaim},
            kube_node::KubeNode,
            workload::{Disruption, UpdateStrategy, Workload},
        },
        names::PodName,
        run::intent::Order,
    },
};

/// Adds a StatefulSet with one read replica.
fn with_replica(f: &mut Healthy) -> &mut Workload {
    let mut workload = f.world.voters().clone();
    workload.name = "prod-read".to_owned();
    workload.replicas = 1;
    workload.pods.truncate(1);
    workload.pods[0].pod.name = PodName::of("prod-read", 0);
    f.world.observed.read_replicas = Fact::Known(Some(workload));
    let Fact::Known(Some(workload)) = &mut f.world.observed.read_replicas else {
        panic!("a read replica")
    };
    workload
}

#[test]
fn a_partition_warns_only_if_it_holds_back_a_pod() {
    fn raise_partition(f: &mut Healthy) {
        f.world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
            partition: 3,
            max_unavailable_above_one: false,
        };
    }
    each_is(
        "workload.statefulset",
        &[
            (raise_partition, Verdict::Pass),
            (
                |f| {
                    raise_partition(f);
                    f.world.voters_mut().pods[0].revision = "older".to_owned();
                },
                Verdict::Warn,
            ),
        ],
    );
}

#[test]
fn an_unexpected_statefulset_spec_or_generation_fails_or_warns() {
    each_is(
        "workload.statefulset",
        &[
            (|f| f.world.voters_mut().image = None, Verdict::Fail),
            (|f| f.run.target.replicas = 5, Verdict::Fail),
            (|f| f.world.voters_mut().generation = 2, Verdict::Fail),
            (
                |f| f.world.voters_mut().strategy = UpdateStrategy::OnDelete,
                Verdict::Warn,
            ),
            (
                |f| {
                    f.world.voters_mut().strategy = UpdateStrategy::OnDelete;
                    f.resuming = true;
                },
                Verdict::Pass,
            ),
            (
                |f| {
                    f.world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
                        partition: 2,
                        max_unavailable_above_one: false,
                    };
                    f.intent.take_over = true;
                },
                Verdict::Pass,
            ),
        ],
    );
}

#[test]
fn every_voter_and_read_replica_pod_must_be_ready() {
    each_is(
        "workload.replicas-ready",
        &[
            (
                |f| f.world.voters_mut().pods[1].terminating = true,
                Verdict::Fail,
            ),
            (
                |f| {
                    f.world.voters_mut().pods.remove(1);
                },
                Verdict::Fail,
            ),
            (|f| with_replica(f).pods[0].ready = false, Verdict::Fail),
            (
                |f| {
                    f.world.voters_mut().pods[1].ready = false;
                    f.resuming = true;
                },
                Verdict::Warn,
            ),
        ],
    );
    let finding = Healthy::new().finding("workload.replicas-ready", |f| {
        with_replica(f);
    });
    assert_eq!(finding.message, "4 of 4");
}

#[test]
fn mixed_pod_revisions_are_accepted_on_resume_or_take_over() {
    let odd: Mutation = |f| f.world.voters_mut().pods[1].revision = "other".to_owned();
    let unfinished: [Mutation; 2] = [|f| f.resuming = true, |f| f.intent.take_over = true];
    for mutate in unfinished {
        let verdict = Healthy::new().verdict("workload.revisions-clean", |f| {
            odd(f);
            mutate(f);
        });
        assert_eq!(verdict, Verdict::Skipped);
    }
}

#[test]
fn a_termination_grace_period_under_30_seconds_causes_a_warning() {
    each_is(
        "workload.termination-grace",
        &[
            (|f| f.world.voters_mut().grace_seconds = 30, Verdict::Pass),
            (|f| f.world.voters_mut().grace_seconds = 29, Verdict::Warn),
        ],
    );
}

#[test]
fn a_single_voter_requires_allow_downtime() {
    let verdict = |mutate: Mutation| {
        Healthy::new().verdict("workload.downtime", |f| {
            f.world.voters_mut().replicas = 1;
            mutate(f);
        })
    };
    assert_eq!(verdict(|_| ()), Verdict::Fail);
    assert_eq!(
        verdict(|f| f.run.waivers = vec![Waiver::AllowDowntime]),
        Verdict::Warn
    );
    assert_eq!(
        verdict(|f| f.run.waivers = vec![Waiver::AllowDowntime]),
        Verdict::Warn
    );
}

#[test]
fn an_exhausted_disruption_budget_stops_a_new_run_that_would_evict_pods() {
    each_is(
        "workload.disruption-budget",
        &[
            (
                |f| {
                    f.run.order = Order::LeaderLast;
                    f.world.observed.disruptions_allowed = Fact::Known(Some(1));
                },
                Verdict::Pass,
            ),
            (
                |f| {
                    f.run.order = Order::LeaderLast;
                    f.world.observed.disruptions_allowed = Fact::Known(Some(0));
                },
                Verdict::Fail,
            ),
            (
                |f| {
                    f.run.order = Order::LeaderLast;
                    f.world.observed.disruptions_allowed = Fact::Known(Some(0));
                    f.resuming = true;
                },
                Verdict::Warn,
            ),
            (
                |f| {
                    f.run.order = Order::ReverseOrdinal;
                    f.world.observed.disruptions_allowed = Fact::Known(Some(0));
                },
                Verdict::Warn,
            ),
            (
                |f| f.world.observed.disruptions_allowed = Fact::Known(None),
                Verdict::Warn,
            ),
            (
                |f| {
                    f.run.target.replicas = 2;
                    f.world.observed.disruptions_allowed = Fact::Known(None);
                },
                Verdict::Skipped,
            ),
        ],
    );
}

fn claim(f: &mut Healthy, found: Option<(&str, bool)>) {
    f.survey.claims = Fact::Known(vec![MountedClaim {
        pod: PodName::of("prod", 1),
        name: "data-prod-1".to_owned(),
        found: found.map(|(phase, terminating)| FoundClaim {
            phase: phase.to_owned(),
            terminating,
            owned_by_pod: false,
        }),
    }]);
}

/// Kubernetes keeps a deleted claim while its pod exists, so replacing the pod would delete the
/// data.
#[test]
fn a_volume_that_would_not_survive_pod_replacement_stops_the_upgrade() {
    each_is(
        "workload.volumes",
        &[
            (|f| claim(f, Some(("Bound", false))), Verdict::Pass),
            (|f| claim(f, Some(("Bound", true))), Verdict::Fail),
            (|f| claim(f, Some(("Lost", false))), Verdict::Fail),
            (
                |f| {
                    claim(f, Some(("Bound", false)));
                    if let Fact::Known(claims) = &mut f.survey.claims {
                        claims[0].found.as_mut().expect("a claim").owned_by_pod = true;
                    }
                },
                Verdict::Fail,
            ),
            (|f| claim(f, None), Verdict::Fail),
            (
                |f| {
                    f.resuming = true;
                    claim(f, Some(("Bound", true)));
                },
                Verdict::Warn,
            ),
            // A single server has no peer from which to recover its data.
            (
                |f| {
                    f.resuming = true;
                    f.world = Example::of("2.6.2", 1);
                    claim(f, Some(("Bound", true)));
                },
                Verdict::Fail,
            ),
            (
                |f| f.survey.claims = Fact::not_read("forbidden"),
                Verdict::Unknown,
            ),
            (
                |f| f.world.observed.voters = Fact::not_read("no answer"),
                Verdict::Unknown,
            ),
        ],
    );
}

fn host(f: &mut Healthy, ready: bool, cordoned: bool) {
    f.survey.kube_nodes = Fact::Known(Some(vec![KubeNode {
        name: "worker-1".to_owned(),
        ready,
        cordoned,
        ..KubeNode::default()
    }]));
}

fn evicted(f: &mut Healthy) {
    f.world.voters_mut().pods[1].disruption = Some(Disruption {
        reason: "EvictionByEvictionAPI".to_owned(),
        message: "Eviction API: evicting".to_owned(),
    });
}

#[test]
fn an_eviction_or_unready_node_stops_a_new_run_and_a_cordoned_node_warns() {
    each_is(
        "workload.node-drain",
        &[
            (|f| host(f, true, false), Verdict::Pass),
            (|f| host(f, true, true), Verdict::Warn),
            (|f| host(f, false, true), Verdict::Fail),
            (
                |f| f.survey.kube_nodes = Fact::Known(None),
                Verdict::Skipped,
            ),
            (
                |f| f.survey.kube_nodes = Fact::not_read("no answer"),
                Verdict::Unknown,
            ),
            (evicted, Verdict::Fail),
            (
                |f| {
                    host(f, true, false);
                    evicted(f);
                    f.resuming = true;
                },
                Verdict::Pass,
            ),
        ],
    );
}
