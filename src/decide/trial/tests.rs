//! The log lines and errors are those of real servers.

use std::{collections::BTreeSet, time::Duration};

use super::{coverage, has_untried_image, lack, log, reason, report, verdict, waiver};
use crate::{
    decide::{
        example::{Example, image},
        example_parts,
    },
    model::{
        check::finding::Verdict::{self, Fail, Pass, Unknown, Warn},
        config::{
            change::{Aspect, Change, Shown},
            destination::{Address, Destination, Purpose},
        },
        kubernetes::workload::ContainerState,
        trial::{
            Assignment, Control, Coverage, Data, DeadMount, Design, Mounts, Outcome, Proof, Reach,
            Reason, Route, Stage, Symptom, TrialMode, Witness,
        },
        version_data::VersionData,
    },
};

const REFUSED: &str = "Error configuring seal \"transit\": dial tcp: connect: connection refused";

fn lines(text: &[&str]) -> Vec<String> {
    let timed = |it: &&str| format!("2026-12-01T10:00:00.000Z {it}");
    text.iter().map(timed).collect()
}

fn symptom(error: &str) -> Symptom {
    Symptom {
        stage: Stage::Verify,
        what: "it exits".to_owned(),
        is_about_seal: false,
        evidence: vec![error.to_owned()],
    }
}

fn passed(data: Data) -> Outcome {
    Outcome::Passed(Coverage {
        version: None,
        audit_devices: BTreeSet::from(["log/".to_owned()]),
        doubtful_probes: Vec::new(),
        data,
    })
}

fn verdicts(outcome: &Outcome, design: &Design, assignment: &Assignment) -> Vec<Verdict> {
    let cluster = example_parts::cluster("2.6.2", 1).reference;
    let findings = report::findings(outcome, design, assignment, &cluster);
    findings.iter().map(|it| it.verdict).collect()
}

#[test]
fn a_trial_is_due_where_no_standby_can_take_the_risk() {
    for (from, to, replicas, has_new_device, expected) in [
        ("2.6.1", "2.6.1", 3, false, None),
        ("2.6.1", "2.6.2", 3, false, Some(Reason::NewImage)),
        ("2.6.1", "2.6.2", 2, false, Some(Reason::FewVoters)),
        ("2.6.2", "2.7.2", 3, false, Some(Reason::Irreversible)),
        ("2.7.2", "2.99.0", 3, false, Some(Reason::UnknownVersion)),
        ("2.7.2", "2.7.99", 3, false, Some(Reason::NewImage)),
        ("2.6.1", "2.6.2", 3, true, Some(Reason::NewAuditDevice)),
    ] {
        let mut example = Example::of(from, replicas);
        example.run.target.version = to.parse().expect(to);
        example.run.target.image = image(to);
        let due = |example: &Example, mode| {
            let versions = VersionData::default();
            reason(
                mode,
                &example.run,
                &example.observed,
                &versions,
                has_new_device.then_some(Reason::NewAuditDevice),
            )
            .ok()
        };
        assert_eq!(due(&example, TrialMode::IfNeeded), expected, "{from} {to}");
        example.run.waivers.push(waiver());
        assert_eq!(due(&example, TrialMode::IfNeeded), None);
        assert!(due(&example, TrialMode::Forced).is_some());
    }
}

#[test]
fn the_same_tag_from_another_registry_is_untried_until_a_pod_comes_from_it() {
    let mut example = Example::of("2.6.1", 3);
    let mirror = "mirror.example/openbao/openbao:2.6.1".to_owned();
    example.run.target.image.clone_from(&mirror);
    let voters = example.voters_mut();
    voters.image = Some(mirror);
    voters.update_revision = "next".to_owned();
    assert!(has_untried_image(&example.run, &example.observed));
    // Admission has given this pod the same image as the others.
    example.voters_mut().pods[2].revision = "next".to_owned();
    assert!(!has_untried_image(&example.run, &example.observed));
}

