//! Tests of the checks for the OpenBao servers and the Raft cluster.

use std::time::Duration;

use super::{Healthy, Mutation, each_is};
use crate::{
    decide::{example::start, example_parts::certificate},
    model::{
        check::{finding::Verdict, waiver::Waiver},
        fact::Fact,
        names::PodName,
        server::raft::Autopilot,
    },
};

fn version(f: &mut Healthy, ordinal: u32, version: Option<&str>) {
    if let Fact::Known(health) = &mut f.world.node(ordinal).health {
        health.version = version.map(|version| version.parse().expect("a version"));
    }
}

fn all_versions(f: &mut Healthy, text: Option<&str>) {
    for ordinal in 0..3 {
        version(f, ordinal, text);
    }
}

fn committed(f: &mut Healthy, index: Option<u64>) {
    if let Fact::Known(answer) = &mut f.world.node(0).leader {
        answer.committed_index = index;
    }
}

fn autopilot(f: &mut Healthy, healthy: Option<bool>) {
    f.survey.autopilot = Fact::Known(healthy.map(|healthy| Autopilot {
        in_contact: Vec::new(),
        healthy,
        failure_tolerance: 1,
        non_voters: Vec::new(),
    }));
}

/// The verdict of `raft.quorum-margin` for `replicas` voters, of which the last `silent` are down.
fn margin(replicas: u32, silent: u32, resuming: bool) -> Verdict {
    Healthy::new().verdict("raft.quorum-margin", |f| {
        f.world = crate::decide::example::Example::of("2.6.2", replicas);
        for ordinal in replicas - silent..replicas {
            f.world.down(ordinal);
        }
        f.resuming = resuming;
    })
}

#[test]
fn the_quorum_check_passes_only_if_one_more_voter_can_be_lost() {
    assert_eq!(margin(1, 0, false), Verdict::Skipped);
    assert_eq!(margin(2, 0, false), Verdict::Fail);
    assert_eq!(margin(3, 0, false), Verdict::Pass);
    assert_eq!(margin(3, 1, false), Verdict::Fail);
    assert_eq!(margin(3, 1, true), Verdict::Warn);
    assert_eq!(margin(4, 0, false), Verdict::Pass);
    assert_eq!(margin(4, 1, false), Verdict::Fail);
    assert_eq!(margin(5, 1, false), Verdict::Pass);
    assert_eq!(margin(5, 2, false), Verdict::Fail);
}

#[test]
fn server_versions_must_match_the_status_unless_an_upgrade_is_unfinished() {
    let two: Mutation = |f| version(f, 1, Some("2.7.2"));
    let ahead: Mutation = |f| all_versions(f, Some("2.7.1"));
    let on_target: Mutation = |f| all_versions(f, Some("2.7.2"));
    for (mutate, stopped, resumed) in [
        (two, Verdict::Fail, Verdict::Skipped),
        (ahead, Verdict::Fail, Verdict::Pass),
        (on_target, Verdict::Pass, Verdict::Pass),
    ] {
        let verdict = |unfinished: Mutation| {
            Healthy::new().verdict("bao.versions-uniform", |f| {
                mutate(f);
                unfinished(f);
            })
        };
        assert_eq!(verdict(|_| ()), stopped);
        assert_eq!(verdict(|f| f.resuming = true), resumed);
        assert_eq!(verdict(|f| f.intent.take_over = true), resumed);
    }
    let finding = Healthy::new().finding("bao.versions-uniform", ahead);
    assert_eq!(
        finding.message,
        "all servers run 2.7.1, but status.currentVersion is 2.6.2"
    );
    each_is(
        "bao.versions-uniform",
        &[
            (|f| all_versions(f, None), Verdict::Unknown),
            (|f| f.world.silent(1), Verdict::Unknown),
        ],
    );
}

#[test]
fn the_certificate_must_be_valid_for_at_least_another_hour() {
    let left = |seconds: u64| {
        Healthy::new().verdict("bao.tls", |f| {
            f.survey.certificate = certificate(start() + Duration::from_secs(seconds));
        })
    };
    assert_eq!(left(3600), Verdict::Pass);
    assert_eq!(left(3599), Verdict::Fail);
}

