//! Builds the state of a rolling upgrade that an operator before 0.4 cannot finish
//! (`docs/facts/operator.md` P28).

use serde_json::{Map, Value, json};

use super::executor::Executor;
use crate::sim::{
    kubernetes::{Kubernetes, status_field_owners},
    operator::{
        Operator,
        client::{Client, Manner},
        conditions, workload,
    },
    sim_time::SimTime,
};

/// The partition at which the upgrade is stuck. Pod 0 still runs the old version and is the leader.
const PARTITION: u32 = 1;

impl Operator {
    /// Starts the replacement of every pod except pod 0. Updates the OpenBaoCluster, then the
    /// partition, then the template.
    pub(in crate::sim) fn release_all_but_one(
        &mut self,
        (version, image): (&str, &str),
        kubernetes: &mut Kubernetes,
        now: SimTime,
    ) {
        let wanted = json!({ "spec": { "version": version, "image": image } });
        kubernetes.edit(&self.key, wanted, "kubectl-patch", now);
        let mut client = Client {
            kubernetes,
            key: &self.key,
            now,
            told: &mut self.told,
        };
        let path = client.set_path(&self.shape.name);
        let lock = json!({ "spec": { "updateStrategy": {
            "rollingUpdate": { "partition": PARTITION, "maxUnavailable": null },
        } } });
        // Neither write can fail in a newly created simulation.
        let _ = client.merge(&path, &lock);
        let _ = workload::pass(&mut client, &self.shape);
        self.told.effects.clear();
    }

    /// Writes the status and the field ownership of a stuck upgrade that started at `began`.
    pub(in crate::sim) fn freeze(
        &mut self,
        version: &str,
        began: SimTime,
        kubernetes: &mut Kubernetes,
        now: SimTime,
    ) {
        let last = format!("{}-0", self.shape.name);
        let executor = Executor {
            namespace: &self.shape.namespace,
            cluster: &self.shape.name,
            pod: &last,
        };
        let uid = crate::sim::manifests::CLUSTER_UID;
        let mut job = executor.job(uid, self.shape.profile());
        job["status"] = json!({
            "succeeded": 1,
            "ready": 0,
            "startTime": text(began),
            "completionTime": text(began),
            "conditions": [{ "type": "Complete", "status": "True" }],
        });
        kubernetes.insert(job, "manager", began);
        let mut client = Client {
            kubernetes,
            key: &self.key,
            now,
            told: &mut self.told,
        };
        let Some(object) = client.resource() else {
            return;
        };
        let generation = object["metadata"]["generation"].as_i64().unwrap_or(0);
        let mut status = status_field_owners::status(object);
        let done: Vec<u32> = (PARTITION..self.shape.replicas).rev().collect();
        let upgrade = json!({
            "fromVersion": self.shape.version.to_string(),
            "targetVersion": version,
            "startedAt": text(began),
            "currentPartition": PARTITION,
            "completedPods": done,
        });
        let error = json!({
            "reason": "Error", "message": "no leader found in cluster", "at": text(began),
        });
        let lock = json!({
            "operation": "Upgrade",
            "holder": "openbaocluster/upgrade",
            "message": format!("upgrade to {version} (in progress)"),
            "acquiredAt": text(began),
            "renewedAt": text(now),
        });
        status.insert("phase".to_owned(), json!("Upgrading"));
        status.insert("adminOps".to_owned(), json!({ "lastError": error }));
        status.insert("upgrade".to_owned(), upgrade);
        let sight = conditions::Sight {
            ready: self.shape.replicas as usize,
            replicas: u64::from(self.shape.replicas),
            leader: None,
        };
        let saids = conditions::working(&status, &sight);
        if let Some(all) = status.get_mut("conditions").and_then(Value::as_array_mut) {
            conditions::renew(all, &saids, generation, began);
        }
        let _ = client.merge_status(&json!({ "operationLock": lock }));
        status.insert("operationLock".to_owned(), lock);
        // The managers apply the same values, so they share ownership of the fields. The upgrade
        // manager applies last, and adds the error fields.
        claim(
            &mut client,
            status_field_owners::STATUS.manager,
            &status_field_owners::STATUS.of(&status),
        );
        claim(
            &mut client,
            status_field_owners::admin_ops(false).manager,
            &status_field_owners::admin_ops(false).of(&status),
        );
        if let Some(Value::Object(upgrade)) = status.get_mut("upgrade") {
            upgrade.insert("lastErrorReason".to_owned(), json!("UpgradeFailed"));
            let message = "step-down timeout: exceeded 1m0s";
            upgrade.insert("lastErrorMessage".to_owned(), json!(message));
            upgrade.insert("lastErrorAt".to_owned(), json!(text(now)));
        }
        claim(&mut client, status_field_owners::UPGRADES, &status);
    }
}

fn claim(client: &mut Client<'_>, manager: &str, status: &Map<String, Value>) {
    // A forced apply cannot conflict.
    let _ = client.apply_status(manager, status, Manner::Forcing);
}

fn text(at: SimTime) -> String {
    at.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
