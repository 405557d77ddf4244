//! The checks that use the version data.

use super::*;
use crate::{
    decide::preflight::check,
    model::{
        version::Version,
        version_data::{VersionData, tests::with_rows},
    },
};

fn upgrade(from: &str, to: &str) -> Healthy {
    let mut fine = Healthy::new();
    fine.run.from = from.parse().expect("a version");
    fine.run.target.version = to.parse().expect("a version");
    fine.run.target.image = image(to);
    fine
}

fn checked(fine: &Healthy, versions: &VersionData, id: &str) -> Finding {
    let intent = Intent {
        versions: versions.clone(),
        is_asked: false,
        ..fine.intent.clone()
    };
    let mut findings = check(&intent, &fine.run, fine.resuming, &fine.survey)
        .findings
        .into_iter();
    findings.find(|it| it.id == id).expect(id)
}

#[test]
fn findings_show_the_date_of_the_version_data_and_unknown_versions_warn() {
    let data = VersionData::built_in();
    for (to, id, verdict, message) in [
        ("2.7.2", "version.vulnerable", Verdict::Warn, "9 advisories"),
        (
            "2.6.2",
            "version.vulnerable",
            Verdict::Warn,
            "27 advisories, including code execution",
        ),
        ("2.7.4", "version.vulnerable", Verdict::Pass, "no known"),
        (
            "2.7.3",
            "version.one-way-pair",
            Verdict::Pass,
            "is reversible",
        ),
        (
            "2.8.0",
            "version.vulnerable",
            Verdict::Warn,
            "knows nothing about 2.8.0",
        ),
        (
            "2.7.5",
            "version.one-way-pair",
            Verdict::Warn,
            "is untested",
        ),
    ] {
        let finding = checked(&upgrade("2.7.1", to), data, id);
        assert_eq!(finding.verdict, verdict, "{finding:?}");
        assert!(finding.message.contains(message), "{finding:?}");
        assert!(finding.message.contains(&data.as_of().to_string()));
    }
}

#[test]
fn the_checks_use_version_data_from_a_user_file() {
    let data = with_rows(
        "badPairs: [{ to: [2.8.0], problem: broken, source: s }]\nremovals: [{ since: 2.8.0, \
         kind: storage, names: [raft], source: s }]",
    );
    for id in ["version.known-bad-pair", "version.removed-storage"] {
        let verdict = |to| checked(&upgrade("2.7.3", to), &data, id).verdict;
        assert_eq!(
            (verdict("2.7.4"), verdict("2.8.0")),
            (Verdict::Pass, Verdict::Fail)
        );
    }
}

#[test]
fn an_irreversible_step_defined_only_in_a_user_file_cannot_be_waived() {
    const ID: &str = "version.one-way-pair";
    let data = with_rows("irreversible: [{ since: 2.8.0, source: s }]");
    let waived = |from, to, led: Option<&str>| {
        let mut fine = upgrade(from, to);
        fine.run.waivers = vec![Waiver::AcceptOneWay, Waiver::IgnoreCheck(ID.into())];
        fine.run.newest_active = led.map(|it| it.parse().expect("a version"));
        checked(&fine, &data, ID).verdict
    };
    assert_eq!(waived("2.7.3", "2.8.0", None), Verdict::Fail);
    // After the irreversible step, a run can finish but not roll back.
    assert_eq!(waived("2.7.3", "2.8.0", Some("2.8.0")), Verdict::Warn);
    assert_eq!(waived("2.7.3", "2.7.3", Some("2.8.0")), Verdict::Fail);
    // The built-in step at 2.7 already protects this run.
    assert_eq!(waived("2.6.2", "2.8.0", None), Verdict::Warn);
}

#[test]
fn a_discontinued_image_is_explained() {
    let finding = |target: &str| {
        let mut fine = upgrade("2.6.2", "2.7.2");
        fine.run.from_image = Some("quay.io/openbao/openbao-hsm:2.6.2".to_owned());
        target.clone_into(&mut fine.run.target.image);
        checked(&fine, VersionData::built_in(), "version.image-tag")
    };
    let underived = finding("");
    assert_eq!(underived.verdict, Verdict::Fail);
    assert!(underived.remedy.is_some_and(|it| it.contains("PKCS#11")));
    assert_eq!(finding("r.io/openbao-hsm:2.7.2").verdict, Verdict::Warn);
    assert_eq!(finding("r.io/openbao:2.7.2").verdict, Verdict::Pass);
}

#[test]
fn only_an_older_target_is_refused_as_a_downgrade() {
    let versions = [
        "0.0.0",
        "2.6.2-beta1",
        "2.6.2",
        "2.6.10",
        "2.7.0",
        "3.0.0",
        "18446744073709551615.0.0",
    ]
    .map(|it| it.parse::<Version>().expect(it));
    for from in &versions {
        for to in &versions {
            let verdict = Healthy::new().verdict("version.no-downgrade", |it| {
                it.run.from = from.clone();
                it.run.newest_active = None;
                it.run.target.version = to.clone();
                it.world.observed.nodes.clear();
            });
            assert_eq!(verdict.stops(), to < from, "{from} to {to}");
        }
    }
}