#[test]
fn a_shamir_seal_fails_the_auto_unseal_check() {
    let seal = |kind: &str| {
        Healthy::new().verdict("bao.auto-unseal", |f| {
            f.next(|config| config.seal = Some(kind.to_owned()));
        })
    };
    assert_eq!(seal("shamir"), Verdict::Fail);
    assert_eq!(seal("static"), Verdict::Pass);
}

#[test]
fn wait_for_unseal_requires_a_liveness_probe_that_tolerates_a_sealed_server() {
    let left_running = |spares_sealed: Fact<bool>| {
        Healthy::new().verdict("bao.auto-unseal", |f| {
            f.next(|config| config.seal = None);
            f.run.waivers = vec![Waiver::WaitForUnseal];
            f.world.voters_mut().spares_sealed = spares_sealed.clone();
        })
    };
    assert_eq!(left_running(Fact::Known(true)), Verdict::Warn);
    assert_eq!(left_running(Fact::Known(false)), Verdict::Fail);
    let unknown = Fact::not_read("it runs something");
    assert_eq!(left_running(unknown), Verdict::Unknown);
}

#[test]
fn missing_cluster_ids_or_server_responses_give_an_unknown_verdict() {
    each_is(
        "bao.one-cluster-id",
        &[
            (
                |f| {
                    for ordinal in 0..3 {
                        if let Fact::Known(health) = &mut f.world.node(ordinal).health {
                            health.cluster_id = None;
                        }
                    }
                },
                Verdict::Unknown,
            ),
            (|f| f.world.silent(1), Verdict::Unknown),
        ],
    );
    let verdict = Healthy::new().verdict("bao.unsealed", |f| {
        f.world.voters_mut().replicas = 0;
    });
    assert_eq!(verdict, Verdict::Unknown, "no node is known");
}

#[test]
fn unresponsive_servers_are_unknown_if_ready_and_fail_the_check_otherwise() {
    for id in ["raft.one-leader", "raft.quorum-margin"] {
        let finding = Healthy::new().finding(id, |f| {
            for ordinal in 0..3 {
                f.world.silent(ordinal);
            }
        });
        assert_eq!(finding.verdict, Verdict::Unknown, "{id}");
        assert!(
            finding.message.contains("prod-0, prod-1, prod-2: "),
            "{finding:?}"
        );
        let verdict = Healthy::new().verdict(id, |f| {
            for ordinal in 0..3 {
                f.world.down(ordinal);
            }
        });
        assert_eq!(verdict, Verdict::Fail, "{id}");
    }
}

#[test]
fn the_leader_is_unknown_if_the_statefulset_cannot_be_read() {
    let finding = Healthy::new().finding("raft.one-leader", |f| {
        f.world.observed.voters = Fact::not_read("no answer");
    });
    assert_eq!(finding.verdict, Verdict::Unknown);
}

#[test]
fn a_loopback_raft_address_fails_the_check() {
    for address in ["127.0.0.1:8201", "localhost:8201", "[::1]:8201"] {
        let verdict = Healthy::new().verdict("raft.addresses", |f| {
            if let Fact::Known(membership) = &mut f.world.observed.membership {
                membership.peers[1].address = address.to_owned();
            }
        });
        assert_eq!(verdict, Verdict::Fail, "{address}");
    }
}

#[test]
fn a_stale_leader_address_does_not_stop_a_resumed_run() {
    let verdict = |resuming: bool| {
        Healthy::new().verdict("raft.addresses", |f| {
            f.resuming = resuming;
            f.world.claims(0, false);
            for standby in [1, 2] {
                if let Fact::Known(answer) = &mut f.world.node(standby).leader {
                    answer.leader_address = Some("https://10.244.9.9:8200".to_owned());
                }
            }
        })
    };
    assert_eq!(verdict(true), Verdict::Warn);
    assert_eq!(verdict(false), Verdict::Unknown);
}