#[test]
fn a_trial_that_falls_short_of_its_proof_is_a_doubt() {
    let not_run = Outcome::NotRun("a quota is full".into());
    let started = Outcome::Started {
        version: None,
        limit: Some("its pod cannot reach the seal".to_owned()),
    };
    let loaded = passed(Data::Loaded(Mounts::default()));
    for (proof, outcome, is_doubt) in [
        (Proof::None, &not_run, false),
        (Proof::Image, &not_run, true),
        (Proof::Lead, &not_run, true),
        (Proof::Image, &started, false),
        (Proof::Mounts, &not_run, true),
        (Proof::Mounts, &passed(Data::Shamir), true),
        (
            Proof::Mounts,
            &passed(Data::NotLoaded("no token".into())),
            true,
        ),
        (Proof::Mounts, &loaded, false),
    ] {
        let assignment = Assignment {
            proof,
            ..Assignment::new(Reason::Irreversible)
        };
        let cluster = example_parts::cluster("2.6.2", 3).reference;
        let finding =
            report::findings(outcome, &Design::default(), &assignment, &cluster).remove(0);
        assert_eq!(finding.verdict.stops(), is_doubt, "{proof:?} {outcome:?}");
        let waiver = finding
            .remedy
            .is_some_and(|it| it.ends_with("pass --no-trial"));
        assert_eq!((finding.is_doubt, waiver), (is_doubt, is_doubt));
    }
}

#[test]
fn a_trial_does_not_prolong_an_outage() {
    let mut example = Example::of("2.6.2", 1);
    example.down(0);
    let run = &example.run;
    let versions = VersionData::default();
    assert!(reason(TrialMode::IfNeeded, run, &example.observed, &versions, None).is_err());
}

#[test]
fn without_a_control_only_a_connection_or_file_that_a_server_may_have_is_excused() {
    let isolated = Design {
        isolation: vec![(
            Route::Network,
            "NetworkPolicy deny applies to it".to_owned(),
        )],
        empty_directories: vec!["/openbao/data".to_owned()],
        missing_files: BTreeSet::from(["/openbao/data/kms.crt".to_owned()]),
        ..Design::default()
    };
    let plain = Design::default();
    let sidecar = Design {
        isolation: vec![(Route::Local, "it lacks sidecar proxy".to_owned())],
        ..Design::default()
    };
    let dial = |error| format!("Error configuring seal: dial tcp {error}");
    let denied = "Error configuring seal \"transit\": Code: 403. Errors: permission denied";
    let missing = |path| format!("open {path}: no such file or directory");
    for (error, design, leader, is_failure) in [
        (denied, &isolated, Witness::Has, true),
        (REFUSED, &plain, Witness::Unknown, true),
        (REFUSED, &isolated, Witness::Unknown, false),
        (REFUSED, &isolated, Witness::Lacks, true),
        (REFUSED, &plain, Witness::Has, false),
        (REFUSED, &sidecar, Witness::Unknown, true),
        (
            &dial("127.0.0.1:80: connection refused"),
            &sidecar,
            Witness::Unknown,
            false,
        ),
        (
            &dial("lookup keyz: no such host"),
            &isolated,
            Witness::Unknown,
            true,
        ),
        (
            &missing("/openbao/data/kms.crt"),
            &isolated,
            Witness::Unknown,
            true,
        ),
        (
            &missing("/openbao/data/kms"),
            &isolated,
            Witness::Unknown,
            false,
        ),
        (
            &missing("/openbao/database/kms"),
            &isolated,
            Witness::Unknown,
            true,
        ),
        ("an error that no rule knows", &isolated, Witness::Has, true),
    ] {
        let outcome = verdict::of_server(&symptom(error), leader, design);
        assert_eq!(
            !matches!(outcome, Some(Outcome::NotRun(_))),
            is_failure,
            "{error} {leader:?}"
        );
    }
}

