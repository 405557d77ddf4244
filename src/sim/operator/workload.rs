//! The workload controller: it applies its rendering of the StatefulSets,
//! whatever the partition (`docs/facts/operator.md` P25).

use std::time::Duration;

use serde_json::{Map, Value, json};

use crate::sim::{
    fixture::rendered,
    kubernetes::{Key, Kind},
    rng::SimRng,
    scenario::Shape,
    sim_time::SimTime,
};

use super::{
    client::{Client, Manner, Refused},
    colours,
    queue::Queue,
    rendering, status_field_owners,
};

/// Until its rendering has arrived: 0.40 s and 0.49 s were seen, and a third
/// that came before the lock of the partition at 0.2 s (P25).
const NOTICE: (Duration, Duration) = (Duration::from_millis(150), Duration::from_millis(500));

/// The controller.
#[derive(Debug, Default)]
pub(super) struct Workload {
    queue: Queue,
}

impl Workload {
    pub(super) const fn due(&self) -> Option<SimTime> {
        self.queue.due()
    }

    /// Something it watches has changed.
    pub(super) fn notice(&mut self, now: SimTime, rng: &mut SimRng) {
        self.queue.wake(now + rng.between(NOTICE.0, NOTICE.1));
    }

    pub(super) fn advance(&mut self, client: &mut Client<'_>, shape: &Shape) {
        if !self.queue.take(client.now) {
            return;
        }
        match pass(client, shape) {
            Ok(()) => self.queue.done(),
            Err(_) => self.queue.failed(client.now),
        }
    }
}

/// One pass. Nothing while paused.
pub(super) fn pass(client: &mut Client<'_>, shape: &Shape) -> Result<(), Refused> {
    let Some(object) = client.resource() else {
        return Ok(());
    };
    if object.pointer("/spec/paused") == Some(&Value::Bool(true)) {
        return Ok(());
    }
    if shape.is_blue_green() {
        let object = object.clone();
        return colours::render(client, shape, &object);
    }
    let status = status_field_owners::status(object);
    let generation = object["metadata"]["generation"].as_i64().unwrap_or(0);
    let image = rendering::requested_image(shape, &object["spec"]);
    let resource = object.clone();
    let since_0_4 = shape.profile().since_0_4;
    for read in [true, false] {
        if read && shape.read_replicas == 0 {
            continue;
        }
        let mut set = rendered(shape, read);
        set["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
        if since_0_4 {
            set["metadata"]["annotations"]["openbao.org/cluster-generation"] =
                json!(generation.to_string());
        }
        rendering::complete(shape, &resource, &mut set);
        let name = set["metadata"]["name"].as_str().unwrap_or_default();
        let key = Key::new(Kind::StatefulSet, &shape.namespace, name);
        let path = client.set_path(name);
        let before = client.kubernetes.set(&key).map(|set| set.generation);
        client.apply(&path, &set)?;
        if client.kubernetes.set(&key).map(|set| set.generation) != before {
            let effect = format!("operator: applied {name} with {image}");
            client.told.effects.push(effect);
        }
    }
    let mut mine = status_field_owners::WORKLOAD.of(&status);
    mine.insert("workload".to_owned(), Value::Object(Map::new()));
    client.apply_status(status_field_owners::WORKLOAD.manager, &mine, Manner::Asking)
}