#[test]
fn voters_without_a_pod_and_pods_removed_from_raft_are_named() {
    let no_orphaned_voters = |mutate: Mutation| Healthy::new().finding("raft.no-strangers", mutate);
    let finding = |mutate: Mutation| Healthy::new().finding("raft.voters-are-pods", mutate);
    let stranger = no_orphaned_voters(|f| {
        if let Fact::Known(membership) = &mut f.world.observed.membership {
            let mut peer = membership.peers[0].clone();
            peer.id = "gone-0".to_owned();
            peer.pod = None;
            membership.peers.push(peer);
        }
    });
    assert!(stranger.message.ends_with(": gone-0"), "{stranger:?}");
    let remedy = stranger.remedy.unwrap_or_default();
    assert!(remedy.ends_with("raft remove-peer gone-0"), "{remedy}");
    let beyond = no_orphaned_voters(|f| {
        if let Fact::Known(membership) = &mut f.world.observed.membership {
            let mut peer = membership.peers[0].clone();
            peer.id = "prod-3".to_owned();
            peer.pod = Some(PodName::of("prod", 3));
            membership.peers.push(peer);
        }
    });
    assert!(beyond.message.ends_with(": prod-3"), "{beyond:?}");
    let removed = finding(|f| {
        if let Fact::Known(membership) = &mut f.world.observed.membership {
            membership.peers.remove(2);
        }
    });
    assert!(
        removed.message.starts_with("prod-2 was removed"),
        "{removed:?}"
    );
    let fine = finding(|_| ());
    assert_eq!(fine.message, "3 voters");
}

#[test]
fn a_standby_may_lag_by_at_most_1000_entries() {
    each_is(
        "raft.in-sync",
        &[
            (|f| committed(f, Some(1100)), Verdict::Pass),
            (|f| committed(f, Some(1101)), Verdict::Fail),
            (
                |f| {
                    committed(f, Some(1101));
                    f.resuming = true;
                },
                Verdict::Warn,
            ),
            (|f| committed(f, None), Verdict::Unknown),
            (|f| f.world.silent(1), Verdict::Unknown),
            (
                |f| {
                    f.world.silent(1);
                    f.resuming = true;
                },
                Verdict::Pass,
            ),
        ],
    );
}

#[test]
fn the_autopilot_check_warns_but_never_fails() {
    each_is(
        "raft.autopilot",
        &[
            (|f| autopilot(f, Some(true)), Verdict::Pass),
            (|f| autopilot(f, Some(false)), Verdict::Warn),
            (|f| autopilot(f, None), Verdict::Skipped),
            (
                |f| f.survey.autopilot = Fact::not_read("no answer"),
                Verdict::Warn,
            ),
        ],
    );
}

/// With standby reads disabled, every standby would look as if its post-unseal setup had failed.
#[test]
fn disabled_standby_reads_stop_a_new_upgrade() {
    each_is(
        "bao.standby-reads",
        &[
            (|_| (), Verdict::Pass),
            (
                |f| f.next(|config| config.standby_reads_disabled = true),
                Verdict::Fail,
            ),
            (
                |f| {
                    f.resuming = true;
                    f.next(|config| config.standby_reads_disabled = true);
                },
                Verdict::Warn,
            ),
            (
                |f| {
                    f.next(|config| config.standby_reads_disabled = true);
                    f.run.waivers = vec![Waiver::IgnoreCheck("bao.standby-reads".into())];
                },
                Verdict::Ignored,
            ),
        ],
    );
}

#[test]
fn a_stuck_standby_stops_only_a_new_run() {
    for (resuming, verdict) in [(false, Verdict::Fail), (true, Verdict::Warn)] {
        let finding = Healthy::new().finding("raft.in-sync", |f| {
            f.resuming = resuming;
            committed(f, Some(101));
            f.survey.evidence.applied_later = [(PodName::of("prod", 2), 100)].into();
        });
        assert_eq!(finding.verdict, verdict);
        assert!(finding.message.starts_with("prod-2 does not replicate"));
    }
}

#[test]
fn a_sealed_server_fails_its_check_if_another_check_reports_the_cause() {
    let verdict = Healthy::new().verdict("bao.unsealed", |f| {
        f.world.voters_mut().pods[1].terminating = true;
        if let Fact::Known(health) = &mut f.world.node(1).health {
            health.sealed = true;
        }
    });
    assert_eq!(verdict, Verdict::Fail);
}
