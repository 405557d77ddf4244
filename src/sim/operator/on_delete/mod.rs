//! How operators from 0.8 upgrade a cluster (`docs/facts/operator.md` P67). One controller does the work of the real
//! workload and upgrade controllers, and the configuration keeps its key.

mod rollout;
mod upgrade;

use std::time::Duration;

use serde_json::{Value, json};

use self::rollout::Rollout;
use super::{
    client::{Client, Refused},
    partition::{entry::SOON, voters::Voters},
    queue::Queue,
    rendering, workload,
};
use crate::sim::{rng::SimRng, scenario::Shape, servers::Servers, sim_time::SimTime};

const VERSION: &str = "openbao.org/voter-template-version";
const SOURCE: &str = "openbao.org/voter-template-source";

/// The delay from a change to the end of the pass that it triggers.
const NOTICE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_millis(500));

#[derive(Debug, Default)]
pub(super) struct Controller {
    queue: Queue,
    rollout: Rollout,
}

/// What one pass works on.
struct Pass<'a, 'b> {
    client: &'a mut Client<'b>,
    shape: &'a Shape,
    servers: &'a mut Servers,
    resource: Value,
    voters: Voters,
}

impl Controller {
    pub(super) const fn due(&self) -> Option<SimTime> {
        self.queue.due()
    }

    pub(super) fn notice(&mut self, now: SimTime, rng: &mut SimRng) {
        self.queue.wake(now + rng.between(NOTICE.0, NOTICE.1));
    }

    pub(super) fn advance(
        &mut self,
        client: &mut Client<'_>,
        shape: &Shape,
        servers: &mut Servers,
    ) {
        let now = client.now;
        if !self.queue.take(now) {
            return;
        }
        let resource = client.resource().filter(|it| it["spec"]["paused"] != true);
        let Some((resource, voters)) = resource.cloned().zip(Voters::read(client)) else {
            return;
        };
        let mut pass = Pass {
            client,
            shape,
            servers,
            resource,
            voters,
        };
        match pass.reconcile(&mut self.rollout) {
            Ok(is_done) => {
                self.queue.done();
                if !is_done {
                    self.queue.wake(now + SOON);
                }
            }
            Err(_) => self.queue.failed(now),
        }
    }
}

impl Pass<'_, '_> {
    /// Takes one step, and returns whether nothing remains.
    fn reconcile(&mut self, rollout: &mut Rollout) -> Result<bool, Refused> {
        let is_refused = workload::report_obstacle(self.client, self.shape, &self.resource)?;
        if self.resource["status"]["upgrade"].is_object() {
            return self.continue_upgrade(rollout, is_refused).map(|()| false);
        }
        self.acknowledge_retry()?;
        // With another version in the annotation, the real operator waits without a message (P68).
        let current = self.resource["status"]["currentVersion"].as_str();
        if is_refused || self.voters.annotation(VERSION) != current {
            return Ok(false);
        }
        if self.resource["spec"]["version"].as_str() != current {
            return self.start_upgrade(rollout).map(|()| false);
        }
        self.release_lock()?;
        self.publish_readers()?;
        self.publish_voters()?;
        rollout.advance(self)
    }

    fn publish_readers(&mut self) -> Result<(), Refused> {
        if self.shape.read_replicas == 0 {
            return Ok(());
        }
        let mut set = workload::stateful_set(self.shape, &self.resource, true);
        set["spec"]["updateStrategy"] = json!({ "type": "RollingUpdate" });
        workload::apply(self.client, self.shape, &self.resource, &set)
    }

    fn publish_voters(&mut self) -> Result<(), Refused> {
        let set = workload::stateful_set(self.shape, &self.resource, false);
        workload::apply(self.client, self.shape, &self.resource, &set)?;
        self.read_voters();
        Ok(())
    }

    fn read_voters(&mut self) {
        if let Some(voters) = Voters::read(self.client) {
            self.voters = voters;
        }
    }
}

/// Adds what the operator records on the voters' StatefulSet.
pub(super) fn mark_voters(shape: &Shape, spec: &Value, set: &mut Value) {
    set["spec"]["updateStrategy"] = json!({ "type": "OnDelete" });
    let annotations = &mut set["metadata"]["annotations"];
    annotations[VERSION] = spec["version"].clone();
    annotations[SOURCE] = json!(rendering::requested_image(shape, spec));
}
