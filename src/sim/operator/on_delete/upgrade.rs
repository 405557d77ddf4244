//! The operator's record of an upgrade: its lock, its start, its deadline and its outcome.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{Pass, rollout::Rollout};
use crate::sim::{
    kubernetes::status_field_owners::{self, ADMIN_OPS_SINCE_0_8, LOCK, Plane},
    operator::{
        client::{Manner, Refused},
        partition::{limits, step::is_converged},
    },
};

const HOLDER: &str = "openbaocluster/upgrade";
/// The upgrade for which a template was published.
const ATTEMPT: &str = "openbao.org/pool-attempt";

impl Pass<'_, '_> {
    pub(super) fn start_upgrade(&mut self, rollout: &mut Rollout) -> Result<(), Refused> {
        let lock = &self.resource["status"]["operationLock"];
        if lock.is_object() && lock["holder"] != HOLDER {
            return Ok(());
        }
        if !rollout.advance(self)? || !self.has_caught_up()? {
            return Ok(());
        }
        let lock =
            json!({ "operation": "Upgrade", "holder": HOLDER, "message": "upgrade in progress" });
        self.write(&LOCK, json!({ "operationLock": lock }))?;
        self.record_attempt()
    }

    /// Records an attempt with the spec's inputs. Its deadline starts now.
    fn record_attempt(&mut self) -> Result<(), Refused> {
        let spec = &self.resource["spec"];
        let version = spec["version"].as_str().unwrap_or_default();
        let upgrade = json!({
            "fromVersion": self.resource["status"]["currentVersion"],
            "targetVersion": version,
            "executionID": format!("ondelete.{version}"),
            "startedAt": self.client.now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
            "currentPartition": spec["replicas"],
            "inputs": {
                "image": spec["image"],
                "replicas": spec["replicas"],
                "readinessSeconds": limits::time_limit(self.shape, spec),
            },
        });
        let mut state = self.idle_state();
        state["rolling"] = json!({ "targetVersion": version });
        let change = json!({ "upgrade": upgrade, "controllerState": state });
        self.write(&ADMIN_OPS_SINCE_0_8, change)
    }

    pub(super) fn continue_upgrade(
        &mut self,
        rollout: &mut Rollout,
        is_refused: bool,
    ) -> Result<(), Refused> {
        let mut upgrade = self.resource["status"]["upgrade"].clone();
        let spec = &self.resource["spec"];
        let is_same_version = spec["version"] == upgrade["targetVersion"];
        let is_requested = is_same_version && spec["image"] == upgrade["inputs"]["image"];
        if upgrade["failure"].is_object() {
            if is_same_version && self.acknowledge_retry()? {
                self.annotate(json!({ ATTEMPT: null }))?;
                self.record_attempt()?;
            }
            return Ok(());
        }
        self.acknowledge_retry()?;
        if self.is_overdue(&upgrade) {
            upgrade["failure"] =
                json!({ "reason": "PodNotReady", "message": "the pods were not ready in time" });
            return self.write(&ADMIN_OPS_SINCE_0_8, json!({ "upgrade": upgrade }));
        }
        if self.voters.annotation(ATTEMPT) != upgrade["executionID"].as_str() {
            if is_requested && !is_refused {
                self.publish(&upgrade["executionID"])?;
            }
            return Ok(());
        }
        if !is_same_version {
            return Ok(());
        }
        if rollout.advance(self)? && self.has_caught_up()? {
            return self.complete(&upgrade);
        }
        let pods = self.voters.pods.iter();
        let done = pods.filter(|it| self.voters.is_updated(it) && it.ready);
        let done: Vec<u32> = done.map(|it| it.ordinal).collect();
        upgrade["currentPartition"] =
            json!((self.shape.replicas as usize).saturating_sub(done.len()));
        upgrade["completedPods"] = json!(done);
        self.write(&ADMIN_OPS_SINCE_0_8, json!({ "upgrade": upgrade }))
    }

    /// The deadline also runs during a pause.
    fn is_overdue(&self, upgrade: &Value) -> bool {
        let started = upgrade["startedAt"].as_str();
        let started = started.and_then(|it| it.parse::<Timestamp>().ok());
        let age = started.map(|it| self.client.now.unix_second() - it.as_second());
        age > upgrade["inputs"]["readinessSeconds"].as_i64()
    }

    /// The voters get their template once the read replicas run theirs.
    fn publish(&mut self, attempt: &Value) -> Result<(), Refused> {
        self.publish_readers()?;
        let readers = format!("{}-read", self.shape.name);
        if self.shape.read_replicas > 0 && !is_converged(self.client, self.shape, &readers) {
            return Ok(());
        }
        self.publish_voters()?;
        self.annotate(json!({ ATTEMPT: attempt }))
    }

    fn complete(&mut self, upgrade: &Value) -> Result<(), Refused> {
        let version = &upgrade["targetVersion"];
        let change = json!({
            "currentVersion": version,
            "upgrade": null,
            "controllerState": self.idle_state(),
            "lastUpgrade": { "targetVersion": version, "outcome": "Succeeded" },
        });
        self.write(&ADMIN_OPS_SINCE_0_8, change)?;
        self.release_lock()
    }

    fn idle_state(&self) -> Value {
        json!({ "servingVoters": self.resource["status"]["controllerState"]["servingVoters"] })
    }

    pub(super) fn release_lock(&mut self) -> Result<(), Refused> {
        if self.resource["status"]["operationLock"]["holder"] != HOLDER {
            return Ok(());
        }
        self.write(&LOCK, json!({ "operationLock": null }))
    }

    /// Returns whether the spec had a new request. One that comes before the failure has no effect.
    pub(super) fn acknowledge_retry(&mut self) -> Result<bool, Refused> {
        let request = &self.resource["spec"]["upgrade"]["requests"]["retry"];
        let handled = &self.resource["status"]["upgradeRequests"]["lastHandledRetry"];
        if request.is_null() || request == handled {
            return Ok(false);
        }
        let change = json!({ "upgradeRequests": { "lastHandledRetry": request } });
        self.write(&ADMIN_OPS_SINCE_0_8, change).map(|()| true)
    }

    /// Applies a controller's fields, of which `change` replaces or removes some.
    fn write(&mut self, plane: &Plane, change: Value) -> Result<(), Refused> {
        let mut fields = plane.of(&status_field_owners::status(&self.resource));
        if let Value::Object(change) = change {
            fields.extend(change);
        }
        fields.retain(|_, it| !it.is_null());
        self.client
            .apply_status(plane.manager, &fields, Manner::Forcing)?;
        self.resource = self.client.resource().cloned().unwrap_or_default();
        Ok(())
    }
}
