//! The operator's own rolling upgrade. Each reconciliation works from the status that it read at
//! its start (`docs/facts/operator.md` P26).

use std::time::Duration;

use serde_json::{Value, json};

use super::{blue_green, entry, entry::SOON, limits, pass::Pass, retry_reset, step};
use crate::sim::{
    installation::Migration,
    kubernetes::status_field_owners,
    operator::{
        client::{Client, Manner, Refused},
        queue::Queue,
    },
    rng::SimRng,
    scenario::Shape,
    servers::Servers,
    sim_time::SimTime,
};

/// The delay from a change to the start of a reconciliation. A real operator held the lock after
/// 0.02 s (P23), before the status controller had reacted. As a result, its first applies were all
/// rejected in four of four runs (P28).
const NOTICE: (Duration, Duration) = (Duration::from_millis(10), Duration::from_millis(30));

/// The delay from taking the operation lock to writing the partition, measured at 0.08 s.
const LOOKS: (Duration, Duration) = (Duration::from_millis(70), Duration::from_millis(110));

/// The delay from writing the partition to writing the status, measured at 0.05 s, plus 0.03 s
/// until the adminops controller applies its fields.
const WRITES: (Duration, Duration) = (Duration::from_millis(60), Duration::from_millis(110));

/// The next stage of a reconciliation in progress.
#[derive(Debug)]
enum Stage {
    /// The controller has chosen its step, and is about to patch the StatefulSet.
    Acts,
    /// The controller has patched the StatefulSet, and is about to write the status.
    Writes,
}

/// The operator's upgrade controller.
#[derive(Debug, Default)]
pub(in crate::sim::operator) struct Rolling {
    queue: Queue,
    pass: Option<(SimTime, Stage, Pass)>,
}

impl Rolling {
    pub(in crate::sim::operator) fn due(&self) -> Option<SimTime> {
        let pass = self.pass.as_ref().map(|(at, ..)| *at);
        // The next reconciliation starts only after the current one finishes.
        pass.or_else(|| self.queue.due())
    }

    /// Schedules a reconciliation because a watched field changed.
    pub(in crate::sim::operator) fn notice(&mut self, now: SimTime, rng: &mut SimRng) {
        self.queue.wake(now + rng.between(NOTICE.0, NOTICE.1));
    }

    pub(in crate::sim::operator) fn advance(
        &mut self,
        client: &mut Client<'_>,
        shape: &Shape,
        servers: &mut Servers,
        rng: &mut SimRng,
    ) {
        let now = client.now;
        if self.pass.as_ref().is_some_and(|(at, ..)| *at <= now)
            && let Some((_, stage, mut pass)) = self.pass.take()
        {
            match stage {
                Stage::Acts => {
                    act(client, shape, &mut pass);
                    let at = now + rng.between(WRITES.0, WRITES.1);
                    self.pass = Some((at, Stage::Writes, pass));
                }
                Stage::Writes => self.end(client, shape, pass),
            }
        }
        if self.pass.is_none() && self.queue.take(now) {
            let at = now + rng.between(LOOKS.0, LOOKS.1);
            self.pass = begin(client, shape, servers).map(|pass| (at, Stage::Acts, pass));
        }
    }

    /// Writes the result of a reconciliation to the status, and schedules the next one.
    fn end(&mut self, client: &mut Client<'_>, shape: &Shape, mut pass: Pass) {
        let since_0_4 = shape.profile().since_0_4;
        if pass.progress {
            let manner = if since_0_4 {
                Manner::Forcing
            } else {
                Manner::Asking
            };
            if let Err(refused) =
                client.apply_status(status_field_owners::UPGRADES, &pass.status, manner)
            {
                pass.error = Some(refused.message);
            }
        }
        // The adminops controller always applies its status fields, so it stores the changes that
        // the upgrade manager failed to write (P28).
        let error = match &pass.error {
            None => json!({}),
            Some(message) => json!({ "lastError": {
                "reason": "Error",
                "message": message,
                "at": client.now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
            } }),
        };
        pass.status.insert("adminOps".to_owned(), error);
        let plane = status_field_owners::admin_ops(since_0_4);
        let mine = plane.of(&pass.status);
        let stored = client.apply_status(plane.manager, &mine, Manner::Asking);
        if stored.is_err() || pass.error.is_some() {
            self.queue.failed(client.now);
            return;
        }
        self.queue.done();
        if let Some(again) = pass.again {
            self.queue.wake(client.now + again);
        }
    }
}

