//! Tests the admission policies of operators from 0.4.

use serde_json::{Value, json};

use super::bench::{Bench, NEW, OLD, SET, USER, image};
use crate::{
    model::rights::{Role, Rule},
    sim::kubernetes::{Caller, pinned},
};

/// A Role or ClusterRole with one rule.
fn role(
    namespace: Option<&str>,
    group: &'static str,
    resource: &'static str,
    verbs: &[&'static str],
) -> Role {
    let rule = Rule {
        group,
        resource,
        objects: Vec::new(),
        verbs: verbs.to_vec(),
        why: Vec::new(),
    };
    Role {
        name: "test".to_owned(),
        namespace: namespace.map(str::to_owned),
        rules: vec![rule],
    }
}

fn pause() -> Value {
    json!({ "spec": { "paused": true } })
}

#[test]
fn the_version_cannot_be_lowered_until_the_stored_progress_is_rewritten() {
    let mut bench = Bench::of("operator: 0.7, paused: true");
    bench.request_version("2.7.2");
    let back = json!({ "spec": { "version": "2.6.2" } });
    let dry_run = format!("{NEW}?dryRun=All");
    bench.record_upgrade(false);
    assert_eq!(bench.patch(&dry_run, &back), Ok(()));
    for progress in [
        json!({ "currentPartition": 2 }),
        json!({ "currentPartition": 3, "completedPods": [2] }),
    ] {
        bench.status(&json!({ "upgrade": progress }));
        for path in [NEW, &dry_run] {
            let denial = bench.patch(path, &back).expect_err("denied");
            assert!(denial.contains("status.upgrade.targetVersion"), "{denial}");
        }
    }
    bench.status(&json!({ "upgrade": { "targetVersion": "2.6.2" } }));
    assert_eq!(bench.patch(NEW, &back), Ok(()));
}

#[test]
fn a_version_below_the_current_one_blocks_every_update_from_0_4() {
    for (operator, is_admitted) in [("before0.4", true), ("since0.4", false), ("0.6", false)] {
        let mut bench = Bench::of(&format!("operator: {operator}"));
        let status = json!({ "status": { "currentVersion": "2.6.3" } });
        bench
            .patch(&format!("{OLD}/status"), &status)
            .expect("admitted");
        assert_eq!(
            bench.patch(OLD, &pause()).is_ok(),
            is_admitted,
            "{operator}"
        );
    }
}

#[test]
fn a_pause_requires_permissions_on_the_objects_that_the_spec_references() {
    let mut bench = Bench::of("operator: 0.7, strategy: blueGreen");
    let own = |verbs| role(Some("vault"), "kubebao.org", "openbaoclusters", verbs);
    let class = |namespace| role(namespace, "storage.k8s.io", "storageclasses", &["use"]);
    let mut both = own(&["patch", "usecustomexecutables"]);
    both.rules.extend(class(None).rules);
    // A Role grants nothing on a StorageClass, which is cluster-scoped.
    for (role, missing) in [
        (own(&["patch"]), "usecustomexecutables"),
        (both, "storageclasses"),
    ] {
        bench.0.kubernetes.bind_role(USER, role);
        let denial = bench.patch(NEW, &pause()).expect_err("denied");
        assert!(denial.contains(missing), "{denial}");
    }
    bench.0.kubernetes.bind_role(USER, class(None));
    assert_eq!(bench.patch(NEW, &pause()), Ok(()));
    let secret = json!({ "spec": { "unseal": { "credentialsSecretRef": { "name": "kms" } } } });
    let denial = bench.patch(NEW, &secret).expect_err("denied");
    assert!(denial.contains("get on secrets"), "{denial}");
}

#[test]
fn the_maintenance_verb_needs_the_operators_api_group_and_cannot_change_owner_uid() {
    let mut bench = Bench::of("operator: 0.7, lock: since0.6");
    let annotate = |key: &str, value: Value| json!({ "metadata": { "annotations": { "openbao.org/maintenance": "true", key: value } } });
    for (group, is_admitted) in [("openbao.org", false), ("kubebao.org", true)] {
        let mut role = role(Some("vault"), group, "openbaoclusters", &["maintenance"]);
        role.rules
            .extend(self::role(None, "apps", "statefulsets", &["patch"]).rules);
        bench.0.kubernetes.bind_role(USER, role);
        assert_eq!(
            bench.patch(SET, &annotate("note", json!("x"))).is_ok(),
            is_admitted
        );
    }
    for value in [json!("other"), Value::Null] {
        let patch = annotate("openbao.org/owner-uid", value);
        let denial = bench.patch(SET, &patch).expect_err("denied");
        assert!(denial.contains("owner-uid"), "{denial}");
    }
    let unmanaged =
        json!({ "metadata": { "name": "x", "annotations": { "openbao.org/owner-uid": "y" } } });
    let path = "/api/v1/namespaces/vault/configmaps";
    for (caller, code) in [(Caller::masters("root"), 422), (Caller::operator(), 201)] {
        assert_eq!(bench.send(&caller, "POST", path, &unmanaged).0, code);
    }
}

#[test]
fn an_image_without_a_digest_is_rejected_only_if_verification_is_enforced() {
    for (setting, accepts_tag) in [("enabled", true), ("enforced", false)] {
        let mut bench = Bench::of(&format!("operator: 0.7, imageVerification: {setting}"));
        assert_eq!(
            bench.annotation("resolved-main-image"),
            pinned(&image("2.6.2"))
        );
        let tag = image("2.6.3");
        let strategy = json!({});
        assert_eq!(bench.set_image(&tag, &strategy).is_ok(), accepts_tag);
        assert_eq!(bench.set_image(&pinned(&tag), &strategy), Ok(()));
    }
}