#[test]
fn a_control_counts_only_if_it_fails_for_the_same_reason() {
    let unreadable = "open /seal/key: permission denied";
    for (error, of_control, kind, expected) in [
        (REFUSED, "seal: dial tcp: i/o timeout", Control::Exact, true),
        (REFUSED, unreadable, Control::Exact, false),
        (unreadable, unreadable, Control::SameConfig, true),
        (
            "unknown key at 1:4",
            "unknown key at 2:4",
            Control::Exact,
            true,
        ),
        ("unknown key", "unknown key", Control::SameConfig, false),
        ("no such host", "no such host", Control::SameConfig, false),
    ] {
        assert_eq!(
            verdict::is_same(&symptom(error), &symptom(of_control), kind),
            expected,
            "{error} {of_control} {kind:?}"
        );
    }
}

#[test]
fn without_a_spare_server_a_shared_failure_needs_evidence_from_the_running_one() {
    let is_refused = |server, has_spare| {
        matches!(
            verdict::judge_shared_failure(
                symptom("denied"),
                server,
                &Design::default(),
                &Assignment {
                    has_spare,
                    ..Assignment::new(Reason::Requested)
                }
            ),
            Outcome::Failed(_)
        )
    };
    assert!(!is_refused(Witness::Unknown, true) && !is_refused(Witness::Has, false));
    assert!(is_refused(Witness::Unknown, false));
    // The leader may hold a token that its Secret no longer has.
    assert!(is_refused(
        verdict::credentials(Witness::Has, &Design::default()),
        false
    ));
    let wrong_key = Symptom {
        stage: Stage::Load,
        ..symptom("cipher: message authentication failed")
    };
    assert!(matches!(
        verdict::of_server(&wrong_key, Witness::Has, &Design::default()),
        Some(Outcome::Failed(_))
    ));
}

#[test]
fn an_error_names_the_address_that_failed() {
    for (error, expected) in [
        (
            r#"Put "https://kms:8200/v1/transit": dial tcp 192.0.2.7:8200: i/o timeout"#,
            "192.0.2.7:8200",
        ),
        (
            r#"error="Get \"https://registry/v2/\": dial tcp: lookup registry: i/o timeout""#,
            "https://registry",
        ),
    ] {
        assert_eq!(lack::address(&symptom(error)), Address::parse(expected));
    }
}

fn change(aspect: Aspect) -> Change {
    Change {
        name: "part".to_owned(),
        aspect,
        from: Shown::Absent,
        to: Shown::Hidden,
    }
}

#[test]
fn a_change_that_neither_a_standby_nor_the_trial_has_is_a_doubt() {
    let cluster = example_parts::cluster("2.6.2", 1).reference;
    for (aspect, expected) in [
        (Aspect::Placement, [Pass, Pass, Pass]),
        (
            Aspect::Container("chown".to_owned(), crate::model::config::change::Code::Same),
            [Pass, Pass, Pass],
        ),
        (Aspect::Liveness, [Pass, Fail, Warn]),
        (Aspect::Start, [Pass, Fail, Warn]),
    ] {
        let design = Design {
            changes: vec![change(aspect)],
            ..Design::default()
        };
        let cases = [
            (true, Proof::None),
            (false, Proof::Start),
            (false, Proof::None),
        ];
        let verdicts = cases.map(|(has_spare, proof)| {
            let assignment = Assignment {
                has_spare,
                proof,
                ..Assignment::new(Reason::FewVoters)
            };
            report::forecast(&design, &assignment, &cluster)[0].verdict
        });
        assert_eq!(verdicts, expected, "{:?}", design.changes);
    }
}

