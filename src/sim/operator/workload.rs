//! The workload controller, which renders and applies the StatefulSets. Before 0.6, it applies them
//! regardless of the partition (`docs/facts/operator.md` P25).

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    client::{Client, Manner, Refused},
    partition::{blue_green_sets, entry::SOON, limits, template_guard, voter_rollout},
    queue::Queue,
    rendering,
    rendering::CLUSTER_GENERATION,
};
use crate::sim::{
    kubernetes::{Key, Kind, status_field_owners},
    manifests::{rendered, rendered_config},
    rng::SimRng,
    scenario::Shape,
    servers::Servers,
    sim_time::SimTime,
};

/// The delay from a change until the workload controller applies the StatefulSet. Two real runs
/// took 0.40 s and 0.49 s. In a third, the apply arrived before the partition was raised at 0.2 s
/// (P25).
const NOTICE: (Duration, Duration) = (Duration::from_millis(150), Duration::from_millis(500));

/// The operator's workload controller.
#[derive(Debug, Default)]
pub(super) struct Workload {
    queue: Queue,
}

impl Workload {
    pub(super) const fn due(&self) -> Option<SimTime> {
        self.queue.due()
    }

    /// Schedules a reconciliation because a watched field changed.
    pub(super) fn notice(&mut self, now: SimTime, rng: &mut SimRng) {
        self.queue.wake(now + rng.between(NOTICE.0, NOTICE.1));
    }

    pub(super) fn advance(
        &mut self,
        client: &mut Client<'_>,
        shape: &Shape,
        servers: &mut Servers,
    ) {
        if !self.queue.take(client.now) {
            return;
        }
        let outcome = pass(client, shape).and_then(|is_postponed| {
            let is_rolling_out =
                shape.profile().guards_voters && voter_rollout::advance(client, servers)?;
            Ok(is_postponed || is_rolling_out)
        });
        match outcome {
            Ok(again) => {
                self.queue.done();
                if again {
                    self.queue.wake(client.now + SOON);
                }
            }
            Err(_) => self.queue.failed(client.now),
        }
    }
}

/// Reconciles once, unless the cluster is paused. Returns whether a template was postponed.
pub(super) fn pass(client: &mut Client<'_>, shape: &Shape) -> Result<bool, Refused> {
    let Some(resource) = client.resource().filter(|it| it["spec"]["paused"] != true) else {
        return Ok(false);
    };
    let resource = resource.clone();
    if let Some(error) = describe_obstacle(client, shape, &resource) {
        return report(client, &resource, error).map(|()| true);
    }
    if shape.is_blue_green() {
        return blue_green_sets::render(client, shape, &resource).map(|()| false);
    }
    if shape.read_replicas > 0 {
        apply(
            client,
            shape,
            &resource,
            &stateful_set(shape, &resource, true),
        )?;
    }
    let mut voters = stateful_set(shape, &resource, false);
    let is_admitted =
        !shape.profile().guards_voters || template_guard::admits(client, &resource, &mut voters)?;
    if is_admitted {
        apply(client, shape, &resource, &voters)?;
    }
    report(client, &resource, json!({}))?;
    Ok(!is_admitted)
}

/// Sets or clears the controller's error, and returns whether it has one.
pub(super) fn report_obstacle(
    client: &mut Client<'_>,
    shape: &Shape,
    resource: &Value,
) -> Result<bool, Refused> {
    let error = describe_obstacle(client, shape, resource);
    let has_error = error.is_some();
    report(client, resource, error.unwrap_or_else(|| json!({}))).map(|()| has_error)
}

fn describe_obstacle(client: &Client<'_>, shape: &Shape, resource: &Value) -> Option<Value> {
    let (reason, message) = obstacle(shape, resource)?;
    let at = client.now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    Some(json!({ "lastError": { "reason": reason, "message": message, "at": at } }))
}

/// The reason and the message with which the controller refuses to render anything.
fn obstacle(shape: &Shape, resource: &Value) -> Option<(&'static str, String)> {
    if let Some(message) = limits::incompatibility(shape, resource) {
        return Some(("UpgradeVersionIncompatible", message));
    }
    let spec = &resource["spec"];
    if let Some(message) = tag_mismatch(spec).filter(|_| shape.profile().since_0_4) {
        return Some(("ImageVersionMismatch", message));
    }
    let is_blocked = rendering::verification(spec) == Some(false)
        && spec["imageVerification"]["failurePolicy"] != "Warn";
    is_blocked.then(|| ("ImageVerificationFailed", "no signature matches".to_owned()))
}

/// Describes an image without a digest whose tag is another version than the spec's, by any suffix (P66).
fn tag_mismatch(spec: &Value) -> Option<String> {
    let image = spec["image"].as_str().filter(|it| !it.contains('@'))?;
    let (_, tag) = image.rsplit_once(':')?;
    let version = spec["version"].as_str()?;
    let parse = |text: &str| semver::Version::parse(text.trim_start_matches('v')).ok();
    (parse(tag)? != parse(version)?)
        .then(|| format!("spec.image tag {tag:?} does not match spec.version {version:?}"))
}

/// The StatefulSet of the voters or of the read replicas, as rendered from the spec.
pub(super) fn stateful_set(shape: &Shape, resource: &Value, read: bool) -> Value {
    let mut set = rendered(shape, read);
    let image = rendering::requested_image(shape, &resource["spec"]);
    set["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
    if shape.profile().since_0_4 {
        let generation = resource["metadata"]["generation"].as_i64().unwrap_or(0);
        set["metadata"]["annotations"][CLUSTER_GENERATION] = json!(generation.to_string());
    }
    rendering::complete(shape, resource, &mut set);
    // Omit the update strategy, so that the apply preserves an existing partition or `OnDelete`.
    if shape.profile().guards_voters
        && !shape.profile().deletes_voters
        && let Some(spec) = set["spec"].as_object_mut()
    {
        spec.remove("updateStrategy");
    }
    set
}

/// Applies a StatefulSet together with its ConfigMap, so that the configuration never changes while
/// the template is postponed.
pub(super) fn apply(
    client: &mut Client<'_>,
    shape: &Shape,
    resource: &Value,
    set: &Value,
) -> Result<(), Refused> {
    let name = set["metadata"]["name"].as_str().unwrap_or_default();
    if shape.profile().renders_0_6 {
        let pool = name.strip_prefix(&shape.name).unwrap_or_default();
        let name = format!("{}-config{pool}", shape.name);
        let mut config = rendered_config(shape, &name);
        rendering::complete(shape, resource, &mut config);
        let path = format!("/api/v1/namespaces/{}/configmaps/{name}", shape.namespace);
        client.apply(&path, &config)?;
    }
    let key = Key::new(Kind::StatefulSet, &shape.namespace, name);
    let before = client.kubernetes.set(&key).map(|set| set.generation);
    client.apply(&client.set_path(name), set)?;
    if client.kubernetes.set(&key).map(|set| set.generation) != before {
        let image = rendering::requested_image(shape, &resource["spec"]);
        let effect = format!("operator: applied {name} with {image}");
        client.told.effects.push(effect);
    }
    Ok(())
}

/// Applies the workload controller's part of the status.
fn report(client: &mut Client<'_>, resource: &Value, workload: Value) -> Result<(), Refused> {
    let plane = status_field_owners::WORKLOAD;
    let mut mine = plane.of(&status_field_owners::status(resource));
    mine.insert("workload".to_owned(), workload);
    client.apply_status(plane.manager, &mine, Manner::Asking)
}
