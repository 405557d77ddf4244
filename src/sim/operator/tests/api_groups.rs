//! Tests which API groups are served for each operator generation and each stage of the migration
//! to `kubebao.org`.

use serde_json::json;

use super::bench::{Bench, NEW, OLD};
use crate::sim::scenario::Scenario;

#[test]
fn operator_version_and_migration_stage_determine_api_groups_and_statefulset_owner() {
    for (fields, served, exists, owner) in [
        ("operator: since0.4", [true, false], [true, false], OLD),
        ("operator: 0.6", [true, false], [true, false], OLD),
        ("operator: 0.7", [false, true], [false, true], NEW),
        (
            "operator: 0.7, migration: committed",
            [true, true],
            [false, true],
            NEW,
        ),
        (
            "operator: 0.7, migration: inProgress",
            [true, true],
            [true, true],
            NEW,
        ),
        (
            "operator: 0.7, migration: notStarted",
            [true, true],
            [true, false],
            OLD,
        ),
        (
            "operator: 0.6, migration: notStarted",
            [true, true],
            [true, false],
            OLD,
        ),
    ] {
        let mut bench = Bench::of(fields);
        let groups = bench.get("/apis").1.to_string();
        for (at, group) in ["openbao.org", "kubebao.org"].into_iter().enumerate() {
            assert_eq!(groups.contains(group), served[at], "{fields}: {group}");
            for path in [
                format!("/apis/{group}"),
                format!("/apis/{group}/v1alpha1"),
                format!("/apis/{group}/v1alpha1/openbaoclusters"),
                format!("/openapi/v3/apis/{group}/v1alpha1"),
                format!(
                    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/openbaoclusters.\
                     {group}"
                ),
            ] {
                let expected = if served[at] { 200 } else { 404 };
                assert_eq!(bench.get(&path).0, expected, "{fields}: {path}");
            }
        }
        assert_eq!(
            [OLD, NEW].map(|path| bench.get(path).0 == 200),
            exists,
            "{fields}"
        );
        let owner = bench.get(owner).1;
        let set = bench.set();
        let reference = &set["metadata"]["ownerReferences"][0];
        assert_eq!(reference["apiVersion"], owner["apiVersion"], "{fields}");
        assert_eq!(reference["uid"], owner["metadata"]["uid"], "{fields}");
    }
}

#[test]
fn a_cluster_in_mid_migration_records_its_source_uid_and_is_not_upgraded() {
    let mut bench = Bench::of("operator: 0.7, migration: inProgress");
    let source = bench.get(OLD).1["metadata"]["uid"].take();
    let metadata = bench.cluster()["metadata"].take();
    assert_eq!(
        metadata["annotations"]["migration.kubebao.org/source-uid"],
        source
    );
    assert_ne!(metadata["uid"], source);
    bench.request_version("2.6.3");
    assert!(bench.replacements(60).is_empty());
}

#[test]
fn an_operator_reconciles_only_clusters_in_its_own_api_group() {
    for (operator, observed) in [("0.6", 2), ("0.7", 1)] {
        let mut bench = Bench::of(&format!("operator: {operator}, migration: notStarted"));
        bench
            .patch(OLD, &json!({ "spec": { "paused": true } }))
            .expect("admitted");
        bench.wait(5);
        assert_eq!(bench.get(OLD).1["status"]["observedGeneration"], observed);
    }
}

#[test]
fn a_scenario_round_trips_and_rejects_settings_for_another_operator_version() {
    let parse =
        |fields: &str| Scenario::parse(&format!("name: x\nto: 2.7.2\ncluster: {{ {fields} }}"));
    let fields =
        "operator: '0.7', lock: since0.6, migration: committed, imageVerification: enforced";
    let scenario = parse(fields).expect("valid");
    assert_eq!(
        Scenario::parse(&scenario.to_yaml().expect("written")),
        Ok(scenario)
    );
    for (fields, field) in [
        ("lock: since0.6", "cluster.lock"),
        ("operator: 0.7, lock: since0.4", "cluster.lock"),
        ("migration: notStarted", "cluster.migration"),
        ("operator: 0.6, migration: committed", "cluster.migration"),
        (
            "operator: since0.4, imageVerification: enabled",
            "cluster.imageVerification",
        ),
    ] {
        let error = parse(fields).expect_err(fields).to_string();
        assert!(error.contains(field), "{error}");
    }
}
