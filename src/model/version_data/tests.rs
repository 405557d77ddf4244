//! Tests of the built-in data and of a user's file.

use super::*;

const HEAD: &str = "apiVersion: baoctl.openbao.org/v1\nkind: VersionData\nasOf: 2099-01-31\n";

/// The built-in data with these rows of a user's file.
pub(crate) fn with_rows(rows: &str) -> VersionData {
    VersionData::with_file(Path::new("new.yaml"), &format!("{HEAD}{rows}")).expect(rows)
}

fn v(text: &str) -> Version {
    text.parse().expect("a version")
}

#[test]
fn the_first_fixed_release_has_every_known_fix() {
    let data = VersionData::built_in();
    for (version, advisories, fixed) in [
        ("2.6.2", 27, Some("2.7.4")),
        ("2.6.3", 18, Some("2.7.4")),
        ("2.6.6", 7, Some("2.7.4")),
        ("2.7.0-beta20260909", 27, Some("2.7.4")),
        ("2.7.0", 18, Some("2.7.4")),
        ("2.7.2-ubi", 9, Some("2.7.4")),
        ("2.5.5", 33, Some("2.7.4")),
        ("2.7.4+hsm", 0, None),
    ] {
        assert_eq!(data.advisories(&v(version)).len(), advisories, "{version}");
        assert_eq!(data.first_fixed(&v(version)), fixed.map(v).as_ref());
    }
}

#[test]
fn a_version_after_the_last_release_of_its_minor_version_is_not_covered() {
    let data = VersionData::built_in();
    for known in ["1.14.0", "2.4.2", "2.6.6", "2.7.0-rc1", "2.7.3-ubi"] {
        assert!(data.covers(&v(known)), "{known}");
    }
    for newer in ["2.5.6", "2.6.7", "2.7.5", "2.8.0-beta1", "3.0.0"] {
        assert!(!data.covers(&v(newer)), "{newer}");
    }
    let data = with_rows("releases: [{ versions: [2.9.1], source: s }]");
    assert!(data.covers(&v("2.9.0")) && !data.covers(&v("2.8.0")));
}

#[test]
fn a_file_adds_facts_and_cannot_remove_any() {
    let data = with_rows(
        "irreversible: []\nbadPairs: []\nremovals: [{ since: 2.7.0, kind: storage, names: [file, \
         inmem], source: s }]\nadvisories: [{ ids: [GHSA-h8fh-pmch-cjww, NEW], fixedIn: [2.7.1], \
         source: s }]",
    );
    let from = v("2.6.2");
    let to = v("2.7.2");
    assert!(data.is_irreversible(&from, &to));
    assert!(data.bad_pair(&v("2.5.5"), &from).is_some());
    assert_eq!(
        data.removed(Feature::Storage, &from, &to),
        ["file", "inmem"]
    );
    assert!(data.advisories(&to).contains(&"GHSA-h8fh-pmch-cjww"));
    assert_eq!(data.advisories(&v("2.7.0")).len(), 19);
    assert_eq!(
        data.to_string(),
        "version data as of 2099-01-31, with new.yaml"
    );
}

#[test]
fn an_older_file_keeps_the_built_in_date() {
    let data = VersionData::with_file(Path::new("old"), &HEAD.replace("2099", "2020"));
    assert_eq!(
        data.expect("valid").as_of(),
        VersionData::built_in().as_of()
    );
}

#[test]
fn written_facts_are_read_back_unchanged() {
    let data = with_rows("irreversible: [{ since: 2.8.0, source: 'a: b' }]");
    let write = |data: &VersionData| serde_yaml::to_string(data.facts()).expect("YAML");
    let again = VersionData::with_file(Path::new("f"), &write(&data)).expect("valid");
    assert_eq!(write(&again), write(&data));
    assert!(again.is_irreversible(&v("2.7.3"), &v("2.8.0")));
}

#[test]
fn a_mistake_is_reported_with_its_field() {
    let rows = |rows: &str| format!("{HEAD}{rows}");
    for (text, message) in [
        (HEAD.replace("/v1", "/v2"), "may need a newer release"),
        (HEAD.replace("VersionData", "Fleet"), "line 2, kind"),
        (HEAD.replace("2099-01-31", "31.1.99"), "YYYY-MM-DD"),
        (rows("irreversable: []"), "did you mean \"irreversible\""),
        (
            rows("irreversible: [{ since: 2.8.0 }]"),
            "irreversible[0]: the field \"source\" is missing",
        ),
        (
            rows("irreversible: [{ since: 2.8, source: s }]"),
            "irreversible[0].since: \"2.8\" is not a version",
        ),
        (
            rows("advisories: [{ ids: [a], fixedIn: [], source: s }]"),
            "advisories[0].fixedIn: the list is empty",
        ),
        (
            rows("releases: [{ versions: [2.8.0], source: \"\\e[2J\" }]"),
            "control character",
        ),
        (
            rows("discontinuedImages: [{ since: 2.8.0, instead: a, source: s }]"),
            "specify repositories or tagSuffixes",
        ),
    ] {
        let error = Facts::parse(&text).expect_err(&text).to_string();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn the_example_in_the_manual_is_valid() {
    let page = include_str!("../../../docs/reference/version-data.md");
    let (_, rest) = page.split_once("```yaml\n").expect("an example");
    let (example, _) = rest.split_once("```").expect("its end");
    let data = VersionData::with_file(Path::new("f"), example).expect("valid");
    assert_eq!(data.advisories(&v("2.7.4")), ["GHSA-xxxx-xxxx-xxxx"]);
}
