//! Tests of the checks for the OpenBaoCluster and for the current and target versions.

use super::{Healthy, Mutation, each_is};
use crate::{
    decide::example::{Example, image},
    model::{
        blue_green::status::{BlueGreenPhase, BlueGreenStatus},
        check::{finding::Verdict, waiver::Waiver},
        fact::Fact,
        operation_lock::OperationLock,
        run::{intent::Order, record::SnapshotRecord},
    },
};

fn lock(f: &mut Healthy, holder: &str) {
    f.world.operator().status.operation_lock = Some(OperationLock {
        operation: "Upgrade".to_owned(),
        holder: holder.to_owned(),
        message: Some("pod 2".to_owned()),
        renewed_at: None,
    });
}

/// Adds the status of an unfinished upgrade that the operator started.
fn unfinished(f: &mut Healthy) {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    f.world.operator().status.upgrade = world.operator().status.upgrade.take();
}

#[test]
fn a_baoctl_lock_passes_and_an_operator_lock_only_warns_with_take_over() {
    each_is(
        "cluster.operation-lock",
        &[
            (
                |f| {
                    let holder = f.run.holder();
                    lock(f, &holder);
                },
                Verdict::Pass,
            ),
            (|f| lock(f, "baoctl/bob/x"), Verdict::Pass),
            (
                |f| {
                    lock(f, "openbaocluster/upgrade");
                    f.intent.take_over = true;
                },
                Verdict::Warn,
            ),
        ],
    );
    let finding = Healthy::new().finding("cluster.operation-lock", |f| {
        lock(f, "openbaocluster/upgrade");
    });
    for value in ["openbaocluster/upgrade", "Upgrade", "pod 2"] {
        assert!(finding.message.contains(value), "{finding:?}");
    }
}

#[test]
fn an_unfinished_upgrade_passes_only_with_a_matching_resume_or_a_take_over() {
    each_is(
        "cluster.unfinished-upgrade",
        &[
            (unfinished, Verdict::Fail),
            (
                |f| {
                    unfinished(f);
                    f.world.cluster().spec.version = "2.7.2".to_owned();
                    f.resuming = true;
                },
                Verdict::Pass,
            ),
            (
                |f| {
                    unfinished(f);
                    f.world.cluster().spec.version = "2.7.1".to_owned();
                    f.resuming = true;
                },
                Verdict::Fail,
            ),
            (
                |f| {
                    unfinished(f);
                    f.intent.take_over = true;
                },
                Verdict::Pass,
            ),
            (
                |f| {
                    f.world.operator().status.blue_green = Some(BlueGreenStatus {
                        phase: Some(BlueGreenPhase::Idle),
                        ..BlueGreenStatus::default()
                    });
                },
                Verdict::Pass,
            ),
        ],
    );
}

#[test]
fn a_rolling_run_fails_if_the_accepted_strategy_is_blue_green() {
    each_is(
        "cluster.strategy",
        &[
            (
                |f| {
                    f.world.operator().status.accepted_strategy = Some("RollingUpdate".to_owned());
                },
                Verdict::Pass,
            ),
            (
                |f| f.world.operator().status.accepted_strategy = Some("BlueGreen".to_owned()),
                Verdict::Fail,
            ),
        ],
    );
}

#[test]
fn a_paused_cluster_causes_a_warning_unless_the_run_is_resuming() {
    each_is(
        "cluster.not-paused-by-other",
        &[
            (
                |f| f.world.operator().spec.paused = Some(true),
                Verdict::Warn,
            ),
            (
                |f| f.world.operator().spec.paused = Some(false),
                Verdict::Pass,
            ),
            (
                |f| {
                    f.world.operator().spec.paused = Some(true);
                    f.resuming = true;
                },
                Verdict::Pass,
            ),
        ],
    );
}

#[test]
fn gitops_tools_are_detected_by_their_field_manager_names() {
    for (owner, wanted) in [
        ("argocd-application-controller", Verdict::Fail),
        ("fluxcd", Verdict::Fail),
        ("kustomize-controller", Verdict::Fail),
        ("helm-controller", Verdict::Fail),
        ("kubectl-edit", Verdict::Pass),
        ("helm", Verdict::Pass),
    ] {
        let verdict = Healthy::new().verdict("cluster.gitops-owner", |f| {
            f.world.operator().version_owners = vec![owner.to_owned()];
        });
        assert_eq!(verdict, wanted, "{owner}");
    }
}

#[test]
fn a_held_lease_causes_a_warning_that_names_the_holder() {
    let finding = Healthy::new().finding("cluster.lease", |f| {
        f.survey.lease_holder = Fact::Known(Some("bob@host/x".to_owned()));
    });
    assert_eq!(finding.verdict, Verdict::Warn);
    assert!(finding.message.contains("bob@host/x"));
}

#[test]
fn a_required_snapshot_must_be_requested_already_taken_or_waived() {
    let demand = |f: &mut Healthy| f.world.operator().spec.pre_upgrade_snapshot = true;
    let verdict = |mutate: Mutation| {
        Healthy::new().verdict("backup.snapshot", |f| {
            demand(f);
            mutate(f);
        })
    };
    let to = |f: &mut Healthy| f.intent.snapshot = Some("/backup/prod.snap".into());
    assert_eq!(verdict(to), Verdict::Pass);
    assert_eq!(
        verdict(|f| f.run.waivers = vec![Waiver::AllowNoSnapshot]),
        Verdict::Ignored
    );
    assert_eq!(
        verdict(|f| f.run.waivers = vec![Waiver::AllowNoSnapshot]),
        Verdict::Ignored
    );
    assert_eq!(
        verdict(|f| f.run.waivers = vec![Waiver::AllowDowntime]),
        Verdict::Fail
    );
    assert_eq!(
        verdict(|f| {
            f.run.snapshot = Some(SnapshotRecord {
                file: "/backup/prod.snap".to_owned(),
                index: 100,
                bytes: 1,
                sha256: "00".to_owned(),
                at: f.run.started_at,
                version: None,
            });
        }),
        Verdict::Pass
    );
    let free = Healthy::new().verdict("backup.snapshot", |f| {
        f.run.from = "2.7.1".parse().expect("a version");
    });
    assert_eq!(free, Verdict::Skipped);
}

