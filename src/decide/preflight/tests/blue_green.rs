//! Tests of the additional preflight checks for blue/green upgrades.

use std::time::Duration;

use super::{Healthy, Mutation, each_is};
use crate::{
    decide::{example::image, example_parts::blue_green_run},
    model::{
        blue_green::{
            blue_green_run::Until,
            colour_parts::ColourParts,
            hook::{HookJob, HookState},
            revision::Revision,
            status::PromotionHook,
        },
        check::finding::Verdict,
        fact::Fact,
        kubernetes::{
            room::{Limit, Quota, Room},
            volume::Volume,
        },
        names::ResourceVersion,
    },
};

/// Sets up an idle blue cluster and a blue/green run to 2.7.2.
fn with_blue_green(f: &mut Healthy) {
    let blue = Revision::of("2.6.2", &image("2.6.2"), 3);
    let green = Revision::of("2.7.2", &image("2.7.2"), 3);
    f.world.voters_mut().name = blue.statefulset("prod");
    f.world.operator().spec.blue_green = true;
    f.world.observed.colour_parts = Fact::Known(Some(ColourParts {
        public_service: None,
        server_role: Fact::Known(None),
        other_services: Vec::new(),
        replica_config: None,
        self_init: None,
        green_config: None,
        blue_config: None,
        green_volumes: Vec::new(),
        blue_volumes: Vec::new(),
    }));
    f.run.blue_green = Some(blue_green_run(blue, green));
}

fn with_volumes(f: &mut Healthy) {
    with_blue_green(f);
    let green = f.run.blue_green.as_ref().expect("colours").green.clone();
    if let Fact::Known(Some(parts)) = &mut f.world.observed.colour_parts {
        parts.green_volumes = vec![Volume {
            name: green.volume("prod", 0),
            uid: "volume-uid".to_owned(),
            ordinal: 0,
            terminating: false,
            owners: Vec::new(),
        }];
    }
}

#[test]
fn a_blue_green_run_requires_the_blue_green_strategy_on_the_cluster() {
    let cases: [(Mutation, Verdict); 4] = [
        (with_blue_green, Verdict::Pass),
        (
            |f| {
                with_blue_green(f);
                f.world.operator().spec.blue_green = false;
            },
            Verdict::Fail,
        ),
        (
            |f| {
                with_blue_green(f);
                f.world.operator().status.accepted_strategy = Some("RollingUpdate".to_owned());
            },
            Verdict::Fail,
        ),
        (
            |f| {
                with_blue_green(f);
                f.world.operator().status.accepted_strategy = Some("BlueGreen".to_owned());
            },
            Verdict::Pass,
        ),
    ];
    each_is("cluster.strategy", &cases);
}

#[test]
fn leftover_green_volumes_fail_the_check_unless_their_deletion_is_allowed() {
    let cases: [(Mutation, Verdict); 4] = [
        (with_blue_green, Verdict::Pass),
        (with_volumes, Verdict::Fail),
        (
            |f| {
                with_volumes(f);
                let colours = f.run.blue_green.as_mut().expect("colours");
                colours.delete_leftover_volumes = true;
            },
            Verdict::Warn,
        ),
        (
            |f| {
                with_blue_green(f);
                f.world.observed.colour_parts = Fact::not_read("403");
            },
            Verdict::Unknown,
        ),
    ];
    each_is("colours.volumes", &cases);
}

#[test]
fn the_voter_statefulset_must_belong_to_a_revision_of_the_run() {
    let cases: [(Mutation, Verdict); 2] = [
        (with_blue_green, Verdict::Pass),
        (
            |f| {
                with_blue_green(f);
                f.world.voters_mut().name = "prod".to_owned();
            },
            Verdict::Fail,
        ),
    ];
    each_is("colours.blue", &cases);
}

/// Configures a hook, and adds a leftover Job with the same name from another run.
fn with_hook(f: &mut Healthy) {
    with_blue_green(f);
    f.world.operator().spec.blue_green_spec.pre_promotion_hook = Some(PromotionHook {
        image: "smoke:1".to_owned(),
        command: Vec::new(),
        args: Vec::new(),
        timeout: Duration::from_secs(300),
    });
    f.world.observed.hook = Fact::Known(Some(HookJob {
        name: "prod-validation-hook".to_owned(),
        uid: "hook-uid".to_owned(),
        resource_version: ResourceVersion("4".to_owned()),
        maintenance: false,
        run: None,
        state: HookState::Succeeded,
        started_at: None,
        terminating: false,
    }));
}