/// Reads the OpenBaoCluster, takes the operation lock and chooses the next step. Returns `None`
/// while the cluster is paused.
fn begin(client: &mut Client<'_>, shape: &Shape, servers: &mut Servers) -> Option<Pass> {
    let object = client.resource()?;
    let spec = object.get("spec")?.clone();
    // The migration starts the new operator with upgrades on hold.
    if spec["paused"] == true || shape.migration == Some(Migration::InProgress) {
        return None;
    }
    let generation = object["metadata"]["generation"].as_i64().unwrap_or(0);
    let mut pass = Pass::of(status_field_owners::status(object));
    let version = spec["version"].as_str().unwrap_or_default();
    if let Some(message) = limits::incompatibility(shape, object) {
        pass.error = Some(message);
        return Some(pass);
    }
    if shape.is_blue_green() {
        return Some(blue_green::begin(client, shape, servers, pass, version));
    }
    if pass.upgrade().is_none()
        && pass
            .text("currentVersion")
            .is_none_or(|current| current == version)
    {
        if entry::holds_lock(&pass)
            && client
                .merge_status(&json!({ "operationLock": null }))
                .is_ok()
        {
            pass.status.remove("operationLock");
        }
        return Some(pass);
    }
    let asked = spec
        .pointer("/upgrade/requests/retry")
        .and_then(Value::as_str);
    if pass
        .upgrade()
        .is_some_and(|upgrade| upgrade.get("failure").is_some())
    {
        // After a failure, operators from 0.4 do nothing until a user requests a retry (P27).
        let asked =
            asked.filter(|asked| pass.text("upgradeRequests/lastHandledRetry") != Some(*asked))?;
        if shape.profile().guards_voters {
            let reset = retry_reset::advance(client, servers, asked, generation);
            if reset != Ok(true) {
                pass.error = reset.err().map(|refused| refused.message);
                pass.again = Some(SOON);
                return Some(pass);
            }
        }
        step::retry(client, shape, &mut pass, asked);
    }
    let entered = entry::enter(client, shape, servers, &mut pass, version);
    let decided = entered.map(|()| match pass.upgrade() {
        // From 0.6.3, an upgrade is not recorded until its template has been applied.
        None if shape.profile().guards_voters && !step::is_rendered(client, shape, generation) => {
            pass.again = Some(SOON);
        }
        None if pass.again.is_none() => entry::start(shape, &mut pass, version, client.now),
        None => {}
        Some(_) => step::step(client, shape, servers, &mut pass, generation),
    });
    if let Err(message) = decided {
        pass.error = Some(message);
    }
    Some(pass)
}

/// Writes the chosen partition to the StatefulSet.
fn act(client: &mut Client<'_>, shape: &Shape, pass: &mut Pass) {
    let Some(partition) = pass.partition else {
        return;
    };
    let name = client.key.name.clone();
    let path = client.set_path(&name);
    let mut body = json!({ "spec": { "updateStrategy": {
        "rollingUpdate": { "partition": partition, "maxUnavailable": null },
    } } });
    if shape.profile().guards_voters {
        body["spec"]["updateStrategy"]["type"] = json!("RollingUpdate");
    }
    match client.merge(&path, &body) {
        Ok(()) => {
            let effect = format!("operator: partition of {name} = {partition}");
            client.told.effects.push(effect);
        }
        Err(Refused { message, .. }) => {
            // The partition was not written, so there is no progress to record.
            pass.progress = false;
            pass.error = Some(message);
        }
    }
}
