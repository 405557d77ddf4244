//! The status controller, which also runs while the cluster is paused (`docs/facts/operator.md`
//! P19).

use std::time::Duration;

use serde_json::{Map, Value, json};

use super::{
    client::{Client, Manner},
    conditions::{self, Sight},
    queue::Queue,
};
use crate::sim::{
    kubernetes::status_field_owners::{self, Plane},
    rng::SimRng,
    sim_time::SimTime,
    strategy::revision,
};

/// How long the status controller takes to notice a change. Together with [`PASS`], this gives the
/// measured response time of 0.1 s (P19).
const NOTICE: (Duration, Duration) = (Duration::from_millis(35), Duration::from_millis(110));

/// The delay between the controller's read and its write. The write does not reflect changes made
/// in between.
const PASS: (Duration, Duration) = (Duration::from_millis(3), Duration::from_millis(12));

/// The same two delays while the cluster is paused. The controller then reads before a client's next
/// write, and undoes that write.
const PAUSED_NOTICE: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(10));
const PAUSED_PASS: (Duration, Duration) = (Duration::from_millis(25), Duration::from_millis(110));

fn is_paused(object: &Value) -> bool {
    object["spec"]["paused"] == true
}

/// The operator's status controller.
#[derive(Debug, Default)]
pub(super) struct Status {
    queue: Queue,
    /// The pending status write, and when it is due.
    written: Option<(SimTime, Map<String, Value>)>,
}

impl Status {
    pub(super) fn due(&self) -> Option<SimTime> {
        let written = self.written.as_ref().map(|(at, _)| *at);
        written.or(self.queue.due())
    }

    /// Schedules a reconciliation because a watched field changed.
    pub(super) fn notice(&mut self, object: &Value, now: SimTime, rng: &mut SimRng) {
        let delay = if is_paused(object) {
            PAUSED_NOTICE
        } else {
            NOTICE
        };
        self.queue.wake(now + rng.between(delay.0, delay.1));
    }

    pub(super) fn advance(
        &mut self,
        client: &mut Client<'_>,
        plane: &Plane,
        leader: Option<&str>,
        rng: &mut SimRng,
    ) {
        let now = client.now;
        if self.written.as_ref().is_some_and(|(at, _)| *at <= now)
            && let Some((_, written)) = self.written.take()
        {
            match client.apply_status(plane.manager, &written, Manner::Asking) {
                Ok(()) => self.queue.done(),
                Err(_) => self.queue.failed(now),
            }
        }
        // The next reconciliation starts only after the current one finishes.
        if self.written.is_none() && self.queue.take(now) {
            let delay = if client.resource().is_some_and(is_paused) {
                PAUSED_PASS
            } else {
                PASS
            };
            let at = now + rng.between(delay.0, delay.1);
            self.written = read(client, plane, leader).map(|written| (at, written));
        }
    }
}

/// Computes the status controller's fields from the current OpenBaoCluster and pods.
fn read(client: &Client<'_>, plane: &Plane, leader: Option<&str>) -> Option<Map<String, Value>> {
    let object = client.resource()?;
    let generation = object["metadata"]["generation"].as_i64().unwrap_or(0);
    let status = status_field_owners::status(object);
    let mut mine = plane.of(&status);
    let saids = if is_paused(object) {
        conditions::paused()
    } else {
        // In a blue/green cluster, only the blue StatefulSet's pods are counted.
        let colour = status
            .get("blueGreen")
            .and_then(|colours| colours["blueRevision"].as_str());
        let set = match colour {
            Some(revision) => format!("{}-{revision}", client.key.name),
            None => client.key.name.clone(),
        };
        let ready = client
            .kubernetes
            .pods()
            .iter()
            .filter(|pod| pod.set.name == set && pod.ready)
            .count();
        let replicas = object["spec"]["replicas"].as_u64().unwrap_or(0);
        let sight = Sight {
            ready,
            replicas,
            leader,
        };
        let phase = if conditions::failure(&status).is_some() {
            "Failed"
        } else if status.contains_key("upgrade") || conditions::blue_green_phase(&status).is_some()
        {
            "Upgrading"
        } else if ready as u64 == replicas {
            "Running"
        } else {
            "Initializing"
        };
        mine.insert("phase".to_owned(), json!(phase));
        mine.insert("readyReplicas".to_owned(), json!(ready));
        if let Some(leader) = leader {
            mine.insert("activeLeader".to_owned(), json!(leader));
        }
        if !status.contains_key("currentVersion") {
            mine.insert(
                "currentVersion".to_owned(),
                object["spec"]["version"].clone(),
            );
        }
        if is_finished(object, &status) {
            let version = object["spec"]["version"].clone();
            mine.insert("currentVersion".to_owned(), version);
        }
        conditions::working(&status, &sight)
    };
    let conditions = mine.entry("conditions").or_insert_with(|| json!([]));
    if let Some(conditions) = conditions.as_array_mut() {
        conditions::renew(conditions, &saids, generation, client.now);
    }
    if let Some(observed) = mine.get_mut("observedGeneration") {
        *observed = json!(generation);
    }
    Some(mine)
}

/// Whether a blue/green upgrade is complete: the phase is Idle and the blue revision matches the
/// spec. `spec.version` then becomes the current version (P32).
fn is_finished(object: &Value, status: &Map<String, Value>) -> bool {
    let spec = &object["spec"];
    let colours = status.get("blueGreen");
    let says = |field: &str| colours.and_then(|colours| colours[field].as_str());
    let replicas = spec["replicas"]
        .as_u64()
        .and_then(|n| u32::try_from(n).ok());
    let text = |field: &str| spec[field].as_str().unwrap_or_default();
    spec["upgrade"]["strategy"] == "BlueGreen"
        && says("phase").is_none_or(|phase| phase == "Idle")
        && says("blueRevision").is_some_and(|blue| {
            let computed = revision(text("version"), text("image"), replicas.unwrap_or(0));
            blue == computed
        })
}