#[test]
fn a_connection_of_the_trial_proves_nothing_about_restricted_servers() {
    for (restriction, server, is_proven) in [
        (None, Witness::Unknown, true),
        (Some("policy"), Witness::Unknown, false),
        (Some("policy"), Witness::Has, true),
    ] {
        let destination = Destination {
            purpose: Purpose::Seal,
            address: Address::parse("kms:8200").expect("an address"),
        };
        let design = Design {
            restriction: restriction.map(str::to_owned),
            destinations: vec![Reach {
                is_proxied: false,
                destination,
                is_new: true,
                server,
            }],
            ..Design::default()
        };
        assert_eq!(coverage::proves_seal(&design), is_proven);
        assert_eq!(
            coverage::finding([], false, Some(&design)).verdict == Pass,
            is_proven
        );
    }
}

#[test]
fn a_pull_is_retried_and_a_full_node_is_only_a_limit() {
    let mut design = Design::default();
    let mut pod = example_parts::pod(0, "2.7.3");
    let soon = Duration::from_secs(1);
    let late = Duration::from_secs(20);
    (pod.ready, pod.container_ready) = (false, false);
    pod.container = ContainerState::Waiting {
        reason: "ErrImagePull".to_owned(),
        message: Some("not found".to_owned()),
    };
    assert_eq!(verdict::of_pod(&pod, &design, soon, soon), None);
    assert!(matches!(
        verdict::of_pod(&pod, &design, late, late),
        Some(Outcome::Failed(_))
    ));
    design.changes.push(change(Aspect::Placement));
    pod.unschedulable = Some("0/1 nodes are available".to_owned());
    assert!(matches!(
        verdict::of_pod(&pod, &design, late, late),
        Some(Outcome::Failed(_))
    ));
    design.changes.clear();
    assert!(matches!(
        verdict::of_pod(&pod, &design, late, late),
        Some(Outcome::NotRun(_))
    ));
}

#[test]
fn only_the_setup_after_the_restore_shows_that_the_skeleton_has_loaded() {
    let mut log = lines(&["[INFO]  core: post-unseal setup complete"]);
    assert!(log::is_set_up(&log) && !log::is_set_up(log::after_restore(&log)));
    log.extend(lines(&[
        "[INFO]  storage.raft: restored user snapshot: index=1",
        "[INFO]  core: post-unseal setup starting",
        "[INFO]  core: successfully mounted: type=kv version=v1 path=kv/ namespace=\"ID: root. \
         Path: \"",
        "[ERROR] core: failed to create credential entry: path=corp/ error=\"plugin not found in \
         the catalog: ldap\"",
        "[INFO]  core: successfully mounted: type=ldap version=\"\" path=corp/ namespace=\"ID: \
         a1. Path: team/\"",
    ]));
    assert!(!log::is_set_up(log::after_restore(&log)));
    let dead = DeadMount {
        path: "team/auth/corp/".to_owned(),
        error: "plugin not found in the catalog: ldap".to_owned(),
    };
    assert_eq!(log::mounts(&log), (1, vec![dead]));
}

#[test]
fn an_exit_without_a_known_cause_quotes_the_servers_last_errors() {
    let log = lines(&["[INFO]  core: routine", "[ERROR] core: something new"]);
    assert_eq!(
        log::exit(Stage::Lead, 2, &log).evidence,
        ["[ERROR] core: something new"]
    );
}

#[test]
fn a_trial_passes_only_for_what_it_has_tried() {
    let mut design = Design::default();
    let mut assignment = Assignment::new(Reason::FewVoters);
    let loaded = passed(Data::Loaded(Mounts::default()));
    let not_loaded = passed(Data::NotLoaded("no token".into()));
    let not_run = Outcome::NotRun("quota".into());
    let dead = passed(Data::Loaded(Mounts {
        dead: vec![DeadMount {
            path: "auth/corp/".to_owned(),
            error: String::new(),
        }],
        ..Mounts::default()
    }));
    let all = [&loaded, &not_loaded, &not_run, &dead];
    let each =
        |design: &Design, assignment: &Assignment| all.map(|it| verdicts(it, design, assignment));
    assert_eq!(each(&design, &assignment), [[Pass], [Warn], [Warn], [Fail]]);

    design.replaced_key = Some("Secret seal".to_owned());
    assignment.tolerates_dead_mounts = true;
    assert_eq!(each(&design, &assignment), [[Pass], [Fail], [Fail], [Warn]]);

    design.replaced_key = None;
    assignment.required_devices.insert("log/".to_owned());
    assert_eq!(verdicts(&loaded, &design, &assignment), [Pass]);
    assert_eq!(verdicts(&not_run, &design, &assignment), [Warn, Fail]);
    design.unchecked_devices.insert("log/".to_owned());
    assert_eq!(verdicts(&loaded, &design, &assignment).last(), Some(&Fail));
}