#[test]
fn a_skipped_minor_or_new_major_version_warns_and_a_downgrade_fails() {
    let verdict = |id: &str, from: &str, to: &str| {
        Healthy::new().verdict(id, |f| {
            f.run.from = from.parse().expect("a version");
            f.run.target.version = to.parse().expect("a version");
        })
    };
    let minor = |from: &str, to: &str| verdict("version.skipped-minor", from, to);
    assert_eq!(minor("2.6.2", "2.7.2"), Verdict::Pass);
    assert_eq!(minor("2.5.2", "2.7.2"), Verdict::Warn);
    assert_eq!(minor("2.5.2", "3.7.2"), Verdict::Pass, "that is a major");
    let major = |from: &str, to: &str| verdict("version.major", from, to);
    assert_eq!(major("2.6.2", "2.7.2"), Verdict::Pass);
    assert_eq!(major("2.6.2", "3.0.0"), Verdict::Warn);
    assert_eq!(major("3.0.0", "2.6.2"), Verdict::Pass);
    let older = |from: &str, to: &str| verdict("version.no-downgrade", from, to);
    assert_eq!(older("2.7.2", "2.7.2"), Verdict::Pass);
    assert_eq!(older("2.7.2", "2.7.1"), Verdict::Fail);
}

#[test]
fn the_largest_possible_minor_version_does_not_overflow() {
    let verdict = Healthy::new().verdict("version.skipped-minor", |f| {
        f.run.from = "2.18446744073709551615.0".parse().expect("a version");
    });
    assert_eq!(verdict, Verdict::Pass);
}

#[test]
fn a_rollback_fails_once_a_leader_has_made_the_upgrade_irreversible() {
    let back = |active: &str, to: &str| {
        Healthy::new().finding("version.no-downgrade", |f| {
            f.run.from = to.parse().expect("a version");
            f.run.target.version = f.run.from.clone();
            f.run.abandoned = Some("2.7.2".parse().expect("a version"));
            f.run.newest_active = Some(active.parse().expect("a version"));
        })
    };
    let free = back("2.6.2", "2.6.2");
    assert_eq!(free.verdict, Verdict::Pass);
    assert!(free.message.contains("back"), "{}", free.message);
    assert_eq!(back("2.7.2", "2.6.2").verdict, Verdict::Fail);
    assert_eq!(back("2.7.2", "2.7.1").verdict, Verdict::Pass);
    let forward = Healthy::new().finding("version.no-downgrade", |f| {
        f.run.abandoned = Some("2.7.1".parse().expect("a version"));
        f.run.newest_active = Some("2.7.1".parse().expect("a version"));
    });
    assert!(forward.message.contains("newer"), "{forward:?}");
    let same = Healthy::new().finding("version.no-downgrade", |f| {
        f.run.from = "2.6.2".parse().expect("a version");
        f.run.target.version = f.run.from.clone();
        f.run.newest_active = Some("2.7.2".parse().expect("a version"));
        f.run.waivers = vec![Waiver::IgnoreCheck("version.no-downgrade".into())];
    });
    assert_eq!(same.verdict, Verdict::Fail, "whoever has led decides");
    let older = Healthy::new().finding("version.no-downgrade", |f| {
        f.run.target.version = "2.6.1".parse().expect("a version");
        f.run.waivers = vec![Waiver::IgnoreCheck("version.no-downgrade".into())];
    });
    assert_eq!(older.verdict, Verdict::Ignored, "no door is between them");
}

#[test]
fn the_image_tag_is_checked_regardless_of_registry_port_or_digest() {
    let digest = format!("@sha256:{}", "0".repeat(64));
    for (name, wanted) in [
        (image("2.7.2"), Verdict::Pass),
        (image("2.7.2") + &digest, Verdict::Pass),
        (image("2.7.1") + &digest, Verdict::Fail),
        (
            "registry.example:5000/openbao:v2.7.2".to_owned(),
            Verdict::Pass,
        ),
        ("registry.example:5000/openbao".to_owned(), Verdict::Warn),
        ("registry.example/openbao:latest".to_owned(), Verdict::Warn),
        (
            "registry.example/openbao".to_owned() + &digest,
            Verdict::Warn,
        ),
    ] {
        let verdict = Healthy::new().verdict("version.image-tag", |f| {
            f.run.target.image.clone_from(&name);
        });
        assert_eq!(verdict, wanted, "{name}");
    }
}

/// If the operator started the upgrade, no run record shows that the new version is leader.
#[test]
fn no_consent_or_snapshot_is_needed_if_the_new_version_is_already_leader() {
    let beyond = |f: &mut Healthy| {
        if let Fact::Known(health) = &mut f.world.node(0).health {
            health.version = Some("2.7.2".parse().expect("a version"));
        }
        f.run.waivers.clear();
        f.run.waivers.clear();
    };
    for (id, verdict) in [
        ("version.one-way-pair", Verdict::Pass),
        ("backup.snapshot", Verdict::Skipped),
    ] {
        assert_eq!(Healthy::new().verdict(id, beyond), verdict, "{id}");
    }
}