#[test]
fn the_hook_check_fails_if_another_job_has_the_name_of_the_hook() {
    let cases: [(Mutation, Verdict); 6] = [
        (with_blue_green, Verdict::Pass),
        (
            |f| {
                with_hook(f);
                f.world.observed.hook = Fact::Known(None);
            },
            Verdict::Pass,
        ),
        (with_hook, Verdict::Fail),
        (
            |f| {
                with_hook(f);
                if let Fact::Known(Some(job)) = &mut f.world.observed.hook {
                    job.run = Some(f.run.id.clone());
                }
            },
            Verdict::Pass,
        ),
        (
            |f| {
                with_hook(f);
                f.world.observed.hook = Fact::not_read("403");
            },
            Verdict::Unknown,
        ),
        (
            |f| {
                with_hook(f);
                f.run.abandoned = Some(f.run.target.version.clone());
            },
            Verdict::Skipped,
        ),
    ];
    each_is("colours.hook", &cases);
}

#[test]
fn demoted_blue_servers_are_accepted_only_when_resuming() {
    fn demoted(f: &mut Healthy) {
        with_blue_green(f);
        if let Fact::Known(list) = &mut f.world.observed.membership {
            list.peers.iter_mut().for_each(|peer| peer.voter = false);
        }
    }
    let cases: [(Mutation, Verdict); 2] = [
        (demoted, Verdict::Fail),
        (
            |f| {
                demoted(f);
                f.resuming = true;
            },
            Verdict::Skipped,
        ),
    ];
    each_is("raft.voters-are-pods", &cases);
}

/// Adds a ResourceQuota on pods, with `left` thousandths of a pod remaining.
fn with_quota(f: &mut Healthy, left: i64, scoped: bool) {
    with_blue_green(f);
    f.survey.room = Fact::Known(Some(Room {
        quotas: vec![Quota {
            name: "compute".to_owned(),
            scoped,
            limits: vec![Limit {
                resource: "pods".to_owned(),
                hard: "5".to_owned(),
                used: "3".to_owned(),
                left,
            }],
        }],
        each: [("pods".to_owned(), 1000)].into(),
    }));
}

#[test]
fn resource_quotas_must_allow_the_green_pods() {
    let cases: [(Mutation, Verdict); 5] = [
        // Quotas are not read if green already exists.
        (with_blue_green, Verdict::Skipped),
        (|f| with_quota(f, 3000, false), Verdict::Pass),
        (|f| with_quota(f, 2999, false), Verdict::Fail),
        (|f| with_quota(f, 2999, true), Verdict::Warn),
        (
            |f| {
                with_blue_green(f);
                f.survey.room = Fact::not_read("403");
            },
            Verdict::Unknown,
        ),
    ];
    each_is("colours.room", &cases);
}

#[test]
fn the_certificate_must_be_valid_for_the_green_pods() {
    let cases: [(Mutation, Verdict); 4] = [
        (with_blue_green, Verdict::Pass),
        (
            |f| {
                with_blue_green(f);
                if let Fact::Known(certificate) = &mut f.survey.certificate {
                    certificate.not_for = f
                        .run
                        .blue_green
                        .as_ref()
                        .expect("colours")
                        .green
                        .pods("prod", 1);
                }
            },
            Verdict::Fail,
        ),
        (
            |f| {
                with_blue_green(f);
                let run = f.run.blue_green.as_ref().expect("colours");
                if let Fact::Known(certificate) = &mut f.survey.certificate {
                    certificate.not_for = vec![run.green.pod("prod", 0), run.blue.pod("prod", 0)];
                }
            },
            Verdict::Pass,
        ),
        (
            |f| {
                with_blue_green(f);
                f.survey.certificate = Fact::not_read("nobody leads");
            },
            Verdict::Unknown,
        ),
    ];
    each_is("colours.certificate", &cases);
}

#[test]
fn a_blue_green_run_needs_the_capabilities_to_change_raft_membership() {
    let cases: [(Mutation, Verdict); 2] = [
        (with_blue_green, Verdict::Fail),
        (
            |f| {
                with_blue_green(f);
                if let Fact::Known(login) = &mut f.survey.login {
                    for (path, may) in [
                        ("configuration", "read"),
                        ("promote", "update"),
                        ("demote", "update"),
                        ("remove-peer", "update"),
                    ] {
                        let path = format!("sys/storage/raft/{path}");
                        login.capabilities.push((path, vec![may.to_owned()]));
                    }
                }
            },
            Verdict::Pass,
        ),
    ];
    each_is("auth.capabilities", &cases);
}

#[test]
fn an_irreversible_upgrade_needs_no_consent_if_the_run_stops_before_promotion() {
    let cases: [(Mutation, Verdict); 2] = [
        (
            |f| {
                with_blue_green(f);
                f.run.waivers.clear();
            },
            Verdict::Fail,
        ),
        (
            |f| {
                with_blue_green(f);
                f.run.waivers.clear();
                f.run.blue_green.as_mut().expect("colours").until = Until::Ready;
            },
            Verdict::Pass,
        ),
    ];
    each_is("version.one-way-pair", &cases);
}