#[test]
fn without_a_change_only_a_known_difference_excuses_a_failure() {
    let mut design = Design {
        omitted_supplier: Some("ca".to_owned()),
        ..Design::default()
    };
    design.unchanged.image = true;
    let assignment = Assignment {
        has_spare: true,
        ..Assignment::new(Reason::Requested)
    };
    for (error, fails) in [
        ("Code: 403", true),
        ("x509: certificate signed by unknown authority", false),
    ] {
        let outcome =
            verdict::judge_shared_failure(symptom(error), Witness::Unknown, &design, &assignment);
        assert_eq!(matches!(outcome, Outcome::Failed(_)), fails, "{error}");
    }
}

#[test]
fn a_new_seal_passes_only_if_a_server_or_its_proxy_has_connected() {
    let assignment = Assignment {
        leaves_shamir: true,
        ..Assignment::new(Reason::Requested)
    };
    for (server, is_proxied, expected) in [
        (Witness::Unknown, false, Warn),
        (Witness::Unknown, true, Pass),
        (Witness::Has, false, Pass),
    ] {
        let destination = Destination {
            purpose: Purpose::Seal,
            address: Address::parse("kms:8200").expect("an address"),
        };
        let design = Design {
            restriction: Some("policy".to_owned()),
            destinations: vec![Reach {
                destination,
                is_new: true,
                is_proxied,
                server,
            }],
            ..Design::default()
        };
        assert_eq!(
            verdicts(&passed(Data::Shamir), &design, &assignment),
            [expected]
        );
    }
}

#[test]
fn a_spare_server_does_not_excuse_a_seal_that_rejects_every_new_pod() {
    let assignment = Assignment {
        has_spare: true,
        ..Assignment::new(Reason::Requested)
    };
    let design = Design {
        changes: vec![change(Aspect::Server)],
        ..Design::default()
    };
    for (error, fails) in [
        ("Error configuring seal \"transit\": Code: 403", true),
        ("something else", false),
    ] {
        let outcome =
            verdict::judge_shared_failure(symptom(error), Witness::Unknown, &design, &assignment);
        assert_eq!(matches!(outcome, Outcome::Failed(_)), fails, "{error}");
    }
}

#[test]
fn a_trial_that_lacks_its_proof_stops_the_command() {
    let not_run = Outcome::NotRun("denied".into());
    let not_loaded = passed(Data::NotLoaded("no token".into()));
    for (outcome, expected) in [
        (not_run, [Warn, Unknown, Unknown]),
        (not_loaded, [Warn, Warn, Unknown]),
        (passed(Data::Loaded(Mounts::default())), [Pass; 3]),
    ] {
        let found = [Proof::None, Proof::Start, Proof::Key].map(|proof| {
            let assignment = Assignment {
                proof,
                ..Assignment::new(Reason::FewVoters)
            };
            verdicts(&outcome, &Design::default(), &assignment)[0]
        });
        assert_eq!(found, expected, "{outcome:?}");
    }
}

#[test]
fn the_change_is_not_blamed_for_the_memory_that_a_quota_withholds() {
    for (code, is_excused) in [(137, true), (1, false)] {
        let outcome = verdict::with_less_memory(Outcome::Failed(log::exit(Stage::Lead, code, &[])));
        assert_eq!(matches!(outcome, Outcome::NotRun(_)), is_excused, "{code}");
    }
}
