//! The Role from `baoctl rbac`, and the ownership annotation, under the operator's admission
//! policies.

use serde_json::{Value, json};

use super::{Cluster, DONE, on_a_thread};
use crate::{
    commands::{
        rbac::{Account, for_cluster},
        rehearse::process::USER,
    },
    model::{
        operator::profile::{OperatorGeneration, Protocol},
        rights::Purpose,
    },
    sim::kubernetes::Kind,
};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --to 2.6.2";

fn cluster(shape: &str) -> Cluster {
    Cluster::new(&format!(
        "name: role\nto: 2.6.2\ncluster: {{ version: 2.6.1, {shape} }}\n"
    ))
}

/// Upgrades with only the printed Role. `generation` replaces the one that baoctl discovers.
#[track_caller]
fn upgrades_with_printed_role(shape: &str, spec: &Value, generation: Option<OperatorGeneration>) {
    let mut cluster = cluster(shape);
    cluster.edit_spec(spec);
    let mut found = cluster.discovered();
    let profile = &mut found.operator_mut().expect("an operator").profile;
    profile.protocol = generation.map_or(profile.protocol, Protocol::Partition);
    for role in for_cluster(&found, Purpose::Rolling, &Account::default(), &[]).roles {
        cluster.world.lock().kubernetes.bind_role(USER, role);
    }
    cluster.ends(UPGRADE, DONE);
}

#[test]
fn the_maintenance_permission_is_used_only_under_the_admission_lock() {
    on_a_thread(|| {
        for (lock, is_used) in [("", false), ("lock: since0.6", true)] {
            let mut cluster = cluster(&format!("operator: '0.7', {lock}"));
            cluster.bind_rolling_role();
            assert_eq!(cluster.plan(UPGRADE).uses_maintenance, is_used);
            cluster.ends(UPGRADE, DONE);
            cluster.assert_at_rest("2.6.2");
        }
    });
}

#[test]
fn the_role_covers_objects_that_the_spec_references_on_operators_0_4_and_0_5() {
    on_a_thread(|| {
        let spec = json!({
            "storage": { "storageClassName": "standard" },
            "imagePullSecrets": [{ "name": "registry" }],
            "service": { "type": "LoadBalancer" },
        });
        // Releases 0.4.0 and 0.4.1 do not write status.acceptedUpgradeStrategy.
        for generation in [None, Some(OperatorGeneration::ObservesGeneration)] {
            upgrades_with_printed_role("operator: since0.4", &spec, generation);
        }
    });
}

#[test]
#[ignore = "long"]
fn the_role_covers_each_kind_of_cloud_identity() {
    on_a_thread(|| {
        let labels = json!({ "labels": { "azure.workload.identity/use": "true" } });
        let annotations = json!({ "annotations": { "iam.amazonaws.com/role": "bao" } });
        for spec in [
            json!({ "unseal": { "azureKeyVault": { "workloadIdentity": {} } } }),
            json!({ "readReplicas": { "template": { "metadata": labels } } }),
            json!({ "readReplicas": { "template": { "metadata": annotations } } }),
            json!({ "podMetadata": labels }),
        ] {
            upgrades_with_printed_role("operator: '0.7'", &spec, None);
        }
    });
}

#[test]
fn the_upgrade_service_account_gets_the_owner_annotation_on_operators_0_4_and_0_5() {
    on_a_thread(|| {
        for (shape, flag) in [("", ""), ("lock: since0.4", "--as-operator")] {
            let mut cluster = cluster(&format!("operator: since0.4, {shape}"));
            cluster.ends(&format!("{UPGRADE} {flag}"), DONE);
            let account = cluster.stored(Kind::ServiceAccount, "prod-upgrade-serviceaccount");
            assert_eq!(
                account["metadata"]["annotations"]["openbao.org/owner-uid"],
                cluster.resource()["metadata"]["uid"],
                "{flag}"
            );
        }
    });
}

#[test]
fn the_role_for_a_restart_covers_the_configuration_of_a_blue_green_cluster() {
    on_a_thread(|| {
        let mut cluster = cluster("operator: '0.7', strategy: blueGreen");
        let found = cluster.discovered();
        for role in for_cluster(&found, Purpose::Rolling, &Account::default(), &[]).roles {
            cluster.world.lock().kubernetes.bind_role(USER, role);
        }
        cluster.ends("baoctl upgrade rolling prod -n vault --restart", DONE);
    });
}
